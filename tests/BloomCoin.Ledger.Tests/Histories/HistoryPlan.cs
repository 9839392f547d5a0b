using CsCheck;

namespace BloomCoin.Ledger.Tests.Histories;

/// <summary>A tree of blocks and the order of their delivery as numbers, which CsCheck can generate and shrink.</summary>
/// <param name="Blocks">The blocks. The parent of each is on the base chain or earlier in the list.</param>
/// <param name="Deliveries">The order of delivery. Missing blocks are delivered at the end.</param>
/// <param name="Steps">The kinds of delivery, repeated until all blocks are delivered.</param>
internal sealed record HistoryPlan(BlockPlan[] Blocks, int[] Deliveries, StepPlan[] Steps)
{
    private static readonly Gen<PaymentPlan> Payment =
        Gen.Select(Gen.Int[0, 999].Array[1, 2], Gen.Int[1, 3], Gen.Int[0, 99], Gen.Int[0, 9], (inputs, outputs, twist, fee) =>
            new PaymentPlan(inputs, outputs, twist, (ulong)fee));

    private static readonly Gen<BlockPlan> Block =
        Gen.Select(Gen.Int[0, 99], Gen.Int[0, 5], Gen.Int[0, 2], Payment.Array[0, 3], Gen.Int[0, 39], (parent, back, pace, payments, twist) =>
            new BlockPlan(parent, back, (uint)(1 + (7 * pace)), payments, twist));

    private static readonly Gen<StepPlan> Step =
        Gen.Select(Gen.Int[1, 6], Gen.Int[0, 19], (count, twist) => new StepPlan(count, twist));

    public static readonly Gen<HistoryPlan> Any = Gen.Select(
        Block.Array[3, 24], Gen.Int[0, 999].Array[0, 40], Step.Array[1, 12], (blocks, deliveries, steps) => new HistoryPlan(blocks, deliveries, steps));
}

/// <summary>One delivery.</summary>
/// <param name="Count">The number of blocks, if they are appended.</param>
/// <param name="Twist">The kind of delivery, see <see cref="HistoryRun"/>. Most numbers mean a plain append.</param>
internal sealed record StepPlan(int Count, int Twist);

/// <summary>One block.</summary>
/// <param name="Parent">Selects the parent, usually one of the last blocks.</param>
/// <param name="Back">The distance of the parent from the tip, if it is on the base chain.</param>
/// <param name="Seconds">The time since the parent. It controls the difficulty after the retarget, so that the longest branch does not always have
/// the most work.</param>
/// <param name="Payments">The transactions after the coinbase.</param>
/// <param name="Twist">The fault of the block, see <see cref="HistoryTree"/>. Most numbers mean a valid block.</param>
internal sealed record BlockPlan(int Parent, int Back, uint Seconds, PaymentPlan[] Payments, int Twist);

/// <summary>One transaction.</summary>
/// <param name="Inputs">Selects the outputs of the branch that it spends.</param>
/// <param name="Outputs">How many.</param>
/// <param name="Twist">The fault of the transaction. Most numbers mean a valid one.</param>
/// <param name="Fee">The fee in units.</param>
internal sealed record PaymentPlan(int[] Inputs, int Outputs, int Twist, ulong Fee);
