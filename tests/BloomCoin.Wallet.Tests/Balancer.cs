using System.Net;
using System.Net.Http.Json;
using BloomCoin.Chain;

namespace BloomCoin.Wallet.Tests;

/// <summary>Everything between a wallet and the nodes: it chooses a node, and loses, delays and repeats requests and answers.</summary>
internal sealed class Balancer(LaggingNetwork network, Random random, SimulatedTime time)
{
    /// <summary>When a wallet gives a request up.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>The position in a strict rotation; null if each request goes to a random node.</summary>
    public int? Turn { get; set; }

    /// <summary>The share of the requests that fail, in percent.</summary>
    public int Failures { get; set; }

    /// <summary>The share of the requests of which a further node gets a copy, before the answer or long after it, in percent.</summary>
    public int Repeats { get; set; }

    /// <summary>The share of the requests and of the answers that take up to 20 s, so that others overtake them, in percent.</summary>
    public int Delays { get; set; }

    /// <summary>Whether a node waits up to a second until a transaction is final, if the request asks for that.</summary>
    public bool Waits { get; set; }

    /// <summary>Whether such a node waits as many seconds as the request says.</summary>
    public bool WaitsLong { get; set; }

    /// <summary>The seconds of each request that has asked to wait.</summary>
    public List<int> AskedWaits { get; } = [];

    /// <summary>How many of the network's nodes get requests, from the first one on; null for all.</summary>
    public int? Members { get; set; }

    /// <summary>Returns whether a request hangs, from its route.</summary>
    public Func<string[], bool> Hangs { get; set; } = _ => false;

    /// <summary>Returns whether the node is too busy for a request now.</summary>
    public Func<bool> IsBusy { get; set; } = () => false;

    public HttpMessageHandler CreateHandler(LaggingNetwork.Node? only) => new Handler(this, only);

    private async Task<HttpResponseMessage> Send(string[] path, Transaction[] submitted, int wait, LaggingNetwork.Node? only)
    {
        var (there, back) = (DrawDelay(), DrawDelay());
        if (Happens(Repeats)) time.After(random.Next(2) == 0 ? TimeSpan.Zero : TimeSpan.FromMilliseconds(random.Next(20_000)), Copy);
        if (there > Timeout)
        {
            time.After(there, Copy);
            return await GiveUp(Timeout).ConfigureAwait(false);
        }

        await Task.Delay(there, time).ConfigureAwait(false);
        var (node, fault) = (only ?? Choose(), Happens(Failures) ? random.Next(7) : -1);
        if (node.Fault == NodeFault.Hangs || Hangs(path)) return await GiveUp(Timeout - there).ConfigureAwait(false);
        if (IsBusy())
        {
            var busy = network.Busy();
            busy.Headers.RetryAfter = new(TimeSpan.FromSeconds(1));
            return busy;
        }

        var mostLooks = !Waits ? 0 : 50 * (WaitsLong ? wait : Math.Min(wait, 1));
        for (var looks = 0; looks < mostLooks && !node.IsFinal(Hash256.Parse(path[1])); looks++)
            await Task.Delay(TimeSpan.FromMilliseconds(20), time).ConfigureAwait(false);

        // The first four failures come before the node has the request, and the others after it has carried it out.
        var answer = fault is >= 0 and < 4 ? null : node.Answer(path, submitted);
        if (there + back > Timeout) return await GiveUp(Timeout - there).ConfigureAwait(false);
        await Task.Delay(back, time).ConfigureAwait(false);
        return fault switch
        {
            -1 => answer!,
            0 => new(HttpStatusCode.TooManyRequests),
            1 or 4 => new(HttpStatusCode.ServiceUnavailable),
            2 => network.Busy(),
            3 or 5 => throw new HttpRequestException("the connection was reset"),
            _ => new(HttpStatusCode.GatewayTimeout),
        };

        void Copy()
        {
            if (Choose() is { Fault: not NodeFault.Hangs } other) other.Answer(path, submitted).Dispose();
        }
    }

    private bool Happens(int percent) => random.Next(100) < percent;

    private TimeSpan DrawDelay() => TimeSpan.FromMilliseconds(1 + random.Next(Happens(Delays) ? random.GetItems([300, 20_000], 1)[0] : 3));

    private LaggingNetwork.Node Choose() =>
        network.Nodes[(Turn++ ?? random.Next(network.Nodes.Count)) % (Members ?? network.Nodes.Count)];

    /// <summary>Fails as a handler does whose time limit is over.</summary>
    private async Task<HttpResponseMessage> GiveUp(TimeSpan after)
    {
        await Task.Delay(after, time).ConfigureAwait(false);
        throw new TaskCanceledException();
    }

    private sealed class Handler(Balancer balancer, LaggingNetwork.Node? only) : HttpMessageHandler
    {
        /// <remarks>A request goes on after its caller has left. A cancelled delay would also continue on the thread pool.</remarks>
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var submitted = (request.Content as JsonContent)?.Value switch
            {
                SignedTransaction one => [Parse(one.Hex!)],
                SignedTransactions several => several.Hex!.Select(Parse).ToArray(),
                _ => [],
            };
            var path = request.RequestUri!.PathAndQuery.Replace("?names=", "/").Replace("?receipt=true", "/final")
                .Split('?')[0].Split('/')[3..];
            var wait = request.RequestUri.Query is ['?', 'w', 'a', 'i', 't', '=', var seconds, ..] ? seconds - '0' : 0;
            if (wait > 0) balancer.AskedWaits.Add(wait);
            var answer = await balancer.Send(path, submitted, wait, only).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            return answer;
        }

        private static Transaction Parse(string hex) =>
            Transaction.TryParse(Convert.FromHexString(hex), out var transaction, out _) ? transaction : throw new FormatException(hex);
    }
}
