using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Tests.Vectors;
using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Finality;

// spec/amendments.md
public sealed class AmendmentTests
{
    private static readonly PrivateKey[] Keys =
        [.. Enumerable.Range(0, 4).Select(i => PrivateKey.FromSeed(SHA256.HashData(Encoding.ASCII.GetBytes($"BloomCoin test sealer {i}"))))];

    private static readonly NetworkDefinition File = new("test", 1_767_225_600, 5, KeysOf(0, 1, 2), [], []) { Quorum = 2 };
    private static readonly Hash256 Genesis = ChainParameters.Sealed(File).GenesisHash;
    private static readonly SealerList List = SealerList.At(File, 1)!;
    private static readonly AmendmentProof Proof = AmendmentProof.Read(Vector("proof").Hex("bytes"));
    private static readonly DateTimeOffset End = DateTimeOffset.FromUnixTimeSeconds(Proof.Amendment.End);

    [Fact]
    public void An_amendment_and_its_approvals_have_the_bytes_of_the_vectors()
    {
        var change = new NetworkChange { Sealers = KeysOf(3, 1, 0), Quorum = 2, Members = KeysOf(2), Reward = 150_000_000, FeeRate = 3 };
        var amendment = new Amendment(Genesis, List.Hash, Vector("amendment").GetProperty("end").GetUInt32(), change);

        Assert.Equal(Vector("amendment").Hex("bytes"), amendment.Bytes.ToArray());
        Assert.Equal(Vector("amendment").Hash("id"), amendment.Id);
        Assert.Equal(Vector("proposal").Hex("bytes"), Approve(amendment, 0, 1).ToArray());
    }

    [Fact]
    public void The_proof_of_the_vectors_changes_the_definition_from_the_height_after_its_stop_block()
    {
        var network = ChainParameters.Sealed(File);
        Assert.Null(AmendmentRules.FindFault(Proof, network, SignatureCheck.Verifies));

        network.Adopt(Proof);
        var amended = network.Definition!;
        Assert.Equal((List.Hash, Vector("proof").Hash("next_list")), (SealerList.At(amended, 42)!.Hash, SealerList.At(amended, 43)!.Hash));
        Assert.Equal((null, 150_000_000ul, 3ul), (amended.RewardAt(42), amended.RewardAt(43), amended.FeeRateAt(43)));
        Assert.Equal(KeysOf(2), amended.Members);
        Assert.Same(File, network.FileDefinition);
    }

    [Fact]
    public void No_changed_bit_and_no_cut_leaves_a_valid_proof_except_in_the_seal()
    {
        var (bytes, network, random) = (Proof.Bytes.ToArray(), ChainParameters.Sealed(File), new Random(56));
        const int Seal = 48;   // a txid does not cover it
        for (var at = 0; at < bytes.Length; at++)
        {
            var changed = bytes.ToArray();
            changed[at] ^= (byte)(1 << random.Next(8));
            Assert.Equal(at is >= Seal and < Seal + 64, IsValid(changed));
            Assert.False(IsValid(bytes[..at]));
        }

        Assert.False(IsValid([.. bytes, 0]));

        bool IsValid(byte[] proof) => Try(() => AmendmentProof.Read(proof)) is { } read
            && AmendmentRules.FindFault(read, network, SignatureCheck.Verifies) is null;
    }

    [Fact]
    public void Bytes_that_are_read_as_a_proposal_are_written_back_as_they_were()
    {
        var (bytes, random, read) = (Proof.Proposal.ToArray(), new Random(56), 0);
        for (var i = 0; i < 5_000; i++)
        {
            var changed = bytes[..(random.Next(10) == 0 ? random.Next(1, bytes.Length) : bytes.Length)];
            for (var more = random.Next(1, 4); more > 0; more--) changed[random.Next(changed.Length)] = (byte)random.Next(256);
            if (Try(() => Proposal.Read(changed)) is not { } proposal) continue;
            Assert.Equal(changed, proposal.ToArray());
            read++;
        }

        Assert.InRange(read, 1_000, 4_900);
    }

    [Fact]
    public void The_largest_amendment_fits_into_a_coinbase_and_its_longest_proof_into_a_message()
    {
        Hash256[] many = [.. Enumerable.Range(0, 1_000).Select(i => new Hash256(SHA256.HashData(BitConverter.GetBytes(i))))];
        var change = new NetworkChange { Sealers = many[..100], Quorum = 100, Members = many, Reward = 1, FeeRate = 1 };
        var proposal = new Proposal(new Amendment(Genesis, List.Hash, 1, change), many[..100].Select(key => new Vote(key, new byte[64])));
        var coinbase = Transaction.Create([new(default, default)], [new(1, many[0]), .. proposal.ToOutputs()]);

        Assert.Equal(Proposal.MaxLength, Proposal.FindIn(coinbase)!.ToArray().Length);
        Assert.InRange(coinbase.Bytes.Length, 0, Constants.MaxTransactionLength);
        var rest = 7 + (MerklePath.MaxLength * Hash256.Length) + (AmendmentProof.MaxHeaders * BlockHeader.Length) + VoteSet.MaxLength;
        Assert.InRange(coinbase.Bytes.Length + rest, 0, AmendmentProof.MaxLength);
    }

    [Fact]
    public void Values_out_of_their_ranges_make_no_amendment()
    {
        NetworkChange[] wrong =
        [
            new(), new() { Quorum = 2 }, new() { Sealers = KeysOf(0) }, new() { Sealers = [], Quorum = 1 },
            new() { Sealers = KeysOf(0, 1), Quorum = 1 }, new() { Sealers = KeysOf(0, 1), Quorum = 3 },
            new() { Sealers = KeysOf(0, 0), Quorum = 2 }, new() { Members = KeysOf(1, 1) }, new() { Members = [], MakesPublic = true },
            new() { Reward = NetworkDefinition.MaxReward + 1 }, new() { FeeRate = NetworkDefinition.MaxFeeRate + 1 },
        ];

        Assert.All(wrong, change => Assert.Throws<FormatException>(() => new Amendment(Genesis, List.Hash, 1, change)));
        Assert.NotNull(new Amendment(Genesis, List.Hash, 1, new() { Members = [default] }).FindKeyFault());
    }

    [Fact]
    public void Approvals_count_only_of_sealers_for_their_list_and_network_until_an_end_within_seven_days()
    {
        var other = new Amendment(List.Hash, List.Hash, Proof.Amendment.End, Proof.Amendment.Change);

        Assert.Null(Screen(Proof.Proposal, End));
        Assert.Null(Screen(Proof.Proposal, End.AddDays(-7)));
        Assert.Equal("it has ended", Screen(Proof.Proposal, End.AddSeconds(1)));
        Assert.Equal("it ends in more than seven days", Screen(Proof.Proposal, End.AddDays(-7).AddMinutes(-1)));
        Assert.Equal("it is for another network", Screen(Approve(other, 0), End));
        Assert.Equal($"{Keys[3].Address} is not a sealer", Screen(Approve(Proof.Amendment, 0, 3), End));
        Assert.Contains("another list", AmendmentRules.Screen(Proof.Proposal, new SealerList(3, List.Sealers), Genesis, End));

        static string? Screen(Proposal proposal, DateTimeOffset now) => AmendmentRules.Screen(proposal, List, Genesis, now);
    }

    [Fact]
    public void The_exported_file_is_as_good_as_the_first_one()
    {
        var amended = AmendmentRules.Complete(File, [Proof]);
        var exported = NetworkDefinition.Parse(Encoding.UTF8.GetBytes(amended.ToJson()));

        Assert.Equal(amended.ToJson(), AmendmentRules.Complete(exported, [Proof]).ToJson());
        Assert.Equal(amended.ToJson(), AmendmentRules.Complete(exported with { Members = null }, [Proof]).ToJson());
        Assert.Null(AmendmentRules.FindFault(Proof, ChainParameters.Sealed(exported), SignatureCheck.Verifies));
    }

    [Fact]
    public void A_file_with_another_list_at_the_stop_block_or_other_entries_above_it_contradicts_a_proof()
    {
        SealerChange[] entries =
        [
            new(42, KeysOf(0, 1, 3)), new(43, KeysOf(0, 1, 3)), new(1_000, KeysOf(0, 1, 2)) { FeeRate = 2 },
            new(43, KeysOf(0, 1, 2)) { Parent = Proof.Block },
        ];

        Assert.All(entries, entry => Assert.Null(AmendmentRules.Apply(File with { Changes = [entry] }, Proof)));
    }

    [Fact]
    public void A_later_parent_gives_the_members_back_to_the_file()
    {
        var amended = AmendmentRules.Complete(File, [Proof]);
        var emergency = amended with { Members = KeysOf(1), Changes = [.. amended.Changes, new(50, KeysOf(0, 1)) { Parent = Genesis }] };

        Assert.Equal(KeysOf(1), AmendmentRules.Complete(emergency, [Proof]).Members);
    }

    [Fact]
    public void All_nodes_keep_the_same_few_approvals_in_whatever_order_they_arrive()
    {
        var random = new Random(56);
        var all = Enumerable.Range(0, 12).Select(i => new Amendment(Genesis, List.Hash, (uint)(i / 2), new() { FeeRate = (ulong)i }))
            .SelectMany(amendment => Enumerable.Range(0, 3).Where(_ => random.Next(3) > 0).Select(key => Approve(amendment, key)))
            .ToArray();
        var kept = Enumerable.Range(0, 50).Select(_ =>
        {
            var pool = new ProposalPool();
            random.Shuffle(all);
            foreach (var proposal in all) pool.Add(proposal);
            Assert.All(all, proposal => Assert.Null(pool.Add(proposal)));
            Assert.Equal(3 * ProposalPool.MaxPerSealer, pool.Open.Sum(proposal => proposal.Approvals.Count));
            return string.Join(' ', pool.Open.SelectMany(proposal => proposal.Keys.Order().Prepend(proposal.Amendment.Id)));
        });

        Assert.Single(kept.Distinct());
    }

    private static JsonElement Vector(string name) => ChainVectors.Amendments.GetProperty(name);

    private static Hash256[] KeysOf(params int[] numbers) => [.. numbers.Select(number => Keys[number].Address)];

    private static Proposal Approve(Amendment amendment, params int[] keys) =>
        new(amendment, keys.Select(key => Keys[key].Approve(amendment)));

    private static T? Try<T>(Func<T> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
