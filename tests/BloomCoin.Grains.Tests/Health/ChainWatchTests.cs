using BloomCoin.Abstractions;
using BloomCoin.Grains.Health;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Peering;

namespace BloomCoin.Grains.Tests.Health;

/// <summary>What an operator must know about a sealed chain. Blocks come every five seconds. Each letter is the sealer of a block.</summary>
public sealed class ChainWatchTests
{
    private static readonly TimeSpan Stalled = TimeSpan.FromSeconds(51);   // more than ten block times

    [Theory]
    [InlineData(null)]   // a node without a miner says it too
    [InlineData('c')]
    public async Task A_chain_that_waits_for_sealers_names_them(char? own)
    {
        await using var chain = await WatchedChain.Start(own: own);
        var (end, blocks) = chain.Make(chain.Genesis, "abab");
        await chain.Append(blocks);
        Assert.Null(await chain.Read(ConditionKind.TooFewSealers));

        chain.Time.Advance(Stalled);
        Assert.Equal(
            "No block since 2026-01-01 00:00:20Z, because the chain waits for another sealer: 2 of 3 must run. One of these must run, and be connected to this node: "
            + $"{chain.Key('a')} (last block 2026-01-01 00:00:15Z)"
            + (own is null ? ", " : ". These run but do not seal, and bloom status at their nodes says why: ")
            + $"{chain.Key('c')} ({(own is null ? "" : "this node, ")}no block lately)",
            await chain.Read(ConditionKind.TooFewSealers));

        await chain.Append(chain.Make(end, "c").Blocks);
        Assert.Null(await chain.Read(ConditionKind.TooFewSealers));
    }

    [Fact]
    public async Task A_chain_that_pauses_is_no_fault_until_a_block_has_been_due_for_ten_block_times()
    {
        await using var chain = await WatchedChain.Start(idleTime: 300);
        await chain.Append(chain.Make(chain.Genesis, "ab").Blocks);
        Assert.Null(await chain.Read(ConditionKind.TooFewSealers));
        Assert.Equal(new ChainPace(PaceState.Idle, chain.Time.GetUtcNow().AddSeconds(300)), chain.Pace);
        chain.Time.Advance(TimeSpan.FromSeconds(299));
        Assert.Null(await chain.Read(ConditionKind.TooFewSealers));
        Assert.Equal(PaceState.Idle, chain.Pace?.State);

        chain.HasPayments = true;
        Assert.Null(await chain.Read(ConditionKind.TooFewSealers));
        Assert.Equal(new ChainPace(PaceState.Working), chain.Pace);
        chain.Time.Advance(Stalled);
        Assert.NotNull(await chain.Read(ConditionKind.TooFewSealers));
        Assert.Equal(new ChainPace(PaceState.Stalled), chain.Pace);
    }

    [Fact]
    public async Task A_chain_goes_on_until_enough_sealers_have_confirmed_its_last_payment_also_after_a_restart()
    {
        await using var chain = await WatchedChain.Start(idleTime: 300);
        var (end, blocks) = chain.Make(chain.Genesis, "abcabcabc");   // the first rewards can be spent now
        await chain.Append(blocks);
        (end, var paid) = chain.Make(end, "a", chain.Pay(blocks[0], 'a', 'b'));
        await chain.Append(paid);
        await chain.Read(ConditionKind.TooFewSealers);
        Assert.Equal(PaceState.Working, chain.Pace?.State);
        await chain.Restart();
        await chain.Read(ConditionKind.TooFewSealers);
        Assert.Equal(PaceState.Working, chain.Pace?.State);
        await chain.Append(chain.Make(end, "b").Blocks);
        await chain.Read(ConditionKind.TooFewSealers);
        Assert.Equal(PaceState.Idle, chain.Pace?.State);
    }

    [Fact]
    public async Task A_sealer_without_blocks_is_reported_also_on_a_chain_that_pauses()
    {
        await using var chain = await WatchedChain.Start(own: 'c', idleTime: 300);
        var end = chain.Genesis;
        for (var payment = 0; payment < 15; payment++)
        {
            Assert.Null(await chain.Read(ConditionKind.NotSealing));
            (end, var blocks) = chain.Make(end, "ab");
            await chain.Append(blocks);
            chain.Time.Advance(Stalled);
        }

        Assert.NotNull(await chain.Read(ConditionKind.NotSealing));
    }

    [Fact]
    public async Task A_node_that_syncs_or_has_just_started_does_not_blame_the_sealers()
    {
        await using var chain = await WatchedChain.Start();
        await chain.Append(chain.Make(chain.Genesis, "ab").Blocks);
        chain.IsSyncing = true;
        chain.Time.Advance(Stalled);
        Assert.Null(await chain.Read(ConditionKind.TooFewSealers));

        chain.IsSyncing = false;
        await chain.Restart();
        Assert.Null(await chain.Read(ConditionKind.TooFewSealers));
        chain.Time.Advance(Stalled);
        Assert.NotNull(await chain.Read(ConditionKind.TooFewSealers));
    }

    [Fact]
    public async Task Undone_blocks_that_enough_sealers_had_confirmed_are_shown_for_a_day_also_after_a_restart()
    {
        await using var chain = await WatchedChain.Start();
        var (fork, common) = chain.Make(chain.Genesis, "ab");
        await chain.Append(common);
        var (_, ours) = chain.Make(fork, "acac");
        var (_, others) = chain.Make(fork, "abcab");
        await chain.Append(ours);
        Assert.Null(await chain.Read(ConditionKind.ConfirmedBlockUndone));

        await chain.Append(others);
        var expected = "Blocks 3 to 5 were undone at 2026-01-01 00:00:55Z, although 2 of 3 sealers had confirmed them. They had no payments. "
            + "Either links between the sealers failed, or a sealer's key is on two nodes";   // only one sealer had confirmed block 6
        Assert.Equal(expected, await chain.Read(ConditionKind.ConfirmedBlockUndone));
        Assert.Null(await chain.Read(ConditionKind.BlocksLost));

        await chain.Restart();
        Assert.Equal(expected, await chain.Read(ConditionKind.ConfirmedBlockUndone));
        chain.Time.Advance(TimeSpan.FromDays(1));
        Assert.Null(await chain.Read(ConditionKind.ConfirmedBlockUndone));
    }

    [Fact]
    public async Task The_payments_in_undone_blocks_are_counted_without_the_rewards()
    {
        await using var chain = await WatchedChain.Start();
        var (fork, common) = chain.Make(chain.Genesis, "abcabcabc");   // the first rewards can be spent now
        await chain.Append(common);
        await chain.Append(chain.Make(fork, "ab", chain.Pay(common[0], 'a', 'b'), chain.Pay(common[1], 'b', 'c')).Blocks);
        await chain.Append(chain.Make(fork, "bab").Blocks);
        var text = await chain.Read(ConditionKind.ConfirmedBlockUndone);
        Assert.StartsWith("Block 10 was undone at ", text, StringComparison.Ordinal);
        Assert.Contains("Their payments (2) count only if the chain contains them again", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Incidents_of_one_day_are_shown_together_and_older_ones_not()
    {
        var first = new Incident(10, 12, DateTimeOffset.UnixEpoch) { Payments = 2, Sealers = 3 };
        var later = first with { From = 20, To = 21, At = first.At.AddHours(23) };
        Assert.Equal((10, 21, 4, later.At), Incident.Join(first, later) is { } both ? (both.From, both.To, both.Payments, both.At) : default);
        Assert.Equal(later with { At = first.At.AddHours(24) }, Incident.Join(first, later with { At = first.At.AddHours(24) }));
        Assert.Equal(first, Incident.Join(first, null));
    }

    [Fact]
    public async Task An_undone_block_that_only_a_minority_had_confirmed_is_normal()
    {
        await using var chain = await WatchedChain.Start();
        var (fork, common) = chain.Make(chain.Genesis, "ab");
        await chain.Append(common);
        await chain.Append(chain.Make(fork, "a").Blocks);
        await chain.Append(chain.Make(fork, "cb").Blocks);
        Assert.Null(await chain.Read(ConditionKind.ConfirmedBlockUndone));
        Assert.Null(await chain.Read(ConditionKind.SealerKeyTwice));
    }

    [Theory]
    [InlineData(false, "This node still had them in memory and has stored them again")]
    [InlineData(true, "The blocks return from peers, but payments that only this node had are gone: check those from that time")]
    public async Task Blocks_that_the_database_has_lost_are_shown_for_a_day(bool hasRestarted, string outcome)
    {
        await using var chain = await WatchedChain.Start(own: 'a');
        var (_, blocks) = chain.Make(chain.Genesis, "abcab");
        foreach (var block in blocks) await chain.Append(block);
        if (hasRestarted) await chain.Restart();   // the blocks are no longer in memory
        await chain.ReplaceStore(blocks[..3]);
        foreach (var block in blocks[3..]) await chain.Offer(block);   // peers still have them, and this node made the first one
        Assert.Null(await chain.Read(ConditionKind.SealerKeyTwice));
        Assert.Equal(
            "Blocks 4 to 5 were lost by the database at 2026-01-01 00:00:25Z, although it had acknowledged them: it was restored from a backup, or failed over to a replica that "
            + $"lagged. {outcome}. Let the database replicate synchronously, so that the next failover loses nothing",
            await chain.Read(ConditionKind.BlocksLost));
        Assert.Null(await chain.Read(ConditionKind.ConfirmedBlockUndone));

        chain.Time.Advance(TimeSpan.FromDays(1));
        Assert.Null(await chain.Read(ConditionKind.BlocksLost));
    }

    [Fact]
    public async Task Two_different_blocks_of_a_sealer_at_one_height_prove_that_its_key_is_on_two_nodes()
    {
        await using var chain = await WatchedChain.Start(own: 'c');
        var (fork, common) = chain.Make(chain.Genesis, "ab");
        await chain.Append(common);
        await chain.Append(chain.Make(fork, "ac").Blocks);
        await chain.Append(chain.Make(fork, "a").Blocks);
        Assert.Equal(
            $"The sealer {chain.Key('a')} has sealed two different blocks of height 3: two nodes have its key, or its database has lost blocks. Ask its owner to stop one of the "
            + "nodes; until then, final payments can be undone",
            await chain.Read(ConditionKind.SealerKeyTwice));
        chain.Time.Advance(SealerKeys.Lifetime);
        Assert.Null(await chain.Read(ConditionKind.SealerKeyTwice));
    }

    [Fact]
    public async Task A_new_block_by_the_own_key_that_a_peer_sends_proves_that_another_node_has_it()
    {
        await using var chain = await WatchedChain.Start(own: 'a');
        var (end, common) = chain.Make(chain.Genesis, "babab");   // a long time after the start
        await chain.Append(common);
        Assert.Null(await chain.Read(ConditionKind.SealerKeyTwice));
        await chain.Offer(Assert.Single(chain.Make(end, "a").Blocks));
        Assert.Equal(
            $"Another node seals with this node's key {chain.Key('a')}, first seen at height 6. Stop one of the two: a key belongs to one node, and with a key on two nodes final "
            + "payments can be undone",
            await chain.Read(ConditionKind.SealerKeyTwice));
    }

    [Fact]
    public async Task A_node_that_starts_again_or_gets_its_own_blocks_back_does_not_suspect_itself()
    {
        await using var chain = await WatchedChain.Start(own: 'a');
        var (end, blocks) = chain.Make(chain.Genesis, "baba");
        foreach (var block in blocks) Assert.Equal(1, (await chain.Seal(block)).Accepted);
        await chain.Restart();
        await chain.Offer(blocks[^1]);
        Assert.Equal(1, (await chain.Seal(Assert.Single(chain.Make(end, "b").Blocks))).Accepted);

        await chain.ReplaceStore();   // a new database
        await chain.Restart();
        foreach (var block in blocks) await chain.Offer(block);
        Assert.Null(await chain.Read(ConditionKind.SealerKeyTwice));
    }

    [Fact]
    public async Task A_miner_gives_its_block_up_when_another_one_came_first()
    {
        await using var chain = await WatchedChain.Start(own: 'a');
        var (first, second) = (chain.Make(chain.Genesis, "a").Blocks, chain.Make(chain.Genesis, "a").Blocks);
        Assert.Equal(1, (await chain.Seal(first[0])).Accepted);
        var report = await chain.Seal(second[0]);
        Assert.Equal((0, null, first[0].Hash), (report.Accepted, report.Refusal, report.Tip.Hash));
        Assert.Null(await chain.Read(ConditionKind.SealerKeyTwice));
    }

    [Fact]   // a silo that was cut off goes on for a while with what it knew
    public async Task A_miner_that_has_moved_to_another_silo_never_seals_a_height_twice()
    {
        await using var chain = await WatchedChain.Start(own: 'a');
        var before = chain.Writer;
        await chain.Restart();
        Assert.Equal(1, (await chain.Seal(Assert.Single(chain.Make(chain.Genesis, "a").Blocks))).Accepted);
        Assert.Equal(0, (await chain.Seal(Assert.Single(chain.Make(chain.Genesis, "a").Blocks), before)).Accepted);
        Assert.Null(await chain.Read(ConditionKind.SealerKeyTwice));
    }

    [Fact]
    public async Task A_sealer_without_blocks_is_reported_while_the_others_go_on()
    {
        await using var chain = await WatchedChain.Start(own: 'c');
        var (end, blocks) = chain.Make(chain.Genesis, "abcab");
        await chain.Append(blocks);
        Assert.Null(await chain.Read(ConditionKind.NotSealing));
        (end, blocks) = chain.Make(end, string.Concat(Enumerable.Repeat("ab", 15)));
        await chain.Append(blocks[..^1]);
        Assert.Null(await chain.Read(ConditionKind.NotSealing));
        await chain.Append(blocks[^1]);
        Assert.StartsWith($"This node's key {chain.Key('c')} has sealed no block since height 5, although it should seal one block in 3.", await chain.Read(ConditionKind.NotSealing), StringComparison.Ordinal);
        await chain.Append(chain.Make(end, "c").Blocks);
        Assert.Null(await chain.Read(ConditionKind.NotSealing));
    }
}
