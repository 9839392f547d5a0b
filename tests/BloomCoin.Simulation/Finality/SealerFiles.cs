using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Simulation.Finality.Liveness;

namespace BloomCoin.Simulation.Finality;

/// <summary>The definitions of a schedule, in the order in which the operators write them, and the changes that they plan.</summary>
internal sealed class SealerFiles : List<NetworkDefinition>
{
    private static readonly (int Sealers, int Quorum)[] Sizes =
        [(1, 1), (2, 2), (3, 2), (3, 2), (3, 2), (4, 3), (5, 3), (5, 4), (7, 4), (7, 5)];

    /// <param name="setting">Says whether the sealers change.</param>
    /// <param name="random">Draws the sizes and heights.</param>
    /// <param name="newKey">Returns another key.</param>
    /// <param name="complete">Adds to the first definition what is not about its sealers.</param>
    public SealerFiles(FinalitySetting setting, Random random, Func<Hash256> newKey, Func<NetworkDefinition, NetworkDefinition> complete)
    {
        var needsRounds = setting.Tactics != Tactics.None;
        var (size, quorum) = setting.IsLarge ? Pick([(10, 7), (13, 9), (16, 11)])
            : !needsRounds ? PickSize() : setting.IsSmall ? (4, 3) : Pick([(4, 3), (7, 5), (7, 5)]);
        var first = complete(new NetworkDefinition("simulated", 0, 2, NewKeys(size), [], []) { Quorum = quorum });
        if (setting.Has(Faults.Changes) && !setting.HasFastBlocks && random.Next(6) == 0)
            first = first with { Quorum = null };   // the change switches votes on
        Add(first);
        if (setting.Has(Faults.Amendments)) Plan([.. first.Sealers, .. NewKeys(random.Next(1, 3))]);
        if (!setting.Has(Faults.Changes)) return;

        (size, quorum) = PickSize();
        var kept = first.Sealers.Take(Pick([0, 1, random.Next(size + 1)])).ToList();
        var change = new SealerChange(random.Next(2, 9), [.. kept, .. NewKeys(size - kept.Count)]) { Quorum = quorum };
        if (first.Quorum is null && setting.Has(Faults.LateFiles))
            change = change with { Sealers = first.Sealers, Quorum = first.Sealers.Count };
        Add(first with { Changes = [change] });
        if (setting.Has(Faults.MovedEntries) && first.Quorum is not null)
            Add(first with { Changes = [change with { Height = change.Height + random.Next(1, 9) }] });

        void Plan(Hash256[] keys)
        {
            for (var count = random.Next(1, 5); Planned.Count < count;)
            {
                var (sealers, votes) = PickSize();
                if (sealers > keys.Length) continue;
                random.Shuffle(keys);

                // A payment with the change of the last one is below the highest fee rate.
                var coins = new NetworkChange { Reward = Pick<ulong?>([null, 0, 50]), FeeRate = Pick<ulong?>([null, 0, 10]) };
                Planned.Add(random.Next(4) == 0 ? coins with { Reward = 7 } : coins with { Sealers = keys[..sealers], Quorum = votes });
            }
        }

        // A lone sealer that forgets undoes what nobody else has got from it, whatever the rules.
        (int Sealers, int Quorum) PickSize() => Pick(Sizes[(setting.Has(Faults.Forgetting) ? 1 : 0)..(setting.IsSmall ? 6 : ^0)]);

        T Pick<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];

        Hash256[] NewKeys(int count) => [.. Enumerable.Range(0, count).Select(_ => newKey())];
    }

    /// <summary>What the operators will propose as amendments.</summary>
    public List<NetworkChange> Planned { get; } = [];

    /// <summary>The sealers and quorums of all definitions and planned changes.</summary>
    public IEnumerable<SealerList> Lists => this.SelectMany(file => SealerSchedule.Of(file).Terms).Select(term => term.List)
        .Concat(Planned.Where(change => change.Sealers is not null)
        .Select(change => new SealerList(change.Quorum!.Value, change.Sealers!)));

    /// <summary>The keys of all sealers.</summary>
    public IEnumerable<Hash256> Keys =>
        this.SelectMany(file => file.Changes.SelectMany(change => change.Sealers).Concat(file.Sealers)).Distinct();

    /// <summary>Makes the network private, at once or by a planned change, and lets the planned changes admit and remove members.</summary>
    /// <param name="world">Draws the members.</param>
    /// <param name="keys">The keys of all nodes. The last one is always a member, because its node can be the hub.</param>
    public void AddMembers(World world, Hash256[] keys)
    {
        var members = Planned.Count > 0 ? keys.Except(this[0].Sealers).ToArray() : keys;
        for (var i = Planned.Count > 0 && world.Chance(0.2) ? Count : 0; i < Count; i++) this[i] = this[i] with { Members = members };
        for (var i = 0; i < Planned.Count; i++)
        {
            if (world.Chance(0.5)) Planned[i] = Planned[i] with { Members = [.. keys[..^1].Where(_ => world.Chance(0.5)), keys[^1]] };
            else if (world.Chance(0.15)) Planned[i] = Planned[i] with { MakesPublic = true };
        }

        // A handover to new keys alone shuts out all nodes that must have the stop block.
        var successors = Lists.SelectMany(list => list.Sealers).Except(this[0].Sealers).ToList();
        if (Planned.Count > 0 && successors.Count >= Lists.Min(list => Math.Min(2, list.Sealers.Count)) && world.Chance(0.5))
            Planned[0] = new NetworkChange { Sealers = successors, Quorum = successors.Count };
    }

    /// <summary>Returns whether no list has more of the keys than a limit.</summary>
    public bool Tolerate(IEnumerable<Hash256> keys, Func<SealerList, int> limit) =>
        Lists.All(list => keys.Distinct().Count(list.Contains) <= limit(list));
}
