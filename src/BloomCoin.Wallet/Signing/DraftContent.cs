using System.Diagnostics.CodeAnalysis;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Signing;

/// <summary>What the transactions of a draft do. Creating it checks that they do exactly what the file says (spec/payments 8).</summary>
internal sealed class DraftContent
{
    /// <summary>More transactions than a file of real payees has room for. Each costs up to 16 checks of a signature.</summary>
    private const int MaxSteps = 6000;

    /// <summary>The outputs that the next transaction may spend, as far as the file proves them.</summary>
    private readonly Dictionary<Hash256, Transaction> _known = [];

    private readonly HashSet<OutPoint> _spent = [];

    /// <exception cref="FormatException">The transactions do anything else.</exception>
    public DraftContent(DraftFile file)
    {
        (Genesis, Payer) = (ReadHash(file.Genesis, "genesis"), ReadHash(file.Payer, "payer"));
        (Signers, NewSigners) = (ReadSigners(file.Signers), file.NewSigners is { } next ? ReadSigners(next) : null);
        Require(file.Transactions.Count <= MaxSteps, DraftFile.TooLong);
        (Order, Parts) = ReadOrder(file);
        Require(
            file.FirstPart > 0 || !ReservedIds.Forbids(file.Id, isPayment: file.Cancels != true && NewSigners is null),
            $"an id must not begin with {Marks.ReservedPrefix}");
        foreach (var source in file.Sources.Select(ReadTransaction)) _known[source.Id] = source;

        var (number, version) = (file.FirstPart, file.ComputeVersion());
        foreach (var transaction in file.Transactions.Select(ReadTransaction))
        {
            Require(transaction.Version == version, "its network or its signers are not those for which its transactions were written");
            Require(transaction.LockTime == 0, "a transaction is locked until a later block");
            var isPart = Mark.Of(transaction) is not null;
            Require(number < Parts.Count, "it has more transactions than its order needs");
            Add(new DraftStep(transaction, isPart ? number++ : null));
        }

        Require(number == Parts.Count && Steps.Count > 0, "it lacks a transaction of its order");
    }

    public Hash256 Genesis { get; }

    public Hash256 Payer { get; }

    public SignerSet Signers { get; }

    public SignerSet? NewSigners { get; }

    public WalletOrder Order { get; }

    /// <summary>The parts from the first one of the id on, including those that were paid before the draft was written.</summary>
    public List<OrderPart> Parts { get; }

    public List<DraftStep> Steps { get; } = [];

    /// <summary>Whom the transactions pay, with the amounts in their bytes.</summary>
    public List<Payee> Payees { get; } = [];

    public UInt128 Fee { get; private set; }

    /// <summary>The outputs to the payer that no later transaction of the draft spends.</summary>
    public UInt128 Change => (
        from step in Steps
        from made in step.Transaction.Outputs.Index()
        where made.Item.Address == Payer && !_spent.Contains(new OutPoint(step.Transaction.Id, (uint)made.Index))
        select made.Item.Amount).Aggregate(UInt128.Zero, (sum, amount) => sum + amount);

    /// <summary>Returns the order with which an address cancels an id, or sets its signers: it pays one unit to itself.</summary>
    public static WalletOrder OwnOrder(Hash256 payer, SignerSet? newSigners = null) => new(new Payee(payer, 1)) { NewSigners = newSigners };

    /// <summary>Returns the part that cancels an id from a part on.</summary>
    public static OrderPart Cancellation(string id, int part, Hash256 payer) =>
        new(new Mark(Marks.NameOf(id, part), Marks.Cancelled), 0, OwnOrder(payer).Payees);

    public static Hash256 ReadHash(string? text, string name) =>
        Hash256.TryParse(text, out var hash) ? hash : throw new FormatException($"{name} is not 64 hexadecimal digits");

    public static void Require([DoesNotReturnIf(false)] bool holds, string fault)
    {
        if (!holds) throw new FormatException(fault);
    }

    private static SignerSet ReadSigners(SignersFacts facts) =>
        Keyring.Parse(facts) ?? throw new FormatException("its signers are not a threshold and 1 to 8 different keys");

    private static Transaction ReadTransaction(byte[]? bytes) =>
        Transaction.TryParse(bytes, out var transaction, out _)
            ? transaction
            : throw new FormatException("the bytes of a transaction are damaged");

    private (WalletOrder, List<OrderPart>) ReadOrder(DraftFile file)
    {
        try
        {
            Require(Marks.Normalise(file.Id) == file.Id && file.FirstPart is >= 0 and < ushort.MaxValue, "its id is not valid");
            var (isOwn, cancels) = (file.Cancels == true || NewSigners is not null, file.Cancels == true);
            Require(
                !isOwn || (file.Payees.Count == 0 && file.PaysAll != true && (!cancels || NewSigners is null)),
                "it mixes a payment, a cancellation and a change of signers");
            var order = isOwn ? OwnOrder(Payer, NewSigners) : new WalletOrder(
                [.. file.Payees.Select(payee => new Payee(ReadHash(payee?.Address, "a payee"), payee!.Amount, payee.Reference))],
                file.PaysAll == true);
            return (order, cancels
                ? [.. Enumerable.Range(0, file.FirstPart + 1).Select(part => Cancellation(file.Id, part, Payer))]
                : Marks.Split(file.Id, order, Enumerable.Range(0, order.Payees.Count)));
        }
        catch (Exception wrong) when (wrong is ArgumentException or PaymentException)
        {
            throw new FormatException("its id, its payees or their references are not valid", wrong);
        }
    }

    private void Add(DraftStep step)
    {
        var (transaction, outputs) = (step.Transaction, step.Transaction.Outputs);
        Require(
            Steps is not [.., var before] || transaction.Inputs.Any(input => input.Spends.TxId == before.Transaction.Id),
            "a transaction does not spend the change of the one before it");
        Require(transaction.Inputs.Count >= Signers.Threshold, "a transaction has fewer inputs than signatures");
        var held = transaction.Inputs.Aggregate(UInt128.Zero, (sum, input) => sum + Spend(input.Spends));
        var made = outputs.Aggregate(UInt128.Zero, (sum, output) => sum + output.Amount);
        Require(made <= held, "a transaction pays more than its coins are worth");

        var expected = step.Part is { } number ? Expect(Parts[number], outputs) : [];
        Require(
            outputs.Take(expected.Count).SequenceEqual(expected)
                && outputs.Skip(expected.Count).All(output => output.Address == Payer && output.Amount > 0),
            "its transactions do something other than its id and its order say");
        (Fee, _known[transaction.Id]) = (Fee + (held - made), transaction);
        Steps.Add(step);
    }

    /// <summary>Returns the amount of a coin of the payer. A txid proves the bytes of the transaction that has made the coin.</summary>
    private ulong Spend(OutPoint coin)
    {
        Require(
            _known.TryGetValue(coin.TxId, out var source) && coin.Index < source.Outputs.Count,
            "it lacks the transaction that has made one of its coins");
        var output = source.Outputs[(int)coin.Index];
        Require(output.Address == Payer, "it spends a coin of another address than its payer");
        Require(_spent.Add(coin), "it spends a coin twice");
        return output.Amount;
    }

    /// <summary>Returns the outputs before the change of a part, and notes its payees.</summary>
    private List<TransactionOutput> Expect(OrderPart part, IReadOnlyList<TransactionOutput> outputs)
    {
        // The amount "all" takes as many outputs as it needs.
        List<Payee> payees = Order.PaysAll && part.Payees[0] is var only
            ? [.. outputs.Skip(1).Where(output => output.Amount > 0).TakeWhile(output => output.Address == only.Address)
                .Select(output => only with { Amount = output.Amount })]
            : [.. part.Payees];
        Require(payees.Count > 0 && payees.TrueForAll(payee => payee.Amount > 0), "a payee gets nothing");
        if (NewSigners is null && part.Mark.Digest != Marks.Cancelled) Payees.AddRange(payees);
        return [part.Mark.ToOutput(), .. payees.SelectMany(payee => payee.ToOutputs()), .. Order.ToRecord()];
    }
}

/// <summary>An unsigned transaction of a draft.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Part">The number of the part that it pays; null if it joins small coins.</param>
internal sealed record DraftStep(Transaction Transaction, int? Part);
