using BloomCoin.Chain;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>Formats a network as text.</summary>
public static class NetworkText
{
    internal const string Claims = "the network accepts each id of a payer only once";

    internal const string Signers = "an address can replace its key, or have several signers";

    public static void WriteTo(this NetworkFacts facts, FactSheet sheet)
    {
        sheet.Add("network", facts.Name);
        sheet.Add("genesis", facts.Genesis);
        sheet.Add("genesis_time", facts.GenesisTime);
        sheet.Add("block_time", $"{facts.BlockTime} s {(facts.MinBlockTimeMs is null ? "on average" : "at least while no payment waits")}");
        if (facts.MinBlockTimeMs is { } fast) sheet.Add("min_block_time", $"{fast} ms between blocks while payments wait");
        if (facts.Sealers is null) sheet.Add("sealers", "none: anybody can forge blocks, so nodes can follow this network but not mine on it");
        else facts.Sealers.WriteTo(sheet);
        if (facts.Reward is { } reward) WriteReward(reward, facts.Symbol, facts.MinBlockTimeMs, sheet);
        else WriteHalvings(facts, sheet);
        if (facts.Sealers is not null) WriteFeeRate(facts.FeeRate, facts.Symbol, sheet);
        if (facts.ClaimsFrom is { } from) sheet.Add("claims", from == 1 ? Claims : Invariant($"{Claims}, from height {from} on"));
        if (facts.SignersFrom is { } first) sheet.Add("signers", first == 1 ? Signers : Invariant($"{Signers}, from height {first} on"));
        if (facts.IdleTime is { } idle) sheet.Add("idle_time", $"{idle} s between blocks while there is nothing to confirm");
        foreach (var allocation in facts.Allocations ?? [])
        {
            // An address with several signers has no key file, so its owners learn it here.
            var owner = allocation.Signers is null ? sheet.Address(allocation.Address) : sheet.HandOut(Hash256.Parse(allocation.Address));
            sheet.Add("allocation", $"{owner} {Amount.Format(allocation.Amount)} {facts.Symbol}");
        }

        foreach (var shared in (facts.Allocations ?? []).Where(allocation => allocation.Signers is not null).DistinctBy(one => one.Address))
            shared.Signers!.WriteTo(sheet, "shared", $"sign for {sheet.HandOut(Hash256.Parse(shared.Address))} at first");
        var before = facts.Sealers;
        foreach (var change in facts.Changes)
        {
            sheet.Add("change", $"at height {change.Height}");
            if (!change.Keys.SequenceEqual(before!.Keys) || change.Quorum != before.Quorum || change.Parent is not null)
                change.WriteTo(sheet);
            if (change.Reward is { } changed) WriteReward(changed, facts.Symbol, facts.MinBlockTimeMs, sheet);
            if (change.FeeRate is not null) WriteFeeRate(change.FeeRate, facts.Symbol, sheet);
            before = change;
        }

        MemberOptions.WriteTo(facts, sheet);
        foreach (var seed in facts.Seeds) sheet.Add("seed", seed);
        if (facts.Name == ChainParameters.Devnet.Name) sheet.Add("note", "everybody has this sealer's key: bloom keygen FILE --devnet writes it");
    }

    /// <summary>Writes the keys that sign for an address.</summary>
    internal static void WriteTo(this SignersFacts facts, FactSheet sheet, string name, string remark)
    {
        sheet.Add(name, $"{facts.Describe()} {remark}");
        foreach (var key in facts.Keys) sheet.Add("  key", sheet.Address(key));
    }

    /// <summary>Returns for example "2 of 3 keys".</summary>
    internal static string Describe(this SignersFacts facts) =>
        Invariant($"{facts.Threshold} of {facts.Keys.Count} {(facts.Keys.Count == 1 ? "key" : "keys")}");

    /// <summary>Returns the pace of a network's blocks.</summary>
    internal static BlockPace GetPace(this NetworkFacts facts) => new(facts.BlockTime, facts.MinBlockTimeMs, facts.IdleTime);

    /// <summary>Writes a reward, and how often fast blocks pay it.</summary>
    internal static void WriteReward(ulong reward, string symbol, uint? minBlockTimeMs, FactSheet sheet)
    {
        sheet.Add("reward", $"{Amount.Format(reward)} {symbol} a block");
        if (reward == 0 || minBlockTimeMs is not { } fast) return;
        sheet.Add("reward_paid", Invariant($"every {fast} ms while payments wait, or {TimeSpan.MillisecondsPerDay / fast} times a day: ")
            + "the network has fast blocks, and sealers can pay themselves");
    }

    /// <summary>Writes a fee rate, and what it costs to fill the disks of all nodes.</summary>
    internal static void WriteFeeRate(ulong? rate, string symbol, FactSheet sheet)
    {
        const ulong Gigabyte = 1_000_000_000;
        sheet.Add("fee_rate", rate switch
        {
            null => "none: wallets pay 1 unit a byte, but nodes accept payments without a fee",
            0 => "0: payments have no fee",
            _ => Invariant($"{rate} {(rate == 1 ? "unit" : "units")} a byte"),
        });
        sheet.Add("gigabyte", rate > 0
            ? $"costs a stranger {Amount.Format(rate.Value * Gigabyte)} {symbol} in fees, and every node stores it"
            : "costs a stranger nothing: whoever owns one unit can write it, and every node stores it");
    }

    /// <summary>Writes the sealers from a height on.</summary>
    public static void WriteTo(this SealersFacts facts, FactSheet sheet)
    {
        sheet.Add("sealers", Invariant($"{facts.Keys.Count}, of which {facts.Needed} must run; {facts.Keys.Count - facts.Needed} may fail"));
        sheet.Add("quorum", facts.Quorum is { } quorum
            ? Invariant($"the votes of {quorum} make a block final for good; {facts.MayLie} may lie or have their key stolen")
            : "none: without votes, even honest sealers can undo a final payment when the links between them fail");
        if (facts.Parent is { } parent) sheet.Add("parent", $"{parent} is final, whatever earlier sealers have voted");
        foreach (var key in facts.Keys) sheet.Add("  sealer", sheet.Address(key));
    }

    /// <summary>Writes when the default reward halves and ends, unless a change replaces it before.</summary>
    private static void WriteHalvings(NetworkFacts facts, FactSheet sheet)
    {
        var (pace, replaced) = (facts.GetPace(), facts.Changes.FirstOrDefault(change => change.Reward is not null)?.Height ?? int.MaxValue);
        sheet.Add("reward", $"{Amount.Format(Rewards.First)} {facts.Symbol} a block at first");
        if (Rewards.HalvingInterval < replaced)
            sheet.Add("reward_halves", Invariant($"every {Rewards.HalvingInterval} blocks: {TimeOf(Rewards.HalvingInterval)}"));
        if (Rewards.EndHeight < replaced)
            sheet.Add("reward_ends", Invariant($"at height {Rewards.EndHeight}, counted from genesis_time: {TimeOf(Rewards.EndHeight)}"));

        string TimeOf(int blocks) => pace.Busy == pace.Idle ? $"after about {InWords(blocks * pace.Busy)}"
            : $"after {InWords(blocks * pace.Busy)} if payments keep coming, and {InWords(blocks * pace.Idle)} without payments";
    }

    /// <summary>Returns a time of several minutes or more, in the largest unit of which it has two.</summary>
    private static string InWords(TimeSpan time) => time switch
    {
        { TotalHours: < 2 } => Invariant($"{time.TotalMinutes:0} minutes"),
        { TotalDays: < 2 } => Invariant($"{time.TotalHours:0} hours"),
        { TotalDays: < 730 } => Invariant($"{time.TotalDays:0} days"),
        _ => Invariant($"{time.TotalDays / 365.25:0} years"),
    };
}
