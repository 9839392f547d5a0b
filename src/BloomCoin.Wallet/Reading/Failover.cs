using System.Net;

namespace BloomCoin.Wallet.Reading;

/// <summary>Repeats a wallet's request at once if one node may have failed, so that a balancer gives the request to another node.</summary>
/// <remarks>Every request of a wallet can be repeated. All members are thread-safe.</remarks>
internal sealed class Failover
{
    /// <summary>How often a request is made in a row.</summary>
    private const int Attempts = 4;

    /// <summary>Whether a request has failed in all attempts, and none has succeeded since. Attempts then only add load.</summary>
    private volatile bool _isOutage;

    private string? _told;

    /// <param name="node">Makes the request, and receives the notes.</param>
    /// <param name="ask">Makes one attempt.</param>
    /// <param name="isOutdated">Returns whether an answer is good only as the last one.</param>
    public async Task<T> Ask<T>(NodeApi node, Func<Task<T>> ask, Func<T, bool>? isOutdated = null)
    {
        for (var left = _isOutage ? 1 : Attempts; ; left--)
        {
            try
            {
                var answer = await ask();
                var isGood = isOutdated?.Invoke(answer) != true;
                if (!isGood && left > 1) continue;
                _isOutage = !isGood;
                return answer;
            }
            catch (NodeException failure) when (MayBeOneNode(failure, node))
            {
                if (left == 1)
                {
                    _isOutage = true;
                    throw;
                }

                if (Interlocked.Exchange(ref _told, failure.Message) != failure.Message)
                    node.OnNote?.Invoke($"{failure.Message}; trying again");
            }
        }
    }

    /// <summary>An overloaded node or proxy gets its pause, and a request that has waited for an outage already is over.</summary>
    private static bool MayBeOneNode(NodeException failure, NodeApi node) => (failure.ProxyStatus ?? failure.Status) switch
    {
        null or HttpStatusCode.InternalServerError or HttpStatusCode.GatewayTimeout => true,
        HttpStatusCode.BadGateway => failure.ProxyStatus is not null,
        HttpStatusCode.ServiceUnavailable =>
            failure is { ProxyStatus: null, IsBusy: false } && (failure.IsPremature || !node.Reader.WaitsIfUnavailable),
        _ => false,
    };
}
