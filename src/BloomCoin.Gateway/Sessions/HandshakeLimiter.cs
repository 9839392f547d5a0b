using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Peering;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Limits;

namespace BloomCoin.Gateway.Sessions;

/// <summary>Limits the rate of inbound TLS handshakes, each of which costs milliseconds of the processor. Thread-safe.</summary>
/// <remarks>
/// A peer shows its key only after the handshake, so a limit that refused would refuse sealers too. Handshakes wait instead, and networks
/// take turns: a flood from one network delays another by one handshake. Addresses at which a key of the network was proved have a queue of
/// their own, so no number of other addresses delays them. Trusted addresses and outbound connections never wait.
/// </remarks>
/// <param name="trusted">The addresses that the operator trusts.</param>
/// <param name="time">The clock.</param>
internal sealed class HandshakeLimiter(TrustedNetworks trusted, TimeProvider time)
{
    /// <summary>The handshakes that each of the two queues begins in a second, and at once after a quiet one.</summary>
    public const int PerSecond = 50;

    /// <summary>The most addresses of sealers and members that are remembered.</summary>
    public const int MaxProved = 4096;

    private readonly Lock _lock = new();
    private readonly RecentSet<string> _proved = new(MaxProved);
    private readonly Turns _ofProved = new(time), _ofOthers = new(time);

    /// <summary>Records that a sealer or a member has proved its key at an address.</summary>
    public void Remember(IPAddress address)
    {
        lock (_lock) _proved.Add(PeerAddress.AccountOf(address));
    }

    /// <summary>Waits until a handshake may begin. Returns false if the connection has ended meanwhile.</summary>
    public async Task<bool> AwaitTurn(IPAddress address, CancellationToken closing)
    {
        if (trusted.Contains(address)) return true;
        Turns turns;
        lock (_lock) turns = _proved.Contains(PeerAddress.AccountOf(address)) ? _ofProved : _ofOthers;
        return await turns.Await(NetworkGroup.Of(address, trusted), closing);
    }

    /// <summary>One queue. <see cref="Listening.Admission"/> bounds the number of handshakes in it.</summary>
    private sealed class Turns(TimeProvider time)
    {
        private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1.0 / PerSecond);

        private readonly Lock _lock = new();

        /// <summary>The handshakes of each network. The first network has the next turn.</summary>
        private readonly OrderedDictionary<ulong, List<TaskCompletionSource<bool>>> _waiting = [];

        private readonly TokenBucket _allowed = new(PerSecond, TimeSpan.FromSeconds(1), time);
        private bool _isServing;

        public async Task<bool> Await(ulong network, CancellationToken closing)
        {
            var turn = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            bool wasServing;
            lock (_lock)
            {
                if (!_waiting.TryGetValue(network, out var same)) _waiting.Add(network, same = []);
                same.Add(turn);
                (wasServing, _isServing) = (_isServing, true);
            }

            if (!wasServing) _ = Serve();
            await using (closing.Register(() => Leave(network, turn))) return await turn.Task;
        }

        private async Task Serve()
        {
            while (GrantTurns()) await Task.Delay(Interval, time);
        }

        /// <summary>Lets as many handshakes begin as the rate allows. Returns whether some still wait.</summary>
        private bool GrantTurns()
        {
            using var locked = _lock.EnterScope();
            while (_waiting.Count > 0 && _allowed.TryTake())
            {
                var (network, same) = _waiting.GetAt(0);
                _waiting.RemoveAt(0);
                same[0].SetResult(true);
                same.RemoveAt(0);
                if (same.Count > 0) _waiting.Add(network, same);
            }

            return _isServing = _waiting.Count > 0;
        }

        private void Leave(ulong network, TaskCompletionSource<bool> turn)
        {
            using var locked = _lock.EnterScope();
            if (!_waiting.TryGetValue(network, out var same) || !same.Remove(turn)) return;
            if (same.Count == 0) _waiting.Remove(network);
            turn.SetResult(false);
        }
    }
}
