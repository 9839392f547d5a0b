using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Restore;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Restore;

/// <summary>A store with a row in every table, and the answers that a node gives from it.</summary>
/// <remarks>
/// Block 2 carries an amendment, block 3 sets signers and is final, and block 4 is prepared.
/// A rival of block 4 was undone. The network later goes on from
/// that rival, so the store must take the true block although the backup had one with its hash. The saver has only its allocation,
/// and the sealer only rewards, so no packed block repeats their addresses.
/// </remarks>
internal sealed class SmallBackup
{
    public static readonly FakeTimeProvider Time = new(DateTimeOffset.FromUnixTimeSeconds(Start + 100));

    private const uint Start = 1 << 30;

    private static readonly Owner Sealer = new("sealer"), Payer = new("payer"), Shop = new("shop"), Saver = new("saver");

    private static readonly NetworkDefinition File = new("own", Start, 5, [Sealer.Address], [], [])
    {
        Quorum = 1,
        HasClaims = true,
        HasSigners = true,
        Allocations = [new(1_000_000, Payer.Address), new(1_000, Saver.Address)],
    };

    private readonly ChainParameters _network = ChainParameters.Sealed(File);
    private readonly List<StoredBlock> _chain, _later;
    private readonly AmendmentProof _proof;

    public SmallBackup()
    {
        _chain = [GenesisBlock.Of(_network)];
        _chain.Add(Next(_chain[0], Pay(_chain[0].Transactions[^1])));
        _chain.Add(Next(_chain[1], payment: null, carried: Propose(feeRate: 2)));
        _proof = AmendmentProof.Create(_chain[2].Block, _chain[2].Bytes.Span[..BlockHeader.Length], Sign(VoteKind.Commit, _chain[2]));
        _network.Adopt(_proof);
        _chain.Add(Next(_chain[2], Pay(_chain[1].Transactions[^1], sets: new(1, [Payer.Address, Saver.Address]))));
        _chain.Add(Next(_chain[3], Pay(_chain[3].Transactions[^1])));
        _later = [Next(_chain[3], Pay(_chain[3].Transactions[^1], price: 8), seconds: 6)];
        _later.Add(Next(_later[0], Pay(_later[0].Transactions[^1])));
        (Pending, Proposal) = (Pay(_chain[4].Transactions[^1]), Propose(feeRate: 3));

        var term = TermId.Of(SealerSchedule.Of(_network.Definition!).Restarts[0]);
        State = new FinalityState(IdOf(_chain[3]), IdOf(_chain[4]))
        {
            Commits = Sign(VoteKind.Commit, _chain[3]),
            FinalList = SealerList.At(_network.Definition!, 3),
            Prepares = [Sign(VoteKind.Prepare, _chain[4])],
            Key = Sealer.Address,
            OwnPrepare = Sign(VoteKind.Prepare, _chain[4]),
            OwnCommit = Sign(VoteKind.Commit, _chain[3]),
            Used = [term],
            Restarts = [term],
            Wait = new SealerWait(WaitCause.LostWrites, Time.GetUtcNow()),
            KnownNodes = [new("192.0.2.1", Time.GetUtcNow())],
        };
    }

    public FinalityState State { get; }

    public Transaction Pending { get; }

    public Proposal Proposal { get; }

    public Transaction Undone => _later[0].Transactions[^1];

    /// <summary>The hashes that a forger can know before the node does.</summary>
    public IEnumerable<Hash256> Future => [_later[1].Hash, _later[1].Transactions[^1].Id];

    /// <summary>States that claim more than their votes prove.</summary>
    public IEnumerable<FinalityState> ForgedStates =>
    [
        State with { Contradiction = new(State.Commits!, State.Commits, IsInCharge: true, Time.GetUtcNow()) },
        State with { Misfit = State.Commits!.Ballot },
        State with { Stop = new TermId(4, State.FinalList!.Hash) },
        State with { FileMembers = Shop.Address },
        State with { Final = State.Anchor },
        State with { Anchor = IdOf(_later[0]), Prepares = [] },
        State with { Prepares = [Sign(VoteKind.Prepare, _chain[4], Shop)] },
        State with { Key = Shop.Address, OwnPrepare = null, OwnCommit = Sign(VoteKind.Commit, _later[1], Shop) },
        State with { Restarts = [.. State.Restarts, new TermId(9, Shop.Address)] },
    ];

    /// <summary>Writes what a node has that has only synced.</summary>
    public async Task Sync(ChainStorage storage)
    {
        await storage.Chain.Append(null, _chain);
        VoteSet[] quorums = [Sign(VoteKind.Commit, _chain[1]), _proof.Commits, State.Commits!];
        await storage.Votes.Save(
            await storage.Votes.ReadFence(), new(FinalityJson.Write(State), 3, _chain[4].Hash, quorums) { Amendments = [_proof] });
    }

    /// <summary>Writes what a sealer has that has run for a while.</summary>
    public async Task Write(ChainStorage storage)
    {
        var now = Time.GetUtcNow();
        await Sync(storage);
        await storage.Chain.Reorganise((await storage.Chain.ReadTip())!, _later[0].Hash, _later[..1]);
        await storage.Chain.Reorganise((await storage.Chain.ReadTip())!, _chain[4].Hash, []);
        await storage.Votes.AddProposal(Proposal, now);
        await storage.Votes.AddEvidence(new Evidence(Sealer.Address, null, 4, now), _chain[4].Bytes, _later[0].Bytes);
        var epoch = await storage.Writers.TakeOver("mempool");
        await storage.Mempool.Change(epoch, new([new(0, Pending.Id, now, true, Pending.Bytes)], [], []));
        await storage.Reputation.ChangeBans(epoch, new("192.0.2.7", now, now.AddDays(1), "noise", true), []);
        await storage.Reputation.SaveScores([new("192.0.2.8", 0.5, now)]);
        await storage.Addresses.GetSecret(Shop.Address.ToArray());
        var address = new NetworkAddress(0xffff_c000_0209, 8333);
        await storage.Addresses.Change(epoch, [(address, new KnownAddress(address, address.Address, true))]);
    }

    /// <summary>Checks a restored store as a node does that knows only the network's file.</summary>
    public static async Task Check(ChainStorage storage)
    {
        var network = ChainParameters.Sealed(File);
        await RestoreCheck.Begin(storage, network, Time, CancellationToken.None);
        await RestoredChain.Finish(await RestoreCheck.Open(storage, network, Time, CancellationToken.None));
    }

    /// <summary>Returns all answers about the chain: now, and after the network has gone on with a reorganisation.</summary>
    public async Task<List<string>> ReadAnswers(ChainStorage storage)
    {
        var answers = await ReadChain(storage);
        await storage.Chain.Reorganise((await storage.Chain.ReadTip())!, _later[0].Hash, _later[..1]);
        await storage.Chain.Append(await storage.Chain.ReadTip(), _later[1..]);
        return [.. answers, .. await ReadChain(storage)];
    }

    /// <summary>Asserts that all votes are true and all notes usable. A store may know less, like one that has synced earlier.</summary>
    public async Task AssertTrue(ChainStorage storage)
    {
        var state = FinalityJson.Read((await storage.Votes.ReadState()).State, _network.GenesisHash);
        Assert.Contains(state.Final, (BlockId[])[IdOf(_chain[0]), State.Final]);
        Assert.Equal(state.Final.Height, await storage.Votes.ReadFinalHeight());
        Assert.Equal(state.Prepares.Count == 0 ? state.Final : State.Anchor, state.Anchor);
        Assert.True(state is { Contradiction: null, Misfit: null, Stop: null, FileMembers: null });
        Assert.Subset(State.Used.Prepend(TermId.Of(SealerSchedule.Of(File).Terms[0])).ToHashSet(), state.Used.ToHashSet());
        Assert.Equal(state.Final.Height == 0 ? [] : State.Restarts, state.Restarts);

        var quorums = await storage.Audit.ReadQuorums(int.MinValue, int.MaxValue, CancellationToken.None);
        foreach (var (height, commits) in quorums) Assert.Equal(Sign(VoteKind.Commit, _chain[height]).ToArray(), commits.ToArray());
        Assert.Equal(state.Final.Height, quorums.Select(quorum => quorum.Height).DefaultIfEmpty().Max());
        foreach (var votes in new[] { state.OwnPrepare, state.OwnCommit }.Concat(state.Prepares).OfType<VoteSet>())
            Assert.Equal(Sign(votes.Ballot.Kind, _chain[votes.Ballot.Height]).ToArray(), votes.ToArray());
        Assert.Equal(_proof.Bytes.ToArray(), Assert.Single(await storage.Votes.ReadAmendments()).Bytes.ToArray());
        Assert.All(await storage.Votes.ReadProposals(), proposal => Assert.Equal(Proposal.ToArray(), proposal.ToArray()));
        Assert.Empty(await storage.Votes.ReadEvidence());
        Assert.Empty(await storage.Mempool.ReadUndone(1));

        var (epoch, payment) = (await storage.Writers.TakeOver("mempool"), _later[1].Transactions[^1]);
        await storage.Mempool.Change(epoch, new([new(0, payment.Id, Time.GetUtcNow(), true, payment.Bytes)], [], []));
        var pending = await storage.Mempool.ReadTransactions(0, 9);
        Assert.Contains(pending, kept => kept.Bytes.Span.SequenceEqual(payment.Bytes.Span));
        Assert.All(pending, kept => Assert.True(Transaction.TryParse(kept.Bytes, out var read, out _) && read.Id == kept.Id));
        Assert.InRange((await storage.Votes.TakeOver()).Epoch, 1, long.MaxValue / 2);
        await storage.Reputation.ReadBans(Time.GetUtcNow(), 9);
        await storage.Reputation.ReadScores(9);
        await storage.Addresses.ReadAddresses(null, 9);
    }

    private async Task<List<string>> ReadChain(ChainStorage storage)
    {
        var (chain, coins, blocks) = (storage.Chain, storage.Coins, _chain.Concat(_later).ToList());
        List<object?> answers =
        [
            await chain.ReadTip(), await chain.ReadHeaders(-1, 9), await chain.ReadOutlines(-1, 9), await coins.ReadSupply(),
            await coins.ReadPayments(0, 9, 9), await storage.Votes.ReadLaterHeaders(_chain[0].Hash, 9),
            await chain.ReadBlocks(blocks.ConvertAll(block => block.Hash), long.MaxValue),
            await chain.Locate(blocks.ConvertAll(block => block.Hash)), await chain.ReadOutlines(_chain[^1].Hash, 9),
        ];
        foreach (var block in blocks) answers.Add(await chain.FindHeader(block.Hash));
        var transactions = blocks.SelectMany(block => block.Transactions).ToList();
        foreach (var transaction in transactions)
        {
            answers.Add(await coins.FindTransaction(transaction.Id));
            answers.Add(await coins.ReadCoins([.. Enumerable.Range(0, 9).Select(index => new OutPoint(transaction.Id, (uint)index))]));
        }

        PayerClaim[] claims =
        [
            .. from maker in transactions from payer in new[] { Payer, Shop, Saver, Sealer }
               select new PayerClaim(payer.Address, Mark.ReadHalf(maker.Id.ToArray())),
        ];
        answers.AddRange(await coins.ReadClaims(claims), await coins.FindClaimants(claims));
        answers.Add((await coins.ReadSignerRecords([.. claims.Select(claim => claim.Payer)], int.MaxValue, default)).ToList());
        foreach (var owned in transactions.SelectMany(one => one.Outputs).GroupBy(output => output.Address))
        {
            var address = owned.Key;
            answers.Add(await coins.ReadBalance(address));
            if (owned.All(output => output.Amount == 0)) continue;   // it only carries bytes of the amendment or of a mark
            answers.Add(await coins.ReadHistory(address, null, 99));
            answers.AddRange(await coins.ReadUnspent(address, null, 99), await coins.ReadLargest(address, null, 99));
            if (await coins.ReadUnspent(address, null, 1) is [var first]) answers.Add(await coins.ReadUnspent(address, first.Output, 99));
        }

        return answers.ConvertAll(answer => JsonSerializer.Serialize(answer));
    }

    private static BlockId IdOf(StoredBlock block) => new(block.Height, block.Hash);

    private static Transaction Pay(Transaction maker, ulong price = 7, SignerSet? sets = null) => Payer.Key.Sign(Transaction.Create(
        [new(new(maker.Id, (uint)ChangeOf(maker)), default)],
        [
            new Mark(Mark.ReadHalf(maker.Id.ToArray()), Digest: 1).ToOutput(),
            new(maker.Outputs[ChangeOf(maker)].Amount - price, Payer.Address), .. sets is null ? [] : SignerRecord.Write(sets),
            new(price, Shop.Address),
        ]));

    private static int ChangeOf(Transaction maker) => Mark.Of(maker) is null ? 0 : 1;

    private StoredBlock Next(StoredBlock last, Transaction? payment, Proposal? carried = null, uint seconds = 5)
    {
        var header = last.Block.Header;
        var end = new SealedBlocks.ChainEnd(last.Hash, last.Height, header.Timestamp, header.Difficulty);
        var block = payment is null
            ? SealedBlocks.Bare(_network, end, Sealer.Key, header.Timestamp + seconds, carried)
            : SealedBlocks.Next(_network, end, Sealer.Key, header.Timestamp + seconds, payment);
        return new StoredBlock(block, last.Height + 1, last.Work + new ChainWork(1));
    }

    private Proposal Propose(ulong feeRate)
    {
        var replaced = AmendmentRules.FindList(_network.Definition)!.Hash;
        var amendment = new Amendment(_network.GenesisHash, replaced, Start + 3600, new() { FeeRate = feeRate });
        return new Proposal(amendment, Sealer.Key.Approve(amendment));
    }

    private VoteSet Sign(VoteKind kind, StoredBlock block, Owner? signer = null)
    {
        var ballot = new Ballot(kind, block.Height, block.Hash, SealerList.At(_network.Definition!, block.Height)!.Hash);
        return new VoteSet(ballot, (signer ?? Sealer).Key.Vote(ballot, _network.GenesisHash));
    }
}
