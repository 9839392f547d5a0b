using BloomCoin.Chain;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands;

/// <summary>Follows a payment that the node has accepted until it is clear what becomes of it.</summary>
/// <remarks>
/// Two nodes can accept payments that spend the same coins. Only a block decides between them, and only a final block can be relied on. A payment is lost when
/// such a block has spent its coins in another transaction; then, and only then, may the payer pay again.
/// </remarks>
/// <param name="context">The clock, and where to say that a payment has to wait or be made again.</param>
/// <param name="node">The node.</param>
internal sealed class PaymentWatch(CommandContext context, NodeApi node)
{
    /// <summary>How long the node may be silent before the wait ends. A silo restarts within seconds.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>The time between two polls, and the time that a rival needs to get here from the node that has accepted it.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>How long to wait for finality without --wait. A network that needs longer needs its operators.</summary>
    private static readonly TimeSpan LongestForSealers = TimeSpan.FromMinutes(1);

    private readonly WaitReasons _reasons = new(node, context.Error);

    /// <summary>Returns how long to follow a payment of which no rival is known.</summary>
    /// <remarks>On mainnet, blocks take ten minutes. Sealers take seconds, and only they can rule out that another node has accepted a rival.</remarks>
    public async Task<TimeSpan> FindLongest(bool waits, CancellationToken cancellation) =>
        waits ? TimeSpan.MaxValue : (await node.Find("network", ApiJson.Default.NetworkFacts, cancellation))?.Sealers is null ? TimeSpan.Zero : LongestForSealers;

    /// <summary>Waits until a payment is final or lost. Says that a lost payment is made again, which is up to the caller.</summary>
    /// <param name="payment">The payment.</param>
    /// <param name="longest">When to stop waiting if no other payment is known that spends the same coins. Zero: when its news would have arrived.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<PaymentFate> Follow(Transaction payment, TimeSpan longest, CancellationToken cancellation)
    {
        var time = context.Time;
        var begun = time.GetTimestamp();
        if (longest == TimeSpan.Zero) await Task.Delay(PollInterval, time, cancellation);
        PaymentFate? last = null;
        for (var answered = begun; ; await Task.Delay(PollInterval, time, cancellation))
        {
            PaymentFate fate;
            try
            {
                fate = await Ask(payment, cancellation);
                answered = time.GetTimestamp();
            }
            catch (NodeException silent) when (!silent.IsRefusal && time.GetElapsedTime(answered) < Patience)
            {
                await _reasons.Tell(cancellation);
                continue;
            }

            switch (fate)
            {
                case PaymentFate.Gone:
                case PaymentFate.InBlock { IsFinal: true }:
                    return fate;

                case PaymentFate.InBlock or PaymentFate.Pending { IsContested: false }:
                    if (time.GetElapsedTime(begun) < longest) break;
                    if (longest > TimeSpan.Zero) await context.Error.WriteLineAsync($"bloom: {payment.Id} is not final yet: see what becomes of it with bloom tx");
                    return fate;

                // The node reads the block after it has judged the payment, and a reorganisation can come between. The second answer was judged with the block in place.
                case PaymentFate.Lost { IsFinal: true } lost when last is PaymentFate.Lost { IsFinal: true } before && before.Rival.Hash == lost.Rival.Hash:
                    await context.Error.WriteLineAsync(FormattableString.Invariant($"bloom: block {lost.Rival.Height} has another payment of the same coins instead of {payment.Id}: paying again"));
                    return fate;

                case var _ when longest != TimeSpan.MaxValue:
                    await context.Error.WriteLineAsync($"bloom: another payment spends the same coins as {payment.Id}: waiting until a block decides");
                    longest = TimeSpan.MaxValue;
                    break;
            }

            last = fate;
            await _reasons.Tell(cancellation);
        }
    }

    /// <summary>Asks where the payment is. If the node does not have it any more, submits the same bytes again: it is accepted, or there is a reason.</summary>
    private async Task<PaymentFate> Ask(Transaction payment, CancellationToken cancellation)
    {
        var found = await node.Find($"transactions/{payment.Id}", ApiJson.Default.FoundTransactionFacts, cancellation);
        if (found is not null) return found.Block is { } block ? new PaymentFate.InBlock(block) : new PaymentFate.Pending(found.Contested == true);
        try
        {
            await Submission.Send(node, payment, cancellation);
            return new PaymentFate.Pending(IsContested: true);   // it had vanished, so the next polls decide
        }
        catch (NodeException refused) when (refused.Outcome is not null)
        {
            return refused.Rival is { } rival ? new PaymentFate.Lost(rival)
                : refused.Outcome == Submission.Conflict ? new PaymentFate.Pending(IsContested: true)
                : new PaymentFate.Gone(refused.Message);
        }
    }
}

/// <summary>What has become of a payment.</summary>
internal abstract record PaymentFate
{
    private PaymentFate()
    {
    }

    /// <summary>It waits for a block.</summary>
    /// <param name="IsContested">Whether another payment is known that spends the same coins.</param>
    public sealed record Pending(bool IsContested) : PaymentFate;

    /// <summary>It is in a block.</summary>
    public sealed record InBlock(BlockPlaceFacts Block) : PaymentFate
    {
        public bool IsFinal => HasMajority(Block);
    }

    /// <summary>A block has spent its coins in another transaction.</summary>
    public sealed record Lost(BlockPlaceFacts Rival) : PaymentFate
    {
        public bool IsFinal => HasMajority(Rival);
    }

    /// <summary>The node does not have it any more and does not accept it again, but nothing proves that it can never be in a block.</summary>
    /// <param name="Reason">The node's reason.</param>
    public sealed record Gone(string Reason) : PaymentFate;

    /// <summary>
    /// Returns whether more than half of the sealers have confirmed a block, so that the others cannot undo it (spec/networks 2.7). Mainnet has no sealers, and
    /// its blocks count as final.
    /// </summary>
    private static bool HasMajority(BlockPlaceFacts block) => block.Confirmations is not { } by || by.Sealers >= by.Majority;
}

/// <summary>Tells a person who waits for the node why it does not go on: each reason once, until another one replaces it.</summary>
/// <param name="node">The node.</param>
/// <param name="output">Receives a line for each new reason.</param>
public sealed class WaitReasons(NodeApi node, TextWriter output)
{
    private string? _told;

    /// <summary>Asks the node for its health, and writes the reasons if they have changed.</summary>
    public async Task Tell(CancellationToken cancellation)
    {
        var reason = await Read(cancellation);
        if (reason is not null && WithoutNumbers(reason) != _told) output.WriteLine($"bloom: still waiting: {reason}");
        _told = reason is null ? null : WithoutNumbers(reason);
    }

    /// <summary>Returns what makes a reason a new one. A duration in it, for example, grows all the time.</summary>
    private static string WithoutNumbers(string reason) => string.Concat(reason.Where(letter => !char.IsDigit(letter)));

    private async Task<string?> Read(CancellationToken cancellation)
    {
        try
        {
            var status = await node.Get("status", ApiJson.Default.StatusFacts, cancellation);
            return status.Health is { Reasons: [_, ..] reasons } ? string.Join("; ", reasons) : null;
        }
        catch (NodeException failure)
        {
            return failure.Message;
        }
    }
}
