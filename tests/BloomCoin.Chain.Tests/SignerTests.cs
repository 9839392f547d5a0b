using System.Text;
using System.Text.Json;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Rules;
using BloomCoin.Chain.Tests.Vectors;
using BloomCoin.Keys;
using CsCheck;

namespace BloomCoin.Chain.Tests;

/// <summary>spec/chain 4.6 and 4.7: who signs for an address, and the record that changes it.</summary>
public sealed class SignerTests
{
    private static readonly JsonElement Vectors = ChainVectors.Signers;

    private static readonly Hash256 Address = Hash256.Parse(Vectors.GetProperty("address").GetString());

    private static readonly NetworkDefinition Without = NetworkDefinition.Devnet with { Name = "shop" };

    private static readonly NetworkDefinition FromTen = Without with { Changes = [new(10, Without.Sealers) { AddsSigners = true }] };

    private static readonly PrivateKey[] Pool =
        [.. Enumerable.Range(1, SignerSet.MaxKeys).Select(seed => PrivateKey.FromSeed([.. Enumerable.Repeat((byte)seed, 32)]))];

    private static readonly Gen<SignerSet> Sets =
        from keys in Gen.Int[1, SignerSet.MaxKeys].SelectMany(count => Gen.Shuffle(Pool.ToArray(), count))
        from threshold in Gen.Int[1, keys.Length]
        select new SignerSet(threshold, keys.Select(key => key.Address));

    [Fact]
    public void The_spends_of_the_vectors_get_their_verdicts() => Assert.All(Vectors.GetProperty("spends").EnumerateArray(), one =>
        Assert.Equal(one.GetProperty("valid").GetBoolean(), IsSigned(Read(one), Address, SignersOf(one))));

    [Fact]
    public void The_records_of_the_vectors_are_recognised() => Assert.All(Vectors.GetProperty("records").EnumerateArray(), one =>
    {
        Assert.Equal(SignersOf(one), SignerRecord.Read(Read(one)));
        Fault? expected = one.GetProperty("malformed").GetBoolean() ? Fault.MalformedSigners : null;
        Assert.Equal(expected, Check(Coins(Address, null), 10, Read(one)));
        Assert.Null(Check(Coins(Address, null), 9, Read(one)));
    });

    [Fact]
    public void Any_threshold_of_keys_signs_with_one_verification_each_and_one_key_less_does_not() =>
        Gen.Select(Sets, Gen.Shuffle(Pool.ToArray()), Gen.Int[0, 2]).Seeded().Sample((signers, order, spare) =>
        {
            var (owner, unsigned) = (Pool[0].Address, Spend(0, signers.Threshold + spare));
            var signatures = order.Where(key => signers.Keys.Contains(key.Address)).Take(signers.Threshold)
                .ToDictionary(key => key.Address, key => key.SignBytes(unsigned.GetSigningBytes()));
            var (signed, toVerify) = (signers.Attach(unsigned, owner, signatures), new List<InputSignature>());
            Assert.Null(SpendingRules.Check(signed, 1, Coins(owner, signers), toVerify, out _));
            Assert.Equal(signatures.Keys.Order(), toVerify.Where(one => SignatureCheck.Verifies(one)).Select(one => one.Address));
            Assert.Equal((unsigned.Id, signers.Threshold), (signed.Id, toVerify.Count));
            if (signers.Threshold == 1) return;

            TransactionInput[] fewer = [signed.Inputs[0] with { Signature = signed.Inputs[1].Signature }, .. signed.Inputs.Skip(1)];
            Assert.False(IsSigned(Transaction.Create(fewer, signed.Outputs), owner, signers));
        });

    [Fact]
    public void A_record_survives_its_encodings_and_is_no_reference() => Sets.Seeded().Sample(signers =>
    {
        var change = Spend(0, 1, SignerRecord.Write(signers));
        Assert.Equal(signers, SignerRecord.Read(change));
        Assert.Equal(signers, SignerSet.Read(signers.ToBytes()));
        Assert.Equal(signers, JsonSerializer.Deserialize<SignerSet>(JsonSerializer.Serialize(signers)));
        Assert.All(PaymentReference.ReadAll(change.Outputs), Assert.Null);
    });

    [Theory, InlineData("\u00ffBloomCoin signers"), InlineData("\ufffdBloomCoin signers"), InlineData("BloomCoin signers")]
    public void No_reference_spells_a_record(string text)
    {
        Assert.True(PaymentReference.TryWrite(text, out var outputs, out _));
        Assert.False(SignerRecord.IsIn(Spend(0, 1, outputs)));
    }

    [Theory, InlineData(9, false), InlineData(10, true)]
    public void From_the_height_of_the_rule_a_block_has_one_change_of_an_address_which_holds_from_the_next_block(int height, bool hasRule)
    {
        var (coins, record) = (Coins(Address, null), SignerRecord.Write(SignerSet.Of(Pool[0].Address)));
        Assert.Equal(hasRule ? Fault.SignersSetTwice : null, Check(coins.Above(), height, Spend(0, 1, record), Spend(1, 1, record)));

        var block = coins.Above();
        Assert.Null(Check(block, height, Spend(0, 1, record), Spend(1, 1)));
        coins.Absorb(block);
        Assert.Equal(hasRule ? Fault.WrongSigners : null, Check(coins.Above(), height + 1, Spend(2, 1)));
    }

    [Fact]
    public void The_amendment_and_the_definition_of_the_vectors_are_read()
    {
        var (vector, network) = (Vectors.GetProperty("amendment"), Vectors.GetProperty("network"));
        var amendment = Amendment.Read(Convert.FromHexString(vector.GetProperty("bytes").GetString()!));
        Assert.Equal(new NetworkChange { AddsClaims = true, AddsSigners = true }, amendment.Change);
        Assert.Equal(vector.GetProperty("id").GetString(), amendment.Id.ToString());

        var definition = Parse(Parse(network.GetProperty("definition").GetRawText()).ToJson());
        Assert.Equal(network.GetProperty("identity").GetString(), definition.ComputeIdentity().ToString());
        Assert.Equal(2, ChainParameters.Sealed(definition).Rules.FindSigners(definition.Allocations[0].Address, null)?.Signers.Threshold);
    }

    [Fact]
    public void Only_a_network_that_begins_with_the_rule_has_another_identity()
    {
        NetworkDefinition[] all = [Without, FromTen, NetworkDefinition.Devnet, Without with { HasSigners = true }];
        var read = Array.ConvertAll(all, one => Parse(one.ToJson()));
        Assert.Equal([null, 10, 1, 1], read.Select(one => one.SignersFrom));
        Assert.Equal([true, true, true, false], read.Select(one => one.ComputeIdentity() == Without.ComputeIdentity()));
    }

    [Fact]
    public void A_definition_whose_first_signers_could_not_pay_is_refused()
    {
        var good = Parse(Vectors.GetProperty("network").GetProperty("definition").GetRawText());
        var (address, signers) = good.FirstSigners.Single();
        AssertRefused(good with { HasSigners = false }, "signers is missing");
        AssertRefused(good with { Allocations = [good.Allocations[0]] }, "one for each signature of 2 of 3 keys");
        AssertRefused(
            good with { FirstSigners = new Dictionary<Hash256, SignerSet> { [address] = new(1, signers.Keys) } }, "of its signers");

        static void AssertRefused(NetworkDefinition definition, string reason) =>
            Assert.Contains(reason, Assert.Throws<FormatException>(() => Parse(definition.ToJson())).Message, StringComparison.Ordinal);
    }

    private static NetworkDefinition Parse(string json) => NetworkDefinition.Parse(Encoding.UTF8.GetBytes(json));

    private static Transaction Spend(int first, int inputs, params TransactionOutput[] record) => Transaction.Create(
        [.. Enumerable.Range(first, inputs).Select(index => new TransactionInput(new OutPoint(Address, (uint)index), default))],
        [new Mark((uint)first, 1).ToOutput(), new(1, Address), .. record]);

    private static CoinView Coins(Hash256 owner, SignerSet? signers) =>
        new(_ => CoinState.Unspent(new Coin(10, owner, 0, false)), null, _ => signers is null ? null : new SignerChange(0, signers));

    private static bool IsSigned(Transaction transaction, Hash256 owner, SignerSet? signers)
    {
        var toVerify = new List<InputSignature>();
        return SpendingRules.Check(transaction, 1, Coins(owner, signers), toVerify, out _) is null
            && toVerify.TrueForAll(one => SignatureCheck.Verifies(one));
    }

    private static Fault? Check(CoinView coins, int height, params Transaction[] payments)
    {
        var genesis = ChainParameters.Devnet.Genesis;
        var block = Block.Create(genesis.Header, genesis.Certificate, [Transaction.CreateCoinbase(height, 0, default), .. payments]);
        return SpendingRules.Check(block, height, coins, [], ChainParameters.Sealed(FromTen).Rules)?.Fault;
    }

    private static SignerSet? SignersOf(JsonElement vector) => vector.GetProperty("signers") is { ValueKind: JsonValueKind.Object } set
        ? new(
            set.GetProperty("threshold").GetInt32(), set.GetProperty("keys").EnumerateArray().Select(key => Hash256.Parse(key.GetString())))
        : null;

    private static Transaction Read(JsonElement vector)
    {
        Assert.True(Transaction.TryParse(Convert.FromHexString(vector.GetProperty("bytes").GetString()!), out var transaction, out _));
        return transaction;
    }
}
