using BloomCoin.Chain;
using BloomCoin.Node;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Temporary;

ThreadPoolWidth.Start();
StandardStreams.BypassConsole();
using var trimming = NativeHeap.KeepTrimmed();
try
{
    if (await MaintenanceCommands.Run(args) is { } code) return code;
    using var temporary = args.Contains(TemporaryNode.Option) ? new TemporaryNode() : null;
    if (temporary is null) await Standby.WaitForNetwork(args);
    SiloSetup.LoadTypesAhead();
    await using var node = await (temporary?.Start(args) ?? NodeHost.Start(args));
    var application = node.Application;
    var (network, page) = (application.Services.GetRequiredService<ChainParameters>().Name, NodeHost.PageOf(application));
    application.Logger.Ready(typeof(NodeHost).Assembly.GetName().Version!.ToString(3), network, page);
    application.Services.GetRequiredService<DashboardLink>().Show(application, page);
    Systemd.ReportReady($"follows {network}; watch it at {page}");
    application.Lifetime.ApplicationStopping.Register(Systemd.ReportStopping);
    var (stopping, stopped) = (node.WatchForFailure(), application.WaitForShutdownAsync());
    var failure = await stopping;
    if (failure is not null)
        ConsoleLog.WriteLastLine($"a part of this silo has failed: start it again. The log has more about this error: {failure.Message}");
    var exitCode = failure is null ? 0 : SiloEnd.ExitCode;
    await StopDeadline.Await(stopped, application, exitCode);
    application.Logger.Stopped();
    return exitCode;
}
catch (StartupException exception)
{
    ConsoleLog.WriteLastLine(string.Join(Environment.NewLine, exception.Lines));
    return 2;
}
