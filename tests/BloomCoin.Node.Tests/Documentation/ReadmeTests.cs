using System.Globalization;
using System.Runtime.Versioning;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Web;
using Microsoft.Playwright;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>Follows the README from <c>./dev cluster</c> on, with the live view open. <c>PackageTests</c> runs its program.</summary>
[Collection(SiloCluster.OneAtATime), UnsupportedOSPlatform("windows")]
[Trait("Needs", "Browser"), Trait("Needs", "PostgreSQL"), Trait("Needs", "Curl")]
public sealed class ReadmeTests
{
    /// <summary>The README's number of peers, and the smaller one that leaves the processor to the other tests.</summary>
    private const string ReadmePeers = "3000", Peers = "600";

    private static readonly string Readme = File.ReadAllText(RepositoryFile.Path("README.md"));

    [Fact]
    public async Task The_cluster_gossips_scales_survives_a_kill_and_pays_and_the_live_view_shows_it()
    {
        await using var cluster = await LocalCluster.Start();
        await using var browser = await Browser.Open(1400, 900);
        var url = (await cluster.Script.Line("Live view:")).Split(' ')[^1];
        await browser.Page.GotoAsync(url);
        await ShowsGossip(browser.Page);
        await ScalesGateways(cluster, browser.Page);
        await browser.Save("cluster", isForDocs: false, isWhole: false);
        await FitsAPhone(url);
        await MovesGrains(cluster, browser.Page);
        await Pays(cluster);
        Assert.Matches(@"^payments: ([1-9]\d*) made, \1 final", Assert.Single(await cluster.Do("pay", "0")));

        Assert.Equal(["gateway-3 is removed"], await cluster.Do("remove", "gateway"));
        await cluster.Script.Line("gateway-3 has ended");
        Assert.Contains("gateway-1 stays", await cluster.Refuse("remove", "gateway-1"), StringComparison.Ordinal);
        Assert.Contains("name one of these", await cluster.Refuse("kill", "gateway-3"), StringComparison.Ordinal);
        Assert.Contains("from 0 to 10000", await cluster.Refuse("peers", "many"), StringComparison.Ordinal);
        Assert.Empty(browser.Complaints);

        cluster.Script.Kill();
        await Eventually.True("a killed script leaves no process", () => LocalCluster.ProcessesIn(cluster.Folder).Count == 0);
    }

    /// <summary>Runs in a network namespace, in which the default ports are free.</summary>
    [Fact, Trait("Needs", "Namespaces"), Trait("Part", "Shipping")]
    public async Task The_cluster_has_the_default_ports_and_Ctrl_C_leaves_no_process_although_its_pipe_is_closed()
    {
        Assert.SkipWhen(NetworkLab.Missing is not null, NetworkLab.Missing ?? "");
        const string Steps = """
            ip link set lo up
            exec 3< <(exec env --default-signal=INT bash "$1" up --Bloom:Network=devnet 2>&1)
            script=$!
            sed '/Ctrl+C stops all/q' <&3
            exec 3<&-
            dotnet "$2" tip || true
            kill -INT "$script"
            wait "$script"
            """;
        var folder = StoreFolder.Create("bloom-local-");
        folder.UnixFileMode |= UnixFileMode.OtherRead | UnixFileMode.OtherExecute;   // the server runs as the user postgres
        await using var steps = ChildProcess.StartCommand(
            "steps",
            [
                "unshare", "--net", "bash", "-ec", Steps, "steps", RepositoryFile.Path("deploy", "local", "cluster"),
                Path.Combine(AppContext.BaseDirectory, "cli", "bloom.dll"),
            ],
            environment: [("BLOOM_PROGRAM", NodeProcess.Program), ("BLOOM_CLUSTER_FOLDER", folder.FullName)]);

        Assert.Equal(0, await steps.Exit(within: 2 * Eventually.Limit));
        Assert.Contains(steps.Output, line => WordsOf(line) is ["gateway-1", "ready", "127.0.0.1:8333", "127.0.0.1:8080", "127.0.0.1:30000", _]);
        Assert.Contains(steps.Output, line => WordsOf(line) is ["height", _]);
        Assert.Empty(LocalCluster.ProcessesIn(folder.FullName));
        folder.Delete(recursive: true);
    }

    private static async Task ShowsGossip(IPage page)
    {
        await Assertions.Expect(page.Locator(".silo[data-state=up] > b")).ToHaveTextAsync(["gateway-1", "gateway-2", "compute-1", "compute-2"]);
        await Assertions.Expect(page.Locator(".sender b")).ToContainTextAsync(["sealer ", "sealer "]);
        await Assertions.Expect(page.Locator("#merged")).ToContainTextAsync("coherence of 3 contributors");
        await Assertions.Expect(page.Locator("#wires .merged")).Not.ToHaveCountAsync(0);
        await Assertions.Expect(page.Locator("#gateways [data-grain=PhaseMerge]")).Not.ToHaveCountAsync(0);
        await Assertions.Expect(page.Locator("#compute [data-grain=PhaseHeight]")).Not.ToHaveCountAsync(0);
        Assert.DoesNotContain("127.0.0.1", await page.Locator("#cluster").InnerTextAsync(), StringComparison.Ordinal);
    }

    private static async Task ScalesGateways(LocalCluster cluster, IPage page)
    {
        var commands = CommandsOf("Scale gateways");
        await cluster.Do([.. commands[0].Select(word => word == ReadmePeers ? Peers : word)]);
        await Assertions.Expect(page.Locator("#peers")).ToHaveTextAsync($"{int.Parse(Peers, CultureInfo.InvariantCulture) + 4}");
        await cluster.Do([.. commands[1].SkipLast(1), "1"]);   // each payment makes a block, and other tests need the processor
        await cluster.Do(commands[2]);
        await cluster.Script.Line("gateway-3 is ready");
        await Eventually.True("the new gateway has taken over peers", async () =>
            (await cluster.Do(commands[3])).Select(WordsOf).Single(row => row[0] == "gateway-3") is [.., var connections]
            && int.TryParse(connections, CultureInfo.InvariantCulture, out var count) && count >= 15);
        Assert.Equal(
            ["name", "compute-1", "compute-2", "gateway-1", "gateway-2", "gateway-3", "node-2", "node-3", "postgres", "payments:"],
            FirstWords(await cluster.Do(commands[3])));
        await Assertions.Expect(page.Locator("[data-silo=gateway-3] .count")).ToContainTextAsync(" peers");
        await Assertions.Expect(page.Locator("[data-silo=gateway-3] .bandwidth")).ToContainTextAsync(" of 20 MB/s");
        await Assertions.Expect(page.Locator("#compute [data-grain=Reputation]")).Not.ToHaveCountAsync(0);
        await Assertions.Expect(page.Locator("#wires .verified")).ToHaveCountAsync(3);
    }

    private static async Task FitsAPhone(string url)
    {
        await using var phone = await Browser.Open(390, 1200, ColorScheme.Dark);
        await phone.Page.GotoAsync(url);
        await Assertions.Expect(phone.Page.Locator(".silo[data-state=up]")).ToHaveCountAsync(5);
        await Assertions.Expect(phone.Page.Locator(".sender")).ToHaveCountAsync(2);
        Assert.Equal(390, await phone.Page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
        await phone.Save("cluster-phone", isForDocs: false, isWhole: false);
    }

    private static async Task MovesGrains(LocalCluster cluster, IPage page)
    {
        var commands = CommandsOf("Watch the dashboard");
        var dashboard = (await cluster.Script.Line("Orleans dashboard:")).Split(' ')[^1];

        // The node takes this process for a proxy, because other tests listen on ports.
        await using (var curl = ChildProcess.StartCommand("curl", ["curl", "--fail", "--silent", "--noproxy", "*", dashboard]))
            Assert.Contains("<html", (await curl.ExitAndLines()).Lines, StringComparison.Ordinal);

        await Assertions.Expect(page.Locator("[data-silo=compute-1] [data-grain=Chain]")).ToBeVisibleAsync();
        Assert.Equal(["compute-1 is killed"], await cluster.Do(commands[0]));
        await cluster.Script.Line("compute-1 has ended");
        await Assertions.Expect(page.Locator("[data-silo=compute-1]")).ToHaveAttributeAsync("data-state", "gone");
        await Assertions.Expect(page.Locator("[data-silo=compute-2] [data-grain=Chain]")).ToBeVisibleAsync();
        await cluster.Do(commands[1]);
        await Assertions.Expect(page.Locator("[data-silo=compute-1]")).ToHaveAttributeAsync("data-state", "up");
    }

    private static async Task Pays(LocalCluster cluster)
    {
        var commands = CommandsOf("Pay");
        var address = WordsOf((await Run(commands[0], ""))[0])[1];
        var paid = await Run(commands[1], address);
        Assert.Subset(FirstWords([.. paid, "..."]).ToHashSet(), FirstWords(OutputOf("Pay")).ToHashSet());
        Assert.Contains(paid, line => WordsOf(line) is ["final", "yes"]);

        async Task<string[]> Run(string[] command, string address)
        {
            var (code, output) = await Bloom.RunAt(cluster.HttpAddress("gateway-1"), token: null, [.. command.Select(word =>
                word == "ADDRESS" ? address
                : word.EndsWith(".key", StringComparison.Ordinal) ? Path.Combine(cluster.Folder, word.Replace("data/cluster/", "", StringComparison.Ordinal))
                : word)]);
            Assert.True(code == 0, output);
            return output.Split('\n');
        }
    }

    private static string SectionOf(string heading) => Readme.Split($"\n## {heading}\n")[1].Split("\n## ")[0];

    /// <summary>Returns the arguments of the commands under a heading, without <c>./dev</c> and its verb.</summary>
    private static string[][] CommandsOf(string heading) =>
        [.. CommandTests.CommandsOf(SectionOf(heading)).Select(command => CommandTests.WordsOf(command)[2..])];

    private static string[] OutputOf(string heading) => SectionOf(heading).Split("```text\n")[1].Split("\n```")[0].Split('\n');

    private static string[] WordsOf(string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static string[] FirstWords(IEnumerable<string> lines) => [.. lines.Select(line => WordsOf(line)[0])];
}
