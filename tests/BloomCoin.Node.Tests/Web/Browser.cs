using System.Collections.Concurrent;
using System.Runtime.Versioning;
using BloomCoin.Node.Tests.Processes;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Web;

/// <summary>A page in a headless Chromium, with cookies and storage of its own. Records its requests and console messages.</summary>
internal sealed class Browser : IAsyncDisposable
{
    private const string PathVariable = "BLOOM_TEST_CHROMIUM";

    /// <summary>The first one has no windows, which saves a quarter of the processor time.</summary>
    private static readonly string[] Places = ["/usr/bin/chromium-headless-shell", "/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome"];

    private static readonly string? Folder = Environment.GetEnvironmentVariable("BLOOM_SCREENSHOTS");

    /// <summary>How long to wait for an element or its content, in milliseconds. Playwright waits only 5 s by default, and a page may wait for several blocks.</summary>
    private const float Patience = 120_000;

    /// <summary>The Chromium of all tests. It ends with their process.</summary>
    private static readonly Lazy<Task<IBrowser>> Chromium = new(Launch);

    private readonly ConcurrentQueue<string> _complaints = new();
    private readonly ConcurrentQueue<Uri> _requests = new();

    static Browser() => Assertions.SetDefaultExpectTimeout(Patience);

    private Browser(IPage page)
    {
        Page = page;
        page.Console += (_, message) => { if (message.Type is "error" or "warning") _complaints.Enqueue($"{message.Type}: {message.Text} ({message.Location})"); };
        page.PageError += (_, error) => _complaints.Enqueue(error);
        page.Request += (_, request) => _requests.Enqueue(new Uri(request.Url));
    }

    public IPage Page { get; }

    /// <summary>The errors and warnings on its console.</summary>
    public IReadOnlyCollection<string> Complaints => _complaints;

    /// <summary>All requests.</summary>
    public IReadOnlyCollection<Uri> Requests => _requests;

    /// <summary>Opens an empty page.</summary>
    /// <param name="width">The width in CSS pixels.</param>
    /// <param name="height">The height in CSS pixels.</param>
    /// <param name="scheme">The colour scheme: light or dark.</param>
    /// <param name="token">The password for HTTP authentication.</param>
    public static async Task<Browser> Open(int width, int height, ColorScheme scheme = ColorScheme.Light, string? token = null)
    {
        Needs.RequireTrait("Browser");
        var page = await (await Chromium.Value).NewPageAsync(new()
        {
            ViewportSize = new() { Width = width, Height = height },
            ColorScheme = scheme,
            ReducedMotion = ReducedMotion.Reduce,   // without a graphics card, one endless animation keeps a processor busy
            HttpCredentials = token is null ? null : new() { Username = "operator", Password = token },
        });
        page.SetDefaultTimeout(Patience);
        return new Browser(page);
    }

    public static Uri At(TestNode node, string path = "/") => new($"http://127.0.0.1:{node.Ports.Http}{path}");

    /// <summary>Follows the link in a row of the list of blocks. Waits until that is a mined block, for the genesis block is empty.</summary>
    /// <remarks>Not with the mouse: a new block can move the link between the press and the release of its button.</remarks>
    public Task OpenBlock(int row) => Page.Locator("#blocks th a:not([href='block/0'])").Nth(row).DispatchEventAsync("click");

    /// <summary>Returns whether a canvas has a point of a colour, such as 0x6c5ce0, between two fractions of its width.</summary>
    /// <remarks>Reads a copy, because Chromium warns about a canvas that is read repeatedly.</remarks>
    public Task<bool> Paints(string canvas, int colour, double from = 0, double to = 1) => Page.EvaluateAsync<bool>(
        """
        ([id, colour, from, to]) => {
          const canvas = document.getElementById(id), { width, height } = canvas;
          const copy = new OffscreenCanvas(width, height).getContext("2d", { willReadFrequently: true });
          copy.drawImage(canvas, 0, 0);
          const { data } = copy.getImageData(from * width, 0, (to - from) * width, height);
          for (let i = 0; i < data.length; i += 4) if ((data[i] << 16 | data[i + 1] << 8 | data[i + 2]) === colour) return true;
          return false;
        }
        """,
        new object[] { canvas, colour, from, to });

    /// <summary>Asserts that the page fits a phone and that axe-core finds nothing, there in the dark scheme, and as the page is.</summary>
    public async Task AssertAccessible()
    {
        var size = Page.ViewportSize!;
        foreach (var (width, scheme) in ((int, ColorScheme)[])[(390, ColorScheme.Dark), (size.Width, ColorScheme.Light)])
        {
            await Page.SetViewportSizeAsync(width, size.Height);
            await Page.EmulateMediaAsync(new() { ColorScheme = scheme });
            Assert.InRange(await Page.EvaluateAsync<int>("document.documentElement.scrollWidth"), 0, width);
            Assert.Empty((await Page.RunAxe()).Violations.Select(one => $"{one.Id} at {width} px: {one.Nodes[0].Html}"));
        }
    }

    /// <summary>Saves a screenshot for docs/ like <see cref="Save"/>, once the page has data to show.</summary>
    public async Task SaveWhen(string name, Func<Task<bool>> isWorthSeeing, bool isWhole = true)
    {
        if (Folder is not null) await Eventually.True("the page has data", isWorthSeeing);
        await Save(name, isWhole: isWhole);
    }

    /// <summary>Saves a screenshot if BLOOM_SCREENSHOTS names the folder of those for docs/. The others are saved beside the tests.</summary>
    /// <param name="name">The name of the file, without its extension.</param>
    /// <param name="isForDocs">Whether docs/ has the picture.</param>
    /// <param name="isWhole">Whether to show the whole page, and not only what fits the screen.</param>
    public async Task Save(string name, bool isForDocs = true, bool isWhole = true)
    {
        if (Folder is null) return;
        var path = Path.Combine(isForDocs ? Folder : Path.Combine(AppContext.BaseDirectory, "screenshots"), name + ".png");
        await Page.ScreenshotAsync(new() { Path = path, FullPage = isWhole, Animations = ScreenshotAnimations.Disabled });
    }

    /// <summary>Saves what fits the screen like <see cref="Save"/>, and the same in the dark scheme beside the tests.</summary>
    public async Task SaveBothSchemes(string name, bool isForDocs = false)
    {
        if (Folder is null) return;
        await Save(name, isForDocs, isWhole: !isForDocs);
        await Page.EmulateMediaAsync(new() { ColorScheme = ColorScheme.Dark });
        await Save($"{name}-dark", isForDocs: false, isWhole: !isForDocs);
        await Page.EmulateMediaAsync(new() { ColorScheme = ColorScheme.Light });
    }

    /// <summary>Closes the page. The output of a failed test then says where the page was, and what it could not load.</summary>
    public async ValueTask DisposeAsync()
    {
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', _complaints.Prepend(Page.Url)));
        await Page.CloseAsync();
    }

    private static async Task<IBrowser> Launch()
    {
        var chromium = await Find();
        var playwright = await Playwright.CreateAsync();
        var (program, more) = OperatingSystem.IsLinux() && NetworkLab.Missing is null ? await HideLabs(chromium) : (chromium, []);
        return await playwright.Chromium.LaunchAsync(new()
        {
            ExecutablePath = program,
            Args =
            [
                "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
                "--disable-component-update", "--disable-sync", .. more,
            ],
        });
    }

    /// <summary>
    /// Chromium fails its requests with ERR_NETWORK_CHANGED whenever a <see cref="NetworkLab"/> gives this machine an address. So its main
    /// process, which watches the addresses, gets an empty network namespace. Its helpers, which make the connections, return to this one.
    /// </summary>
    [SupportedOSPlatform("linux")]
    private static async Task<(string Program, string[] Arguments)> HideLabs(string chromium)
    {
        var script = Path.Combine(AppContext.BaseDirectory, "chromium-without-network");
        await File.WriteAllTextAsync(script, $"#!/bin/sh\nexec unshare --net '{chromium}' \"$@\"\n");
        File.SetUnixFileMode(script, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return (script, [$"--utility-cmd-prefix=nsenter --net=/proc/{Environment.ProcessId}/ns/net"]);
    }

    private static async Task<string> Find()
    {
        if (Environment.GetEnvironmentVariable(PathVariable) is { Length: > 0 } named) return named;
        foreach (var place in Places.Where(File.Exists))
        {
            // Ubuntu's package has only a script that asks for a snap.
            await using var probe = ChildProcess.StartCommand("chromium", [place, "--version"]);
            if (await probe.Exit() == 0) return place;
        }

        throw Xunit.Sdk.SkipException.ForSkip(
            MissingTool.SkipReason($"no Chromium starts here; install Chromium or Chrome, or set {PathVariable} to the path of one"));
    }
}
