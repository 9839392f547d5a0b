using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Node.Hosting;

/// <summary>
/// The data folder of a node that has none configured. It belongs to the first network that used it. Each network of another name has a
/// folder of its own in there, so that you can try several networks without settings.
/// </summary>
internal sealed class DefaultFolder(string root)
{
    /// <summary>The file with the name of a folder's network, which the chain lacks. It has the form of <see cref="Label"/>.</summary>
    private const string NameFile = "network.txt";

    /// <summary>The number of digits of the genesis hash in a label.</summary>
    private const int Digits = 8;

    /// <summary>Records the name of the network whose chain a folder has. The caller holds the folder's lock.</summary>
    public static void RecordName(string folder, ChainParameters network)
    {
        if (ReadName(folder, IdOf(network.GenesisHash)) != network.Name) File.WriteAllText(Path.Combine(folder, NameFile), Label(network));
    }

    /// <summary>Returns the folder that has the chain of a network, or else the folder in which it begins.</summary>
    /// <exception cref="StorageException">A stored network has the same name and another identity.</exception>
    public async Task<string> Find(ChainParameters network, CancellationToken cancellation)
    {
        var (first, own) = (await ChainStorage.ReadGenesis(root, cancellation), Path.Combine(root, Label(network)));
        if (first?.ComputeHash() == network.GenesisHash) return root;
        if (ChainStorage.HasChainFile(own)) return own;

        // A network keeps its folder when it is renamed.
        var others = Directory.Exists(root) ? Array.FindAll(Directory.GetDirectories(root), HasLabelledChain) : [];
        if (Array.Find(others, folder => folder[^Digits..] == IdOf(network.GenesisHash)) is { } renamed) return renamed;

        if (first is { } genesis && IsNamesake(genesis, network)) throw Refuse(network, root, IdOf(genesis.ComputeHash()));
        foreach (var folder in others)
        {
            var (name, id) = (Path.GetFileName(folder)[..^(Digits + 1)], folder[^Digits..]);
            if ((ReadName(folder, id) ?? name) == network.Name) throw Refuse(network, folder, id);
        }

        return first is null ? root : own;
    }

    private static bool HasLabelledChain(string folder) => Path.GetFileName(folder).Split('-') is [_, .., { Length: Digits } id]
        && id.All(char.IsAsciiHexDigitLower) && ChainStorage.HasChainFile(folder);

    private static string IdOf(Hash256 genesis) => genesis.ToString()[..Digits];

    private static string Label(ChainParameters network) => $"{network.Name}-{IdOf(network.GenesisHash)}";

    /// <summary>Returns the recorded name; null if there is none, or if it is that of a chain which has been replaced.</summary>
    private static string? ReadName(string folder, string id)
    {
        var file = Path.Combine(folder, NameFile);
        var label = File.Exists(file) ? File.ReadAllText(file).Trim() : "";
        return label.EndsWith($"-{id}", StringComparison.Ordinal) ? label[..^(Digits + 1)] : null;
    }

    private static StorageException Refuse(ChainParameters network, string folder, string id) => new(
        $"{Path.GetFullPath(folder)} holds the network {network.Name} with the genesis block {id}, but this definition has the genesis "
        + $"block {IdOf(network.GenesisHash)} and would begin another chain. To continue the stored network, restore its genesisTime, "
        + "blockTime, minBlockTimeMs, sealers, reward and allocations. To begin a new one, set Bloom:DataDirectory to an empty folder");

    /// <summary>Returns whether the first network has the name of another one.</summary>
    private bool IsNamesake(BlockHeader stored, ChainParameters network)
    {
        var hash = stored.ComputeHash();
        var builtIn = Array.Find([ChainParameters.Mainnet, ChainParameters.Devnet], known => known.GenesisHash == hash);
        if ((ReadName(root, IdOf(hash)) ?? builtIn?.Name) is { } name) return name == network.Name;

        // Versions before 0.7.0 recorded no name. An edited definition still has the stored time, or differs in nothing else.
        return network.Definition is { } given
            && (given.GenesisTime == stored.Timestamp
                || (given with { GenesisTime = stored.Timestamp }).ComputeIdentity() == stored.MerkleRoot);
    }
}
