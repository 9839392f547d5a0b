using System.Collections.Immutable;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Blocks;

namespace BloomCoin.Simulation.Network;

/// <summary>A block of a simulated network, with all that the rules need to judge the next one.</summary>
internal sealed class SimulatedBlock
{
    private readonly HeaderWindow _headers;
    private readonly SealerHistory _sealers;

    private SimulatedBlock(SimulatedBlock? parent, ChainWork work, HeaderWindow headers, SealerHistory sealers, TimeSpan @sealed, int? miner)
    {
        (Parent, _headers, _sealers, Sealed, Miner) = (parent, headers, sealers, @sealed, miner);
        End = new ChainEnd(new ChainTip(headers.Hash, headers.Height, work), headers.Timestamp, headers.Difficulty, [.. sealers.Sealers]) { BlocksSincePayment = sealers.BlocksSincePayment };
    }

    /// <summary>The parent; null for the genesis block.</summary>
    public SimulatedBlock? Parent { get; }

    /// <summary>The time at which it was sealed, counted from the start of the simulation.</summary>
    public TimeSpan Sealed { get; }

    /// <summary>What a miner needs to know to extend it.</summary>
    public ChainEnd End { get; }

    public ChainTip Tip => End.Tip;

    /// <summary>The payments of this block and all blocks before it.</summary>
    public ImmutableHashSet<int> Payments { get; private init; } = [];

    /// <summary>The number of the node that mined it; null for the genesis block.</summary>
    public int? Miner { get; }

    public static SimulatedBlock First(ChainParameters parameters) =>
        new(null, parameters.Rules.WorkOf(parameters.Genesis.Header.Difficulty), HeaderWindow.FromGenesis(parameters.Genesis), new SealerHistory(), TimeSpan.Zero, miner: null);

    /// <summary>Creates the next block from its bytes, after checking it with the rules of the node.</summary>
    /// <exception cref="InvalidOperationException">The block breaks a rule.</exception>
    public SimulatedBlock Extend(CandidateBlock next, ChainParameters parameters, VirtualTime time, int miner)
    {
        var (headers, sealers) = (_headers.Clone(), _sealers.Clone());
        if (Branch.CheckWithoutCoins(next, headers, sealers, parameters, time.GetUtcNow()) is { } violation)
            throw new InvalidOperationException($"a miner sealed an invalid block at height {Tip.Height + 1}: {violation.Detail}");
        var transactions = next.Block!.Transactions;
        sealers.Add(next.Block.Sealer, transactions.Count);
        return new SimulatedBlock(this, Tip.Work + parameters.Rules.WorkOf(headers.Difficulty), headers, sealers, time.Elapsed, miner)
        {
            Payments = Payments.Union(transactions.Skip(1).Select(NodeTransactions.NumberOf)),
        };
    }

    /// <summary>Returns the last block that the chains of this block and of another one share.</summary>
    public SimulatedBlock ForkFrom(SimulatedBlock other)
    {
        var own = this;
        while (own != other)
        {
            if (own.Tip.Height >= other.Tip.Height) own = own.Parent!;
            else other = other.Parent!;
        }

        return own;
    }
}
