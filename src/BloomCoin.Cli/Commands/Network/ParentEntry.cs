using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>
/// Adds an entry with <c>parent</c> to a definition, and moves entries that came too late for the blocks before it. Otherwise nodes that
/// lack these blocks would refuse them, and never reach the parent (spec/finality 5).
/// </summary>
/// <param name="branch">The blocks up to the parent.</param>
/// <param name="file">The definition before the change.</param>
/// <param name="node">The definition that the node has.</param>
internal sealed class ParentEntry(NodeBranch branch, NetworkDefinition file, NetworkFacts node)
{
    /// <summary>The blocks that are checked after each entry, and before the parent. Sealers take turns, so a wrong one shows.</summary>
    private const int Reach = 1_000;

    /// <summary>Returns the new definition and a sentence for each entry that it moves; or why it cannot allow the blocks.</summary>
    public async Task<(NetworkDefinition Network, List<string> Moves, string? Fault)> Impose(SealerChange change)
    {
        var (network, moves) = (Replace(change), new List<string>());
        var refused = await FindOtherVotes() ?? await FindRefused(network);
        for (; refused is { } height; refused = await FindRefused(network))
        {
            if (FindListChange(network, height) is not { Parent: null } late)
            {
                return (network, moves, Invariant($"it does not allow the node's block {height}, sealed by {branch.SealerAt(height)}. ")
                    + "Use the definition that the node has (bloom network export)");
            }

            network = Postpone(network, late.Height, height + 1);
            moves.Add(Invariant($"The change of the sealers at height {late.Height} came too late, and moves to height {height + 1}."));
        }

        foreach (var cut in network.Changes.Where(one => one.Height < change.Height))
        {
            if (!await IsLateCut(cut)) continue;
            var reward = network.RewardAt(change.Height);
            network = network with
            {
                Changes = [.. network.Changes.Select(one => one.Height == cut.Height ? one with { Reward = null }
                    : one.Height == change.Height ? one with { Reward = reward } : one)],
            };
            moves.Add(Invariant($"The lower reward at height {cut.Height} came too late, and moves to height {change.Height}."));
        }

        return (network, moves, null);
    }

    private static IEnumerable<SealerChange> ListChanges(NetworkDefinition network) => network.Changes.Where(one =>
        one.Parent is not null || !one.Sealers.SequenceEqual(network.SealersAt(one.Height - 1))
        || network.QuorumAt(one.Height) != network.QuorumAt(one.Height - 1));

    /// <summary>Returns the entry from which the sealers and the quorum of a height come; null if they are the first ones.</summary>
    private static SealerChange? FindListChange(NetworkDefinition network, int height) =>
        ListChanges(network).LastOrDefault(one => one.Height <= height);

    /// <summary>Returns whether an entry changes something beside the sealers and their votes.</summary>
    private static bool ChangesMore(SealerChange entry) =>
        entry is not { Reward: null, FeeRate: null, AddsClaims: false, AddsSigners: false };

    /// <summary>Lets the sealers and the quorum from before a height stay until a later one. Other changes do not move.</summary>
    private static NetworkDefinition Postpone(NetworkDefinition network, int from, int to)
    {
        var between = network.Changes.Where(one => one.Height >= from && one.Height < to && ChangesMore(one))
            .Select(one => one with { Sealers = network.SealersAt(from - 1), Quorum = null });
        var moved = network.Changes.FirstOrDefault(one => one.Height == to) ?? new SealerChange(to, network.SealersAt(to));
        return network with
        {
            Changes =
            [
                .. network.Changes.Where(one => one.Height < from), .. between, moved with { Quorum = network.QuorumAt(to) },
                .. network.Changes.Where(one => one.Height > to),
            ],
        };
    }

    /// <summary>Replaces the sealers and quorums of entries from the change's height on. Their other changes stay.</summary>
    private NetworkDefinition Replace(SealerChange change)
    {
        var same = file.Changes.FirstOrDefault(one => one.Height == change.Height);
        var later = file.Changes.Where(one => one.Height > change.Height && ChangesMore(one)).Select(one =>
            one with { Sealers = change.Sealers, Quorum = null, Parent = null, IsAmendment = false });
        var imposed = change with
        {
            Quorum = change.Quorum ?? file.QuorumAt(int.MaxValue),
            Reward = change.Reward ?? same?.Reward,
            FeeRate = change.FeeRate ?? same?.FeeRate,
            AddsClaims = change.AddsClaims || same?.AddsClaims == true,
            AddsSigners = change.AddsSigners || same?.AddsSigners == true,
        };
        return file with { Changes = [.. file.Changes.Where(one => one.Height < change.Height), imposed, .. later] };
    }

    /// <summary>
    /// Returns the final height if the sealers before the last entry have made it final. The entry then moves behind it even if it allows
    /// the blocks, so that their receipts stay valid.
    /// </summary>
    private async Task<int?> FindOtherVotes()
    {
        var height = branch.FinalHeight;
        var isComparable = FindListChange(file, height) is { Parent: null } && SealerList.At(file, height) is not null
            && !file.Changes.Any(one => one.Height > height && one.Parent is not null)
            && node.Changes.All(known => file.Changes.Any(one => one.Height == known.Height));
        return isComparable && !await branch.HasVotesUnder(file, height) ? height : null;
    }

    /// <summary>Returns the height of the last block whose sealer a definition does not allow there; null if it allows all.</summary>
    private async Task<int?> FindRefused(NetworkDefinition network)
    {
        await branch.Load(branch.Height - Reach, branch.Height);
        foreach (var entry in ListChanges(network).Where(one => one.Parent is null))
            await branch.Load(entry.Height - SealedRules.OthersBetween(entry.Sealers.Count), entry.Height + Reach);
        return branch.Heights.Where(IsRefused).Max(height => (int?)height);

        bool IsRefused(int height) => branch.SealerAt(height) is { } sealer && network.SealersAt(height) is var sealers
            && (!sealers.Contains(sealer)
                || Enumerable.Range(1, SealedRules.OthersBetween(sealers.Count)).Any(back => branch.SealerAt(height - back) == sealer));
    }

    /// <summary>Returns whether an entry lowers the reward, and one of the next turns of the sealers has claimed more.</summary>
    private async Task<bool> IsLateCut(SealerChange entry)
    {
        if (entry.Parent is not null || !(entry.Reward < RewardAt(entry.Height - 1))) return false;
        for (var height = entry.Height; height <= Math.Min(branch.Height, entry.Height + (2 * entry.Sealers.Count)); height++)
        {
            if (await branch.ReadCreated(height) > RewardAt(height)) return true;
        }

        return false;

        ulong RewardAt(int height) => file.RewardAt(height) ?? Rewards.At(height);
    }
}
