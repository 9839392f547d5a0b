using System.Text.Json.Serialization;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands.Paying;

/// <summary>What bloom pay --json prints. Amounts are in units.</summary>
/// <param name="State">"final", "sent" while it can still be lost, or "not_sent" in a dry run.</param>
/// <param name="From">The address that pays.</param>
/// <param name="Payees">The number of payees; in a dry run of a table, of those that are not paid yet.</param>
/// <param name="Amount">What they get.</param>
/// <param name="Fee">The sum of the fees, with <see cref="JoinFee"/>; null if one is unknown.</param>
/// <param name="Transactions">The transactions: one for one payee, and none in a dry run.</param>
internal sealed record PaidFacts(
    string State, string From, int Payees, UInt128 Amount, UInt128? Fee, IReadOnlyList<PaidPartFacts> Transactions)
{
    public const string NotSent = "not_sent";

    /// <summary>The id of the order; null in a dry run.</summary>
    public string? Id { get; init; }

    /// <summary>Whether an earlier command had paid, so that this one has paid nothing more.</summary>
    public bool Repeated { get; init; }

    /// <summary>What this command has spent on joining small coins; null for nothing.</summary>
    public UInt128? JoinFee { get; init; }

    public static PaidFacts Of(Payout payout, Hash256 payer) => new(
        payout.IsFinal ? "final" : "sent",
        payer.ToString(),
        payout.Parts.Sum(part => part.Count),
        payout.Parts.Aggregate(UInt128.Zero, (sum, part) => sum + part.Amount),
        payout.Parts.Aggregate((UInt128?)payout.JoinFee, (sum, part) => sum + part.Fee),
        [.. payout.Parts.Select(PaidPartFacts.Of)])
    { Repeated = payout.IsRepeated, JoinFee = payout.JoinFee > 0 ? payout.JoinFee : null };
}

/// <summary>One transaction of a payment.</summary>
internal sealed record PaidPartFacts(
    string Txid, int Payees, UInt128 Amount, ulong? Fee, UInt128 Change, int Inputs, int Bytes, BlockPlaceFacts? Block)
{
    public static PaidPartFacts Of(PayoutPart part) => new(
        part.Transaction.Id.ToString(), part.Count, part.Amount, part.Fee, part.Change, part.Transaction.Inputs.Count,
        part.Transaction.Bytes.Length, part.Block);
}

/// <summary>What bloom send --json prints: an entry for each transaction, in the order of the command line.</summary>
internal sealed record SentFacts(IReadOnlyList<SentPartFacts> Transactions);

/// <summary>What has become of a submitted transaction.</summary>
/// <param name="State">"final", "sent" while it can still be lost, or "rejected".</param>
/// <param name="Height">The height of its block; null if it is in none.</param>
/// <param name="Detail">Why it was rejected.</param>
internal sealed record SentPartFacts(string? Txid, string State, int? Height, string? Detail);

/// <summary>What bloom verify --json prints about a valid receipt.</summary>
/// <param name="Sealers">The sealers whose commits are valid.</param>
/// <param name="Payer">Null if the receipt does not prove the payer. The change is then among the payees.</param>
/// <param name="Change">What returns to the payer; null without a payer.</param>
/// <param name="SourceOutputs">Whom the source has paid, which is no part of this payment; null without a payer.</param>
internal sealed record VerifiedFacts(
    string Network, string Txid, int Height, string Time, IReadOnlyList<VerifiedPayeeFacts> Payees, IReadOnlyList<string> Sealers,
    string? Payer, UInt128? Change, IReadOnlyList<VerifiedPayeeFacts>? SourceOutputs);

internal sealed record VerifiedPayeeFacts(string Address, ulong Amount, string? Reference)
{
    public static VerifiedPayeeFacts Of(Payee payee) => new($"{payee.Address}", payee.Amount, payee.Reference);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    WriteIndented = true)]
[JsonSerializable(typeof(PaidFacts))]
[JsonSerializable(typeof(SentFacts))]
[JsonSerializable(typeof(VerifiedFacts))]
internal sealed partial class PayingJson : JsonSerializerContext;
