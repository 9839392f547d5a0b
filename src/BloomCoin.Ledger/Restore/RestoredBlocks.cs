using BloomCoin.Chain;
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

    /// <summary>Checks the next blocks, up to a height at most, and returns the progress after them or with their fault.</summary>
    /// <returns>Null if the writer must first choose the chain again, because the definition has changed since the backup.</returns>
    public async Task<AuditProgress?> CheckNext(AuditProgress progress, int end, CancellationToken cancellation)
    {
        var first = progress.Height + 1;
        var rows = await storage.Audit.ReadChainRows(first, first == 0 ? 0 : Math.Min(end, first + (MaxBlocks - 1)), cancellation);
        var bodies = (await storage.Chain.ReadBlocks([.. rows.Select(row => row.Hash)], MaxBytes, cancellation))
            .TakeWhile(body => body is not null).Cast<byte[]>().ToList();
        if (bodies.Count == 0) return Fail($"block {first} is missing");
        if (first == 0 && !parameters.Genesis.Bytes.Span.SequenceEqual(bodies[0])) return Fail("block 0 is not that of the network");

        var (blocks, violation) = first == 0 ? ([GenesisBlock.Of(parameters)], null) : await Judge(progress.Hash, bodies);
        if (violation is not null)
        {
            var height = first + blocks.Count;
            return await AwaitsChoice(violation, height, cancellation) ? null : Fail($"block {height} is invalid: {violation}");
        }

        foreach (var (block, row) in blocks.Zip(rows))
        {
            if (row != new ChainRow(block.Height, block.Height, block.Hash, block.Work, block.ParentHash))
                return Fail($"the row of block {block.Height} does not match its header");
        }

        var coins = CoinChanges.Of(blocks);
        var fault = await FindCoinFault(coins, cancellation) ?? await _votes.FindQuorumFault(blocks, cancellation);
        if (fault is not null) return Fail(fault);
        if (await storage.Audit.CompareHistory(blocks, cancellation) is { } wrong)
            return Fail($"the history or a balance at height {wrong} does not follow from the blocks");
        return new AuditProgress(
            blocks[^1].Height, blocks[^1].Hash, progress.Outputs + coins.Made.Count, progress.Spent + CountSpent(coins), null);

        AuditProgress Fail(string reason) => progress with { Fault = reason };
    }

    /// <summary>Takes back the checked blocks that a reorganisation has undone since.</summary>
    public async Task<AuditProgress> Rewind(AuditProgress progress, CancellationToken cancellation)
    {
        while (progress.Height > 0 && await storage.Chain.FindHeader(progress.Hash, cancellation) is not { OnBestChain: true })
        {
            // A failover can have lost the block, and with it the knowledge of what it had added.
            if ((await storage.Chain.ReadBlocks([progress.Hash], MaxBytes, cancellation))[0] is not { } bytes) return AuditProgress.None;
            var (block, coins) = (AcceptedBlock.Parse(bytes), new CoinChanges());
            coins.Add(block.Transactions, progress.Height);
            progress = new AuditProgress(
                progress.Height - 1, block.Header.PrevHash, progress.Outputs - coins.Made.Count, progress.Spent - CountSpent(coins), null);
        }

        return progress;
    }

    private static int CountSpent(CoinChanges coins) => coins.Spent.Count + coins.Made.Values.Count(coin => coin.SpentHeight is not null);

    /// <summary>Returns the leading valid blocks, and the rule that the next one breaks.</summary>
    private async Task<(IReadOnlyList<StoredBlock> Blocks, RuleViolation? Violation)> Judge(Hash256 parent, List<byte[]> bodies)
    {
        var branch = await _branches.Find(parent) ?? throw new InvalidDataException($"block {parent} is missing");
        var candidates = await _core.Run(() => bodies.Select(body => CandidateBlock.Judge(body, parameters.Rules)).ToArray());

        // The clock may be wrong, and must not make an old block invalid.
        var run = await branch.Extend(candidates, parameters, DateTimeOffset.MaxValue, _core);
        if (await run.Signatures.Verify(new VerifiedTransactions(), _core)) return (run.Blocks, run.Violation);
        var invalid = Array.FindIndex(candidates, candidate => !candidate.IsSigned);
        return ([.. run.Blocks.Take(invalid)], candidates[invalid].Violation);
    }

    /// <summary>Returns whether a block is one that the writer drops: it is not final, and a newer file has other sealers.</summary>
    private async Task<bool> AwaitsChoice(RuleViolation violation, int height, CancellationToken cancellation)
    {
        if (violation.Fault is not (Fault.NoSealer or Fault.SealedTooSoon) || parameters.Definition is not { } network) return false;
        var (json, final) = await storage.Audit.ReadFinality(cancellation);
        return (height > final && SealerList.At(network, height) is not null)
            || FinalityJson.Read(json, parameters.GenesisHash).FindNewParent(network)?.Height < height;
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

    /// <summary>Leaves the other cores to the node's work.</summary>
    private sealed class OneCore : Cores
    {
        public override Task<int> FindInvalid(IReadOnlyList<SignatureClaim> claims) =>
            Run(() => Enumerable.Range(0, claims.Count).FirstOrDefault(index => !SignatureCheck.Verifies(claims[index]), -1));
    }
}
