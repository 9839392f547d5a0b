using System.Diagnostics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Wallet;

namespace BloomCoin.Benchmarks.Serving;

/// <summary>Follows the table of all payments over both clients: first the stored payments, and then single new ones.</summary>
internal static class FeedTimes
{
    /// <param name="store">The name of the node's store.</param>
    /// <param name="node">The node.</param>
    /// <param name="token">The node's token.</param>
    /// <param name="first">The height before the stored payments.</param>
    /// <param name="last">The height of their last block.</param>
    /// <param name="later">The payments to submit, each when both followers have the one before it.</param>
    public static async Task Print(string store, NodeUnderTest node, string token, int first, int last, List<Transaction> later)
    {
        using var api = new NodeApi(new Uri(node.Api(""), "/"), token, TimeProvider.System);
        var client = await node.Client();
        await using var overHttp = api.FollowAllPayments(new(first, null)).GetAsyncEnumerator();
        await using var overOrleans = client.FollowAllPayments(new(first, null)).GetAsyncEnumerator();
        (string Name, IAsyncEnumerator<PaymentRow> Rows)[] followers = [("HTTP", overHttp), ("Orleans", overOrleans)];

        var stored = new List<string>();
        foreach (var (_, rows) in followers)
        {
            var (start, cpu, payments) = (Stopwatch.GetTimestamp(), node.Cpu, 0);
            while (await rows.MoveNextAsync() && !(rows.Current.Position?.Height >= last))
                payments += rows.Current.Kind == "payment" ? 1 : 0;
            stored.Add($"{payments:n0} | {Stopwatch.GetElapsedTime(start).TotalSeconds:0.0} | {(node.Cpu - cpu).TotalSeconds:0.0}");
        }

        var delays = Array.ConvertAll(followers, _ => new List<double>());
        foreach (var payment in later)
        {
            var position = await client.Events.GetPosition();
            var arriving = Task.WhenAll(followers.Select(follower => AwaitRangeWith(payment, follower.Rows)));
            await api.Submit(payment, CancellationToken.None);
            var arrivals = await arriving;
            var final = await client.Events.Read(position).FirstAsync(what => (what as TipMoved)?.FinalHeight >= arrivals[0].Height);
            foreach (var (number, (_, at)) in arrivals.Index()) delays[number].Add((at - final.At).TotalMilliseconds);
        }

        Console.WriteLine($"\n| {store}: FollowAllPayments | payments | s to catch up | processor s: node "
            + $"| ms from final to the row end: median of {later.Count} | longest |\n|---|---|---|---|---|---|");
        foreach (var ((name, _), catchUp, times) in followers.Zip(stored, delays))
            Console.WriteLine($"| {name} | {catchUp} | {times.Order().ElementAt(times.Count / 2):0} | {times.Max():0} |");
    }

    /// <summary>Returns the height of a payment, and the time at which a service can commit it.</summary>
    private static async Task<(int Height, DateTimeOffset At)> AwaitRangeWith(Transaction payment, IAsyncEnumerator<PaymentRow> rows)
    {
        int? height = null;
        while (await rows.MoveNextAsync() && (height is null || rows.Current.Position is null))
        {
            if (rows.Current.Txid == payment.Id) height = rows.Current.Height;
        }

        return (height!.Value, TimeProvider.System.GetUtcNow());
    }
}
