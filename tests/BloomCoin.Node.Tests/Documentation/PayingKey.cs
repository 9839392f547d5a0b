using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>A key that pays orders to one account at an only sealer.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
internal sealed class PayingKey : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-payer-");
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

    public Task StopNode() => _network.Stop(0);

    /// <summary>Pays an address from the sealer's key, once for each amount.</summary>
    public Task Deposit(Hash256 address, ulong units) =>
        Succeed("pay", _network.Files.KeyPath(0), AddressText.Format(address), Amount.Format(units), "--wait");

    public string PathOf(string name) => Path.Combine(_folder.FullName, name);

    /// <summary>Returns the payee of an order, whose amount tells it from the others.</summary>
    public Payee Order(int number) => new(Account, (ulong)number, $"INV-{number}");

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
}
