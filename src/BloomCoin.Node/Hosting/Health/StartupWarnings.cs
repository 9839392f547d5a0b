using BloomCoin.Chain;
using BloomCoin.Client.Tls;
using BloomCoin.Gateway;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Node.Configuration;
using BloomCoin.Peering;

namespace BloomCoin.Node.Hosting;

/// <summary>Reports what an operator should know about a node that can start nevertheless.</summary>
internal sealed class StartupWarnings(WebApplication application, IConfiguration configuration, ChainParameters parameters, MiningPlan plan)
{
    private readonly ILogger _log = application.Logger;
    private readonly HttpOptions _http = configuration.Bind<HttpOptions>(HttpOptions.Section);
    private readonly MiningOptions _mining = configuration.Bind<MiningOptions>(MiningOptions.Section);

    public void Report(TlsIdentity? tls, Surroundings limits)
    {
        ReportPorts(tls);
        ReportSettings();
        var roles = configuration.Bind<NodeOptions>(NodeOptions.Section).Roles;
        var gateway = configuration.Bind<GatewayOptions>(GatewayOptions.Section);
        foreach (var shortage in limits.FindShortages(roles, gateway, _http)) _log.LimitTooLow(shortage);
    }

    /// <summary>Logs how the silo's ports are protected.</summary>
    private void ReportPorts(TlsIdentity? tls)
    {
        var cluster = configuration.Bind<ClusterOptions>(ClusterOptions.Section);
        if (tls is not null) _log.TlsEnabled(tls.Certificate.Subject, tls.Expires);
        else if (cluster.AdvertisedAddress is not null) _log.TlsDisabled(cluster.SiloPort, cluster.ClientPort, ClusterOptions.TlsSection);

        var isTemporary = application.Services.GetService<MinerSettings>() is { IsKeyUnused: true };   // its key protects nothing
        if (_mining.KeyFile is not null && plan.Settings.Key is not null && !isTemporary && ClientAccess.BypassesTokens(cluster, _http))
            _log.ClientsMayOperate(cluster.ClientPort);
    }

    private void ReportSettings()
    {
        var conditions = application.Services.GetRequiredService<SiloConditions>();
        foreach (var (setting, consequence) in IneffectiveSettings.In(configuration, parameters))
        {
            _log.SettingWithoutEffect(setting, consequence);
            if ((setting, consequence) == IneffectiveSettings.DisabledKey)
                conditions.Report(ConditionKind.SealingDisabled, $"{setting} {consequence}");
        }

        if (IgnoredSettings.Misplaced(configuration) is [_, ..] misplaced)
            conditions.Report(ConditionKind.SiloSettingMisplaced, string.Join("; ", misplaced));
    }
}
