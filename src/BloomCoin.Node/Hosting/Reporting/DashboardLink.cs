using System.Security.Cryptography;
using BloomCoin.Node.Configuration;

namespace BloomCoin.Node.Hosting;

/// <summary>
/// Gives whoever started the node a link that opens the dashboard. The link has a token, so it goes only to a terminal or into a file of
/// the node's user. Redirected output may be collected.
/// </summary>
internal sealed class DashboardLink
{
    private readonly bool _isPrinted;
    private readonly string? _file;

    public DashboardLink(HttpOptions http)
    {
        if (!http.Dashboard) return;
        var isNeeded = http is { Token: null, DashboardLinkToken: null };
        _isPrinted = isNeeded && !Console.IsOutputRedirected && !IsOutputOfContainer();

        // Windows and macOS do not tell the node its own user, but each user has a temporary folder there.
        _file = http.DashboardLinkFile ?? (isNeeded && !_isPrinted && (OperatingSystem.IsWindows() || OperatingSystem.IsMacOS())
            ? Path.Combine(Path.GetTempPath(), $"bloomcoin-dashboard-{http.Listen.Split(':')[^1]}.txt")
            : null);
        Token = http.DashboardLinkToken
            ?? (_isPrinted || _file is not null ? RandomNumberGenerator.GetHexString(32, lowercase: true) : null);
    }

    /// <summary>The token of this run; null if nobody can get a link.</summary>
    public string? Token { get; }

    /// <summary>Prints or saves the link of a node that has started.</summary>
    public void Show(WebApplication node, Uri page)
    {
        if (Token is null) return;
        var address = new UriBuilder(page);
        if (address.Host == "localhost") address.Host = "127.0.0.1";   // another program may have the same port on ::1
        var line = $"Orleans dashboard: {address.Uri}dashboard/login#{Uri.EscapeDataString(Token)}";
        if (_isPrinted) Console.WriteLine(line);
        if (_file is null || !TryReplace(_file, line, node.Logger)) return;
        node.Logger.DashboardLinkSaved(_file);
        node.Lifetime.ApplicationStopping.Register(() => TryReplace(_file, line: null, node.Logger));
    }

    /// <summary>Deletes the file, and writes the line to a new one. An existing file would keep its owner and its readers.</summary>
    private static bool TryReplace(string file, string? line, ILogger log)
    {
        try
        {
            File.Delete(file);
            if (line is null) return true;
            var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            using var writer = new StreamWriter(file, options);
            writer.WriteLine(line);
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            log.DashboardLinkFailed(file, failure.Message);
            return false;
        }
    }

    /// <summary>A container's engine collects the output of its first process, even from a terminal.</summary>
    private static bool IsOutputOfContainer() =>
        OperatingSystem.IsLinux() && new FileInfo("/proc/1/fd/1").LinkTarget == new FileInfo("/proc/self/fd/1").LinkTarget;
}
