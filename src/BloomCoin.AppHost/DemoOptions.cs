using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Configuration;

namespace BloomCoin.AppHost;

/// <summary>The settings below <c>Demo</c>, which docs/platforms.md explains.</summary>
internal sealed class DemoOptions
{
    private const string Accepted = "Demo:{0} must be from {1} to {2}";

    [Range(1, 8, ErrorMessage = Accepted)]
    public int Gateways { get; init; } = 2;

    [Range(1, 10_000, ErrorMessage = Accepted)]
    public int Peers { get; init; } = 1000;

    [Range(1, 2000, ErrorMessage = Accepted)]
    public int PaymentsPerSecond { get; init; } = 5;

    /// <summary>The first port of the nodes. Without it, gateway-1 has the ports at which clients look by default.</summary>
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
