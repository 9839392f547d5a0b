using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Documentation;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;
using BloomCoin.Web.Tests;
using Microsoft.AspNetCore.Http;

namespace BloomCoin.Node.Tests.Web;

/// <summary>One key pays at three real sealers, behind an nginx that rotates strictly and keeps a node that fails.</summary>
[Trait("Needs", "Time"), Trait("Needs", "Proxies"), Trait("Part", "Shipping"), UnsupportedOSPlatform("windows")]
public sealed class FaultyBalancerTests(ITestOutputHelper output)
{
    /// <summary>The orders of the two replicas. The browser pays one for each hundred, and at least two.</summary>
    private static readonly int Orders =
        int.Parse(Environment.GetEnvironmentVariable("BLOOM_TEST_ORDERS") ?? "40", CultureInfo.InvariantCulture);

    /// <summary>How long the last sealer is cut off, and then connected.</summary>
    private static readonly TimeSpan Phase = TimeSpan.FromSeconds(4);

    /// <summary>How long a replica runs before it is killed.</summary>
    private static readonly TimeSpan Life = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<string, bool> _requests = new(), _signed = new(), _lost = new();
    private int _answers, _posts;

    [Fact, NeedsLinux("nginx"), Trait("Needs", "Browser")]
    public async Task Two_replicas_and_a_browser_pay_each_order_once_although_answers_are_lost_and_submissions_repeated()
    {
        await using var network = await BalancedNetwork.Start("nginx", coins: 20);
        await using ReverseProxy first = await Relay(network, 0), second = await Relay(network, 1), last = await Relay(network, 2);
        await using var nginx = await Rotate([first.Address, second.Address, last.Address], "error timeout non_idempotent");
        var address = new Uri($"http://127.0.0.1:{nginx.Address.Port}");
        await using var phone = await Browser.Open(390, 720);
        await phone.Page.AddInitScriptAsync(
            $"localStorage['bloomcoin.key'] ??= {JsonSerializer.Serialize(await File.ReadAllTextAsync(network.PayerFile))}");
        Payee[] payees = [.. Enumerable.Range(1, Orders + Math.Max(2, Orders / 100)).Select(NewPayee)];

        using var end = new CancellationTokenSource();
        var (watch, cutting) = (Stopwatch.StartNew(), CutOffInTurns(network, end.Token));
        try
        {
            await Task.WhenAll(PayAsReplicas(), PayInBrowser());
        }
        finally
        {
            await end.CancelAsync();
            await cutting;
        }

        output.WriteLine($"{Orders} orders and {payees.Length - Orders} in the browser: {watch.Elapsed.TotalSeconds:0.0} s, "
            + $"{_lost.Count} of {_answers} answers lost, {_posts - _requests.Count} of {_requests.Count} POSTs repeated, "
            + $"{_signed.Count} transactions signed");
        Assert.True(_posts > _requests.Count, "nginx has repeated no POST");
        await AssertPaid(network, payees);

        async Task PayAsReplicas()
        {
            var lives = await Task.WhenAll(PayAsReplica(), PayAsReplica());
            output.WriteLine($"the replicas: {watch.Elapsed.TotalSeconds:0.0} s, in {lives[0]} and {lives[1]} lives");
        }

        // A replica pays every order. When it is killed, it keeps only which orders it has seen final.
        async Task<int> PayAsReplica()
        {
            var open = new ConcurrentDictionary<int, int>(Enumerable.Range(0, Orders).ToDictionary(number => number));
            var lives = 0;
            for (; !open.IsEmpty; lives++)
            {
                Assert.True(watch.Elapsed < Eventually.Limit * (1 + (Orders / 10)), $"{open.Count} orders do not end");
                using var kill = new CancellationTokenSource(Life, TimeProvider.System);
                using var node = new NodeApi(address, NodeProcess.Token, TimeProvider.System);
                using var wallet = new BloomWallet(node, network.Payer);
                var options = new ParallelOptions { MaxDegreeOfParallelism = 20, CancellationToken = kill.Token };
                var death = await Record.ExceptionAsync(() => Parallel.ForEachAsync(open.Keys.Order(), options, async (number, stop) =>
                {
                    await wallet.Pay($"order {number}", payees[number], stop);
                    open.TryRemove(number, out _);
                }));
                Assert.True(death is null or OperationCanceledException, $"{death}");
            }

            return lives;
        }

        async Task PayInBrowser()
        {
            foreach (var payee in payees[Orders..])
            {
                var url = $"{address}wallet?order={payee.Amount}#{new PaymentRequest(payee.Address) { Amount = payee.Amount }}";
                await phone.Page.GotoAsync(url);
                await phone.Confirm();
            }
        }
    }

    [Fact, NeedsLinux("nginx"), Trait("Needs", "Browser")]
    public async Task Two_browsers_pay_the_same_ten_requests_once()
    {
        await using var network = await BalancedNetwork.Start("nginx");
        await using ReverseProxy first = await Relay(network, 0), second = await Relay(network, 1), last = await Relay(network, 2);
        await using var nginx = await Rotate([first.Address, second.Address, last.Address], "error timeout non_idempotent");
        await using Browser phone = await Browser.Open(390, 720), laptop = await Browser.Open(1200, 800);
        Browser[] devices = [phone, laptop];
        using var guest = PrivateKey.Generate();
        using var api = new ApiClient(Browser.At(network.Sealers[0]), NodeProcess.Token);
        var gift = await api.Pay(network.Payer, [.. Enumerable.Repeat(new Payee(guest.Address, 1_000_000), 3)]);
        foreach (var sealer in network.Sealers.All)
        {
            using var node = new ApiClient(Browser.At(network.Sealers[sealer]), NodeProcess.Token);
            await Eventually.Passes(() => node.AwaitFinal(gift));
        }

        KeyFile.Create($"{network.PayerFile}.guest", guest);
        var key = JsonSerializer.Serialize(await File.ReadAllTextAsync($"{network.PayerFile}.guest"));
        foreach (var device in devices) await device.Page.AddInitScriptAsync($"localStorage['bloomcoin.key'] ??= {key}");
        Payee[] payees = [.. Enumerable.Range(1, 10).Select(NewPayee)];

        using var end = new CancellationTokenSource();
        var (watch, cutting) = (Stopwatch.StartNew(), CutOffInTurns(network, end.Token));
        try
        {
            foreach (var payee in payees)
            {
                var request = new PaymentRequest(payee.Address) { Amount = payee.Amount, Reference = "INV-1" };
                foreach (var device in devices)
                {
                    await device.Page.GotoAsync($"http://127.0.0.1:{nginx.Address.Port}/wallet?sale={payee.Amount}#{request}");
                    await device.Page.Locator("#confirm:enabled").WaitForAsync();
                }

                await Task.WhenAll(devices.Select(device => device.Page.EvaluateAsync("document.querySelector('#confirm')?.click()")));
                foreach (var device in devices) await device.Shows(".terminal h1", "You paid");
            }
        }
        finally
        {
            await end.CancelAsync();
            await cutting;
        }

        output.WriteLine($"{watch.Elapsed.TotalSeconds:0.0} s, {_lost.Count} of {_answers} answers lost, {_signed.Count} signed");
        await AssertPaid(network, payees);
    }

    [Theory, InlineData(false), InlineData(true), NeedsLinux("nginx"), Trait("Needs", "Python")]
    public async Task The_command_pays_in_every_rotation_while_a_sealer_is_cut_off_or_hangs(bool hangs)
    {
        await using var network = await BalancedNetwork.Start("nginx", coins: 1, isLastProcess: hangs);
        var (sealers, payees) = (network.Sealers, new List<Payee>());
        var process = (sealers[BalancedNetwork.Last] as NodeProcess)?.Process;
        if (process is null) sealers.Divide([0, 1]);
        else await process.Pause();
        try
        {
            // The last sealer then lists a coin that is spent.
            await Pay(sealers[0].Ports.HttpEndpoint, "at a current node");
            foreach (var start in sealers.All)
            {
                Uri[] nodes = [.. sealers.All.Select(number => Browser.At(sealers[(start + number) % sealers.All.Length]))];
                await using var nginx = await Rotate(nodes, "error timeout");
                await Pay(nginx.Address.Authority, $"beginning at sealer {start}");
                if (!hangs) await PayInPython(nginx.Address, $"pay.py, after sealer {start}");
            }
        }
        finally
        {
            if (process is not null) await process.Continue();
            sealers.Divide(sealers.All);
        }

        await AssertPaid(network, payees);

        async Task PayInPython(Uri node, string where)
        {
            var (watch, folder) = (Stopwatch.StartNew(), Path.GetDirectoryName(network.PayerFile)!);
            File.Copy(network.PayerFile, Path.Combine(folder, "my.key"), overwrite: true);
            payees.Add(NewPayee(payees.Count + 1));
            var (code, lines) = await PythonPayer.Run(node, folder, [where, $"{payees[^1].Address}", $"{payees[^1].Amount}"]);
            Assert.True(code == 0, lines);
            output.WriteLine($"{where}: {watch.Elapsed.TotalSeconds:0.0} s");
        }

        async Task Pay(string node, string where)
        {
            payees.Add(NewPayee(payees.Count + 1));
            var (watch, link) = (Stopwatch.StartNew(), new PaymentRequest(payees[^1].Address) { Amount = payees[^1].Amount });
            await using var bloom = ChildProcess.Start(
                "cli/bloom", ["--node", node, "pay", network.PayerFile, $"{link}", "--id", where, "--wait"],
                environment: [(NodeApi.TokenVariable, NodeProcess.Token)]);
            Assert.True(await bloom.Exit(within: 5 * Eventually.Limit) == 0, bloom.Everything);   // each request may have to time out
            output.WriteLine($"{where}: {watch.Elapsed.TotalSeconds:0.0} s");
        }
    }

    private static Payee NewPayee(int number)
    {
        using var key = PrivateKey.Generate();
        return new Payee(key.Address, 1000 + (ulong)number);
    }

    private static Task<ProxyProcess> Rotate(Uri[] nodes, string repeatsAfter) => ProxyProcess.Nginx(nodes[0], $$"""
        upstream nodes { {{string.Concat(nodes.Select(node => $"server {node.Authority} max_fails=0; "))}} }
        server {
            listen 80;
            location / {
                proxy_pass http://nodes;
                proxy_http_version 1.1;
                proxy_set_header Host $host;
                proxy_set_header X-Request-Id $request_id;
                proxy_next_upstream {{repeatsAfter}};
            }
        }
        """, isOwnUser: true);

    private static async Task CutOffInTurns(BalancedNetwork network, CancellationToken end)
    {
        for (var isCut = true; !end.IsCancellationRequested; isCut = !isCut)
        {
            network.Sealers.Divide(isCut ? [0, 1] : network.Sealers.All);
            await Task.Delay(Phase, TimeProvider.System, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        network.Sealers.Divide(network.Sealers.All);
    }

    /// <summary>Checks each payee at each sealer: on its chain, and with the payments that are pending there.</summary>
    private static async Task AssertPaid(BalancedNetwork network, IReadOnlyList<Payee> payees)
    {
        foreach (var sealer in network.Sealers.All)
        {
            using var api = new ApiClient(Browser.At(network.Sealers[sealer]), NodeProcess.Token);
            await Eventually.Passes(async () =>
            {
                foreach (var payee in payees)
                {
                    Assert.Equal(payee.Amount, (await api.Get($"addresses/{payee.Address}", ApiJson.Default.BalanceFacts)).Total);
                    var funds = await api.Get($"addresses/{payee.Address}/available", ApiJson.Default.AvailableFacts);
                    Assert.Equal(payee.Amount, funds.Available + funds.Waiting);
                }
            });
        }
    }

    private async Task<ReverseProxy> Relay(BalancedNetwork network, int sealer)
    {
        var relay = await ReverseProxy.Start(Browser.At(network.Sealers[sealer]));
        (relay.KeepsBodies, relay.Intercept) = (true, (context, _) => LoseEveryFifth(context));
        return relay;
    }

    /// <summary>Cuts the connection in place of every fifth answer, but at most once for a request, so that a page always loads.</summary>
    private Task? LoseEveryFifth(HttpContext context)
    {
        var id = context.Request.Headers["X-Request-Id"].ToString();
        if (context.Items[ReverseProxy.Body] is byte[] body)
        {
            Interlocked.Increment(ref _posts);
            _requests[id] = true;
            if (JsonElement.Parse(body).GetProperty("hex") is { ValueKind: JsonValueKind.String } hex) _signed[hex.GetString()!] = true;
        }

        if (Interlocked.Increment(ref _answers) % 5 != 0 || !_lost.TryAdd(id, true)) return null;
        context.Abort();
        return Task.CompletedTask;
    }
}
