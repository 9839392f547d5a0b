using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using BloomCoin.Chain.Rules;
using BloomCoin.Chain.Tests.Vectors;
using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys;

// spec/networks 2
public sealed class SealedRulesTests
{
    private static readonly JsonElement Vectors = ChainVectors.Network;

    private static readonly PrivateKey[] Keys = [.. Enumerable.Range(0, 3).Select(i => PrivateKey.FromSeed(SHA256.HashData(Encoding.ASCII.GetBytes($"BloomCoin test sealer {i}"))))];

    private static readonly ChainParameters Network = ChainParameters.Sealed(new NetworkDefinition("example", 1_767_225_600, 5, [.. Keys.Select(key => key.Address)], [], []));

    private static readonly Block First = Parse(Convert.FromHexString(Vectors.GetProperty("block1").GetProperty("block").GetString()!));

    [Fact]
    public void The_sealed_block_of_the_vectors_is_made_and_accepted_byte_for_byte()
    {
        var expected = Vectors.GetProperty("block1");
        Assert.Equal(expected.GetProperty("hash").GetString(), First.Hash.ToString());
        Assert.Equal(expected.GetProperty("txid").GetString(), First.Transactions[0].Id.ToString());
        Assert.Equal(expected.GetProperty("sealed_message").GetString(), Convert.ToHexStringLower(BlockSeal.Of(First, Network.GenesisHash).Message));
        Assert.Equal(First.Bytes.ToArray(), Keys[0].Seal(BlockSeal.Attach(First, new byte[64]), Network.GenesisHash).Bytes.ToArray());

        Assert.Null(BlockRules.CheckStructure(First));
        Assert.Null(Check(First));
        Assert.True(HeaderWindow.FromGenesis(Network.Genesis).TryExtend(First.Bytes.Span, First.Hash, Network.Rules, DateTimeOffset.MaxValue, out var violation), violation?.ToString());
    }

    [Fact]
    public void A_seal_covers_every_byte_of_the_block()
    {
        for (var i = 0; i < First.Bytes.Length; i++)
        {
            var bytes = First.Bytes.ToArray();
            bytes[i] ^= 1;
            if (Block.TryParse(bytes, out var changed, out _)) Assert.NotNull(BlockRules.CheckStructure(changed) ?? Check(changed));
        }
    }

    [Fact]
    public void A_wrong_seal_says_nothing_about_the_hash()
    {
        var violation = Check(Keys[1].Seal(First, Network.GenesisHash))!;
        Assert.Equal((Fault.BadSeal, Rule.Seal, false), (violation.Fault, violation.Rule, violation.CondemnsHash));
    }

    [Fact]
    public void Only_a_sealer_of_the_blocks_height_may_seal()
    {
        using var stranger = PrivateKey.Generate();
        Assert.Equal(Fault.NoSealer, Check(Make(stranger))!.Fault);
        Assert.Equal(Fault.NoSealer, Check(Block.Create(First.Header, First.Certificate, []))!.Fault);

        var definition = Network.Definition! with { Changes = [new SealerChange(5, [stranger.Address])] };
        var changed = ChainParameters.Sealed(definition);
        Assert.Equal(Network.GenesisHash, changed.GenesisHash);
        Assert.Equal(Fault.NoSealer, changed.Rules.CheckSeal(Make(stranger, height: 4), SignatureCheck.Verifies)!.Fault);
        Assert.Null(changed.Rules.CheckSeal(Make(stranger, height: 5), SignatureCheck.Verifies));
        Assert.Equal(Fault.NoSealer, changed.Rules.CheckSeal(Make(Keys[0], height: 5), SignatureCheck.Verifies)!.Fault);
    }

    [Theory]   // the height, the fees, and what a coinbase may claim
    [InlineData(1, 7, 250_000_007)]
    [InlineData(1, Constants.MaxAmount, Constants.MaxAmount)]
    [InlineData(9, 0, 250_000_000)]
    [InlineData(10, 7, 7)]
    [InlineData(int.MaxValue, 0, 0)]
    public void A_coinbase_claims_the_reward_of_its_height_and_the_fees_up_to_21_million_coins(int height, ulong fees, ulong most)
    {
        var network = ChainParameters.Sealed(Network.Definition! with { Reward = 250_000_000, Changes = [new SealerChange(10, Network.Definition.Sealers) { Reward = 0 }] });
        Assert.Null(Claim(most));
        Assert.Equal(Fault.ExcessiveReward, Claim(most + 1));

        Fault? Claim(ulong amount)
        {
            var half = new TransactionOutput(amount / 2, default);   // one output could not have more than 21 million coins anyway
            var coinbase = Transaction.Create([new(new OutPoint(default, (uint)height), default)], [half, new(amount - half.Amount, default)]);
            var payment = Transaction.Create([new(new OutPoint(First.Hash, 0), default)], [new(0, default)]);
            var coins = new CoinView(_ => CoinState.Unspent(new Coin(fees, default, 0, IsCoinbase: false)));
            return SpendingRules.Check(Block.Create(First.Header, First.Certificate, [coinbase, payment]), height, coins, [], network.Rules)?.Fault;
        }
    }

    [Fact]   // so that all versions agree about the networks that exist
    public void Without_a_reward_in_the_definition_the_reward_halves_and_has_no_bound()
    {
        Assert.Equal(Rewards.At(15_127) + (UInt128)Constants.MaxAmount, Network.Rules.MaxReward(15_127, Constants.MaxAmount));
        var changed = ChainParameters.Sealed(Network.Definition! with { Changes = [new SealerChange(20_000, Network.Definition.Sealers) { Reward = 5 }] });
        Assert.Equal([Rewards.First / 2, 5ul], ((int[])[19_999, 20_000]).Select(height => (ulong)changed.Rules.MaxReward(height, 0)));
    }

    [Fact]
    public void A_coinbase_of_another_network_is_refused() => Assert.Equal(Fault.OtherNetwork, Check(Make(Keys[0], version: 1))!.Fault);

    [Theory, InlineData(8, 63), InlineData(7, 64)]
    public void A_certificate_has_7_rounds_and_63_oscillators(int rounds, int oscillators)
    {
        var certificate = Certificate.Create(0, [.. Enumerable.Repeat(1f, rounds)], new float[rounds], new float[oscillators]);
        Assert.Equal(Fault.CertificateShape, Check(Make(Keys[0], certificate: certificate))!.Fault);
    }

    [Fact]   // of three sealers, any two consecutive blocks have different ones
    public void A_sealer_waits_until_others_have_sealed()
    {
        var block = Make(Keys[0]);
        Assert.Equal(Fault.SealedTooSoon, CheckTurn(0)!.Fault);
        Assert.True(CheckTurn(1, 0)!.CondemnsHash);
        Assert.Null(CheckTurn(0, 1));
        Assert.Null(CheckTurn());

        RuleViolation? CheckTurn(params int[] before) => Network.Rules.CheckTurn(block, 9, new SealerHistory(before.Select(i => Keys[i].Address)));
    }

    [Theory, InlineData(1, 0), InlineData(2, 1), InlineData(3, 1), InlineData(4, 2), InlineData(7, 3), InlineData(100, 50)]
    public void Between_two_blocks_of_a_sealer_lie_those_of_half_the_others(int sealers, int others) => Assert.Equal(others, SealedRules.OthersBetween(sealers));

    [Fact]
    public void The_longer_chain_is_better_and_of_equal_ones_that_with_the_lower_hash()
    {
        var rules = Network.Rules;
        var (low, high) = (new Hash256([1, .. new byte[31]]), new Hash256([2, .. new byte[31]]));
        Assert.True(rules.IsBetter(Tip(high, 5), Tip(low, 4)));
        Assert.True(rules.IsBetter(Tip(low, 5), Tip(high, 5)));
        Assert.False(rules.IsBetter(Tip(high, 5), Tip(low, 5)));
        Assert.False(rules.IsBetter(Tip(low, 5), Tip(low, 5)));
        Assert.Equal(rules.WorkOf(0x1d00ffff), rules.WorkOf(0x1c00ffff));

        static ChainTip Tip(Hash256 hash, int height) => new(hash, height, new ChainWork(height + 1));
    }

    [Fact]   // spec/networks 2.9
    public void A_miner_leaves_a_second_to_each_sealer_whose_last_block_is_older()
    {
        Assert.Null(Wait(0, 0));
        Assert.Equal(TimeSpan.Zero, Wait(0));                       // none of the last blocks is known
        Assert.Equal(TimeSpan.Zero, Wait(2, 0, 1));
        Assert.Equal(TimeSpan.Zero, Wait(0, 0, 1, 2));
        Assert.Equal(TimeSpan.FromSeconds(1), Wait(1, 0, 1, 2));
        Assert.Equal(TimeSpan.FromSeconds(1), Wait(0, 2, 1, 0, 1, 0, 1));      // sealer 2 has sealed the sixth block from here
        Assert.Equal(TimeSpan.Zero, Wait(0, 2, 1, 0, 1, 0, 1, 0, 1));          // it is probably down
        using var stranger = PrivateKey.Generate();
        Assert.Null(((SealedRules)Network.Rules).WaitAfterBloom(stranger.Address, 9, new SealerHistory()));

        static TimeSpan? Wait(int sealer, params int[] before) =>
            ((SealedRules)Network.Rules).WaitAfterBloom(Keys[sealer].Address, 9, new SealerHistory(before.Select(i => Keys[i].Address)));
    }

    [Fact]   // spec/networks 2.9
    public void Sealers_that_join_or_return_have_other_waits_than_those_that_stay()
    {
        var random = new Random(56);
        for (var run = 0; run < 50; run++)
        {
            Hash256[] keys = [.. Enumerable.Range(0, 5).Select(_ => new Hash256(random.GetItems<byte>([0, 1, 128, 255], 32)))];
            var network = Network.Definition! with { Sealers = keys[..4], Changes = [new(2, keys[1..4]), new(32, keys)] };
            var history = new SealerHistory([keys[0], .. Enumerable.Range(0, 30).Select(i => keys[1 + (i % 3)])]);
            var waits = keys.Select(key => new SealedRules(network, default).WaitAfterBloom(key, 32, history)).OfType<TimeSpan>().ToList();
            Assert.Equal(3, waits.Distinct().Count());
        }
    }

    [Fact]   // spec/networks 2.9
    public void The_sealers_of_a_new_network_take_turns_in_the_order_of_their_keys_and_never_have_the_same_wait()
    {
        var random = new Random(54);
        for (var count = 1; count <= 21; count++)
        {
            Hash256[] keys = [.. Enumerable.Range(0, count).Select(_ => new Hash256(random.GetItems<byte>([0, 1, 128, 255], 32)))];
            var rules = new SealedRules(Network.Definition! with { Sealers = keys }, default);
            var (history, ascending) = (new SealerHistory(), keys.OrderBy(key => $"{key}", StringComparer.Ordinal).ToList());
            for (var height = 1; height <= 3 * count; height++)
            {
                var waits = keys.ToDictionary(key => key, key => rules.WaitAfterBloom(key, height, history));
                Assert.Distinct(waits.Values.OfType<TimeSpan>());
                var first = ascending[(height - 1) % count];
                Assert.Equal(TimeSpan.Zero, waits[first]);
                history.Add(first);
            }
        }
    }

    [Fact]
    public void The_history_keeps_the_last_200_sealers()
    {
        var history = new SealerHistory(Enumerable.Repeat(Keys[1].Address, SealerHistory.Length).Prepend(Keys[0].Address));
        Assert.Equal(SealerHistory.Length, history.Sealers.Count);
        Assert.Equal(int.MaxValue, history.BlocksSince(Keys[0].Address));

        var copy = history.Clone();
        copy.Add(Keys[0].Address);
        Assert.Equal((0, int.MaxValue), (copy.BlocksSince(Keys[0].Address), history.BlocksSince(Keys[0].Address)));
        Assert.Equal(Keys[0].Address, copy.Sealers[^1]);
    }

    private static RuleViolation? Check(Block block) => Network.Rules.CheckSeal(block, SignatureCheck.Verifies);

    private static Block Make(PrivateKey key, int height = 1, uint? version = null, Certificate? certificate = null)
    {
        var coinbase = Transaction.CreateCoinbase(height, Rewards.At(height), key.Address, version: version ?? ((SealedRules)Network.Rules).CoinbaseVersion);
        return key.Seal(Block.Create(First.Header with { MerkleRoot = coinbase.Id }, certificate ?? First.Certificate, [coinbase]), Network.GenesisHash);
    }

    private static Block Parse(byte[] bytes) => Block.TryParse(bytes, out var block, out var violation) ? block : throw new InvalidOperationException(violation.ToString());
}
