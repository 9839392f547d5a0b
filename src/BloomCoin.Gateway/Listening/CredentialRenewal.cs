using System.Security.Cryptography;
using BloomCoin.Chain;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Listening;

/// <summary>Gets this gateway's credential from a compute silo, and renews it (spec/members 1).</summary>
/// <remarks>While no compute silo answers, the last credential stays in use. It is valid for a week.</remarks>
internal sealed class CredentialRenewal(GatewayContext context, IClusterMembershipService silos)
{
    /// <summary>The time between two renewals.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromHours(1);

    /// <summary>The same for a node that proves no sealer's key. It may have got one, or its key may have become a sealer's.</summary>
    private static readonly TimeSpan WithoutSealerKey = TimeSpan.FromSeconds(30);

    /// <summary>The time after which a failed call is repeated.</summary>
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    private readonly Guid _secret = new(RandomNumberGenerator.GetBytes(16));
    private readonly OncePerMinute _logFailure = new(context.Time);

    /// <summary>The time of the last answer; null before the first, and after a failure.</summary>
    private DateTimeOffset? _answered;

    /// <summary>The version of the cluster at the last call. A node's key can change when a compute silo replaces another.</summary>
    private MembershipVersion _askedAt;

    /// <summary>True once a compute silo has said whether the node has a key.</summary>
    public bool IsAnswered { get; private set; }

    /// <summary>Returns the hash of this gateway's certificate to the grain that this gateway has called; null to anybody else.</summary>
    public Hash256? GetCertificateHash(Guid secret) => CryptographicOperations.FixedTimeEquals(secret.ToByteArray(), _secret.ToByteArray())
        ? context.Membership.Tls.CertificateHash
        : null;

    /// <summary>
    /// Compares with the clock instead of sleeping for an hour, because a credential ends by the clock, which can be set.
    /// </summary>
    public async Task Run(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            await Task.Delay(Retry, context.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var period = context.Membership.Keys.RoleOf(context.Membership.Credential?.Key) == KeyRole.Sealer ? Period : WithoutSealerKey;
            var isDue = _answered is not { } answered || (context.Time.GetUtcNow() - answered).Duration() >= period
                || silos.CurrentSnapshot.Version != _askedAt;
            if (isDue && !stopping.IsCancellationRequested) await Renew();
        }
    }

    /// <summary>Asks once. Does not throw: the gateway also works while no compute silo answers.</summary>
    public async Task Renew()
    {
        if (!context.Membership.OffersTls) return;
        _askedAt = silos.CurrentSnapshot.Version;
        try
        {
            var bytes = await context.Grains.GetGrain<ICredentialGrain>(0).Issue(context.Silo, _secret);
            var credential = PeerCredential.TryRead(bytes, out var issued) ? issued : null;
            if (credential is not null && credential.Key != context.Membership.Credential?.Key) context.Log.ProvesKey(credential.Key);
            context.Membership.Credential = credential;
            (_answered, IsAnswered) = (context.Time.GetUtcNow(), true);
        }
        catch (Exception exception)
        {
            _answered = null;
            if (_logFailure.TryTake()) context.Log.CredentialUnavailable(exception.Message);
        }
    }
}
