using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Blocks;

/// <summary>The end of one branch, with all that rules 3 to 7 need to judge the next blocks on it.</summary>
/// <param name="window">The branch's last headers.</param>
/// <param name="sealers">The sealers of its last blocks.</param>
/// <param name="work">The total work of the branch, from the genesis block on.</param>
/// <param name="readCoins">Reads the branch's outputs. Called once, for the first block whose header is valid, because it can take long.</param>
internal sealed class Branch(HeaderWindow window, SealerHistory sealers, ChainWork work, Func<Task<BranchCoins>> readCoins)
{
    private BranchCoins? _coins;

    private Branch(HeaderWindow window, SealerHistory sealers, ChainWork work, BranchCoins coins)
        : this(window, sealers, work, () => Task.FromResult(coins)) => _coins = coins;

    public Hash256 Hash => window.Hash;

    public int Height => window.Height;

    /// <summary>The last block's timestamp, in Unix seconds.</summary>
    public uint Timestamp => window.Timestamp;

    /// <summary>The last block's difficulty in compact form.</summary>
    public uint Difficulty => window.Difficulty;

    /// <summary>The sealers of the last blocks. Do not modify them.</summary>
    public SealerHistory Sealers => sealers;

    public ChainWork Work => work;

    public ChainTip Tip => new(Hash, Height, Work);

    public BlockId Id => new(Height, Hash);

    /// <summary>True once the outputs were read. Only then is the branch worth caching.</summary>
    public bool HasCoins => _coins is not null;

    /// <summary>Returns what miners need of it, without finality.</summary>
    public ChainEnd ToEnd() => new(Tip, Timestamp, Difficulty, [.. sealers.Sealers]) { BlocksSincePayment = sealers.BlocksSincePayment };

    /// <summary>
    /// Judges the leading candidates that follow each other on this branch, by all rules but the signatures. The branch is not modified.
    /// </summary>
    /// <remarks>All headers are checked before any output is read from the store, because a sender can make up headers at no cost.</remarks>
    public async Task<BranchRun> Extend(
        ReadOnlyMemory<CandidateBlock> candidates, ChainParameters parameters, DateTimeOffset now, Cores cores)
    {
        var linked = candidates[..Linked(candidates.Span)];
        var headers = Follow(linked.Span, parameters, now, out var violation);
        var signatures = new CandidateBlock.OpenSignatures();
        if (headers.Blocks.Count == 0) return new BranchRun(this, this, [], violation, signatures);

        var outputs = _coins ??= await readCoins();
        return await cores.Run(headers.Blocks.Sum(block => (long)block.Bytes.Length), async () =>
        {
            await outputs.Load(headers.Blocks.ConvertAll(block => block.Block));
            await outputs.LoadSigners(headers.Blocks, parameters.Rules);
            var coins = outputs.Above(headers.Blocks);
            for (var i = 0; i < headers.Blocks.Count; i++)
            {
                var next = headers.Blocks[i];
                var failure = signatures.Add(linked.Span[i], found => coins.Take(next.Block, next.Height, found, parameters.Rules));
                if (failure is null) continue;
                violation = failure;
                headers = Follow(linked.Span[..i], parameters, now, out _);
                coins = outputs.Above(headers.Blocks);
                foreach (var valid in headers.Blocks) coins.Add(valid.Block, valid.Height, parameters.Rules);
                break;
            }

            var trial = new Branch(headers.Window, headers.Sealers, headers.Work, coins);
            return new BranchRun(this, trial, headers.Blocks, violation, signatures);
        });
    }

    /// <summary>Returns this trial as a side branch: its outputs are merged into those of the branch that it extends.</summary>
    public Branch Accept() => new(window, sealers, work, _coins!.MergeDown());

    /// <summary>Returns this trial for blocks that are judged on top of it while the store writes it.</summary>
    /// <param name="stored">The end of the branch that it extends, which the store has.</param>
    public Branch Above(BlockId stored) => new(window, sealers, work, () => Task.FromResult(_coins!.OnStore(stored)));

    /// <summary>Returns this trial as the best chain, whose outputs are in the store now.</summary>
    public Branch AcceptAsBest(ICoinStore store) => new(window, sealers, work, BranchCoins.At(Id, store));

    /// <summary>Checks everything that needs no outputs, up to the first block that breaks a rule.</summary>
    private (HeaderWindow Window, SealerHistory Sealers, ChainWork Work, List<StoredBlock> Blocks) Follow(
        ReadOnlySpan<CandidateBlock> candidates, ChainParameters parameters, DateTimeOffset now, out RuleViolation? violation)
    {
        var (end, turns, sum, blocks) = (window.Clone(), sealers.Clone(), work, new List<StoredBlock>(candidates.Length));
        violation = null;
        foreach (var candidate in candidates)
        {
            violation = CheckWithoutCoins(candidate, end, turns, parameters, now);
            if (violation is not null) break;
            turns.Add(candidate.Block!.Sealer, candidate.Block.Transactions.Count);
            sum += parameters.Rules.WorkOf(end.Difficulty);
            blocks.Add(new StoredBlock(candidate.Block!, end.Height, sum));
        }

        return (end, turns, sum, blocks);
    }

    /// <summary>
    /// Checks rules 1 to 5 and 7. A violation of a limit that only this node has is returned only if the block breaks no other rule: the original program
    /// accepts such a block.
    /// </summary>
    internal static RuleViolation? CheckWithoutCoins(
        CandidateBlock candidate, HeaderWindow parent, SealerHistory turns, ChainParameters parameters, DateTimeOffset now)
    {
        if (candidate.Violation is { IsOwnLimit: false } broken) return broken;
        var block = candidate.Block!;
        if (BlockRules.CheckCoinbaseHeight(block, parent.Height + 1) is { } misplaced) return misplaced;
        if (parameters.Rules.CheckTurn(block, parent.Height + 1, turns) is { } early) return early;
        if (candidate.Violation is not null) parent = parent.Clone();
        return parent.TryExtend(block.Bytes.Span[..BlockHeader.Length], block.Hash, parameters.Rules, now, out var violation) ? candidate.Violation : violation;
    }

    /// <summary>
    /// Counts the leading candidates that follow each other. Bytes that are no block end the run and are part of it, so that they are refused.
    /// </summary>
    private static int Linked(ReadOnlySpan<CandidateBlock> candidates)
    {
        var count = 1;
        while (count < candidates.Length
            && candidates[count - 1].Block is { } parent
            && (candidates[count].Block is not { } next || next.Header.PrevHash == parent.Hash)) count++;
        return count;
    }
}

/// <summary>Consecutive blocks that are valid on a branch, provided that their signatures verify.</summary>
/// <param name="Parent">The branch that they extend.</param>
/// <param name="Trial">The branch with these blocks.</param>
/// <param name="Blocks">The blocks; empty if the first candidate broke a rule.</param>
/// <param name="Violation">The rule that the next candidate breaks; null if there is none.</param>
/// <param name="Signatures">The signatures that are still to be verified.</param>
internal sealed record BranchRun(
    Branch Parent, Branch Trial, IReadOnlyList<StoredBlock> Blocks, RuleViolation? Violation, CandidateBlock.OpenSignatures Signatures);
