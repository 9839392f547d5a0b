using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Npgsql;

namespace BloomCoin.AppHost;

/// <summary>An empty database for the cluster: in a container, or on the server that a connection string names.</summary>
internal static class DemoDatabase
{
    private const string Name = "bloomcoin_apphost";

    private static readonly string[] Engines = ["docker", "podman", "docker.exe", "podman.exe"];

    public static async Task<IResourceBuilder<IResourceWithConnectionString>> AddTo(IDistributedApplicationBuilder builder)
    {
        if (builder.Configuration.GetConnectionString("postgres") is { Length: > 0 } server)
        {
            var login = builder.AddParameter("database-login", await Recreate(server), secret: true);
            return builder.AddConnectionString("database", ReferenceExpression.Create($"{login}"));
        }

        var folders = Environment.GetEnvironmentVariable("PATH")?.Split(Path.PathSeparator) ?? [];
        return folders.Any(folder => Engines.Any(engine => File.Exists(Path.Combine(folder, engine))))
            ? builder.AddPostgres("postgres").WithArgs("-c", "max_connections=250").AddDatabase("database", Name)
            : throw new DistributedApplicationException(
                "install Docker or Podman, or install PostgreSQL and set ConnectionStrings__postgres to its connection string");
    }

    /// <summary>Replaces the app host's own database on a server, and returns its connection string.</summary>
    private static async Task<string> Recreate(string server)
    {
        try
        {
            var settings = new NpgsqlConnectionStringBuilder(server);
            settings.Database ??= "postgres";
            await using var source = NpgsqlDataSource.Create(settings);
            await using (var drop = source.CreateCommand($"DROP DATABASE IF EXISTS {Name}")) await drop.ExecuteNonQueryAsync();
            await using (var create = source.CreateCommand($"CREATE DATABASE {Name}")) await create.ExecuteNonQueryAsync();
            settings.Database = Name;
            return settings.ConnectionString;
        }
        catch (Exception failure) when (failure is NpgsqlException or SocketException or ArgumentException)
        {
            throw new DistributedApplicationException(
                $"ConnectionStrings:postgres cannot create the database {Name}: {failure.Message.ReplaceLineEndings(" ")}", failure);
        }
    }
}
