using BloomCoin.Client.Tls;
using BloomCoin.Node.Hosting;
using BloomCoin.Peering;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Node.Tests.Tls;

/// <summary>What a silo says before and after its certificates expire.</summary>
public sealed class CertificateWatchTests
{
    [Theory]
    [InlineData(400, 365, 330, "^$")]
    [InlineData(400, 365, 340, "^the silo's certificate expires at 2.*one after the other")]
    [InlineData(400, 365, 366, "^the silo's certificate expired at 2.*stop all silos")]
    [InlineData(400, 6, 1, "^$")]
    [InlineData(7, 6, 1, "^the certificate of the silo's CA expires at")]
    public void The_end_is_a_metric_and_in_time_a_condition(int authorityDays, int siloDays, int day, string said)
    {
        using TestAuthority authority = new("CA", authorityDays), replaced = new("former CA", until: 1);
        using var meters = new TestMeters();
        var (files, time) = (authority.Issue("silo", until: siloDays), new FakeTimeProvider(TimeProvider.System.GetUtcNow()));
        files.Authority = authority.Write("both.crt", $"{File.ReadAllText(replaced.File)}\n{File.ReadAllText(authority.File)}");
        var conditions = new SiloConditions(time);
        using var watch = new CertificateWatch(TlsIdentity.Read(files, "Tls", TlsSide.Silo, time, out _)!, conditions, meters, time);

        time.Advance(TimeSpan.FromDays(day));
        watch.Check();

        Assert.Matches(said, conditions.Active.SingleOrDefault()?.Text ?? "");
        Assert.Equal((siloDays - day, authorityDays - day), (DaysOf("silo"), DaysOf("authority")));

        int DaysOf(string label) =>
            (int)Math.Round(ShownMetrics.Of(meters).Find("bloom.certificate.expiry", $"certificate={label}")!.Value / 86_400);
    }
}
