using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests.Paying;

/// <summary>spec/payments 6, with the receipts of the published vectors.</summary>
public sealed class ReceiptTests : IDisposable
{
    private static readonly JsonNode Vectors = JsonNode.Parse(
        File.ReadAllText(RepositoryFile.Path("tests", "vectors", "finality-vectors.json")))!;

    private static readonly NetworkDefinition Definition = new(
        "example", 1_767_225_600, 5, [.. Vectors["list"]!["sealers"]!.AsArray().Select(key => Hash256.Parse((string)key!))], [], [])
    { Quorum = 2, Symbol = "SHOP" };

    private static readonly ChainParameters Network = ChainParameters.Sealed(Definition);

    private static readonly Receipt Valid = Vectors["receipt"].Deserialize(ApiJson.Default.Receipt)!;

    private readonly TestApp _app = new(node: null);

    public static TheoryData<string> Invalid => [.. Vectors["invalid_receipts"]!.AsObject().Select(receipt => receipt.Key)];

    public void Dispose() => _app.Dispose();

    [Theory, InlineData("utf-8"), InlineData("utf-16")]   // with a byte order mark, as PowerShell saves it
    public async Task Verify_prints_payees_amounts_references_and_time_without_a_node(string encoding)
    {
        Assert.Equal(0, await Verify(Vectors["receipt"]!.ToJsonString(), Definition, Encoding.GetEncoding(encoding)));
        Assert.Equal(
            $"""
            state            final, by the votes of 2 sealers
            network          example
            txid             {Vectors["receipt_proves"]!["txid"]}
            block            {Vectors["receipt_proves"]!["height"]}
            time             2026-01-01T00:03:25Z
            payer            not in this receipt, so a payee may be the payer's change
            payee            {Definition.Sealers[1]} 12.50000000 SHOP
              reference      INV-42

            """.ReplaceLineEndings(),
            _app.Output);
    }

    [Fact]
    public async Task A_receipt_with_its_source_proves_the_payer_and_calls_the_change_change()
    {
        var (receipt, proves) = (Vectors["receipt_with_source"]!, Vectors["receipt_with_source_proves"]!);
        Assert.True(Transaction.TryParse(Convert.FromHexString((string)receipt["source"]!), out var source, out _));
        Assert.Equal(0, await Verify(receipt.ToJsonString(), Definition));
        Assert.EndsWith(
            $"""
            payer            {proves["payer"]}
            payee            {Definition.Sealers[1]} 12.50000000 SHOP
              reference      INV-43
            change           {Amount.Format((ulong)proves["change"]!)} SHOP
            source           the receipt also discloses the earlier transaction that gave the payer its coin
            {string.Join('\n', source.Outputs.Select(output => $"  discloses      {output.Address} {Amount.Format(output.Amount)} SHOP"))}

            """.ReplaceLineEndings(),
            _app.Output, StringComparison.Ordinal);

        var bare = receipt.Deserialize(ApiJson.Default.Receipt)! with { Source = null };
        Assert.True(bare.TryVerify(Network, out var proof, out _));
        Assert.Equal((null, 2, UInt128.Zero), (proof.Payer, proof.Payees.Count, proof.Change));
    }

    [Fact]
    public void No_changed_source_proves_another_payer()
    {
        var receipt = Vectors["receipt_with_source"].Deserialize(ApiJson.Default.Receipt)!;
        var (source, accepted) = (Convert.FromHexString(receipt.Source!), 0);
        for (var at = 0; at < source.Length; at++)
        {
            var changed = Convert.ToHexString([.. source[..at], (byte)(source[at] ^ 1), .. source[(at + 1)..]]);
            if (!(receipt with { Source = changed }).TryVerify(Network, out var proof, out _)) continue;
            Assert.Equal(Definition.Sealers[2], proof.Payer);
            accepted++;
        }

        Assert.Equal(TransactionInput.SignatureLength, accepted);
    }

    [Theory, MemberData(nameof(Invalid))]
    public async Task A_false_receipt_exits_1_with_the_reason(string name)
    {
        Assert.Equal((1, ""), (await Verify(Vectors["invalid_receipts"]![name]!.ToJsonString(), Definition), _app.Output));
        Assert.Matches(
            "proves nothing: (block 4. has valid commits of [01] sealers, and needs 2|the transaction is not in the block|source is not)",
            _app.Error);
    }

    [Theory, InlineData(""), InlineData("null"), InlineData("[]"), InlineData("{}")]
    [InlineData("{\"index\": 1e99}"), InlineData("\u001b[2J")]
    public async Task A_file_that_is_no_receipt_exits_2(string text)
    {
        Assert.Equal(2, await Verify(text, Definition));
        Assert.Matches("^bloom: cannot read [ -~]+$", _app.Error.TrimEnd());
    }

    [Theory, InlineData("\r\n"), InlineData(" "), InlineData("=3D")]
    public async Task A_receipt_that_a_mail_program_has_wrapped_is_unreadable_and_not_false(string inserted)
    {
        Assert.Equal(2, await Verify(Vectors["receipt"]!.ToJsonString().Insert(40, inserted), Definition));
        Assert.DoesNotContain("proves nothing", _app.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_receipt_that_JsonSerializer_has_saved_with_version_0_3_0_is_valid()
    {
        var json = Vectors["receipt"]!.ToJsonString();
        foreach (var name in (string[])["Network", "Transaction", "Index", "Path", "Headers", "Height", "Votes", "Key", "Signature"])
            json = json.Replace(name, name, StringComparison.OrdinalIgnoreCase);
        Assert.Equal(0, await Verify(json, Definition));

        // The program that has saved it reads it again.
        Assert.Equal(0, await Verify(JsonSerializer.Serialize(JsonSerializer.Deserialize<Receipt>(json)), Definition));
        var damaged = JsonSerializer.Deserialize<Receipt>(json.Replace("Height", "Hight", StringComparison.Ordinal));
        Assert.NotEqual(0, await Verify(JsonSerializer.Serialize(damaged), Definition));
    }

    [Fact]
    public async Task A_receipt_survives_the_replacement_of_one_voter_but_not_of_all()
    {
        var voters = Valid.Votes.Select(vote => Hash256.Parse(vote.Key)).ToList();
        Assert.Equal(0, await Verify(Vectors["receipt"]!.ToJsonString(), From100(voters[0], TestBlocks.Alice, TestBlocks.Bob)));
        Assert.DoesNotContain("warning", _app.Output, StringComparison.Ordinal);

        var replaced = From100(Definition.Sealers.Except(voters).Single(), TestBlocks.Alice, TestBlocks.Bob);
        Assert.Equal(1, await Verify(Vectors["receipt"]!.ToJsonString(), replaced));
        Assert.EndsWith(
            $"from height 100 on, so old keys may have forged it: ask a node with bloom tx {Vectors["receipt_proves"]!["txid"]}",
            _app.Error.TrimEnd(), StringComparison.Ordinal);

        static NetworkDefinition From100(params Hash256[] sealers) => Definition with { Changes = [new SealerChange(100, sealers)] };
    }

    [Fact]
    public void Retired_keys_and_the_tolerated_liars_forge_no_receipt_at_any_height_and_one_more_sealer_is_believed()
    {
        var (random, keys) = (new Random(16), Enumerable.Range(0, 9).Select(_ => PrivateKey.Generate()).ToArray());
        var (refused, believed) = (0, 0);
        for (var round = 0; round < 150; round++)
        {
            var lists = Enumerable.Range(0, random.Next(2, 5)).Select(_ => DrawList()).ToList();
            var definition = Definition with
            {
                Sealers = lists[0].Sealers,
                Quorum = lists[0].Quorum,
                Changes = [.. lists.Skip(1).Select((list, at) => new SealerChange(10 * (at + 1), list.Sealers) { Quorum = list.Quorum })],
            };
            var (network, present) = (ChainParameters.Sealed(definition), Shuffle().ToLookup(key => lists[^1].Contains(key.Address)));
            var tolerated = (2 * lists[^1].Quorum) - lists[^1].Sealers.Count - 1;
            foreach (var (term, list) in lists.Index())
            {
                var height = (10 * term) + random.Next(1, 10);
                var forged = Forge([.. present[false], .. present[true].Take(tolerated)]);
                Assert.False(forged.TryVerify(network, out _, out _), $"round {round}, height {height}");
                if (forged.HasVotesOfItsTime(network, out _, out _)) refused++;

                // The rule refuses no more than it must.
                PrivateKey[] staying = [.. present[true].Where(key => list.Contains(key.Address)).Take(tolerated + 1)];
                var honest = Forge([.. present[false], .. staying]);
                if (staying.Length <= tolerated || !honest.HasVotesOfItsTime(network, out _, out _)) continue;
                Assert.True(honest.TryVerify(network, out _, out var fault), $"round {round}: {fault}");
                believed++;

                Receipt Forge(PrivateKey[] voters)
                {
                    var (block, header, commits) = Seal(network, height, list, voters is [] ? [keys[0]] : voters, carried: null);
                    var receipt = Receipts.Create(network.GenesisHash, block.Transactions, 0, [header], commits);
                    return voters is [] ? receipt with { Votes = [] } : receipt;
                }
            }
        }

        Array.ForEach(keys, key => key.Dispose());
        Assert.True(refused > 50 && believed > 50, $"{refused} forgeries had valid votes, and {believed} receipts were believed");

        PrivateKey[] Shuffle() => [.. keys.OrderBy(_ => random.Next())];

        SealerList DrawList()
        {
            var count = random.Next(1, 8);
            return new SealerList(random.Next((count / 2) + 1, count + 1), Shuffle().Take(count).Select(key => key.Address));
        }
    }

    [Fact]
    public async Task A_receipt_that_parent_may_have_undone_is_not_verified()
    {
        var own = BlockHeader.HashOf(Convert.FromHexString(Valid.Headers[^1]));
        Assert.True(Valid.TryVerify(ChainParameters.Sealed(Restarted(Valid.Height, own)), out var proof, out _));
        Assert.Null(proof.RestartedAt);

        Assert.Equal(1, await Verify(Vectors["receipt"]!.ToJsonString(), Restarted(Valid.Height, TestBlocks.Alice)));
        Assert.Contains($"its block {Valid.Height} was undone", _app.Error, StringComparison.Ordinal);

        Assert.Equal(1, await Verify(Vectors["receipt"]!.ToJsonString(), Restarted(Valid.Height + 1, TestBlocks.Alice)));
        Assert.Empty(_app.Output);
        Assert.Contains($"undone its block: ask a node with bloom tx {proof.Transaction.Id}", _app.Error, StringComparison.Ordinal);

        static NetworkDefinition Restarted(int height, Hash256 parent) =>
            Definition with { Changes = [new SealerChange(height + 1, Definition.Sealers) { Parent = parent }] };
    }

    [Fact]
    public async Task An_amendment_casts_no_doubt_but_a_repair_with_the_same_change_does()
    {
        var entry = new SealerChange(100, Definition.Sealers) { Parent = TestBlocks.Alice };
        SealerChange[] entries =
        [
            entry, entry with { FeeRate = 5 }, entry with { Reward = 5 }, entry with { Quorum = 2 },
            entry with { Sealers = [.. Definition.Sealers.Skip(1), TestBlocks.Bob], Quorum = 2 },
        ];
        foreach (var change in entries)
        {
            var exported = Definition with { Changes = [change with { IsAmendment = true }] };
            Assert.Equal(0, await Verify(Vectors["receipt"]!.ToJsonString(), exported));
            Assert.Empty(_app.Error);
            Assert.False(Valid.TryVerify(ChainParameters.Sealed(Definition with { Changes = [change] }), out var proof, out _));
            Assert.Equal(100, proof?.RestartedAt);
        }
    }

    [Theory, InlineData("utf-8"), InlineData("utf-16")]
    public void A_false_receipt_with_a_million_values_is_refused_before_they_take_memory(string encoding)
    {
        var text = Encoding.GetEncoding(encoding);
        byte[] file = [.. text.Preamble, .. text.GetBytes($"{{\"path\": [{string.Join(',', Enumerable.Repeat("\"a\"", 1_000_000))}]}}")];
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.False(Receipts.TryRead(file, out _, out _));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, file.Length / 2);
    }

    [Fact, Trait("Needs", "Time")]
    public async Task A_receipt_verifies_after_500_members_have_joined_one_by_one()
    {
        using var sealer = PrivateKey.Generate();
        var first = Definition with { Sealers = [sealer.Address], Quorum = 1, Members = [] };
        var (network, members) = (ChainParameters.Sealed(first), new List<Hash256>());
        var (list, proofs) = (SealerList.At(first, 1)!, new List<AmendmentProof>());
        while (members.Count < 500)
        {
            members.Add(NewAddress());
            var amendment = new Amendment(network.GenesisHash, list.Hash, uint.MaxValue, new NetworkChange { Members = members });
            var (stop, header, commits) = Seal(network, proofs.Count + 1, list, [sealer], new(amendment, sealer.Approve(amendment)));
            proofs.Add(AmendmentProof.Create(stop, header, commits));
            list = new SealerList(1, first.Sealers, stop.Hash);
        }

        var last = Seal(network, proofs.Count + 1, list, [sealer], carried: null);
        var bare = Receipts.Create(network.GenesisHash, last.Block.Transactions, 0, [last.Header], last.Commits);
        var text = Write(proofs);
        Assert.True(text.Length > Receipts.MaxLength);
        Assert.Equal(0, await Verify(text, first));

        // Of many more, a receipt has only the newest, which complete an export.
        var newest = bare.WithAmendments([.. Enumerable.Repeat(proofs[^2], 2000), proofs[^1]]).Amendments!;
        Assert.InRange(2 * newest.Sum(hex => hex.Length), 1, Receipts.MaxFileLength - Receipts.MaxLength);
        Assert.Equal(proofs[^1].Bytes.ToArray(), Convert.FromHexString(newest[^1]));
        Assert.Equal(1, await Verify(Write(proofs[^2..]), first));
        Assert.Contains("bloom network export", _app.Error, StringComparison.Ordinal);
        var entries = proofs[..^1].ConvertAll(one => new SealerChange(one.Height + 1, first.Sealers) { Parent = one.Block });
        Assert.Equal(0, await Verify(Write(proofs[^2..]), first with { Changes = entries }));

        string Write(List<AmendmentProof> some) => JsonSerializer.Serialize(bare.WithAmendments(some), ApiJson.Default.Receipt);
    }

    [Fact]
    public async Task A_receipt_verifies_after_100_sealers_have_all_approved_their_replacement_and_the_most_members()
    {
        var keys = Enumerable.Range(0, 2 * NetworkDefinition.MaxSealers).Select(_ => PrivateKey.Generate()).ToArray();
        var (former, next) = (keys[..NetworkDefinition.MaxSealers], keys[NetworkDefinition.MaxSealers..]);
        var first = Definition with { Sealers = [.. former.Select(key => key.Address)], Quorum = 67, Members = [] };
        var (network, list) = (ChainParameters.Sealed(first), SealerList.At(first, 1)!);
        var amendment = new Amendment(network.GenesisHash, list.Hash, uint.MaxValue, new NetworkChange
        {
            Sealers = [.. next.Select(key => key.Address)],
            Quorum = 67,
            Members = [.. Enumerable.Range(0, NetworkDefinition.MaxMembers).Select(_ => NewAddress())],
        });
        var stop = Seal(network, 1, list, former, new Proposal(amendment, former.Select(key => key.Approve(amendment))));
        var proof = AmendmentProof.Create(stop.Block, stop.Header, stop.Commits);

        var nextList = new SealerList(67, amendment.Change.Sealers!, stop.Block.Hash);
        Assert.Equal(0, await Verify(Write(next), first));
        Assert.Equal("final, by the votes of 100 sealers", _app.Fact("state"));
        Assert.Equal(1, await Verify(Write(next[..66]), first));
        Array.ForEach(keys, key => key.Dispose());

        string Write(PrivateKey[] voters)
        {
            var (block, header, commits) = Seal(network, 2, nextList, voters, carried: null);
            var receipt = Receipts.Create(network.GenesisHash, block.Transactions, 0, [header], commits);
            return JsonSerializer.Serialize(receipt.WithAmendments([proof]), ApiJson.Default.Receipt);
        }
    }

    [Fact]
    public void A_receipt_proves_nothing_on_another_network_or_under_another_list()
    {
        NetworkDefinition[] others =
        [
            Definition with { GenesisTime = 1 },
            Definition with { Quorum = null },
            Definition with { Quorum = 3 },
            Definition with { Changes = [new SealerChange(42, [.. Definition.Sealers.Take(2), TestBlocks.Bob])] },
            Definition with { Changes = [new SealerChange(40, Definition.Sealers) { Parent = TestBlocks.Alice }] },
        ];
        Assert.All(
            [.. others.Select(ChainParameters.Sealed), ChainParameters.Mainnet],
            other => Assert.False(Valid.TryVerify(other, out _, out _)));
    }

    [Theory]
    [InlineData(3)]   // the copy that fills the odd level
    [InlineData(6), InlineData(2 + (1 << 30)), InlineData(int.MinValue + 2)]   // bits beyond the path
    public void Only_the_true_position_leads_to_the_root(int index) =>
        Assert.False((Valid with { Index = index }).TryVerify(Network, out _, out _));

    [Fact]
    public void An_inner_node_of_the_tree_is_no_transaction()
    {
        var inner = Valid with { Transaction = Valid.Path[0] + Valid.Path[0], Index = 1, Path = [Valid.Path[1]] };
        var root = BlockHeader.Read(Convert.FromHexString(Valid.Headers[0])).MerkleRoot;
        Assert.Equal(
            root, MerklePath.FindRoot(DoubleSha256.Of(Convert.FromHexString(inner.Transaction)), 1, [Hash256.Parse(Valid.Path[1])]));
        Assert.False(inner.TryVerify(Network, out _, out var fault));
        Assert.Equal("transaction does not have the bytes of a transaction", fault);
    }

    [Fact]
    public void Every_transaction_of_a_block_of_any_size_has_a_receipt_at_its_position_only()
    {
        using var key = TestBlocks.VectorKey(0);
        var network = ChainParameters.Sealed(Definition with { Sealers = [key.Address], Quorum = 1 });
        for (var count = 1; count <= 13; count++)
        {
            Transaction[] all =
                [.. Enumerable.Range(0, count).Select(i => TestBlocks.Spend(TestBlocks.Somewhere((byte)i), 5, TestBlocks.Bob))];
            var header = network.Genesis.Header with { MerkleRoot = MerkleRoot.Compute([.. all.Select(one => one.Id)], out _) };
            var bytes = new byte[BlockHeader.Length];
            header.Write(bytes);
            var ballot = new Ballot(VoteKind.Commit, 1, header.ComputeHash(), SealerList.At(network.Definition!, 1)!.Hash);
            var commits = new VoteSet(ballot, key.Vote(ballot, network.GenesisHash));
            for (var index = 0; index < count; index++)
            {
                var receipt = Receipts.Create(network.GenesisHash, all, index, [bytes], commits);
                Assert.Equal(
                    [index],
                    Enumerable.Range(-1, 34).Where(claimed => (receipt with { Index = claimed }).TryVerify(network, out _, out _)));
            }
        }
    }

    [Fact]   // a txid does not cover signatures, and JSON has several spellings
    public void A_changed_receipt_is_refused_or_proves_the_same()
    {
        var (random, json) = (new Random(45), Encoding.UTF8.GetBytes(Vectors["receipt"]!.ToJsonString()));
        Assert.True(Valid.TryVerify(Network, out var expected, out _));
        var refused = 0;
        for (var round = 0; round < 3000; round++)
        {
            var (at, length) = (random.Next(json.Length), random.Next(70));
            var end = Math.Min(json.Length, at + length);
            byte[] changed = random.Next(4) switch
            {
                0 => [.. json[..at], (byte)"0123456789abcdef-\",[]{}"[random.Next(23)], .. json[(at + 1)..]],
                1 => [.. json[..at], .. json[end..]],
                2 => [.. json[..end], .. json[at..]],
                _ => WithoutAValue(random),
            };
            if (!Receipts.TryRead(changed, out var receipt, out _) || !receipt.TryVerify(Network, out var proof, out _)) refused++;
            else Assert.Equal((expected.Transaction.Id, expected.Height, expected.Time), (proof.Transaction.Id, proof.Height, proof.Time));
        }

        Assert.InRange(refused, 2500, 2999);
    }

    /// <summary>Returns the receipt with null in place of a value at any depth.</summary>
    private static Hash256 NewAddress()
    {
        using var key = PrivateKey.Generate();
        return key.Address;
    }

    /// <summary>Returns a block that has only its coinbase, and the commits of some sealers.</summary>
    private static (Block Block, byte[] Header, VoteSet Commits) Seal(
        ChainParameters network, int height, SealerList list, PrivateKey[] voters, Proposal? carried)
    {
        var plain = Transaction.CreateCoinbase(height, 0, voters[0].Address);
        var coinbase = Transaction.Create(plain.Inputs, [.. plain.Outputs, .. carried?.ToOutputs() ?? []]);
        var header = network.Genesis.Header with { MerkleRoot = coinbase.Id, Nonce = Proposal.CarrierNonce };
        var block = Block.Create(header, network.Genesis.Certificate, [coinbase]);
        var ballot = new Ballot(VoteKind.Commit, height, block.Hash, list.Hash);
        var commits = new VoteSet(ballot, voters.Select(voter => voter.Vote(ballot, network.GenesisHash)));
        return (block, block.Bytes[..BlockHeader.Length].ToArray(), commits);
    }

    private static byte[] WithoutAValue(Random random)
    {
        var receipt = Vectors["receipt"]!.DeepClone();
        var value = receipt[random.Next(receipt.AsObject().Count)]!;
        while (value is not JsonValue && random.Next(3) > 0) value = value[random.Next(2)]!;
        value.ReplaceWith<string?>(null);
        return Encoding.UTF8.GetBytes(receipt.ToJsonString());
    }

    private async Task<int> Verify(string receipt, NetworkDefinition definition, Encoding? encoding = null)
    {
        await File.WriteAllTextAsync(_app.PathOf("receipt.json"), receipt, encoding ?? Encoding.ASCII);
        await File.WriteAllTextAsync(_app.PathOf("network.json"), definition.ToExportedJson());
        return await _app.Run("verify", _app.PathOf("receipt.json"), _app.PathOf("network.json"));
    }
}
