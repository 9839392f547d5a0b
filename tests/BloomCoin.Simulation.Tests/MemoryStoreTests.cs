using System.Collections;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Tests.Storage.Chain;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Tests;

/// <summary>The store of the simulation gets the same random calls as SQLite, and must give the same answers.</summary>
[Trait("Needs", "Time")]
public sealed class MemoryStoreTests
{
    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public async Task It_answers_as_a_real_store_does(int seed)
    {
        var folder = Directory.CreateTempSubdirectory("bloom-memory-");
        try
        {
            await using var real = await ChainStorage.OpenSqlite(folder.FullName);
            var memory = new MemoryStore(new Database());
            var stores = new Stores(real.Chain, real.Coins, real.Votes, real.Mempool, real.Writers);
            await new Comparison(new Random(seed), stores, new Stores(memory, memory, memory, memory, memory)).Run(writes: 80);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private sealed record Stores(IChainStore Chain, ICoinStore Coins, IVoteStore Votes, IMempoolStore Pool, IWriterStore Writers);

    private sealed class Comparison(Random random, Stores real, Stores memory)
    {
        /// <summary>The blocks that are stored.</summary>
        private readonly List<StoredBlock> _blocks = TestChain.New(3);

        private WriterEpoch _writer = new("mempool", 0);

        public async Task Run(int writes)
        {
            await Same(store => store.Chain.ReadTip());
            await Same(store => store.Chain.Append(null, _blocks));
            _writer = await Same(store => store.Writers.TakeOver("mempool"));
            for (var step = 0; step < writes; step++)
            {
                await Write();
                await Read();
            }
        }

        private static string Show(object? value) => value switch
        {
            byte[] bytes => Convert.ToHexString(bytes),
            IEnumerable items and not string => string.Join(", ", items.Cast<object?>().Select(Show)),
            StoredHeader header => $"{header with { Header = [] }} {Show(header.Header)}",
            BlockOutline outline => $"{outline with { Header = [] }} {Show(outline.Header)}",
            BranchPath path => $"{path.ForkHeight} {Show(path.Blocks)}",
            UndoneBlock block => $"{block.Hash} {block.Height} {Show(block.Bytes)}",
            KeptTransaction kept => $"{kept.Id} {kept.Received:O} {kept.IsLocal} {Show(kept.Bytes.ToArray())}",
            StoredFinality state => $"{state.State} {state.Revision} {state.IsRestored}",
            Proposal proposal => Show(proposal.ToArray()),
            AmendmentProof proof => Show(proof.Bytes.ToArray()),
            VoteSet votes => Show(votes.ToArray()),
            _ => $"{value}",
        };

        private static async Task<bool> Passes(Func<Task> write)
        {
            try
            {
                await write();
                return true;
            }
            catch (SupersededException)
            {
                return false;
            }
        }

        private async Task<T> Same<T>(Func<Stores, Task<T>> call)
        {
            var expected = await call(real);
            Assert.Equal(Show(expected), Show(await call(memory)));
            return expected;
        }

        private StoredBlock AnyBlock() => _blocks[random.Next(_blocks.Count)];

        /// <summary>Returns one of five amendments, which end at the seconds 0 to 4, with one of two approvals.</summary>
        private Proposal AnyProposal() => new(
            new Amendment(default, default, (uint)random.Next(5), new() { Reward = 1 }),
            new Vote(_blocks[random.Next(2)].Hash, new byte[64]));

        /// <summary>Returns a proof of one of ten stop blocks. Two proofs of one block can have different commits.</summary>
        private AmendmentProof AnyProof()
        {
            var (bare, genesis) = (Transaction.CreateCoinbase(1, 0, default), ChainParameters.Devnet.Genesis);
            var coinbase = Transaction.Create([.. bare.Inputs], [.. bare.Outputs, .. AnyProposal().ToOutputs()]);
            var stop = Block.Create(genesis.Header with { MerkleRoot = coinbase.Id }, genesis.Certificate, [coinbase]);
            var commits = new VoteSet(new Ballot(VoteKind.Commit, 1, stop.Hash, default), new Vote(AnyBlock().Hash, new byte[64]));
            return AmendmentProof.Create(stop, stop.Bytes.Span[..BlockHeader.Length], commits);
        }

        private async Task Write()
        {
            var (fence, parent) = (await real.Votes.ReadFence(), AnyBlock());
            var tip = random.Next(6) == 0 ? AnyBlock() : _blocks.Find(block => block.Hash == fence.Tip)!;
            var (epoch, expected) = (fence.Epoch - (fence.Epoch > 0 && random.Next(6) == 0 ? 1 : 0), TestChain.Tip(tip));
            var (next, branch) = (Extend(tip), Extend(parent));
            switch (random.Next(9))
            {
                case 0 or 1:
                    if (await Same(store => store.Chain.Append(epoch, expected, next))) _blocks.AddRange(next);
                    break;
                case 2:
                    await Same(store => Passes(() => store.Chain.StoreBranch(branch)));
                    _blocks.AddRange(branch);
                    break;
                case 3:
                    if (await Same(store => store.Chain.Reorganise(epoch, expected, branch[^1].Hash, branch)) is not null)
                        _blocks.AddRange(branch);
                    break;
                case 4 or 5:
                    var quorum = new VoteSet(
                        new Ballot(VoteKind.Commit, parent.Height, parent.Hash, default), new Vote(tip.Hash, new byte[64]));
                    var step = new FinalityWrite($"{random.Next()}", random.Next(9), parent.Hash, [quorum])
                    {
                        StaysFinal = random.Next(4) == 0 ? random.Next(9) : null,
                        Amendments = [.. Enumerable.Range(0, random.Next(3)).Select(_ => AnyProof())],
                    };
                    await Same(store => store.Votes.Save(new ChainFence(tip.Hash, epoch, fence.Revision), step));
                    break;
                case 6:
                    await ChangePool();
                    break;
                case 7:
                    var (proposal, now) = (AnyProposal(), DateTimeOffset.FromUnixTimeSeconds(random.Next(5)));
                    await Same(store => Passes(() => store.Votes.AddProposal(proposal, now)));
                    break;
                default:
                    var evidence = new Evidence(
                        _blocks[0].Hash, VoteKind.Commit, tip.Height, DateTimeOffset.FromUnixTimeSeconds(random.Next()));
                    await Same(store => Passes(() => store.Votes.AddEvidence(evidence, new byte[1], new byte[1])));
                    await Same(store => store.Votes.TakeOver());
                    break;
            }

            List<StoredBlock> Extend(StoredBlock block) => TestChain.Extend(
                TestChain.Tip(block), random.Next(1, 4), random.Next(), block.Transactions.Take(1).Select(one => new OutPoint(one.Id, 0)));
        }

        private async Task ChangePool()
        {
            var writer = _writer;
            if (random.Next(4) == 0) _writer = await Same(store => store.Writers.TakeOver("mempool"));
            var added = AnyBlock().Transactions
                .Select(one => new KeptTransaction(0, one.Id, DateTimeOffset.UnixEpoch, true, one.Bytes)).ToList();
            var removed = (await real.Pool.ReadTransactions(0, 1)).Select(kept => kept.Id).Except(added.Select(kept => kept.Id)).ToList();
            var change = new MempoolChange(added, removed, [.. (await real.Pool.ReadUndone(2)).Select(block => block.Hash)]);
            await Same(store => Passes(() => store.Pool.Change(writer, change)));
            await Same(store => Passes(() => store.Writers.Confirm(writer)));
        }

        private async Task Read()
        {
            var (hash, start, count) = (random.Next(9) == 0 ? default : AnyBlock().Hash, random.Next(9), random.Next(1, 9));
            var (hashes, bytes) = (new[] { hash, AnyBlock().Hash, AnyBlock().Hash }, random.Next(1, 1_500));
            var outputs = _blocks.SelectMany(block => block.Transactions).Select(one => new OutPoint(one.Id, 0)).ToList();
            await Same(store => store.Chain.ReadTip());
            await Same(store => store.Chain.FindHeader(hash));
            await Same(store => store.Chain.FindBranch(hash));
            await Same(store => store.Chain.ReadAncestors(hash, count));
            await Same(store => store.Chain.ReadHeaders(start, count));
            await Same(store => store.Chain.ReadBlocks(hashes, bytes));
            await Same(store => store.Chain.ReadOutlines(start, count));
            await Same(store => store.Chain.ReadOutlines(hash, count));
            await Same(store => store.Coins.ReadCoins(outputs));
            await Same(store => store.Votes.ReadFence());
            await Same(store => store.Votes.ReadState());
            await Same(store => store.Votes.ReadFinalHeight());
            await Same(store => store.Votes.FindCommits(start));
            await Same(store => store.Votes.ReadLaterHeaders(hash, count));
            await Same(store => store.Votes.ReadEvidence());
            await Same(async store => (await store.Votes.ReadAmendments()).OrderBy(proof => proof.Block));
            await Same(async store => (await store.Votes.ReadProposals()).OrderBy(proposal => proposal.Amendment.Id));
            await Same(async store => (await store.Pool.ReadUndone(1_000)).OrderBy(block => block.Height).ThenBy(block => block.Hash));
            await Same(async store => (await store.Pool.ReadUndone(count)).Select(block => block.Height));
            await Same(async store => await store.Pool.ReadTransactions(0, count) is [.., var last] page
                ? [.. page, .. await store.Pool.ReadTransactions(last.Number, count)]
                : Array.Empty<KeptTransaction>());
        }
    }
}
