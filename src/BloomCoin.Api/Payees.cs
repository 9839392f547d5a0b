using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>Whom to pay, how much and what for. Amounts are in units.</summary>
/// <param name="Address">The address to pay.</param>
/// <param name="Amount">The amount; null if the payer chooses it.</param>
/// <param name="Reference">What the payment is for; null if nobody has said it.</param>
/// <param name="Link">The payment link (spec/payments 3), with the node's network, and the address as it was given.</param>
/// <param name="Outputs">The outputs with which a transaction pays it, those that hold the reference included; null without an amount.</param>
public sealed record PaymentRequestFacts(
    [property: JsonPropertyName("address")] string Address,
    [property: JsonPropertyName("amount")] ulong? Amount,
    [property: JsonPropertyName("reference")] string? Reference,
    [property: JsonPropertyName("link")] string Link,
    [property: JsonPropertyName("outputs")] IReadOnlyList<OutputFacts>? Outputs) : ApiRecord
{
    /// <summary>Whether the address came with its check letters. If a person has given it, pay only then.</summary>
    [JsonPropertyName("checked")]
    public bool Checked { get; init; }
}

/// <summary>A table of payees to read, such as copied cells of a spreadsheet.</summary>
/// <param name="Table">The rows, with the columns address, amount and reference. A row names them, or they have this order.</param>
public sealed record PayeeTable([property: JsonPropertyName("table")] string? Table) : ApiRecord
{
    /// <summary>The name of the column with the addresses to pay, or its number from 1; null to find it by its name.</summary>
    [JsonPropertyName("address_column")]
    public string? AddressColumn { get; init; }

    /// <summary>The name or number of the column with the amounts to pay; null to find it by its name.</summary>
    [JsonPropertyName("amount_column")]
    public string? AmountColumn { get; init; }

    /// <summary>The names or numbers of the columns that do not count, even if they mark rows as paid or name a currency.</summary>
    [JsonPropertyName("ignored_columns")]
    public IReadOnlyList<string>? IgnoredColumns { get; init; }
}

/// <summary>What a table of payees says. Amounts are in units.</summary>
/// <param name="Count">The number of payees.</param>
/// <param name="Amount">The sum of their amounts.</param>
/// <param name="Outputs">The outputs with which a transaction pays all of them; empty if there is a fault.</param>
/// <param name="Faults">What is wrong, one line of the table each. Nobody should be paid while there is any.</param>
/// <param name="Repeated">Lines that pay the same amount to the same address for the same reference as an earlier one.</param>
public sealed record PayeesFacts(
    [property: JsonPropertyName("count")] int Count,
    [property: JsonPropertyName("amount")] ulong Amount,
    [property: JsonPropertyName("outputs")] IReadOnlyList<OutputFacts> Outputs,
    [property: JsonPropertyName("faults")] IReadOnlyList<string> Faults,
    [property: JsonPropertyName("repeated")] IReadOnlyList<string> Repeated) : ApiRecord
{
    /// <summary>The payees as they were understood, in the order of the table.</summary>
    [JsonPropertyName("payees")]
    public IReadOnlyList<PayeeFacts> Payees { get; init; } = [];

    /// <summary>Says in one sentence what was read from which column; empty if the text is no table of payees.</summary>
    [JsonPropertyName("columns")]
    public string Columns { get; init; } = "";

    /// <summary>
    /// What the table has beside the payees: each further column, and each line of a title. Show it before anybody is paid.
    /// </summary>
    [JsonPropertyName("ignored")]
    public IReadOnlyList<string> Ignored { get; init; } = [];
}

/// <summary>A row of a table of payees.</summary>
/// <param name="Address">The address to pay.</param>
/// <param name="Amount">The amount in units.</param>
/// <param name="Reference">What the payment is for; null if the table does not say it.</param>
public sealed record PayeeFacts(
    [property: JsonPropertyName("address")] string Address,
    [property: JsonPropertyName("amount")] ulong Amount,
    [property: JsonPropertyName("reference")] string? Reference) : ApiRecord
{
    /// <summary>The ignored cells of its row, such as a name, shortened; null if there are none. No payment contains them.</summary>
    [JsonPropertyName("note")]
    public string? Note { get; init; }

    /// <summary>Whether the table has the address with its check letters. If a person has written the table, pay only then.</summary>
    [JsonPropertyName("checked")]
    public bool Checked { get; init; }
}
