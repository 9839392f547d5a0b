using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;

namespace BloomCoin.Ledger.Sealing;

/// <summary>Names the sealers for which a chain waits that stands still.</summary>
internal static class Stall
{
    private const int MostNamed = 5, KeyDigits = 12;

    /// <summary>
    /// Says who must run so that a chain that stands still goes on: those that may seal the next block. The last ones may not, because any s consecutive blocks
    /// have s different sealers (spec/networks 2.4).
    /// </summary>
    /// <param name="network">The definition of the network.</param>
    /// <param name="height">The height of the next block.</param>
    /// <param name="last">The last blocks, oldest first, without the genesis block.</param>
    /// <param name="own">The key of this node; null if it has none.</param>
    /// <param name="isRunning">Returns whether a sealer is known to run.</param>
    /// <param name="hasRefusedEarly">Whether this node has refused a block on this tip because it was dated too far ahead.</param>
    public static string Describe(
        NetworkDefinition network, int height, IReadOnlyList<SealedBlock> last, Hash256? own, Func<Hash256, bool> isRunning,
        bool hasRefusedEarly)
    {
        var (sealers, history) = (network.SealersAt(height), new SealerHistory(last.Select(block => block.Sealer)));
        var others = SealedRules.OthersBetween(sealers.Count);
        var awaited = sealers.Where(sealer => history.BlocksSince(sealer) >= others).OrderBy(history.BlocksSince).ToLookup(isRunning);
        var since = last.Count > 0 ? last[^1].Time : DateTimeOffset.FromUnixTimeSeconds(network.GenesisTime);
        return $"No block since {Format(since)}, because the chain waits for another sealer: {others + 1} of {sealers.Count} must run"
            + List("One of these must run, and be connected to this node", [.. awaited[false]])
            + List("These run but do not seal, and bloom status at their nodes says why", [.. awaited[true]])
            + (hasRefusedEarly ? ". Or the clock of this machine is behind: it has refused a block that is dated ahead" : "")
            + (own is { } key && !sealers.Contains(key)
                ? $". This node's key {Short(key)} is no sealer of the next block: if the node should seal, check Bloom:Mining:KeyFile"
                : "");

        string List(string advice, Hash256[] keys) => keys.Length == 0 ? ""
            : $". {advice}: {string.Join(", ", keys.Take(MostNamed).Select(Name))}"
                + (keys.Length > MostNamed ? $" and {keys.Length - MostNamed} more" : "");

        string Name(Hash256 sealer) => $"{Short(sealer)} ({(sealer == own ? "this node, " : "")}{LastBlockOf(sealer)})";

        string LastBlockOf(Hash256 sealer) => history.BlocksSince(sealer) is var since && since < last.Count ? $"last block {Format(last[^(since + 1)].Time)}" : "no block lately";
    }

    /// <summary>Returns a further sentence if the sealers of an amendment have made no block final yet; otherwise null.</summary>
    public static string? AdviseOnNewKeys(NetworkDefinition network, int? finalHeight) =>
        network.Amendments is [.., { Amendment.Change.Sealers: not null } last] && last.Height == finalHeight
            ? $". If the amendment in block {last.Height} names a key that nobody has, replace the key with bloom network change --parent"
            : null;

    /// <summary>Returns the first digits of a key, by which people tell keys apart.</summary>
    public static string Short(Hash256 key) => key.ToString()[..KeyDigits];

    public static string Format(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}

/// <summary>The sealer and the timestamp of a block.</summary>
internal readonly record struct SealedBlock(Hash256 Sealer, DateTimeOffset Time);
