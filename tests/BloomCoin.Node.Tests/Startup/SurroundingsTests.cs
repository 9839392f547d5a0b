using BloomCoin.Gateway;
using BloomCoin.Grains;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Hosting;
using Npgsql;

namespace BloomCoin.Node.Tests.Startup;

public sealed class SurroundingsTests(PostgreSqlServer server)
{
    private static readonly Surroundings Ample = new(65536, 1L << 30, new DatabaseLimit("max_connections", 97, false, 4, 20));

    [Fact]
    public void Only_a_limit_below_the_bounds_of_the_node_is_named()
    {
        Assert.Null(Shortage(Ample));
        Assert.Null(Shortage(Ample with { OpenFiles = null, Database = Ample.Database! with { IsPooled = true, Silos = 1 } }));
        Assert.Matches("32768 files.*Bloom:Http:MaxStreams and 28192 waiting", Shortage(Ample with { OpenFiles = 32768 }));
        Assert.Null(Shortage(Ample with { OpenFiles = 16384 }, listen: "127.0.0.1:8080"));   // all its callers have one address
        Assert.Matches("256 MiB", Shortage(Ample with { Memory = 256 << 20 }));
        Assert.Matches("100 .*max_connections leaves them 97", Shortage(Ample with { Database = Ample.Database! with { Silos = 5 } }));
        Assert.Matches("80 .*default_pool_size", Shortage(Ample with { Database = Ample.Database! with { IsPooled = true } }));
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task The_lowest_limit_of_PostgreSQL_counts()
    {
        await using var database = NpgsqlDataSource.Create($"{await server.CreateDatabase()};Maximum Pool Size=9");
        Assert.Equal("max_connections", (await DatabaseLimit.Read(database, silos: 2)).Setting);

        await using var limit = database.CreateCommand(
            "DO $$ BEGIN EXECUTE format('ALTER DATABASE %I CONNECTION LIMIT 7', current_database()); END $$");
        await limit.ExecuteNonQueryAsync();

        Assert.Equal(new("the CONNECTION LIMIT of the database", 7, false, 2, 9), await DatabaseLimit.Read(database, silos: 2));
    }

    private static string? Shortage(Surroundings limits, string listen = "0.0.0.0:8080") =>
        limits.FindShortages(SiloRoles.All, new GatewayOptions(), new HttpOptions { Listen = listen }).SingleOrDefault();
}
