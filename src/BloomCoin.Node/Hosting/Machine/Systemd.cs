using BloomCoin.Node.Configuration;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace BloomCoin.Node.Hosting;

/// <summary>Reports the state of the node to systemd, if a unit of Type=notify has started it.</summary>
internal static class Systemd
{
    private static readonly SystemdNotifier Notifier = new();

    public static bool IsWatching => Notifier.IsEnabled;

    /// <summary>Whether the unit's output goes to the journal, and not to a file or to the runtime of a container.</summary>
    public static bool HasJournal => IsWatching && Environment.GetEnvironmentVariable("JOURNAL_STREAM") is not null;

    /// <summary>Completes the start of the unit, and sets the line that <c>systemctl status</c> shows.</summary>
    public static void ReportReady(string status) => Notifier.Notify(new ServiceState($"{ServiceState.Ready}\nSTATUS={status}"));

    public static void ReportStopping() => Notifier.Notify(ServiceState.Stopping);
}

/// <summary>Writes JSON lines that begin with their priority, such as &lt;4&gt; for a warning. The journal stores it apart.</summary>
internal sealed class JournalFormatter(IServiceProvider services) : ConsoleFormatter(nameof(JournalFormatter))
{
    /// <summary>The framework's formatter has no public type, and the list of all formatters includes this one.</summary>
    private readonly Lazy<ConsoleFormatter> _json =
        new(() => services.GetServices<ConsoleFormatter>().First(formatter => formatter.Name == ConsoleFormatterNames.Json));

    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        textWriter.Write(logEntry.LogLevel switch
        {
            LogLevel.Critical => "<2>",
            LogLevel.Error => "<3>",
            LogLevel.Warning => "<4>",
            LogLevel.Information => "<6>",
            _ => "<7>",
        });
        _json.Value.Write(logEntry, scopeProvider, textWriter);
    }
}

/// <summary>The state of a newly installed node, whose network is <c>none</c>. It opens no port and no database.</summary>
internal static class Standby
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    public static string Reason => $"this node follows nothing until Bloom:Network in {NodeConfiguration.SettingsFile} names a network";

    /// <summary>Returns whether the node waits. Only a file of settings can change while it runs.</summary>
    /// <exception cref="StartupException">The file cannot be read.</exception>
    public static bool Holds(string[] args) => NodeConfiguration.SettingsFile is not null && "none".Equals(
        NodeConfiguration.Read(args, NodeConfiguration.Environment)[$"{NodeOptions.Section}:{nameof(NodeOptions.Network)}"], StringComparison.OrdinalIgnoreCase);

    /// <summary>Completes when the settings name a network.</summary>
    public static async Task WaitForNetwork(string[] args)
    {
        if (!Holds(args)) return;
        Console.WriteLine(Reason);
        Systemd.ReportReady(Reason);
        while (Holds(args)) await Task.Delay(Interval, TimeProvider.System);
    }
}
