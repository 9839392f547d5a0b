using BloomCoin.Web.Access;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace BloomCoin.Web.Api;

/// <summary>Reads the health of the silo that answers, as /health/ready does.</summary>
public static class NodeHealth
{
    /// <summary>The key under which a check has the reasons for operators, if they contain more than everybody may see. One reason per line, as in the description.</summary>
    public const string ForOperators = "operators";

    /// <summary>The key under which a check repeats those lines of its description that only name a delay, as an array.</summary>
    public const string Delays = "delays";

    /// <summary>The tag of a check whose faults usually end without an operator.</summary>
    public const string Transient = "transient";

    /// <summary>What others than operators read in place of a message of the database.</summary>
    internal const string StoreFails = "the node cannot use its database";

    /// <summary>Returns why a silo is not healthy, with the details if the caller is an operator.</summary>
    public static IReadOnlyList<string> ReasonsFor(HttpContext caller, HealthReport report) =>
        report.Status == HealthStatus.Healthy ? [] : Reasons(report.Entries.Values, caller.Has(Right.Operate));

    internal static async Task<HealthFacts> Read(this HealthCheckService checks, CancellationToken cancellation, bool isOperator = false)
    {
        var report = await checks.CheckHealthAsync(cancellation);
        return new HealthFacts(report.Status.ToString(), Reasons(report.Entries.Values, isOperator));
    }

    /// <summary>Returns one sentence for each fault that the checks have found.</summary>
    internal static string[] Reasons(IEnumerable<HealthReportEntry> checks, bool isOperator) =>
    [
        .. checks.Where(entry => entry.Status != HealthStatus.Healthy)
            .SelectMany(entry => Describe(entry, isOperator).Split('\n')).Distinct(StringComparer.Ordinal),
    ];

    private static string Describe(HealthReportEntry entry, bool isOperator) =>
        isOperator && entry.Data.TryGetValue(ForOperators, out var text) ? (string)text
        : entry.Description is { } description && description != entry.Exception?.Message ? description
        : isOperator ? $"a check failed: {entry.Exception?.Message}" : "a check failed";   // the framework passes on what a check throws
}
