using BloomCoin.Api;

namespace BloomCoin.Client.Facts;

/// <summary>Converts the news of a payment.</summary>
internal static class PaymentConversion
{
    extension(PaymentEventFacts)
    {
        public static PaymentEventFacts Of(PaymentNews news) => new(
            news.Position.ToString(),
            news.State switch
            {
                PaymentState.Pending => "pending",
                PaymentState.InBlock => "in_block",
                PaymentState.Final => "final",
                _ => "undone",
            },
            news.Output.ToString(),
            news.Amount,
            news.Reference,
            news.Height)
        {
            Payer = news.Payer?.ToString(),
            Time = news.Time is { } time ? UtcTime.Format(time) : null,
        };
    }
}
