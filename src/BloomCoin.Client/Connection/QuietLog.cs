using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;

namespace BloomCoin.Client.Connection;

/// <summary>
/// Lowers the logs of Orleans and Polly to errors. They log each connection and each call, and each failure several times; the application
/// gets the last one as an exception.
/// </summary>
internal sealed class QuietLog : IConfigureOptions<LoggerFilterOptions>, IOptionsChangeTokenSource<LoggerFilterOptions>
{
    private ConfigurationReloadToken _change = new();
    private volatile bool _hasBegun;

    public string Name => Options.DefaultName;

    /// <summary>Puts the rules first, so that those of the application replace them, as in <c>Logging:LogLevel:Orleans</c>.</summary>
    public static void Apply(LoggerFilterOptions logging, string prefix)
    {
        foreach (var library in new[] { "Orleans", "Polly" })
            logging.Rules.Insert(0, new LoggerFilterRule(providerName: null, prefix + library, LogLevel.Error, filter: null));
    }

    /// <summary>Lowers the logs of a host that is built already. Its loggers exist before it is known that its client is shared.</summary>
    public void Begin()
    {
        _hasBegun = true;
        Interlocked.Exchange(ref _change, new()).OnReload();
    }

    public IChangeToken GetChangeToken() => _change;

    public void Configure(LoggerFilterOptions options)
    {
        if (_hasBegun) Apply(options, prefix: "");
    }
}
