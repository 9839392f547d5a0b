using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Npgsql;
using Orleans.Configuration;
using Orleans.Messaging;
using Orleans.Runtime.Membership;

namespace BloomCoin.Client.Connection;

/// <summary>Finds the active silos in the cluster's membership table, with Orleans' ADO.NET clustering on PostgreSQL.</summary>
internal static class ClusterMembership
{
    /// <summary>Orleans' name of the ADO.NET provider.</summary>
    private const string Invariant = "Npgsql";

    /// <summary>How often the table is read: the longest time until the client stops using a failed silo and finds a new one.</summary>
    private static readonly TimeSpan Refresh = TimeSpan.FromSeconds(10);

    /// <summary>Adds the table, or the named gateways if there is no connection string. Code can set one after the registration.</summary>
    public static void AddGatewayList(IServiceCollection services)
    {
        services.AddKeyedSingleton(Invariant, (provider, _) => Open(ConnectionStringOf(provider)!));
        services.AddOptions<GatewayOptions>().Configure<IServiceProvider>((gateways, provider) =>
        {
            if (ConnectionStringOf(provider) is not null) gateways.GatewayListRefreshPeriod = Refresh;
        });
        services.AddSingleton<IGatewayListProvider>(provider => ConnectionStringOf(provider) is null
            ? ActivatorUtilities.CreateInstance<NamedGateways>(provider)
            : ActivatorUtilities.CreateInstance<AdoNetGatewayListProvider>(provider, Options.Create(new AdoNetClusteringClientOptions
            {
                Invariant = Invariant,
                DataSource = provider.GetRequiredKeyedService<NpgsqlDataSource>(Invariant),
            })));

        static string? ConnectionStringOf(IServiceProvider provider) =>
            provider.GetRequiredService<IOptions<BloomClientOptions>>().Value.ConnectionString;
    }

    /// <summary>Returns what is wrong with a connection string, without revealing its password; null if it is valid.</summary>
    public static string? Fault(string connectionString)
    {
        try
        {
            return string.IsNullOrEmpty(new NpgsqlConnectionStringBuilder(connectionString).Host) ? "it has no Host" : null;
        }
        catch (Exception exception) when (exception is ArgumentException or FormatException)
        {
            return "Npgsql cannot parse it";
        }
    }

    /// <summary>Describes the database for error messages.</summary>
    public static string NameOf(string connectionString)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString);
        return $"database {settings.Database ?? settings.Username} on {settings.Host}:{settings.Port}";
    }

    /// <summary>Returns the database's error for the error message; empty if another component failed.</summary>
    public static string Hint(Exception failure)
    {
        for (var at = failure; at is not null; at = at.InnerException)
        {
            if (at is NpgsqlException) return $": {at.Message}";
        }

        return "";
    }

    /// <summary>
    /// Switches GSS encryption off unless it is asked for: .NET's images lack its library, and the attempt prints an error.
    /// </summary>
    private static NpgsqlDataSource Open(string connectionString)
    {
        var settings = new NpgsqlConnectionStringBuilder(connectionString);
        if (!settings.ShouldSerialize("GSS Encryption Mode") && Environment.GetEnvironmentVariable("PGGSSENCMODE") is null)
            settings.GssEncryptionMode = GssEncryptionMode.Disable;
        return NpgsqlDataSource.Create(settings);
    }
}
