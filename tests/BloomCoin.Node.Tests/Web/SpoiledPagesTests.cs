using System.Collections.Concurrent;
using System.Runtime.Versioning;
using BloomCoin.Keys;
using Microsoft.AspNetCore.Http;
using Microsoft.Playwright;
using Way = BloomCoin.Node.Tests.Web.Spoiler.Way;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The pages behind a proxy that spoils answers.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ShopNode>]
[Trait("Needs", "Browser")]
public sealed class SpoiledPagesTests(ShopNode shop) : IDisposable
{
    private static readonly Way[] Ways = Enum.GetValues<Way>();

    private readonly PrivateKey _guest = PrivateKey.Generate(), _owner = PrivateKey.Generate();

    public void Dispose()
    {
        _guest.Dispose();
        _owner.Dispose();
    }

    [Fact]
    public Task Whichever_answer_is_spoiled_a_sale_is_paid_once_and_both_pages_say_so() => Search(rounds: 1);

    [Fact]
    [Trait("Part", "Shipping")]   // 70 sales take more than a minute of processor time
    public Task Whichever_answer_is_spoiled_in_whichever_way_a_sale_is_paid_once_and_both_pages_say_so() => Search(Ways.Length);

    [Fact]
    public async Task A_failure_that_lasts_is_named_and_no_wrong_file_is_saved()
    {
        await shop.Pay(new Payee(_owner.Address, ShopNode.Coin, null));
        await using var till = await Open(_owner);
        var (browser, page) = (till.Browser, till.Browser.Page);
        SpoilAll("/till", Way.HalfBody);
        await till.Visit("till");
        await browser.Shows("#loading:visible", "reload the page");

        till.Proxy.Intercept = (context, _) => IsFor(context.Request, "/network") ? Results.Redirect("/lost").ExecuteAsync(context) : null;
        await till.Visit("till");
        await browser.Shows(".failure", "does not answer");   // the node's 404 for another path says nothing about this one
        SpoilAll("/network", Way.SignInPage);
        await till.Visit("till");
        await browser.Shows(".failure", "If you have to sign in");
        SpoilAll("/qr", Way.BadGateway);
        await page.GetByRole(AriaRole.Button, new() { Name = "Try again" }).ClickAsync();
        await page.Locator("#asked").FillAsync("1");
        await page.Locator("#charge").ClickAsync();
        await browser.Shows("#link", "The code has not arrived");
        SpoilAll("/history", Way.Forbidden);
        await page.ReloadAsync();
        await browser.Shows("#trouble:visible", "status 403");
        await browser.SaveBothSchemes("till-trouble");
        SpoilAll(".csv", Way.SignInPage);
        await browser.ReadCode();
        await Assertions.Expect(page.Locator("#trouble")).ToBeHiddenAsync();

        await till.Visit("wallet");
        await page.Locator("#table").ClickAsync();
        await browser.Shows("#table", "Not saved");
        var attempts = 0;
        till.Proxy.Intercept = Spoiler.Of(request => IsFor(request, ".csv") && ++attempts == 1 ? Way.HalfBody : null);
        Assert.Equal(await shop.Api.GetBytes($"addresses/{_owner.Address}/statement.csv"), await SaveTable());
        var tables = new Queue<string>(["first\r\n", "first\r\nsecond\r\nend\r\n"]);
        till.Proxy.Intercept = (context, _) =>
        {
            if (context.Request.Query["end"] != "true") return null;
            context.Response.Headers["Bloom-End"] = "end";
            return Results.Text(tables.Dequeue(), "text/csv").ExecuteAsync(context);
        };
        Assert.Equal("first\r\nsecond\r\n"u8.ToArray(), await SaveTable());

        async Task<byte[]> SaveTable()
        {
            var file = await page.RunAndWaitForDownloadAsync(() => page.Locator("#table").ClickAsync());
            return await File.ReadAllBytesAsync(await file.PathAsync());
        }

        void SpoilAll(string end, Way way) => till.Proxy.Intercept = Spoiler.Of(request => IsFor(request, end) ? way : null);
    }

    [Fact]
    public async Task A_page_waits_for_Retry_After_says_so_and_follows_a_redirect_only_to_its_own_host()
    {
        await using var till = await Open(_owner);
        await using var otherHost = await ReverseProxy.Start(Browser.At(shop.Node));
        var (asked, strayed) = (0, 0);
        otherHost.Intercept = (_, _) => Task.FromResult(++strayed);
        till.Proxy.Intercept = (context, _) =>
        {
            if (!IsFor(context.Request, "/network") || context.Request.QueryString.HasValue) return null;
            if (++asked > 1) return Results.Redirect(asked == 2 ? otherHost.Address.AbsoluteUri : "network?moved").ExecuteAsync(context);
            (context.Response.StatusCode, context.Response.Headers.RetryAfter) = (503, "60");
            return Task.CompletedTask;
        };
        await till.Visit("till");
        await till.Browser.Shows("#trouble", "(status 503). Trying again");
        await till.Browser.Page.EvaluateAsync("async () => { skip(5000); await fetch('api/v1/tip'); }");
        Assert.Equal(1, asked);

        await till.Browser.Page.EvaluateAsync("skip(90000)");
        await till.Until("$('#asked') && $('#trouble').hidden");
        Assert.Equal((3, 0), (asked, strayed));
    }

    [Fact]
    public async Task A_page_is_one_answer_and_loads_its_files_only_behind_a_proxy_that_forbids_scripts_inside_it()
    {
        await using var till = await Open(_owner);
        await till.Visit("till");
        await till.Browser.Charge("1", "");
        Assert.Equal(["/unbundled.js"],
            till.Browser.Requests.Select(url => url.AbsolutePath).Where(path => Path.GetExtension(path) is ".js" or ".css"));

        till.Proxy.Intercept = (_, answer) =>
        {
            answer.Headers.Add("Content-Security-Policy", "default-src 'self'");
            return null;
        };
        await till.Visit("till?strict");
        await till.Browser.Charge("1", "");
        await Assertions.Expect(till.Browser.Page.Locator(".code")).ToHaveCSSAsync("display", "block");
    }

    [Fact]
    public async Task Every_spelling_that_the_router_accepts_shows_its_page_or_says_what_is_wrong_also_below_a_path()
    {
        await using var proxy = await ReverseProxy.Start(Browser.At(shop.Node), "/bloom");
        await using var browser = await Browser.Open(390, 720);
        (string Path, string Selector, string Text)[] pages =
        [
            ("", "#status", "live"), ("/WALLET/", "h1", "Wallet"),
            ($"/%54ill?Address={_owner.Letters()}", "#charge", "Show the code"),
            ("/till?address=1&ADDRESS=2", ".failure", "more than one value"), ("/Search?Q=0", "h1", "Block 0"),
            ("/Block/%30/", "h1", "Block 0"), ("/block/raw", ".failure", "is neither"), ("/block/%E4", ".failure", "is neither"),
            ("/block/0%3F", ".failure", "is neither"), ("/tx/..%2Ftip", ".failure", "hexadecimal"),
        ];
        foreach (var (path, selector, text) in pages)
        {
            await browser.Page.GotoAsync($"{proxy.Address}bloom{path}");
            await browser.Shows(selector, text);
            Assert.Equal($"{proxy.Address}bloom/", await browser.Page.EvaluateAsync<string>("document.baseURI"));
        }
    }

    private static bool IsFor(HttpRequest request, string end) => request.Path.Value!.EndsWith(end, StringComparison.Ordinal);

    /// <summary>
    /// Each sale spoils the n-th answer to the till and to the phone, and each round does that in the next way. Nobody reloads, or presses
    /// a button twice.
    /// </summary>
    private async Task Search(int rounds)
    {
        await shop.Pay(new Payee(_guest.Address, 1000 * ShopNode.Coin, null));
        await using Device till = await Open(_owner), phone = await Open(_guest);
        var sales = 0;
        for (var round = 0; round < rounds; round++)
        {
            for (var n = 1; n == 1 || Math.Max(till.Answers, phone.Answers) >= n; n++)
            {
                var way = Ways[(n + round) % Ways.Length];
                await till.Visit($"till?sale={++sales}", n, way);
                await till.Until("$('#asked') && ($('#asked').value = '1', $('#charge').click(), true)");
                var link = await till.Until("$('.code')?.naturalWidth > 0 && $('#link').hash");
                await phone.Visit($"wallet?sale={sales}{link}", n, way);
                await phone.Until("$('#confirm:enabled') && ($('#confirm').click(), true)");
                var payerReads = await phone.Until("$('#receipt:not([hidden]), #retry') && $('h1').textContent");
                Assert.Equal((way, n, "You paid"), (way, n, payerReads));
                var tillSays = await till.Until("$('.verdict:not([data-tone=pending]) h1')?.textContent");
                Assert.Equal((way, n, "Paid", sales), (way, n, tillSays, (int)await shop.BalanceOf(_owner.Address)));
            }
        }

        Assert.True(sales >= 8 * rounds, $"only {sales} answers were spoiled");
    }

    private async Task<Device> Open(PrivateKey key)
    {
        var browser = await shop.OpenPhone(key, "/icon.svg");
        await browser.Page.AddInitScriptAsync(scriptPath: RepositoryFile.Path("tests", "BloomCoin.Node.Tests", "Web", "skippingClock.js"));
        return new Device(browser, await ReverseProxy.Start(Browser.At(shop.Node)));
    }

    /// <summary>A browser with a proxy of its own.</summary>
    private sealed class Device(Browser browser, ReverseProxy proxy) : IAsyncDisposable
    {
        private ConcurrentQueue<int> _skips = [];
        private int _answers;
        private string _spoiled = "nothing";

        public Browser Browser => browser;

        public ReverseProxy Proxy => proxy;

        /// <summary>The answers that the script of the page has asked for.</summary>
        public int Answers => _answers;

        public async Task Visit(string path) =>
            await browser.Page.GotoAsync($"{proxy.Address}{path}", new() { WaitUntil = WaitUntilState.Commit });

        public Task Visit(string path, int spoiledAnswer, Way way)
        {
            (_answers, _skips, _spoiled) = (0, [], "nothing");
            proxy.Intercept = Spoiler.Of(request =>
            {
                // The page itself has another referrer, and so have late requests of the one before it.
                if (request.Headers.Referer != $"{proxy.Address}{path.Split('#')[0]}") return null;
                if (Path.HasExtension(request.Path.Value)) return spoiledAnswer == 1 ? way : null;   // the page needs none of its files
                if (Interlocked.Increment(ref _answers) != spoiledAnswer) return null;
                (_spoiled, _skips) = ($"{request.Method} {request.Path} by {way}", new([way == Way.Silence ? 30 : 4, 4, 4, 4]));
                return way;
            });
            return Visit(path);
        }

        /// <summary>
        /// Waits until an expression has a value. After a spoiled answer it skips the page's pauses, but too few to use up the attempts
        /// of a request that is only slow.
        /// </summary>
        public async Task<string> Until(string expression)
        {
            var script = $$"""
                async milliseconds => {
                  const $ = selector => document.querySelector(selector);
                  skip(milliseconds);
                  for (let look = 0; look < 8; look++) {
                    const value = {{expression}};
                    if (value) return String(value);
                    await new Promise(resume => setTimeout(resume, 20));
                  }
                }
                """;
            string? value = null;
            await Eventually.Passes(async () =>
            {
                value = await browser.Page.EvaluateAsync<string?>(script, _skips.TryDequeue(out var seconds) ? 1000 * seconds : 0);
                Assert.True(value is not null, $"spoiled {_spoiled}: {expression}");
            });
            return value!;
        }

        public async ValueTask DisposeAsync()
        {
            await browser.DisposeAsync();
            await proxy.DisposeAsync();
        }
    }
}
