using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;
using Npgsql;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>A key that pays orders to one account at an only sealer, and the commands of "Restore a wallet's journal".</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
internal sealed class RestoredJournal : IAsyncDisposable
{
    private static readonly string[] Blocks =
    [
        .. File.ReadAllText(RepositoryFile.Path("docs", "recovery.md")).Split("\n## Restore a wallet's journal\n")[1].Split("\n## ")[0]
            .Split("```bash\n")[1..].Select(rest => rest.Split("```")[0]),
    ];

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-journal-");
    private readonly RelayedNetwork _network = new(nodes: 1, plain => plain with { Quorum = 1 });
    private readonly PrivateKey _key = PrivateKey.Generate(), _account = PrivateKey.Generate();

    public TestNode Node => _network[0];

    public Hash256 Account => _account.Address;

    public string KeyPath => PathOf("my.key");

    public async Task Start()
    {
        KeyFile.Create(KeyPath, _key);
        await _network.Start(0);
        await Succeed("pay", _network.Files.KeyPath(0), KeyPath, "0.001", "--wait");
    }

    public string PathOf(string name) => Path.Combine(_folder.FullName, name);

    /// <summary>Returns the payee of an order, whose amount tells it from the others.</summary>
    public Payee Order(int number) => new(Account, (ulong)number, $"INV-{number}");

    /// <summary>Signs an order as a lost journal had it, and as a node that is cut off still has it.</summary>
    public async Task<Transaction> Strand(int number)
    {
        using var api = new NodeApi(new Uri($"http://{Node.Ports.HttpEndpoint}/"));
        using var wallet = new BloomWallet(api, _key, new MemoryJournal());
        return (await wallet.Sign(new WalletOrder(Order(number)))).Transaction;
    }

    /// <summary>Runs the commands of step 2, and returns the references of the rows that step 4 looks for.</summary>
    /// <param name="stranded">A payment that arrives right after the statement, and must have lost its coins by then.</param>
    public async Task<string[]> ReadStatement(Transaction stranded)
    {
        var (code, lines) = await Run(Blocks[0], ("BLOOM_NODE", Node.Ports.HttpEndpoint));
        Assert.True(code == 0, lines);
        Assert.False(await _network.Submit(0, stranded), "a payment that the statement lacks can still become final");
        var paid = File.ReadLines(PathOf("statement.csv")).Select(line => line.Split(',')).Where(row => row[3] == "paid").ToList();
        Assert.All(paid, row => Assert.Equal("final", row[2]));
        return [.. paid.Select(row => row[5].Trim('"')).Order(StringComparer.Ordinal)];
    }

    /// <summary>Runs the command of step 4 on the database of the sample service.</summary>
    public Task<(int Code, string Lines)> Settle(string database)
    {
        var own = new NpgsqlConnectionStringBuilder(database);
        return Run(Blocks[1].Replace("docs/", $"{RepositoryFile.Path("docs")}/", StringComparison.Ordinal)
            .Replace("shop@db.example/shop", $"{own.Username}@{own.Host}:{own.Port}/{own.Database}", StringComparison.Ordinal));
    }

    /// <summary>Checks that the account has got each of the first orders once.</summary>
    public async Task AssertPaidOnce(int orders)
    {
        await using var client = await Bloom.Connect(Node);
        var coins = await client.Node.Ledger.GetUnspent(Account, after: null, count: 1000);
        Assert.Equal(Enumerable.Range(1, orders), coins.Select(coin => (int)coin.Amount).Order());
    }

    public async Task Succeed(params string[] command)
    {
        var (code, lines) = await Bloom.Run(Node, command);
        Assert.True(code == 0, lines);
    }

    public async ValueTask DisposeAsync()
    {
        await _network.DisposeAsync();
        _key.Dispose();
        _account.Dispose();
        _folder.Delete(recursive: true);
    }

    private async Task<(int Code, string Lines)> Run(string commands, params (string, string)[] variables)
    {
        var bloom = Path.Combine(AppContext.BaseDirectory, "cli", "bloom.dll");
        await using var shell = ChildProcess.StartCommand(
            "steps", ["bash", "-e", "-c", $"bloom() {{ dotnet \"$0\" \"$@\"; }}\n{commands}", bloom], _folder.FullName, variables);
        return await shell.ExitAndLines();
    }
}
