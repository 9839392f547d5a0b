using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Configuration;

namespace BloomCoin.AppHost;

/// <summary>The settings below <c>Demo</c>, as in <c>--Demo:Gateways=3</c>.</summary>
internal sealed class DemoOptions
{
    private const string Accepted = "Demo:{0} must be from {1} to {2}";

    /// <summary>The number of gateways. PostgreSQL's <c>max_connections</c> must suffice for all silos.</summary>
    [Range(1, 8, ErrorMessage = Accepted)]
    public int Gateways { get; init; } = 2;

    /// <summary>The light peers of the resource <c>peers</c>.</summary>
    [Range(1, 10_000, ErrorMessage = Accepted)]
    public int Peers { get; init; } = 1000;

    /// <summary>The rate of the resource <c>payments</c>.</summary>
    [Range(1, 2000, ErrorMessage = Accepted)]
    public int PaymentsPerSecond { get; init; } = 5;

    /// <summary>The first of up to 48 ports. Without it, they begin at 18400, and gateway-1 has the default ports of a node.</summary>
    [Range(1024, 65_000, ErrorMessage = Accepted)]
    public int? Port { get; init; }

    /// <summary>The folder of the keys and the data, from the root of the clone.</summary>
    public string Folder { get; init; } = "data/cluster";

    public static DemoOptions Read(IConfiguration configuration)
    {
        try
        {
            var options = configuration.GetSection("Demo").Get<DemoOptions>(binder => binder.ErrorOnUnknownConfiguration = true) ?? new();
            Validator.ValidateObject(options, new ValidationContext(options), validateAllProperties: true);
            return options;
        }
        catch (Exception mistake) when (mistake is InvalidOperationException or ValidationException)
        {
            throw new DistributedApplicationException(mistake.Message, mistake);
        }
    }
}
