// A service that pays the orders in its outbox, and books the final payments to one account. docs/service.md says how to run it.
using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Wallet;
using Npgsql;

var builder = WebApplication.CreateBuilder(args);
var (key, fault) = KeyFile.Read(builder.Configuration["Key"]!);
builder.Services.AddSingleton(key ?? throw new IOException(fault));
builder.Services.AddSingleton(_ => NpgsqlDataSource.Create(builder.Configuration["Database"]!));
builder.Services.AddBloomCoinBackgroundClient(builder.Configuration);
builder.Services.AddHealthChecks().AddBloomCoinNode();
builder.Services.AddHostedService<Payer>().AddHostedService<Bookkeeper>();

var app = builder.Build();
app.MapHealthChecks("/ready");
app.MapGet("/history/{address}", (IBloomClient node, Hash256 address) => node.Ledger.GetHistory(address, before: null, count: 1000));
app.Run();

abstract class Worker(ILogger log) : BackgroundService
{
    protected ILogger Log => log;

    protected abstract Task Work(CancellationToken stop);

    protected override async Task ExecuteAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await Work(stop);
            }
            catch (NpgsqlException failure) when (failure is not PostgresException { IsTransient: false })
            {
                log.LogWarning("Waiting for the database: {Reason}", failure.Message);
                await Task.Delay(TimeSpan.FromSeconds(1), stop);
            }
            catch when (!stop.IsCancellationRequested)
            {
                Environment.ExitCode = 1;   // the host stops with code 0 otherwise, and no supervisor restarts it
                throw;
            }
        }
    }
}

class Payer(IBloomClient node, PrivateKey key, NpgsqlDataSource database, ILogger<Payer> log) : Worker(log)
{
    protected override async Task Work(CancellationToken stop)
    {
        using var wallet = node.OpenWallet(key, new PostgreSqlJournal(database), note => Log.LogInformation("{Note}", note));
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(stop))
        {
            // An unpaid order is due again after ten seconds. Two replicas may then have the same order, and the journal pays it once.
            await using var take = database.CreateCommand("""
                UPDATE outbox SET due = now() + '10 s' WHERE id IN
                (SELECT id FROM outbox WHERE txid IS NULL AND due <= now() ORDER BY due LIMIT 25 FOR UPDATE SKIP LOCKED) RETURNING id, payee
                """);
            var orders = new List<(string Id, string Json)>();
            await using (var rows = await take.ExecuteReaderAsync(stop))
                while (await rows.ReadAsync(stop)) orders.Add((rows.GetString(0), rows.GetString(1)));
            await Task.WhenAll(orders.Select(order => Pay(wallet, order.Id, order.Json, stop)));
        }
    }

    async Task Pay(BloomWallet wallet, string id, string json, CancellationToken stop)
    {
        try
        {
            var paid = (await wallet.Pay(id, JsonSerializer.Deserialize<Payee>(json)!, stop)).Parts[0];
            await database.Run("UPDATE outbox SET txid = $2, fee = $3 WHERE id = $1", id, $"{paid.Transaction.Id}", (long?)paid.Fee);
        }
        catch (Exception failure) when (!stop.IsCancellationRequested)
        {
            Log.LogWarning("{Order} stays in the outbox: {Reason}", id, failure.Message);
        }
    }
}

class Bookkeeper(IBloomClient node, NpgsqlDataSource database, IConfiguration settings, ILogger<Bookkeeper> log) : Worker(log)
{
    protected override async Task Work(CancellationToken stop)
    {
        var account = settings.GetRequiredSection("Account").Get<Hash256>();
        var stored = (string?)await database.Run("SELECT position FROM follower");
        if (!PaymentPosition.TryParse(stored, out var after)) throw new InvalidDataException("the stored position is damaged");

        // A failover can undo the last bookings. So begin again at the stored position every minute, and when it has changed.
        using var round = CancellationTokenSource.CreateLinkedTokenSource(stop);
        round.CancelAfter(TimeSpan.FromMinutes(1));
        try
        {
            await foreach (var payment in node.FollowPayments(account, after, round.Token).Where(news => news.State == PaymentState.Final))
            {
                // One statement stores the payment and the cursor. A payment that comes twice has the same output.
                stored = (string?)await database.Run("""
                    WITH booked AS (INSERT INTO books VALUES ($1, $2, $3) ON CONFLICT DO NOTHING)
                    UPDATE follower SET position = $4 WHERE position IN ($4, $5) RETURNING position
                    """, $"{payment.Output}", payment.Reference, (long)payment.Amount, $"{payment.Position}", stored);
                if (stored is null) return;
            }
        }
        catch (OperationCanceledException) when (round.IsCancellationRequested)
        {
            // The round is over.
        }
    }
}

static class Sql
{
    public static async Task<object?> Run(this NpgsqlDataSource database, string sql, params object?[] values)
    {
        await using var command = database.CreateCommand(sql);
        foreach (var value in values) command.Parameters.AddWithValue(value ?? DBNull.Value);
        return await command.ExecuteScalarAsync();
    }
}
