using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace BloomCoin.Web.Api;

/// <summary>Reads the health of the silo that answers, as /health/ready does.</summary>
public static class NodeHealth
{
    /// <summary>The key under which a check has the reasons for operators, if they contain more than everybody may see. One reason per line, as in the description.</summary>
    public const string ForOperators = "operators";

    internal static async Task<HealthFacts> Read(this HealthCheckService checks, CancellationToken cancellation, bool isOperator = false)
    {
        var report = await checks.CheckHealthAsync(cancellation);
        var faults = report.Entries.Values.Where(entry => entry.Status != HealthStatus.Healthy);
        return new HealthFacts(report.Status.ToString(), [.. faults.SelectMany(entry => Describe(entry, isOperator).Split('\n')).Distinct(StringComparer.Ordinal)]);
    }

    private static string Describe(HealthReportEntry entry, bool isOperator) =>
        isOperator && entry.Data.TryGetValue(ForOperators, out var text) ? (string)text : entry.Description ?? $"a check failed: {entry.Exception?.Message}";
}
