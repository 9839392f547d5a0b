using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The only sealer of a network with a symbol, votes and no fees. It makes a block as soon as there is a payment.</summary>
[CollectionDefinition]
[System.Runtime.Versioning.UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
public sealed class ShopNode : ICollectionFixture<ShopNode>, IAsyncLifetime
{
    public const ulong Coin = Constants.UnitsPerBloom;

    private readonly NodeStore _store = NodeStore.Sqlite();
    private readonly OwnNetwork _network = new(sealers: 1, blockTime: 2, allocation: 1_000_000 * Coin, change: own =>
        own with { Name = "festival", Symbol = "SHOP", IdleTime = 600, FeeRate = 0, Quorum = 1, HasSigners = true });

    private HostedNode? _node;

    internal HostedNode Node => _node!;

    internal ApiClient Api { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await HostedNode.Start(_network.Sealer(0, _store, roundsPerSecond: 2000));
        Api = new ApiClient(Browser.At(_node));
    }

    public async ValueTask DisposeAsync()
    {
        Api?.Dispose();
        if (_node is not null) await _node.DisposeAsync();
        _store.Dispose();
        _network.Dispose();
    }

    internal Task<ApiDocument> Document => field ??= ApiDocument.Read(Api);

    internal PrivateKey TreasuryKey => _network.Keys[0];

    internal Hash256 Treasury => TreasuryKey.Address;

    /// <summary>Pays with the treasury, and waits until that is final.</summary>
    internal async Task Pay(params Payee[] payees) => await Api.AwaitFinal(await Api.Pay(TreasuryKey, payees));

    internal async Task<decimal> BalanceOf(Hash256 address) =>
        (decimal)(await Api.Get($"addresses/{address}/available", BloomCoin.Api.ApiJson.Default.AvailableFacts)).Available / Coin;

    /// <summary>Opens a page on a phone whose browser has a key, if one is given.</summary>
    internal async Task<Browser> OpenPhone(PrivateKey? key, string url, ColorScheme scheme = ColorScheme.Light)
    {
        var browser = await Browser.Open(390, 720, scheme);
        if (key is not null)
        {
            var path = Path.Combine(_store.Directory, $"{Guid.NewGuid()}.key");
            KeyFile.Create(path, key);
            var text = System.Text.Json.JsonSerializer.Serialize(await File.ReadAllTextAsync(path));
            await browser.Page.AddInitScriptAsync($"localStorage['bloomcoin.key'] ??= {text}");
        }

        await browser.Page.GotoAsync(Browser.At(Node, url).AbsoluteUri);
        return browser;
    }
}
