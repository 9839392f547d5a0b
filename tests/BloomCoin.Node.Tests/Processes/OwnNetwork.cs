using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Node.Tests.Processes;

/// <summary>A sealed network of the test, as a team would create one: a definition file, and a key file for each sealer.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
internal sealed class OwnNetwork : IDisposable
{
    private readonly string _folder = StoreFolder.Create("bloom-network-").FullName;

    /// <param name="sealers">The number of sealers.</param>
    /// <param name="blockTime">The mean time between blocks, in seconds.</param>
    /// <param name="allocation">The units that the first sealer owns from the start.</param>
    /// <param name="change">Changes the definition before it is written.</param>
    public OwnNetwork(int sealers, uint blockTime = 2, ulong allocation = 0, Func<NetworkDefinition, NetworkDefinition>? change = null)
    {
        var genesisTime = (uint)TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        Keys = [.. Enumerable.Range(0, sealers).Select(_ => PrivateKey.Generate())];
        Definition = new NetworkDefinition("own", genesisTime, blockTime, [.. Keys.Select(key => key.Address)], Changes: [], Seeds: [])
        {
            HasClaims = true,
        };
        if (allocation > 0) Definition = Definition with { Reward = 0, Allocations = [new(allocation, Keys[0].Address)] };
        Definition = change?.Invoke(Definition) ?? Definition;
        File.WriteAllText(Network, Definition.ToJson());
        for (var i = 0; i < sealers; i++) KeyFile.Create(KeyPath(i), Keys[i]);
        PermitFirstStart();
    }

    public NetworkDefinition Definition { get; }

    public IReadOnlyList<PrivateKey> Keys { get; }

    /// <summary>The path of the definition, for <c>Bloom:Network</c>.</summary>
    public string Network => Path.Combine(_folder, "network.json");

    /// <summary>The path of a sealer's key, for <c>Bloom:Mining:KeyFile</c>.</summary>
    public string KeyPath(int sealer) => Path.Combine(_folder, $"sealer-{sealer + 1}.key");

    /// <summary>Returns the settings of a sealer's node.</summary>
    public NodeSettings Sealer(int sealer, NodeStore store, string? connect = null, int roundsPerSecond = 100) =>
        new(store, Network, connect, roundsPerSecond) { More = [$"--Bloom:Mining:KeyFile={KeyPath(sealer)}"] };

    /// <summary>Writes the file with which the next sealer that starts begins the chain.</summary>
    public void PermitFirstStart() => FirstStartFile.Create(_folder, ChainParameters.Sealed(Definition).GenesisHash);

    public void Dispose()
    {
        foreach (var key in Keys) key.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
