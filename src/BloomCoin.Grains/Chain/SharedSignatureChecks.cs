using System.Collections.Concurrent;
using BloomCoin.Chain.Rules;
using BloomCoin.Grains.Hosting;
using BloomCoin.Ledger.Pool;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.MembershipService.SiloMetadata;
using Orleans.Runtime.Services;

namespace BloomCoin.Grains.Chain;

/// <summary>Divides the mempool's signatures evenly between its own silo and the gateways.</summary>
/// <remarks>
/// The mempool asks the gateways, instead of believing a submission that says it was checked: Orleans cannot tell a gateway's call from a
/// client's, but an answer comes from the silo that was asked. The share of a gateway that fails or is late is verified here.
/// </remarks>
internal sealed class SharedSignatureChecks(
    IServiceProvider services, GatewayClient gateways, ILocalSiloDetails self, ISiloMetadataCache metadata, LocalSignatureChecks here,
    TimeProvider time, ILogger<SharedSignatureChecks> log) : GrainServiceClient<ISignatureService>(services), ISignatureChecks
{
    /// <summary>The fewest transactions for a call. They take a millisecond, and the call a fifth of that.</summary>
    public const int MinShare = 16;

    /// <summary>How long a gateway that has failed is left out.</summary>
    public static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(30);

    /// <summary>How long payments wait for a gateway.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    /// <summary>When each gateway that is left out has failed.</summary>
    private readonly ConcurrentDictionary<SiloAddress, long> _failed = new();

    /// <summary>Counts the shares, so that the gateways take turns when a batch is too small for all.</summary>
    private uint _shares;

    public async Task<int[]> FindInvalid(IReadOnlyList<IReadOnlyList<InputSignature>> transactions)
    {
        var helpers = transactions.Count < 2 * MinShare ? [] : FindGateways();
        if (helpers.Count == 0) return await here.FindInvalid(transactions);

        var parts = Math.Min(helpers.Count + 1, transactions.Count / MinShare);
        var shares = transactions.Chunk((transactions.Count + parts - 1) / parts).ToList();
        var asked = shares.Skip(1).Select(share => Ask(helpers[(int)(Interlocked.Increment(ref _shares) % helpers.Count)], share));
        return [.. (await Task.WhenAll([here.FindInvalid(shares[0]), .. asked])).SelectMany(invalid => invalid)];
    }

    private List<SiloAddress> FindGateways()
    {
        foreach (var old in _failed.Where(one => time.GetElapsedTime(one.Value) >= RetryAfter)) _failed.TryRemove(old);
        var others = gateways.Silos.Where(silo => !silo.Equals(self.SiloAddress) && metadata.HasRole(silo, SiloRoles.Gateway));
        return [.. others.Except(_failed.Keys)];
    }

    private async Task<int[]> Ask(SiloAddress gateway, IReadOnlyList<InputSignature>[] share)
    {
        try
        {
            var answer = GetGrainService(gateway).FindInvalid(SignatureBatch.Of(share));
            answer.Ignore();   // it may fail after the wait has ended
            return await answer.WaitAsync(Timeout, time);
        }
        catch (Exception exception)
        {
            _failed[gateway] = time.GetTimestamp();
            log.GatewayCheckedNothing(gateway, exception.Message, RetryAfter.TotalSeconds);
            return await here.FindInvalid(share);
        }
    }
}
