using System.Text.Json;
using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Wallet;
using Npgsql;

// Brings each request of the outbox to its end. A row ends only when the network has a final transaction for its id, so any step may be
// repeated: after a crash, after a restore, or by two replicas at once.
class Payer(IBloomClient node, PrivateKey key, Accounts accounts, NpgsqlDataSource database, Pins pins, ILogger<Payer> log)
    : Worker(pins, log)
{
    // The attempts at once. New requests have places of their own, so repeated ones never hold them up.
    const int NewPlaces = 500, RepeatPlaces = 100;

    // Other replicas leave a taken request alone for ten seconds. With IN instead of ANY, PostgreSQL can take more rows than the limit.
    const string Take = """
        UPDATE outbox SET attempts = attempts + 1, due = now() + '10 s' WHERE id = ANY (ARRAY(
            SELECT id FROM outbox WHERE state IN ('open', 'cancelling') AND least(attempts, 1) = $1 AND due <= now() AND id <> ALL($2)
            ORDER BY due LIMIT $3 FOR UPDATE SKIP LOCKED))
        RETURNING id, payer, payee, state
        """;

    // The wait doubles from 2 s to about 9 minutes. One attempt is at the deadline.
    const string Postpone = """
        UPDATE outbox SET failure = $2,
            due = least(now() + 2 ^ least(attempts, 9) * interval '1 s', CASE WHEN deadline > now() THEN deadline END)
        WHERE id = $1 AND state IN ('open', 'cancelling')
        """;

    const string GiveUp = """
        UPDATE outbox SET state = 'cancelling', cause = $2, failure = NULL, attempts = 1, due = now()
        WHERE id = $1 AND state = 'open' AND (deadline <= now() OR $3) RETURNING id
        """;

    const string End = """
        UPDATE outbox SET state = $2, txid = $3, fee = $4, cause = CASE WHEN $2 <> 'paid' THEN coalesce($5, cause) END, failure = NULL
        WHERE id = $1 AND state IN ('open', 'cancelling')
        """;

    record Request(string Id, string? Payer, string Payee, bool IsCancelling);

    protected override async Task Work(CancellationToken stop)
    {
        // The network does not know the ids in a journal, so a database that has one must keep it.
        var hasJournal = await database.Run("SELECT 1 FROM pg_tables WHERE tablename = 'payment_journal'") is not [];
        using var own = hasJournal ? node.OpenWallet(key, new PostgreSqlJournal(database), Note) : node.OpenWallet(key, Note);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = new Dictionary<string, (bool IsNew, Task Task)>();
        try
        {
            while (!stop.IsCancellationRequested)
            {
                await Fill(isNew: true, NewPlaces);
                await Fill(isNew: false, RepeatPlaces);
                await Task.WhenAny(running.Values.Select(attempt => attempt.Task).Append(Task.Delay(200, stop)));
                foreach (var (id, attempt) in running.Where(one => one.Value.Task.IsCompleted))
                {
                    running.Remove(id);
                    await attempt.Task;
                }
            }
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(running.Values.Select(attempt => attempt.Task)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task Fill(bool isNew, int places)
        {
            var free = places - running.Values.Count(attempt => attempt.IsNew == isNew);
            foreach (var row in await database.Run(Take, isNew ? 0 : 1, running.Keys.ToArray(), free))
            {
                var request = new Request((string)row[0], row[1] as string, (string)row[2], row[3] is "cancelling");
                running[request.Id] = (isNew, Task.Run(() => Attempt(own, request, end.Token)));
            }
        }
    }

    async Task Attempt(BloomWallet own, Request request, CancellationToken stop)
    {
        using var account = request.Payer is null ? null : accounts.KeyOf(request.Payer);
        using var wallet = account is null ? null : node.OpenWallet(account, Note);
        var (id, (payee, fault)) = (request.Id, Read(request.Payee));
        try
        {
            if (!request.IsCancelling && fault is not null)
            {
                await database.Run(GiveUp, id, fault, true);
            }
            else if (request.IsCancelling && await Cancel(own, wallet ?? own, account?.Address, id, stop) == OrderState.Cancelled)
            {
                await database.Run(End, id, fault is null ? "cancelled" : "failed", null, null, fault);
            }
            else if (payee is null)
            {
                await database.Run(End, id, "failed", null, null, $"{id} has paid another order");
            }
            else
            {
                // After a cancellation that came too late, this pays nothing, and says which transaction has paid.
                var paid = (await (wallet ?? own).Pay(id, payee, stop)).Parts[0];
                await database.Run(End, id, "paid", $"{paid.Transaction.Id}", (long?)paid.Fee, null);
            }
        }
        catch (PaymentException used) when (used.Failure is PaymentFailure.Cancelled or PaymentFailure.OtherOrder)
        {
            await database.Run(End, id, used.Failure == PaymentFailure.Cancelled ? "cancelled" : "failed", null, null, used.Message);
        }
        catch (Exception failure) when (!stop.IsCancellationRequested)
        {
            // A refusal proves nothing: a repeat could pay the id after any later deposit. Only a cancellation rules that out.
            var isRefused = failure is PaymentException { Failure: PaymentFailure.Refused };
            if (isRefused && await database.Run(GiveUp, id, failure.Message, false) is not []) return;
            var isOwnEmpty = request.IsCancelling && failure is PaymentException { MissingAmount: not null };
            var reason = isOwnEmpty ? $"the service's own key needs coins for the cancellation: {failure.Message}" : failure.Message;
            Log.LogWarning("{Request} stays in the outbox: {Reason}", id, reason);
            await database.Run(Postpone, id, reason);
        }
    }

    // A cancellation costs its payer one unit and a fee. The own key sends an account what it lacks.
    static async Task<OrderState> Cancel(BloomWallet own, BloomWallet payer, Hash256? account, string id, CancellationToken stop)
    {
        // A number that was used before pays nothing, so the next one follows only if the account still lacks money.
        for (var number = 1; ; number++)
        {
            Payee topUp;
            try
            {
                return (await payer.Cancel(id, stop)).State;
            }
            catch (PaymentException poor) when (poor.MissingAmount is { } missing && account is { } address)
            {
                topUp = new(address, (ulong)missing, "Top-up for a cancellation");
            }

            try
            {
                await own.Pay($"top-up {number} {id}", topUp, stop);
            }
            catch (PaymentException used) when (used.Failure is PaymentFailure.Cancelled or PaymentFailure.OtherOrder)
            {
                // This number has paid another amount.
            }
        }
    }

    // Returns the payee, and why the service must not pay it. An address needs its upper and lower case letters, which check it.
    static (Payee? Payee, string? Fault) Read(string json)
    {
        try
        {
            var (payee, address) = (JsonSerializer.Deserialize<Payee>(json)!, $"{JsonNode.Parse(json)!["Address"]}");
            var wish = new PaymentRequest(payee.Address) { Amount = payee.Amount, Reference = payee.Reference };
            return wish.FindFault() is { } fault ? (null, fault)
                : (payee, PaymentRequest.TryParseChecked(address, out _, out fault) ? null : $"{address} {fault}");
        }
        catch (JsonException wrong)
        {
            return (null, $"the payee's field {wrong.Path} is wrong: {wrong.Message}");
        }
    }

    void Note(string note) => Log.LogInformation("{Note}", note);
}
