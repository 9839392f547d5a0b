using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Wallet;
using Npgsql;

// Books each final payment of the network once, and keeps the balances of all addresses.
class Bookkeeper(IBloomClient node, NpgsqlDataSource database, Pins pins, ILogger<Bookkeeper> log) : Worker(pins, log)
{
    // One statement moves the position and books the rows up to it. It books nothing if the position is not the expected one.
    const string Book = """
        WITH moved AS (UPDATE follower SET position = $2 WHERE position = $1 RETURNING position),
        feed AS (SELECT one.* FROM moved, unnest($3, $4, $5, $6, $7, $8) AS one (kind, output, payer, payee, reference, amount)),
        booked AS (INSERT INTO books SELECT output, payer, payee, reference, amount FROM feed WHERE kind = 'payment'),
        credited AS (INSERT INTO balances
            SELECT address, sum(units) FROM feed, LATERAL (VALUES (payee, amount), (payer, -amount)) AS side (address, units)
            WHERE address IS NOT NULL GROUP BY address ON CONFLICT (address) DO UPDATE SET units = balances.units + excluded.units)
        SELECT position FROM moved
        """;

    // Returns a balance that includes each payment that was final before this call. Waits while the books or the node are behind.
    public async Task<(long Units, TablePosition Position)> GetBalance(Hash256 address, CancellationToken limit)
    {
        while ((await node.Sync.GetStatus(limit)).WhyNotCurrent() is not null) await Task.Delay(100, limit);
        var tip = (await node.Chain.GetTip(limit)).Height;
        while (true)
        {
            var row = (await database.Run(
                "SELECT position, coalesce((SELECT units FROM balances WHERE address = $1), 0) FROM follower", $"{address}")).Single();
            var position = Parse(row[0]);
            var isCurrent = await node.Chain.FindFinal(position.Height, tip, limit) == position.Height
                && await node.Chain.ListBlocks(position.Height, 1, limit) is [var block]   // a restored network may lack the block
                && BlockHeader.HashOf(block.Header) == position.Block;
            if (isCurrent) return ((long)row[1], position);
            await Task.Delay(100, limit);
        }
    }

    protected override async Task Work(CancellationToken stop)
    {
        var stored = (await database.Run("SELECT position FROM follower")).Single()[0];

        // Another replica may be faster, and a failover can undo the last bookings. So begin again at the stored position when it has
        // changed, and every minute.
        using var round = CancellationTokenSource.CreateLinkedTokenSource(stop);
        round.CancelAfter(TimeSpan.FromMinutes(1));
        try
        {
            var rows = new List<PaymentRow>();
            await foreach (var row in node.FollowAllPayments(Parse(stored), round.Token))
            {
                rows.Add(row);
                if (row.Position is not { } position) continue;
                var moved = await database.Run(
                    Book, stored, $"{position}", Column(one => one.Kind), Column(one => $"{one.Txid}:{one.Output}"),
                    Column(one => one.Payer?.ToString()), Column(one => one.Payee?.ToString()), Column(one => one.Reference),
                    Column(one => (long)one.Amount));
                if (moved is []) return;
                stored = $"{position}";
                rows.Clear();
            }

            T[] Column<T>(Func<PaymentRow, T> cell) => [.. rows.Select(cell)];
        }
        catch (OperationCanceledException) when (round.IsCancellationRequested)
        {
            // The round is over.
        }
    }

    static TablePosition Parse(object stored) =>
        TablePosition.TryParse(stored as string, out var position) ? position : throw new InvalidDataException("the position is damaged");
}
