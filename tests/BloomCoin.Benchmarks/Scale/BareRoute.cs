using BloomCoin.Chain;
using BloomCoin.Testing.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>The floor for a query: a bare ASP.NET route that reads one row by its key, with a prepared statement.</summary>
internal static class BareRoute
{
    public const string Verb = "bare-route", Ready = "the route is ready";

    /// <summary>Stores balances in a table of their own, and starts the process that serves them.</summary>
    public static async Task<ChildProcess> Start(string database, IReadOnlyList<TransactionOutput> balances, Uri url)
    {
        await using var source = NpgsqlDataSource.Create(database);
        await using var fill = source.CreateCommand(
            "CREATE TABLE bare (address bytea PRIMARY KEY, total bigint); INSERT INTO bare SELECT * FROM unnest(@addresses, @totals)");
        fill.Parameters.AddWithValue("addresses", balances.Select(one => one.Address.ToArray()).ToArray());
        fill.Parameters.AddWithValue("totals", balances.Select(one => (long)one.Amount).ToArray());
        await fill.ExecuteNonQueryAsync();
        return ChildProcess.StartMeasured(Verb, [.. NodeUnderTest.AsNode, Verb, database, url.AbsoluteUri]);
    }

    public static async Task Serve(string database, string url)
    {
        await using var source = NpgsqlDataSource.Create($"{database};Maximum Pool Size=12;Max Auto Prepare=64;No Reset On Close=true");
        await Serve(url, Ready, application => application.MapGet("/addresses/{address}", async (string address) =>
        {
            await using var query = source.CreateCommand("SELECT total FROM bare WHERE address = $1");
            query.Parameters.Add(new NpgsqlParameter<byte[]> { TypedValue = Convert.FromHexString(address) });
            return new { Address = address, Total = (long)(await query.ExecuteScalarAsync())! };
        }));
    }

    /// <summary>Runs a web server with nothing but some routes, and prints a line when it is ready.</summary>
    public static async Task Serve(string url, string ready, Action<WebApplication> map)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Logging.ClearProviders();
        await using var application = builder.Build();
        map(application);
        application.Urls.Add(url);
        await application.StartAsync();
        Console.WriteLine(ready);
        await application.WaitForShutdownAsync();
    }
}
