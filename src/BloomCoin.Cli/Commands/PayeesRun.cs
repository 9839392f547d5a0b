using BloomCoin.Cli.Http;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands;

/// <summary>bloom pay KEY --file PAYEES: pays everybody in a file once, however often the command is interrupted and repeated.</summary>
internal sealed class PayeesRun(CommandContext context, NodeApi node, PrivateKey key, PaymentFee fee, string path)
{
    /// <summary>Reads the file. Prints every line with a fault, because nobody is paid while there is one.</summary>
    public static PayeeFile? Read(CommandContext context, string path)
    {
        byte[] content;
        try
        {
            using var file = File.OpenRead(path);
            content = new byte[PayeeFile.MaxLength + 1];
            content = content[..file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            context.End(ExitCode.Unusable, BlockFile.Describe("read", path, e));
            return null;
        }

        var payees = content.Length > PayeeFile.MaxLength ? new PayeeFile([], [$"it has more than {PayeeFile.MaxLength} bytes"], []) : PayeeFile.Read(content);
        foreach (var fault in payees.Faults) context.End(ExitCode.Unusable, $"{path}: {Visible(fault)}");
        return payees.Faults.Count == 0 ? payees : null;
    }

    /// <param name="file">The payees.</param>
    /// <param name="isDry">Whether to print only what would be paid.</param>
    /// <param name="isAgreed">Whether to pay without asking.</param>
    /// <param name="waits">Whether to wait until all payments are final.</param>
    /// <param name="cancellation">Stops the payments.</param>
    public async Task<int> Run(PayeeFile file, bool isDry, bool isAgreed, bool waits, CancellationToken cancellation)
    {
        var payees = file.Payees;
        var network = await node.Get("network", ApiJson.Default.NetworkFacts, cancellation);
        if (Payee.RefuseNetwork(payees, network.Name, network.Genesis) is { } stranger) return context.End(ExitCode.Refused, stranger);
        try
        {
            var (journal, fault) = PaymentJournal.Open(path, payees, key.Address, network.Genesis);
            if (journal is null) return context.End(ExitCode.Refused, fault!);
            using (journal)
            {
                var isNew = journal.Paid < payees.Count;
                if (isNew && await Explain(file, journal, cancellation) is { } code) return code;
                if (isDry) return isNew ? ExitCode.Done : context.Show($"all payees in {path} are paid");
                if (isNew && !isAgreed && !await IsAgreed()) return context.End(ExitCode.Refused, "nobody was paid: answer y to pay, or add --yes");
                return await Pay(payees, journal, isNew, waits, cancellation);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return context.End(ExitCode.Unusable, BlockFile.Describe("write", PaymentJournal.PathOf(path), e));
        }
    }

    /// <summary>Prints what is to be paid. Returns an exit code if there is not enough money.</summary>
    private async Task<int?> Explain(PayeeFile file, PaymentJournal journal, CancellationToken cancellation)
    {
        var unpaid = file.Payees.Where((_, i) => !journal.Entries.Any(entry => i >= entry.First && i < entry.First + entry.Count)).ToList();
        var holdings = await Holdings.Read(node, key.Address, cancellation);
        var isPossible = Payee.TryEstimate(holdings.Available, unpaid, fee, key.Address, out var whole, out var refusal);
        context.Report(null, sheet =>
        {
            sheet.Add("payees", $"{unpaid.Count}");
            if (unpaid.Count < file.Payees.Count) sheet.Add("paid", $"{file.Payees.Count - unpaid.Count} before");
            sheet.Add("amount", sheet.Coins(Sum(unpaid)));
            if (isPossible) sheet.Add("fee", sheet.Coins(whole));
            foreach (var line in file.Repeated) sheet.Add("repeated", line);
        });
        return isPossible ? null : context.End(ExitCode.Refused, refusal!.Reason + PaymentRun.DescribeRest(holdings, refusal.Fault));
    }

    private async Task<bool> IsAgreed()
    {
        await context.Error.WriteAsync("Pay? [y/N] ");
        return (await context.Input.ReadLineAsync())?.Trim().ToUpperInvariant() is "Y" or "YES";
    }

    private async Task<int> Pay(IReadOnlyList<Payee> payees, PaymentJournal journal, bool isNew, bool waits, CancellationToken cancellation)
    {
        // The node may not have got the transactions of an interrupted command.
        var run = new PaymentRun(node, key, context.Time, context.Error);
        foreach (var entry in journal.Entries) await run.Submit(entry.Transaction, isNew: false, cancellation);

        // All are sent before the wait for the first one begins.
        var watch = new PaymentWatch(context, node);
        var longest = await watch.FindLongest(waits, cancellation);
        var code = await Follow(watch, payees, journal, TimeSpan.Zero, cancellation);
        if (code == ExitCode.Done && longest > TimeSpan.Zero) code = await Follow(watch, payees, journal, longest, cancellation);
        if (code != ExitCode.Done) return code;
        return context.Report($"paid: all payees in {path}", sheet =>
        {
            foreach (var entry in journal.Entries) sheet.Add("txid", $"{entry.Transaction.Id} pays {entry.Count}");
            sheet.Add("state", !isNew ? $"paid before: to pay everybody again, delete {PaymentJournal.PathOf(path)}" : waits ? "final" : "sent");
        });
    }

    /// <summary>Pays who has no transaction yet, and waits until it is clear what becomes of all transactions.</summary>
    private async Task<int> Follow(PaymentWatch watch, IReadOnlyList<Payee> payees, PaymentJournal journal, TimeSpan longest, CancellationToken cancellation)
    {
        for (var next = 0; next < payees.Count;)
        {
            if (journal.Find(next) is null && await Send([.. payees.Take(journal.EndOfUnpaid(next, payees.Count)).Skip(next)], next, journal, cancellation) is { } code) return code;
            var entry = journal.Find(next)!;
            switch (await watch.Follow(entry.Transaction, longest, cancellation))
            {
                case PaymentFate.Lost:
                    journal.Remove(next);
                    break;
                case PaymentFate.Gone gone:
                    return context.End(ExitCode.Refused, $"transaction {entry.Transaction.Id} has vanished, and {gone.Reason}; another node may still have it: repeat the command later");
                default:
                    next += entry.Count;
                    break;
            }
        }

        return ExitCode.Done;
    }

    /// <summary>Pays the first of some payees, as many as one transaction can. Returns an exit code if that fails.</summary>
    private async Task<int?> Send(IReadOnlyList<Payee> payees, int first, PaymentJournal journal, CancellationToken cancellation)
    {
        var count = 0;
        var run = new PaymentRun(node, key, context.Time, context.Error) { Store = signed => journal.Add(new JournalEntry(first, count, signed)) };
        try
        {
            var result = await run.Run(
                purse => Payee.TryPay(purse, payees, fee, key.Address, out var payment, out count, out var refusal) ? (payment, null) : (null, refusal), Sum(payees), send: true, cancellation);
            if (result is PaymentResult.Refused && journal.Find(first) is not null) journal.Remove(first);   // another payment of the same coins was faster
            return result switch
            {
                PaymentResult.Made => null,
                PaymentResult.Refused refused => context.End(ExitCode.Refused, $"{refused.Reason}; {journal.Paid} payees are paid, and the same command pays the others"),
                _ => context.End(result is PaymentResult.Unknown { IsStopped: true } ? ExitCode.Stopped : ExitCode.Unusable, "no answer from the node: repeat the command, which pays nobody twice"),
            };
        }
        catch (NodeException refused) when (refused.IsRefusal && journal.Find(first) is not null)
        {
            journal.Remove(first);   // no node has accepted it
            throw;
        }
    }

    private static UInt128 Sum(IEnumerable<Payee> payees) => payees.Aggregate((UInt128)0, (sum, payee) => sum + payee.Amount);

    /// <summary>Returns a text from the file without characters that a terminal would obey.</summary>
    private static string Visible(string text) => new([.. text.Select(letter => char.IsControl(letter) ? ' ' : letter)]);
}
