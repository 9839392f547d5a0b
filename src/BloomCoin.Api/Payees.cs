namespace BloomCoin.Api;

/// <summary>Whom to pay, how much and what for. Amounts are in units.</summary>
/// <param name="Address">The address to pay.</param>
/// <param name="Amount">The amount; null if the payer chooses it.</param>
/// <param name="Reference">What the payment is for; null if nobody has said it.</param>
/// <param name="Link">The payment link (spec/payments 3). It names the network of the node.</param>
/// <param name="Outputs">The outputs with which a transaction pays it, those that hold the reference included; null without an amount.</param>
public sealed record PaymentRequestFacts(string Address, ulong? Amount, string? Reference, string Link, IReadOnlyList<OutputFacts>? Outputs);

/// <summary>A table of payees to read, such as copied cells of a spreadsheet.</summary>
/// <param name="Table">The rows, with the columns address, amount and reference. The first row names them.</param>
public sealed record PayeeTable(string? Table);

/// <summary>What a table of payees says. Amounts are in units.</summary>
/// <param name="Count">The number of payees.</param>
/// <param name="Amount">The sum of their amounts.</param>
/// <param name="Outputs">The outputs with which a transaction pays all of them; empty if there is a fault.</param>
/// <param name="Faults">What is wrong, one line of the table each. Nobody should be paid while there is any.</param>
/// <param name="Repeated">Lines that pay the same amount to the same address for the same reference as an earlier one.</param>
public sealed record PayeesFacts(int Count, ulong Amount, IReadOnlyList<OutputFacts> Outputs, IReadOnlyList<string> Faults, IReadOnlyList<string> Repeated);
