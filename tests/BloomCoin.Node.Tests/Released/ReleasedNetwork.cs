using BloomCoin.Node.Tests.Processes;
using BloomCoin.Testing.Agents;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Released;

/// <summary>A network that the <c>bloom</c> of a release creates and uses, with what that release can do.</summary>
internal sealed class ReleasedNetwork(string version) : IDisposable
{
    public const string Payee = "5914d7dd76d26e99bc263bc9fa339db314efd7b21db8913d218bbe78e393f4b4";

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-released-");

    public string Version => version;

    /// <summary>Whether the release lacks allocations, references, and backups of SQLite.</summary>
    public bool IsFirst => !IsSince("0.2.0");

    public bool HasJournalAndReceipts => IsSince("0.3.0");

    public bool HasSigners => IsSince("0.15.0");

    public string Definition => PathOf("network.json");

    public string PayerKey => PathOf(IsFirst ? "sealer-1.key" : "treasury.key");

    public string PathOf(string file) => Path.Combine(_folder.FullName, "shop", file);

    public Task Create(int sealers = 1) => Run(node: null,
    [
        "network", "new", "shop", $"--sealers={sealers}", "--block-time=2s",
        .. If(!IsFirst, "--coins=1000"), .. If(IsSince("0.6.0"), "--min-block-time=200ms"),
    ]);

    /// <summary>Gives the keys of the sealer and the payer to an agent, and lets the release write their files anew.</summary>
    public async Task MoveKeysTo(AgentProcess agent)
    {
        foreach (var file in (string[])[PathOf("sealer-1.key"), PayerKey])
        {
            agent.MoveKey(file);
            var address = (await File.ReadAllLinesAsync(file))[0].Split(' ')[1];
            File.Delete(file);
            await Run(node: null, "keygen", file, $"--agent={agent.Socket}", $"--address={address}");
        }
    }

    /// <summary>Returns the settings of a sealer's node. While it does not seal, its answers stay the same.</summary>
    public NodeSettings Settings(NodeStore store, bool seals, int sealer = 1) => new(store, Definition, RoundsPerSecond: seals ? 100 : null)
    {
        More = [$"--Bloom:Mining:KeyFile={PathOf($"sealer-{sealer}.key")}"],
    };

    /// <summary>Returns the command that pays one coin, and waits until the payment is final.</summary>
    public string[] Pay(string id) =>
        ["pay", PayerKey, Payee, "1", "--wait", .. If(!IsFirst, $"--reference={id}"), .. If(HasJournalAndReceipts, $"--id={id}")];

    /// <summary>Replaces the payer's key. The new key takes the place of the former one's file.</summary>
    public async Task Rekey(TestNode node)
    {
        await Run(node, "rekey", PayerKey, PathOf("next.key"));
        File.Move(PathOf("next.key"), PayerKey, overwrite: true);
    }

    public static string TxidOf(string payment) =>
        Assert.Single(payment.Split('\n'), line => line.StartsWith("txid ", StringComparison.Ordinal))["txid".Length..].Trim();

    /// <summary>Starts the release's <c>bloom</c>.</summary>
    public async Task<ChildProcess> Launch(TestNode? node, params string[] arguments) => ChildProcess.Start(
        await ReleasedBuild.PathOf(version, "Cli/bloom"), [.. If(node is not null, $"--node={node?.Ports.HttpEndpoint}"), .. arguments],
        _folder.FullName, environment: [(NodeApi.TokenVariable, NodeProcess.Token)]);

    /// <summary>Runs the release's <c>bloom</c>, which must succeed, and returns its output.</summary>
    public async Task<string> Run(TestNode? node, params string[] arguments)
    {
        await using var bloom = await Launch(node, arguments);
        Assert.True(await bloom.Exit() == 0, $"bloom {string.Join(' ', arguments)}\n{bloom.Everything}");
        return string.Join('\n', bloom.Output);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static string[] If(bool condition, string argument) => condition ? [argument] : [];

    private bool IsSince(string first) => ReleasedBuild.Since(first).Contains(version);
}
