using System.Text.Json;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace BloomCoin.Node.Tests.Web;

/// <summary>The live view in a real browser, with the stream of scriptedFeed.js and a clock that only the test moves.</summary>
[Trait("Needs", "Browser")]
public sealed class ScriptedViewTests
{
    private const string Lists = "#blocks, #payments, #sealers";

    private static readonly string[] FirstScreen = ["#verdict", "#flow", "#oscillators", "#cluster"];

    [Theory, InlineData(1400, 900), InlineData(390, 844)]
    public async Task Each_state_has_its_own_text_and_only_the_need_for_an_operator_alarms(int width, int height)
    {
        await using var browser = await Open(width, height);
        var page = browser.Page;
        await Shows("starting", 5, "Loading", "Asking the node");
        await Expect(page.Locator("#bloom")).ToBeHiddenAsync();
        await Shows("starting", 6, "Slow", "No figures have arrived yet");
        await Shows("healthy", 6, "Healthy", "Payments are becoming final");
        var place = await Read(page, "document.getElementById('flow').offsetTop");
        await Expect(page.Locator("[data-silo=gateway-3] [data-grain=Peer]")).ToHaveTextAsync("Peer 123 (22 not connected)");
        await Shows("busy", 2, "Slow", "The processor is slow");
        await Shows("slow", 6, "Slow", "The figures are");
        await Shows("failover", 2, "Recovering", "compute-1 has left the cluster");
        Assert.Equal(place, await Read(page, "document.getElementById('flow').offsetTop"));
        await Shows("healed", 2, "Recovering", "just begun to work again");
        await Shows("healed", 30, "Healthy, but a silo is lost", "has lost compute-1, without a replacement");
        await Shows("alone", 2, "No gateway", "reaches no other node");
        await Shows("stalled", 2, "Needs an operator", "The next block is overdue");
        await Expect(page.Locator("#attention")).ToContainTextAsync("start one of e6babfe1");
        await Shows("unreachable", 2, "Reconnecting", "this page keeps trying");
        await Shows("unreachable", 90, "Needs an operator", "The figures are 1 min old");
        await Expect(page.Locator("#attention")).ToContainTextAsync("check that it runs");
        await Shows("healthy", 2, "Healthy", "Payments are becoming final");
        Assert.Empty(browser.Complaints);

        async Task Shows(string scene, int seconds, string title, string detail)
        {
            await Play(page, scene, seconds);
            await Expect(page.Locator("#verdict-title")).ToHaveTextAsync(title);
            await Expect(page.Locator("#verdict-detail")).ToContainTextAsync(detail);
            await Expect(page.GetByRole(AriaRole.Alert)).ToHaveCountAsync(title == "Needs an operator" ? 1 : 0);
            Assert.Equal(width, await page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
            await browser.SaveBothSchemes($"live-{width}-{scene}-{seconds}");
        }
    }

    [Fact]
    public async Task Without_compute_silos_the_box_does_not_blame_the_browser_and_the_bars_move_away_from_now()
    {
        await using var browser = await Open(390, 844);
        var page = browser.Page;
        await Play(page, "healthy", 6);
        Assert.InRange(await NewestBar(), 0.9, 1);
        await Play(page, "failover", 95);
        await Expect(page.Locator("#attention")).ToContainTextAsync("check that a compute silo and the database run");
        Assert.InRange(await NewestBar(), 0.2, 0.4);
        await browser.SaveBothSchemes("live-no-compute");

        // Only bars are painted between the two lowest lines of the scale.
        Task<double> NewestBar() => page.Locator("#rate-bars").EvaluateAsync<double>("""
            canvas => canvas.getContext("2d").getImageData(0, 0.6 * canvas.height, canvas.width, 1).data
              .findLastIndex(value => value > 0) / 4 / canvas.width
            """);
    }

    [Fact]
    public async Task On_a_phone_no_amount_of_a_block_is_cut_and_an_alarm_does_not_say_that_nothing_waits()
    {
        await using var browser = await Open(390, 844);
        await browser.Page.EvaluateAsync("feed.isIdle = true");
        await Play(browser.Page, "stalled", 2);
        await Expect(browser.Page.Locator("#verdict-detail")).ToHaveTextAsync("The red box says why.");
        Assert.Equal("[]", await Read(browser.Page, """
            [...document.querySelectorAll("#blocks .amount")]
              .filter(sum => sum.getBoundingClientRect().right > sum.closest("td").getBoundingClientRect().right).map(sum => sum.text)
            """));
        await browser.SaveBothSchemes("live-idle-alarm");
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_lost_silo_stays_in_the_picture_whatever_else_is_wrong_until_it_is_back(bool wasSeen)
    {
        await using var browser = await Open();
        var page = browser.Page;
        if (wasSeen) await Play(page, "healthy", 2);
        await page.EvaluateAsync("feed.hasLoss = true");
        foreach (var (scene, title) in ((string, string)[])[("stalled", "Needs an operator"), ("slow", "Slow")])
        {
            await Play(page, scene, 30);
            await Expect(page.Locator("#verdict-title")).ToHaveTextAsync(title);
            await Expect(page.Locator("#verdict-detail")).ToContainTextAsync("has lost compute-1");
            await Expect(page.Locator($"{(wasSeen ? "#compute" : "#lost")} [data-silo=compute-1]")).ToContainTextAsync("is lost");
        }

        await browser.Save($"live-lost-{wasSeen}", isForDocs: false);
        await page.EvaluateAsync("feed.hasLoss = false");
        await Play(page, "healthy", 2);
        await Expect(page.Locator("[data-silo=compute-1]")).ToHaveAttributeAsync("data-state", "up");
        await Expect(page.Locator("#verdict")).Not.ToContainTextAsync("lost");
        Assert.Empty(browser.Complaints);
    }

    [Fact]
    public async Task The_first_screen_has_the_health_the_payments_the_oscillators_and_the_cluster()
    {
        await using var browser = await Open();
        var page = browser.Page;
        await Play(page, "healthy", 6);

        foreach (var part in FirstScreen) await Expect(page.Locator(part)).ToBeInViewportAsync(new() { Ratio = 1 });
        await Expect(page.Locator("#block-rate, #rate, #median, #slowest")).ToHaveTextAsync(["5 a second", "20", "270 ms", "690 ms"]);
        await Expect(page.Locator("#block-lines")).ToBeHiddenAsync();
        await Expect(page.Locator(".sender b").Last).ToHaveTextAsync("sealer e6babfe1");
        await Expect(page.Locator("#sealers th").Nth(1)).ToHaveTextAsync("e6babfe1");
    }

    [Fact]
    public async Task A_slow_network_shows_each_block_at_once_and_in_the_chart()
    {
        await using var browser = await Open();
        var page = browser.Page;
        await page.EvaluateAsync("Object.assign(feed, { blocksPerSecond: 0.25, paymentsPerSecond: 0.05 })");
        await Play(page, "healthy", 1);
        for (var block = 1; block <= 3; block++)
        {
            await Play(page, "healthy", 4);
            await Expect(page.Locator("#blocks th").First).ToHaveTextAsync($"1,00{block}");
        }

        await Expect(page.Locator("#block-rate")).ToHaveTextAsync("every 4 s");
        await Expect(page.Locator("#block-lines")).ToBeVisibleAsync();
        await Expect(page.Locator("#chain .renewal")).ToBeEmptyAsync();
        await Eventually.Passes(() => Assert.Contains(browser.Requests, url => url.Segments[^1] == "raw"));
    }

    [Theory, InlineData(1400), InlineData(390)]
    public async Task Lists_keep_their_size_and_hold_still_under_the_pointer_and_the_focus(int width)
    {
        await using var browser = await Open(width);
        var page = browser.Page;
        await Play(page, "healthy", 2);
        foreach (var list in Lists.Split(", "))
        {
            var links = $"[...document.querySelectorAll('{list} a')].map(link => link.href)";
            var size = $"[...document.querySelector('{list}').children].map(row => row.offsetHeight)";
            var (before, heights) = (await Read(page, links), await Read(page, size));
            Assert.Single(JsonSerializer.Deserialize<int[]>(heights)!.Distinct());   // pending or not, with a reference or without

            await page.Locator(list).EvaluateAsync("list => list.scrollIntoView()");
            var box = (await page.Locator(list).BoundingBoxAsync())!;
            await page.Mouse.MoveAsync(box.X + 5, box.Y + 5);
            await Expect(page.Locator($"section:has({list}) .renewal")).ToHaveTextAsync("paused");
            await Skip(page, 10);
            Assert.Equal(before, await Read(page, links));

            await page.Keyboard.PressAsync("Shift");   // so that the focus counts as the keyboard's
            await page.Locator($"{list} a").First.FocusAsync();
            await page.Mouse.MoveAsync(0, 0);
            await Skip(page, 10);
            Assert.Equal(before, await Read(page, links));

            await page.Locator($"{list} a").First.BlurAsync();
            await Skip(page, 10);
            await Expect(page.Locator($"section:has({list}) .renewal")).ToHaveTextAsync("renewed every 5 s");
            Assert.NotEqual(before, await Read(page, links));
            Assert.Equal(heights, await Read(page, size));
        }
    }

    [Fact]
    public async Task After_an_hour_of_fast_blocks_the_page_is_as_large_as_after_a_minute_and_has_asked_the_node_nothing()
    {
        await using var browser = await Open();
        var page = browser.Page;
        var chromium = await page.Context.NewCDPSessionAsync(page);
        await Play(page, "healthy", 2);
        var (minute, requests) = (await After(minutes: 1), browser.Requests.Count);
        var hour = await After(minutes: 59);

        Report.Line($"elements, nodes in memory and bytes of the heap: {minute} after a minute, {hour} after an hour");
        Assert.InRange(await page.EvaluateAsync<int>("+document.querySelector('#blocks tr').dataset.height"), 18_700, 19_100);
        Assert.InRange(hour.Elements - minute.Elements, -4, 4);   // a payment may have a reference
        Assert.InRange(hour.Nodes, 0, minute.Nodes + 100);
        Assert.InRange(hour.Bytes, 0, minute.Bytes + 1_500_000);   // compiled code grows at first
        Assert.Equal(requests, browser.Requests.Count);
        Assert.Empty(browser.Complaints);

        async Task<(int Elements, int Nodes, double Bytes)> After(int minutes)
        {
            for (var step = 0; step < minutes; step++) await Skip(page, 60);
            var elements = await page.EvaluateAsync<int>("document.body.offsetHeight && document.querySelectorAll('*').length");
            await chromium.SendAsync("HeapProfiler.collectGarbage");
            return (
                elements,
                (await chromium.SendAsync("Memory.getDOMCounters"))!.Value.GetProperty("nodes").GetInt32(),
                (await chromium.SendAsync("Runtime.getHeapUsage"))!.Value.GetProperty("usedSize").GetDouble());
        }
    }

    /// <summary>Opens the page from the sources. The browser answers every request itself.</summary>
    private static async Task<Browser> Open(int width = 1400, int height = 900)
    {
        var browser = await Browser.Open(width, height);
        var (page, start) = (browser.Page, new DateTime(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc));
        await page.Clock.InstallAsync(new() { TimeDate = start });
        await page.Clock.PauseAtAsync(start.AddHours(1));
        await page.AddInitScriptAsync(scriptPath: RepositoryFile.Path("tests", "BloomCoin.Node.Tests", "Web", "scriptedFeed.js"));
        await page.RouteAsync("**/*", route => route.FulfillAsync(route.Request.Url.Split('/')[^1] switch
        {
            "coherence" => new() { Body = """{"critical":0.866,"samples":[]}""" },
            "raw" => new() { BodyBytes = new byte[200], ContentType = "application/octet-stream" },
            var name => new() { Path = RepositoryFile.Path("src", "BloomCoin.Web", "Page", name is "" ? "index.html" : name) },
        }));
        await page.GotoAsync("http://node.invalid/");
        await Expect(page.Locator("#home")).ToBeVisibleAsync();
        return browser;
    }

    private static async Task Play(IPage page, string scene, int seconds)
    {
        await page.EvaluateAsync("scene => { feed.scene = scene; }", scene);
        await page.Clock.RunForAsync(1000L * seconds);
    }

    /// <summary>Sends the states, blocks and payments of some seconds at once. Each timer of the page runs only once.</summary>
    private static Task Skip(IPage page, int seconds) => page.Clock.FastForwardAsync(1000L * seconds);

    private static Task<string> Read(IPage page, string expression) => page.EvaluateAsync<string>($"JSON.stringify({expression})");
}
