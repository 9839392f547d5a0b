using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Runtime.CompilerServices;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Facts;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>A load of payments on BloomCoin's nodes.</summary>
internal sealed class PaymentLoad(Deployment network, Transaction[] payments, int together)
    : LoadDriver([.. payments.Select(payment => payment.Id)], [.. payments.Chunk(together).Select(BodyOf)], together)
{
    private readonly string _route = together == 1 ? "transactions" : "transactions/batch";
    private EventPosition _position;

    /// <summary>
    /// If set, a payment is final when this client has heard so and has read its block. Polling all nodes would take longer.
    /// </summary>
    public IBloomClient? Client { get; init; }

    /// <summary>The rounds until the bloom of each block, after <see cref="LoadDriver.ReadFinal"/>.</summary>
    public List<uint> Rounds { get; } = [];

    protected override string Name => "BloomCoin";

    protected override int Nodes => network.Nodes.Count;

    /// <summary>About three blocks.</summary>
    protected override int MaxBacklog => 30_000;

    /// <summary>The seconds for which a lasting load runs, unless BLOOM_BENCH_SECONDS has another number.</summary>
    public static int SecondsOr(int usual) =>
        int.TryParse(Environment.GetEnvironmentVariable("BLOOM_BENCH_SECONDS"), out var set) ? set : usual;

    /// <summary>Runs the load, and returns its figures.</summary>
    /// <param name="connections">The most requests at a time.</param>
    /// <param name="perSecond">The payments a second; null for as many as <see cref="MaxBacklog"/> allows.</param>
    /// <param name="fault">Runs beside the load. The metrics are read before and after it, because a paused node does not answer.</param>
    public async Task<LoadFigures> Measure(int connections, double? perSecond, Func<Task>? fault = null)
    {
        var sealedBefore = await network.Sum("bloom_miner_blocks");
        using var checks = new CheckTimes(payments);
        await Task.WhenAll(Run(connections, perSecond), fault?.Invoke() ?? Task.CompletedTask);
        var (check, blocks) = (checks.Stop(), Steps.Count - 1);
        var orphaned = await network.Sum("bloom_miner_blocks") - sealedBefore - blocks;
        return new LoadFigures(payments.Length / Duration.TotalSeconds, blocks, (int)orphaned, check, Processes);
    }

    protected override async Task<int> Begin()
    {
        if (Client is not null) _position = await Client.Events.GetPosition();
        return await network.ReadFinalHeight(network.Entries[0]);
    }

    protected override async Task<bool> TrySubmit(int request, byte[] body, CancellationToken cancellation)
    {
        using var content = new ByteArrayContent(body) { Headers = { ContentType = new("application/json") } };
        var entry = network.Entries[request % network.Entries.Count];
        using var answer = await network.Http.PostAsync(entry.Api(_route), content, cancellation);
        if (answer.StatusCode == HttpStatusCode.ServiceUnavailable) return false;
        answer.EnsureSuccessStatusCode();
        return true;
    }

    /// <remarks>With votes, the node answers from memory.</remarks>
    protected override async Task<bool> IsFinal(int node, int height)
    {
        var asked = network.Nodes[node];
        if (!network.Payers.Network.Definition!.HasVotes)
            return await network.ReadBlock(asked, height) is { Confirmations.Final: true } block && block.Height == height;
        var tip = await Transient.Read("the tip", () => network.Http.GetFromJsonAsync(asked.Api("tip"), ApiJson.Default.TipFacts));
        return tip!.FinalBlock?.Height >= height;
    }

    protected override async Task<int> CountPayments(int height) => (await network.ReadBlock(network.Nodes[0], height)).Transactions - 1;

    protected override async Task<IEnumerable<Hash256>> ReadPayments(int height)
    {
        var route = network.Entries[0].Api($"blocks/{height}/raw");
        var bytes = await Transient.Read($"block {height}", () => network.Http.GetByteArrayAsync(route));
        if (!Block.TryParse(bytes, out var block, out var violation)) throw new InvalidDataException(violation.Detail);
        Rounds.Add(block.Certificate.BloomEnd);
        return block.Transactions.Skip(1).Select(payment => payment.Id);
    }

    protected override Task<(string Name, TimeSpan Cpu)[]> ReadCpu() => network.ReadCpu();

    protected override IAsyncEnumerable<(long Time, int Payments)> WatchBlocks(int height, CancellationToken cancellation) =>
        Client is null ? base.WatchBlocks(height, cancellation) : Listen(Client, height, cancellation);

    public static byte[] BodyOf(Transaction[] some)
    {
        var hex = Array.ConvertAll(some, payment => Convert.ToHexString(payment.Bytes.Span));
        return hex is [var one] ? JsonSerializer.SerializeToUtf8Bytes(new { hex = one }) : JsonSerializer.SerializeToUtf8Bytes(new { hex });
    }

    private async IAsyncEnumerable<(long Time, int Payments)> Listen(
        IBloomClient client, int height, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var moved in client.Events.Read(_position, cancellation).OfType<TipMoved>())
        {
            for (; height <= moved.FinalHeight; height++)
            {
                var block = (await client.Chain.GetBlockAt(height, cancellation))!.Parse();
                yield return (Stopwatch.GetTimestamp(), block.Transactions.Count - 1);
            }
        }
    }
}
