using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Keys;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;

namespace BloomCoin.Ledger.Restore;

/// <summary>Judges stored blocks as if a peer had sent them, and compares what follows from them with the store.</summary>
/// <remarks>
/// The rules read the outputs from the store that is in doubt. That is sound in the end: each output that a block creates must be there as
/// the block has it, and each one that it spends must be marked with its height. If the store then has as many outputs and marks as the
/// blocks, it has no others.
/// </remarks>
internal sealed class RestoredBlocks(ChainStorage storage, ChainParameters parameters)
{
    /// <summary>The most blocks of a run, and the size at which it ends.</summary>
    public const int MaxBlocks = 500, MaxBytes = 1 << 20;

    private readonly Branches _branches = new(storage.Chain, storage.Coins, parameters.Rules);
    private readonly RestoredVotes _votes = new(storage, parameters);
    private readonly OneCore _core = new();

    /// <summary>
    /// Judges the blocks that the writer may undo at any moment, and cuts off those that it would not take from a peer under the present
    /// definition. The writer trusts every block of a side branch, and the mempool trusts its signatures.
    /// </summary>
    /// <returns>The block below them.</returns>
    /// <exception cref="RestoredChainException">A block is invalid under every definition.</exception>
    public async Task<Hash256> JudgeEnd(FinalityState state, CancellationToken cancellation)
    {
        var (tip, final) = ((await storage.Chain.ReadTip(cancellation))!, state.Final);
        var parent = parameters.Definition is { } definition ? state.FindNewParent(definition)?.Height : null;
        var height = Math.Min(Math.Max(final.Height, tip.Height - MaxBlocks), parent ?? int.MaxValue);
        var below = (await storage.Audit.ReadChainRows(height, height, cancellation)).Single().Hash;
        var stop = parameters.Definition is { HasVotes: true } network
            ? await new StopBlocks(new StoredBodies(storage.Chain), parameters.GenesisHash, SignatureCheck.Verifies)
                .Find(network, final, new BlockId(tip.Height, tip.Hash))
            : null;
        for (var last = new BlockId(height, below); last.Height < tip.Height;)
        {
            var run = await JudgeNext(last, tip.Height, cancellation);
            var isDropped = run.IsMisfit && SealerList.At(parameters.Definition!, last.Height + run.Blocks.Count + 1) is not null;
            if (run.Fault is not null && !isDropped) throw new RestoredChainException(run.Fault);
            var taken = run.Blocks.TakeWhile(MayFollowStop).ToList();
            if (taken.Count > 0) last = new BlockId(taken[^1].Height, taken[^1].Hash);
            if (!isDropped && taken.Count == run.Blocks.Count) continue;
            await storage.Chain.Reorganise(tip, last.Hash, [], cancellation);
            break;
        }

        return below;

        bool MayFollowStop(StoredBlock next) => stop is not { } block || next.Height <= block.Height
            || AmendmentRules.IsRetryBlock(next.Block, next.Height, block, parameters.Definition!);
    }

    /// <summary>Checks the next blocks, up to a height at most, and returns the progress after them or with their fault.</summary>
    /// <returns>Null if the writer must first choose the chain again, because the definition has changed since the check began.</returns>
    public async Task<AuditProgress?> CheckNext(AuditProgress progress, int end, CancellationToken cancellation)
    {
        var run = await JudgeNext(new BlockId(progress.Height, progress.Hash), end, cancellation);
        var blocks = run.Blocks;
        if (run.IsMisfit && await AwaitsChoice(progress.Height + blocks.Count + 1, cancellation)) return null;
        if ((run.Fault ?? await _votes.CheckQuorums(blocks, cancellation)) is { } fault) return progress with { Fault = fault };
        if (await storage.Audit.CompareHistory(blocks, cancellation) is { } wrong)
            return progress with { Fault = $"the history or a balance at height {wrong} does not follow from the blocks" };
        if (await storage.Audit.CompareClaims(blocks, cancellation) is { } unclaimed)
            return progress with { Fault = $"a claim of block {unclaimed} is missing" };
        if (await storage.Audit.CompareSignerRecords(blocks, parameters.Rules, cancellation) is { } changed)
            return progress with { Fault = $"the signers at height {changed} do not follow from the blocks" };

        var (coins, last) = (CoinChanges.Of(blocks), blocks[^1]);
        return new AuditProgress(last.Height, last.Hash, progress.Outputs + coins.Made.Count, progress.Spent + CountSpent(coins), null)
        {
            Unjudged = blocks.Any(block => block.Hash == progress.Unjudged) ? default : progress.Unjudged,
        };
    }

    /// <summary>Takes back the checked blocks that a reorganisation has undone since.</summary>
    public async Task<AuditProgress> Rewind(AuditProgress progress, CancellationToken cancellation)
    {
        while (progress.Height > 0 && await storage.Chain.FindHeader(progress.Hash, cancellation) is not { OnBestChain: true })
        {
            // A failover can have lost the block, and with it the knowledge of what it had added.
            if ((await storage.Chain.ReadBlocks([progress.Hash], MaxBytes, cancellation))[0] is not { } bytes)
                return AuditProgress.None with { Unjudged = progress.Unjudged };
            var (block, coins) = (AcceptedBlock.Parse(bytes), new CoinChanges());
            coins.Add(block.Transactions, progress.Height);
            var (outputs, spent) = (progress.Outputs - coins.Made.Count, progress.Spent - CountSpent(coins));
            progress = progress with { Height = progress.Height - 1, Hash = block.Header.PrevHash, Outputs = outputs, Spent = spent };
        }

        return progress;
    }

    private static int CountSpent(CoinChanges coins) => coins.Spent.Count + coins.Made.Values.Count(coin => coin.SpentHeight is not null);

    /// <summary>Judges the next blocks of the best chain, up to a height at most, and compares their rows and outputs with them.</summary>
    private async Task<JudgedRun> JudgeNext(BlockId parent, int end, CancellationToken cancellation)
    {
        var first = parent.Height + 1;
        var rows = await storage.Audit.ReadChainRows(first, first == 0 ? 0 : Math.Min(end, first + (MaxBlocks - 1)), cancellation);
        var bodies = (await storage.Chain.ReadBlocks([.. rows.Select(row => row.Hash)], MaxBytes, cancellation))
            .TakeWhile(body => body is not null).Cast<byte[]>().ToList();
        if (bodies.Count == 0) return new([], $"block {first} is missing");
        if (first == 0 && !parameters.Genesis.Bytes.Span.SequenceEqual(bodies[0])) return new([], "block 0 is not that of the network");

        var (blocks, violation) = first == 0 ? ([GenesisBlock.Of(parameters)], null) : await Judge(parent.Hash, bodies);
        var invalid = violation is null ? null : $"block {first + blocks.Count} is invalid: {violation}";
        if (violation is { Fault: not (Fault.NoSealer or Fault.SealedTooSoon) }) return new([], invalid);
        foreach (var (block, row) in blocks.Zip(rows))
        {
            if (row != new ChainRow(block.Height, block.Height, block.Hash, block.Work, block.ParentHash))
                return new([], $"the row of block {block.Height} does not match its header");
        }

        return await FindCoinFault(CoinChanges.Of(blocks), cancellation) is { } fault
            ? new([], fault)
            : new(blocks, invalid) { IsMisfit = invalid is not null };
    }

    /// <summary>Returns the leading valid blocks, and the rule that the next one breaks.</summary>
    private async Task<(IReadOnlyList<StoredBlock> Blocks, RuleViolation? Violation)> Judge(Hash256 parent, List<byte[]> bodies)
    {
        var branch = await _branches.Find(parent) ?? throw new InvalidDataException($"block {parent} is missing");
        var candidates = await _core.Run(() => bodies.Select(body => CandidateBlock.Judge(body, parameters.Rules)).ToArray());

        // The clock may be wrong, and must not make an old block invalid.
        var run = await branch.Extend(candidates, parameters, DateTimeOffset.MaxValue, _core);
        if (await run.Signatures.Verify(new VerifiedTransactions(), _core)) return (run.Blocks, run.Violation);
        var invalid = Array.FindIndex(candidates, candidate => !candidate.IsSigned);
        return ([.. run.Blocks.Take(invalid)], candidates[invalid].Violation ?? candidates[invalid].Refuted?.ToViolation());
    }

    /// <summary>Returns whether the writer drops a block of other sealers than the definition has, because it is not final.</summary>
    private async Task<bool> AwaitsChoice(int height, CancellationToken cancellation)
    {
        if (parameters.Definition is not { } network) return false;
        var state = FinalityJson.Read((await storage.Votes.ReadState(cancellation)).State, parameters.GenesisHash);
        return (height > state.Final.Height && SealerList.At(network, height) is not null) || state.FindNewParent(network)?.Height < height;
    }

    private async Task<string?> FindCoinFault(CoinChanges coins, CancellationToken cancellation)
    {
        var made = await storage.Coins.ReadCoins([.. coins.Made.Keys], cancellation);
        foreach (var ((output, derived), stored) in coins.Made.Zip(made))
        {
            if (stored?.Coin != derived.Coin) return $"{Name(output)} is not as block {derived.Coin.Height} has created it";
            if (derived.SpentHeight is { } height && stored?.SpentHeight != height) return NotSpent(output, height);
        }

        var spent = await storage.Coins.ReadCoins([.. coins.Spent.Select(one => one.Output)], cancellation);
        return coins.Spent.Where((one, i) => spent[i]?.SpentHeight != one.Height).Select(one => NotSpent(one.Output, one.Height))
            .FirstOrDefault();

        static string NotSpent(OutPoint output, int height) => $"{Name(output)} is not marked as spent by block {height}";

        static string Name(OutPoint output) => $"output {output.Index} of {output.TxId}";
    }

    /// <param name="Blocks">The valid blocks.</param>
    /// <param name="Fault">The first difference; null if there is none.</param>
    private sealed record JudgedRun(IReadOnlyList<StoredBlock> Blocks, string? Fault)
    {
        /// <summary>Whether the fault is the sealer of the block after <see cref="Blocks"/>, which another definition may allow.</summary>
        public bool IsMisfit { get; init; }
    }

    /// <summary>Leaves the other cores to the node's work.</summary>
    private sealed class OneCore : Cores
    {
        public override Task<int> FindInvalid(IReadOnlyList<InputSignature> signatures) =>
            Run(() => Enumerable.Range(0, signatures.Count)
            .FirstOrDefault(index => !SignatureCheck.Verifies(signatures[index]), -1));
    }
}
