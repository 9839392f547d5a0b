using System.Net;

namespace BloomCoin.Testing.Peers;

/// <summary>
/// An honest peer that stays connected during a scenario and sends PINGs as often as the protocol allows. Disposing it fails if a
/// PING was not answered or if the connection is closed (docs/scenarios.md).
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
    private readonly Task _asking;

    /// <param name="ping">Sends a PING and completes when the answer arrives.</param>
    /// <param name="owned">An object to dispose together with the witness.</param>
    public HonestWitness(Func<Task> ping, IAsyncDisposable? owned = null)
    {
        (_ping, _owned) = (ping, owned);
        _asking = Ask();
    }

    /// <summary>The number of answers received.</summary>
    public int Answers { get; private set; }

    /// <summary>The time of the slowest answer, for reports.</summary>
    public TimeSpan Slowest { get; private set; }

    /// <summary>Connects a new peer to a node on this machine.</summary>
    /// <param name="port">The node's port for peers.</param>
    /// <param name="from">The address of the witness, for scenarios that depend on addresses.</param>
    public static async Task<HonestWitness> Connect(int port, string from = "127.0.0.1")
    {
        var script = new PeerScript(IPAddress.Parse(from), new ServedChain()) { Services = default, Claims = 0 };
        var peer = await ChainPeer.Connect(script, port);
        return new HonestWitness(peer.Ping, peer);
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
            await Task.Delay(Answers < SavedUp ? AtFirst : Later, TimeProvider.System, _over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
