using System.Net;

namespace BloomCoin.Wallet.Paying;

/// <summary>Fetches the receipts of an order that is paid.</summary>
internal static class PayoutReceipts
{
    /// <summary>Adds the receipts to a final payout. The order is paid, so a node that keeps failing costs only a receipt.</summary>
    public static async Task<Payout> AddReceipts(this Payout payout, Payer payer, Rounds rounds, CancellationToken cancellation)
    {
        var (parts, whyNot) = (new List<PayoutPart>(), (string?)null);
        rounds.IsPatient = false;
        foreach (var part in payout.Parts)
        {
            try
            {
                parts.Add(whyNot is null ? await AddReceipt(part, payer, rounds, cancellation) : part with { WhyNoReceipt = whyNot });
            }
            catch (NodeException failure)
            {
                parts.Add(part with { WhyNoReceipt = whyNot = failure.Message });
            }
        }

        return payout with { Parts = parts };
    }

    private static Task<PayoutPart> AddReceipt(PayoutPart part, Payer payer, Rounds rounds, CancellationToken cancellation)
    {
        bool? hasVotes = null;
        return rounds.Ask(async () =>
        {
            try
            {
                return part with { Receipt = await payer.Receipts.Get(part, cancellation) };
            }
            catch (NodeException missing) when (missing.Status == HttpStatusCode.NotFound)
            {
                // With votes, a final block has a receipt, so this node is behind the one that has called it final.
                hasVotes ??= await rounds.AskAny(() => payer.Node.HasVotes(part.Block!.Height, cancellation));
                return hasVotes.Value ? throw NodeException.Lag(missing.Message) : part with { WhyNoReceipt = missing.Message };
            }
        }, cancellation);
    }
}
