using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Phases.Kuramoto;

namespace BloomCoin.Ledger.Tests.Sealing;

/// <summary>spec/chain 9: the creation of a block from a template, without a silo.</summary>
public sealed class MiningRunTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    private static readonly Owner Sealer = new("sealer"), Other = new("another sealer");

    private static readonly ChainParameters Network = Owner.NetworkOf(Sealer, Other);

    private static readonly BlockSelection NoPayments = new(Network.GenesisHash, 0, TransactionBatch.Empty);

    [Fact]
    public void A_run_can_be_reproduced_from_its_block()
    {
        var first = Mine(Template(), Now);
        var second = Mine(Template(), Now);
        Assert.Equal(first.Bytes.ToArray(), second.Bytes.ToArray());
        Assert.NotEqual(first.Certificate.Bytes.ToArray(), Mine(Template(Other), Now).Certificate.Bytes.ToArray());
    }

    [Fact]
    public void Miners_with_the_same_key_have_different_oscillators()
    {
        var blocks = Enumerable.Range(0, 20).Select(first => Mine(Template(), Now, first)).ToList();
        Assert.Distinct(blocks.Select(block => Convert.ToHexString(block.Certificate.FinalPhases)));
    }

    [Fact]
    public void Fifty_mined_blocks_satisfy_all_rules()
    {
        var window = HeaderWindow.FromGenesis(Network.Genesis);
        for (var i = 0; i < 50; i++)
        {
            var block = Mine(Template(), Now, i);
            Assert.True(Block.TryParse(block.Bytes, out _, out var unparsed), unparsed?.ToString());
            Assert.Null(BlockRules.CheckStructure(block));
            Assert.Null(Network.Rules.CheckSeal(block, SignatureCheck.Verifies));
            Assert.True(window.Clone().TryExtend(block.Bytes.Span[..BlockHeader.Length], block.Hash, Network.Rules, Now, out var violation), violation?.ToString());
            Assert.Equal(Constants.RequiredRounds, block.Certificate.Rounds);
            Assert.Equal(block.Certificate.R(6), block.Header.OrderParameter);
        }
    }

    [Fact]   // after an attempt without a bloom the next one has the nonce L(attempt)
    public void An_attempt_that_ends_without_a_bloom_is_followed_by_one_with_the_next_Lucas_number()
    {
        var hopeless = KuramotoProfile.Standard with { Boost = 0, MaxRounds = 20 };
        var run = new MiningRun(Template(), hopeless, Now);
        for (var attempt = 0; attempt < 5; attempt++)
        {
            Assert.False(run.Advance(20));
            Assert.Equal((attempt, 20), (run.Attempt, run.Oscillators.Round));
        }

        var late = new MiningRun(Template(), KuramotoProfile.Standard with { MaxRounds = 90 }, Now);
        while (!late.Advance(1000)) Assert.InRange(late.Attempt, 0, 1000);
        Assert.Equal(Lucas.At((uint)late.Attempt), late.Seal(NoPayments, Now).Header.Nonce);
    }

    [Fact]
    public void A_higher_difficulty_takes_more_rounds()
    {
        var easy = Rounds(Constants.EasiestDifficulty);
        var hard = Rounds(0x1c3fffc0);   // a quarter of the target: d = 4
        Assert.InRange(hard, 3 * easy, 100 * easy);

        static double Rounds(uint difficulty) => Enumerable.Range(0, 40).Average(i =>
        {
            var template = Template();
            var onTime = DateTimeOffset.FromUnixTimeSeconds(template.Parent.Timestamp + 2);   // at the block time, the difficulty is the parent's
            var run = new MiningRun(template with { Parent = template.Parent with { Difficulty = difficulty } }, KuramotoProfile.Standard, onTime, i);
            long rounds = 0;
            for (; !run.Advance(1); rounds++)
            {
            }

            return rounds;
        });
    }

    [Fact]
    public void A_timestamp_is_later_than_the_parents_even_if_the_clock_is_behind()
    {
        var early = DateTimeOffset.FromUnixTimeSeconds(1000);
        Assert.Equal(Template().Parent.Timestamp + 1, Mine(Template(), early).Header.Timestamp);
        Assert.Equal(1_800_000_000u, Mine(Template(), Now).Header.Timestamp);
    }

    [Fact]   // spec/networks 3
    public void The_difficulty_falls_while_a_block_is_overdue()
    {
        var template = Template();
        template = template with { Parent = template.Parent with { Difficulty = 0x1c3fffc0 } };
        var run = new MiningRun(template, KuramotoProfile.Standard with { MaxRounds = int.MaxValue }, Now.AddSeconds(-1), 3);
        var parent = DateTimeOffset.FromUnixTimeSeconds(template.Parent.Timestamp);
        Assert.Equal(0x1c3fffc0u, template.DifficultyAt(parent.AddSeconds(2)));
        Assert.InRange(CompactTarget.DifficultyOf(template.DifficultyAt(parent.AddSeconds(12))), 1, 1.2);

        // The coupling follows, and the phases stay.
        var before = run.Oscillators.R;
        run.Retarget(parent.AddSeconds(2));
        Assert.Equal(before, run.Oscillators.R);
    }

    [Fact]   // spec/networks 2.9
    public void Oscillators_of_a_sealer_whose_turn_it_is_not_go_on_without_a_bloom()
    {
        var template = Template(before: [Sealer.Address]);
        Assert.Null(template.Wait);
        var run = new MiningRun(template, KuramotoProfile.Standard, Now);
        for (var i = 0; i < 10; i++) Assert.False(run.Advance(1000));
        Assert.Equal(TimeSpan.Zero, Template(before: [Sealer.Address, Other.Address]).Wait);
    }

    [Fact]   // else a chain whose sealers have lost their keys would wait for them for ever
    public void A_template_ends_with_its_parent_and_with_the_definition_that_names_the_sealers()
    {
        var network = Owner.NetworkOf(Sealer);
        var end = new ChainEnd(new ChainTip(network.GenesisHash, 0, new ChainWork(1)), network.Genesis.Header.Timestamp, network.Genesis.Header.Difficulty, []);
        var template = new BlockTemplate(end, (SealedRules)network.Rules, Other.Key);
        Assert.Null(template.Wait);
        Assert.True(template.IsNext(end.Tip));
        Assert.False(template.IsNext(end.Tip with { Hash = default }));

        network.Redefine(network.Definition! with { Changes = [new SealerChange(1, [Other.Address])] });
        Assert.False(template.IsNext(end.Tip));
        Assert.Equal(TimeSpan.Zero, new BlockTemplate(end, (SealedRules)network.Rules, Other.Key).Wait);
    }

    [Fact]
    public void A_merge_replaces_the_phases_only_if_it_is_more_coherent()
    {
        var (coherent, scattered) = (Contributions.Around(2, 0.5), Contributions.Around(2, 5));
        var run = new MiningRun(Template(), KuramotoProfile.Standard, Now);
        Assert.True(run.Adopt(scattered));
        Assert.True(run.Adopt(coherent));
        var taken = new ushort[Constants.Oscillators];
        run.Oscillators.CopyPhases(taken);
        Assert.Equal(coherent, taken);

        Assert.False(run.Adopt(scattered));
        run.Oscillators.CopyPhases(taken);
        Assert.Equal(coherent, taken);
        Assert.True(run.Advance(7));
    }

    private static Block Mine(BlockTemplate template, DateTimeOffset now, int first = 0)
    {
        var run = new MiningRun(template, KuramotoProfile.Standard, now, first);
        while (!run.Advance(100))
        {
        }

        return run.Seal(NoPayments, now);
    }

    private static BlockTemplate Template(Owner? sealer = null, params Hash256[] before)
    {
        var (genesis, rules, key) = (Network.Genesis, (SealedRules)Network.Rules, (sealer ?? Sealer).Key);
        var end = new ChainEnd(new ChainTip(genesis.Hash, 0, new ChainWork(1)), genesis.Header.Timestamp, genesis.Header.Difficulty, before);
        return new BlockTemplate(end, rules, key);
    }
}
