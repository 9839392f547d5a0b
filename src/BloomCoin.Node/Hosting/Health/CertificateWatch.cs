using System.Diagnostics.Metrics;
using System.Security.Cryptography.X509Certificates;
using BloomCoin.Client.Tls;
using BloomCoin.Peering;

namespace BloomCoin.Node.Hosting;

/// <summary>Shows when the silo's certificate and its CA expire, and reports a condition from some weeks before.</summary>
internal sealed class CertificateWatch : BackgroundService
{
    /// <summary>Nobody can connect to a silo with an expired certificate, so a rolling restart cannot replace that silo.</summary>
    public const string WayOut = "stop all silos whose certificates have expired, and only then start them with new ones";

    /// <summary>How early the condition begins. A certificate with a short life is reported in the last quarter of that life.</summary>
    private static readonly TimeSpan Notice = TimeSpan.FromDays(30);

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly SiloConditions _conditions;
    private readonly TimeProvider _time;
    private readonly Validity[] _certificates;

    public CertificateWatch(TlsIdentity tls, SiloConditions conditions, IMeterFactory meters, TimeProvider time)
    {
        (_conditions, _time) = (conditions, time);
        _certificates =
        [
            new("silo", "the silo's certificate", tls.Certificate),
            new("authority", "the certificate of the silo's CA", FindFirstToExpire(tls)),
        ];
        meters.CreateBloomMeter().CreateObservableGauge(
            "bloom.certificate.expiry",
            () => _certificates.Select(one => new Measurement<long>(
                (long)(one.End - time.GetUtcNow()).TotalSeconds, new KeyValuePair<string, object?>("certificate", one.Label))),
            "s",
            "Time until the certificate of the silo, or of its authority, expires. Negative afterwards, and absent without TLS. "
            + "Labels: certificate.");
    }

    /// <summary>Updates the condition.</summary>
    public void Check()
    {
        var now = _time.GetUtcNow();
        var due = _certificates.Where(one => one.End - now < Notice && one.End - now < (one.End - one.Start) / 4).MinBy(one => one.End);
        _conditions.Report(ConditionKind.CertificateExpiring, due switch
        {
            null => null,
            _ when now < due.End => $"{due.Name} expires at {due.End:u}: renew it, and restart the silos one after the other before then",
            _ => $"{due.Name} expired at {due.End:u}, so no silo or client can connect: {WayOut}",
        });
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Period, _time);
        do Check();
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    /// <summary>Searches only the CAs above the silo's certificate, because a replaced root may still be among the accepted ones.</summary>
    private static X509Certificate2 FindFirstToExpire(TlsIdentity tls)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.ExtraStore.AddRange(tls.Authority);
        chain.ChainPolicy.ExtraStore.AddRange(tls.Intermediates);
        chain.Build(tls.Certificate);
        return chain.ChainElements.Skip(1).Select(element => element.Certificate).MinBy(issuer => issuer.NotAfter) ?? tls.Certificate;
    }

    private sealed record Validity(string Label, string Name, X509Certificate2 Certificate)
    {
        public DateTimeOffset Start { get; } = new(Certificate.NotBefore);

        public DateTimeOffset End { get; } = new(Certificate.NotAfter);
    }
}
