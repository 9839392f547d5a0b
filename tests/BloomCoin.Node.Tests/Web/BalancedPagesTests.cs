using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Api;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Web.Tests;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The pages behind a real nginx, whose requests go to a wrong node for a while.</summary>
[Trait("Needs", "Time"), Trait("Needs", "Proxies"), Trait("Needs", "Browser"), UnsupportedOSPlatform("windows")]
public sealed class BalancedPagesTests
{
    [Fact, NeedsLinux("nginx")]
    public async Task No_page_takes_back_what_a_sealer_that_is_cut_off_lacks()
    {
        await using var network = await BalancedNetwork.Start("nginx");
        await using var balancer = await Balancer.Start(network.Sealers[0], network.Sealers[BalancedNetwork.Last]);
        using var api = new ApiClient(Browser.At(network.Sealers[0]), NodeProcess.Token);
        using var shop = PrivateKey.Generate();
        await using Browser till = await Browser.Open(390, 720), phone = await Browser.Open(390, 720);
        await phone.Page.AddInitScriptAsync(
            $"localStorage['bloomcoin.key'] ??= {JsonSerializer.Serialize(await File.ReadAllTextAsync(network.PayerFile))}");
        network.Sealers.Divide([0, 1]);

        await till.Page.GotoAsync($"{balancer.Address}till?address={shop.Letters()}");
        var request = await till.Charge("1", "");
        await phone.Page.GotoAsync($"{balancer.Address}wallet#{request}");
        await phone.Confirm();
        await till.Says("Paid");
        var txid = (await api.Get($"addresses/{shop.Address}/history", ApiJson.Default.HistoryPage)).Transactions.Single().Txid;

        balancer.IsAtOther = true;
        await till.Page.ReloadAsync();
        await till.Says("Paid");
        await Eventually.True("the sealer knows that it is behind", async () =>
        {
            using var stale = new ApiClient(Browser.At(network.Sealers[BalancedNetwork.Last]), NodeProcess.Token);
            using var answer = await stale.Send(HttpMethod.Get, "tip");
            return answer.Headers.Contains("Bloom-Behind");
        });
        foreach (var path in (string[])[$"tx/{txid}", $"search?q={txid}", $"search?q={shop.Address}"])
        {
            await phone.Page.GotoAsync($"{balancer.Address}{path}");
            await phone.Says("This node does not know", "#page h1");
        }

        await phone.Page.GotoAsync($"{balancer.Address}address/{shop.Address}");
        await phone.Shows("#behind", "may be out of date");

        balancer.IsAtOther = false;
        await phone.Page.GotoAsync($"{balancer.Address}wallet#{request}");
        await phone.Shows("#earlier", "with this reference, you paid 1 ");
    }

    [Fact, NeedsLinux("nginx")]
    public async Task No_open_page_shows_an_answer_of_another_network()
    {
        await using RelayedNetwork own = new(nodes: 1), foreign = new(nodes: 1, definition => definition with { Name = "foreign" });
        await Task.WhenAll(own.Start(0), foreign.Start(0));
        await using var balancer = await Balancer.Start(own[0], foreign[0]);
        using var api = new ApiClient(Browser.At(foreign[0]));
        var shop = own.Files.Keys[0].Address;
        await using Browser till = await Browser.Open(390, 720), address = await Browser.Open(390, 720);
        await using var live = await Browser.Open(390, 720);
        await till.Page.GotoAsync($"{balancer.Address}till?address={own.Files.Keys[0].Letters()}");
        var request = await till.Charge("0.00000777", "");
        await address.Page.GotoAsync($"{balancer.Address}address/{shop}");
        await address.Shows(".balance", "Balance");
        await live.Page.GotoAsync($"{balancer.Address}");
        await Assertions.Expect(live.Page.Locator("#status")).ToHaveAttributeAsync("data-state", "live");

        await api.AwaitFinal(await api.Pay(foreign.Files.Keys[0], new Payee(shop, request.Amount!.Value, request.Reference)));
        balancer.IsAtOther = true;
        await own.Stop(0);   // which ends the streams
        foreach (var page in (Browser[])[till, address]) await page.Shows("#trouble", "another network");
        await till.Says("Scan to pay");
        await Assertions.Expect(address.Page.Locator("#page")).Not.ToContainTextAsync(request.Reference!);
        var streams = live.Requests.Count;
        await Eventually.True("the live view has read the other stream, and tries again", () => live.Requests.Count > streams + 1);
        await live.Says("Reconnecting", "#verdict-title");
    }

    /// <summary>nginx before two nodes. A file switches between them, so that a test decides which one answers.</summary>
    private sealed class Balancer(ProxyProcess nginx, DirectoryInfo folder) : IAsyncDisposable
    {
        public Uri Address => new($"http://127.0.0.1:{nginx.Address.Port}/");

        public bool IsAtOther
        {
            set
            {
                var path = Path.Combine(folder.FullName, "other");
                if (value) File.WriteAllText(path, "");
                else File.Delete(path);
            }
        }

        public static async Task<Balancer> Start(TestNode usual, TestNode other)
        {
            var folder = Directory.CreateTempSubdirectory("bloom-balancer-");
            return new Balancer(await ProxyProcess.Nginx(Browser.At(usual), $$"""
                server {
                    listen 80;
                    location / {
                        set $node {{usual.Ports.HttpEndpoint}};
                        if (-f {{folder.FullName}}/other) { set $node {{other.Ports.HttpEndpoint}}; }
                        proxy_pass http://$node;
                        proxy_set_header Host $host;
                    }
                }
                """, isOwnUser: true), folder);
        }

        public async ValueTask DisposeAsync()
        {
            await nginx.DisposeAsync();
            folder.Delete(recursive: true);
        }
    }
}
