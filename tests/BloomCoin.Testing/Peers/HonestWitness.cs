using System.Net;

namespace BloomCoin.Testing.Peers;

/// <summary>
/// An honest peer that stays connected during a scenario and sends PINGs as often as the protocol allows. Disposing it fails if a
/// PING was not answered or if the connection is closed (docs/internals/scenarios.md).
/// </summary>
public sealed class HonestWitness : IAsyncDisposable
{
    /// <summary>
    /// The pauses between PINGs. spec/wire-protocol 6.3 allows 100 PINGs a minute, and all of them at once at first. The first PINGs therefore follow
    /// quickly, to cover short scenarios too. A gateway that cannot query the shared budget of an address allows a quarter of it.
    /// </summary>
    private static readonly TimeSpan AtFirst = TimeSpan.FromMilliseconds(20), Later = TimeSpan.FromMilliseconds(700);

    private const int SavedUp = 20;

    private readonly Func<Task> _ping;
    private readonly IAsyncDisposable? _owned;
    private readonly CancellationTokenSource _over = new();
    private readonly SemaphoreSlim _turn = new(1);
    private readonly TimeProvider _time;
    private readonly Task _asking;

    /// <param name="ping">Sends a PING and completes when the answer arrives.</param>
    /// <param name="owned">An object to dispose together with the witness.</param>
    /// <param name="time">The node's clock, if it is fake. The later PINGs follow it, because the budget for them refills by it.</param>
    public HonestWitness(Func<Task> ping, IAsyncDisposable? owned = null, TimeProvider? time = null)
    {
        (_ping, _owned, _time) = (ping, owned, time ?? TimeProvider.System);
        _asking = Ask();
    }

    /// <summary>The number of answers received.</summary>
    public int Answers { get; private set; }

    /// <summary>The time of the slowest answer, for reports.</summary>
    public TimeSpan Slowest { get; private set; }

    /// <summary>Connects a new peer to a node on this machine.</summary>
    /// <param name="port">The node's port for peers.</param>
    /// <param name="from">The address of the witness, for scenarios that depend on addresses.</param>
    /// <param name="time">The node's clock, if it is fake.</param>
    public static async Task<HonestWitness> Connect(int port, string from = "127.0.0.1", TimeProvider? time = null)
    {
        var script = new PeerScript(IPAddress.Parse(from), new ServedChain()) { Services = default, Claims = 0 };
        var peer = await ChainPeer.Connect(script, port);
        return new HonestWitness(peer.Ping, peer, time);
    }

    /// <summary>Sends an additional PING and waits for the answer.</summary>
    public async Task ExpectAnswer()
    {
        await _turn.WaitAsync();
        try
        {
            var asked = TimeProvider.System.GetTimestamp();
            await _ping();
            var took = TimeProvider.System.GetElapsedTime(asked);
            if (took > Slowest) Slowest = took;
            Answers++;
        }
        finally
        {
            _turn.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await _over.CancelAsync();
            await _asking;
            await ExpectAnswer();
        }
        finally
        {
            _over.Dispose();
            _turn.Dispose();
            if (_owned is not null) await _owned.DisposeAsync();
        }
    }

    private async Task Ask()
    {
        while (!_over.IsCancellationRequested)
        {
            await ExpectAnswer();
            var (pause, time) = Answers < SavedUp ? (AtFirst, TimeProvider.System) : (Later, _time);
            await Task.Delay(pause, time, _over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
