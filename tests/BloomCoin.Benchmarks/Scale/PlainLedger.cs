using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Testing.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Npgsql;
using NSec.Cryptography;

namespace BloomCoin.Benchmarks.Scale;

/// <summary>
/// The floor for an order: one ASP.NET route that verifies a signature, and books a transfer once, in one statement. It has no blocks,
/// no votes and no receipts.
/// </summary>
internal sealed class PlainLedger(ChildProcess process, Uri url) : IDisposable
{
    public const string Verb = "plain-ledger";

    private const string Ready = "the ledger is ready";

    /// <summary>A request has the payer, the payee and an id, and then the payer's signature of them.</summary>
    private const int Signed = (2 * Hash256.Length) + sizeof(long), Accounts = 1000;

    private const string CreateTables = """
        CREATE TABLE account (address bytea PRIMARY KEY, balance bigint);
        CREATE TABLE transfer (payer bytea, id bytea, payee bytea, amount bigint, time timestamptz, PRIMARY KEY (payer, id));
        CREATE INDEX ON transfer (payee, time);
        CREATE INDEX ON transfer (payer, time)
        """;

    /// <summary>Locks the accounts in one order, so that two transfers cannot deadlock.</summary>
    private const string Book = """
        WITH booked AS (INSERT INTO transfer VALUES ($1, $3, $2, 1000, now()) ON CONFLICT DO NOTHING RETURNING amount)
        INSERT INTO account SELECT address, sign * amount FROM booked, (VALUES ($1, -1), ($2, 1)) AS side (address, sign) ORDER BY address
        ON CONFLICT (address) DO UPDATE SET balance = account.balance + excluded.balance
        """;

    private readonly HttpClient _http = new();
    private readonly Key[] _keys = [.. Enumerable.Range(0, Accounts).Select(_ => Key.Create(SignatureAlgorithm.Ed25519))];

    public TimeSpan Cpu => process.Cpu;

    public static async Task<PlainLedger> Start(string database)
    {
        var url = new Uri($"http://{NodePorts.Free().HttpEndpoint}");
        var process = ChildProcess.StartMeasured(Verb, [.. NodeUnderTest.AsNode, Verb, database, url.AbsoluteUri]);
        await process.ReadLine(Ready);
        return new(process, url);
    }

    public static async Task Serve(string database, string url)
    {
        await using var source = NpgsqlDataSource.Create($"{database};Maximum Pool Size=10;Max Auto Prepare=64;No Reset On Close=true");
        await using (var create = source.CreateCommand(CreateTables)) await create.ExecuteNonQueryAsync();
        await BareRoute.Serve(url, Ready, application => application.MapPost("/", async (HttpRequest request) =>
        {
            var bytes = new byte[Signed + TransactionInput.SignatureLength];
            await request.Body.ReadExactlyAsync(bytes);
            if (!SignatureCheck.Verifies(new(bytes.AsSpan(0, Hash256.Length)), bytes.AsSpan(0, Signed), bytes.AsSpan(Signed)))
                return Results.Unauthorized();
            await using var command = source.CreateCommand(Book);
            foreach (var value in bytes[..Signed].Chunk(Hash256.Length))
                command.Parameters.Add(new NpgsqlParameter<byte[]> { TypedValue = value });
            await command.ExecuteNonQueryAsync();
            return Results.Ok();
        }));
    }

    public async Task Pay(int number)
    {
        var (payer, payee) = (_keys[number % Accounts], _keys[(number + 1) % Accounts]);
        byte[] signed = [.. AddressOf(payer), .. AddressOf(payee), .. BitConverter.GetBytes((long)number)];
        using var body = new ByteArrayContent([.. signed, .. SignatureAlgorithm.Ed25519.Sign(payer, signed)]);
        using var answer = await _http.PostAsync(url, body);
        answer.EnsureSuccessStatusCode();

        static byte[] AddressOf(Key key) => key.PublicKey.Export(KeyBlobFormat.RawPublicKey);
    }

    public void Dispose()
    {
        IDisposable[] owned = [process, _http, .. _keys];
        foreach (var one in owned) one.Dispose();
    }
}
