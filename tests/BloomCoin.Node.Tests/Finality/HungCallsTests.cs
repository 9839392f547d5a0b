using System.Collections.Concurrent;
using System.Net;
using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Grains.Health;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>
/// Calls that never return, and never time out. Two sealers need each other, so each payment is sealed, relayed and voted on.
/// </summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time")]   // a key file is protected by its mode
[Collection(Waiting.Second)]
public sealed class HungCallsTests : IIncomingGrainCallFilter, IAsyncDisposable
{
    /// <summary>The methods that carry payments, blocks and votes, or that keep the miner running.</summary>
    private static readonly string[] Essential =
    [
        "IMempoolGrain.Submit", "IMempoolGrain.FindUnknown", "IMempoolGrain.Find", "IMempoolGrain.SelectForBlock",
        "IMempoolFeed.WaitForWork", "IMinerGrain.Mine", "IChainGrain.Append", "IChainGrain.Offer", "IFinalityGrain.AddVotes",
        "IGatewayService.OnTransactions", "IGatewayService.OnTip", "IGatewayService.OnVotes",
    ];

    private readonly RelayedNetwork _network = new(nodes: 2);
    private readonly ConcurrentDictionary<string, bool> _called = new(StringComparer.Ordinal);
    private volatile Hang? _hang;

    [Fact]
    public async Task Payments_become_final_while_all_methods_but_the_essential_ones_hang()
    {
        await Start();
        for (var payment = 0; payment < 3; payment++) await PayQuietly("nothing");
        using var all = _hang = new Hang(name => !Essential.Contains(name));
        for (var payment = 0; payment < 5; payment++) await PayQuietly("every optional method");
    }

    [Fact, Trait("Part", "Shipping")]
    public async Task Payments_become_final_while_any_method_but_the_essential_ones_hangs()
    {
        await Start();
        for (var payment = 0; payment < 3; payment++) await PayQuietly("nothing");
        Assert.Empty(Essential.Except(_called.Keys));

        // A method that nobody calls can hold nothing up.
        var tried = new HashSet<string>(Essential, StringComparer.Ordinal);
        while (_called.Keys.Order(StringComparer.Ordinal).FirstOrDefault(tried.Add) is { } method)
        {
            using var one = _hang = new Hang(name => name == method);
            await PayQuietly(method);
            if (one.IsHit) await PayQuietly(method);
        }

        Assert.Superset(new HashSet<string>(["IPhaseHeightGrain.ContributeOwn", "IMempoolGrain.OnTip"]), tried);
    }

    [Fact]
    public async Task A_payer_learns_of_finality_while_the_grains_hang_that_need_not_be_on_the_silo_of_the_chain()
    {
        await Start();
        string[] elsewhere =
            ["IChainSegment", "IPhaseHeight", "IPeerGrain", "IReputation", "IBanList", "IAddressBook", "IGatewayDirectory", "IConditions"];
        using var hang = _hang = new Hang(name => Array.Exists(elsewhere, grain => name.StartsWith(grain, StringComparison.Ordinal)));
        var paid = await VerbOutput.Facts(_network[0], "pay", _network.Files.KeyPath(0), $"{_network.Files.Keys[1].Address}", "0.001", "--wait");
        Assert.True(hang.IsHit && paid.ContainsKey("txid"));
    }

    [Fact]
    public async Task Only_a_blocked_thread_fails_the_liveness_check()
    {
        await Start();
        using var release = new ManualResetEventSlim();
        var chain = ((HostedNode)_network[0]).Services.GetRequiredService<IGrainFactory>().GetGrain<IChainGrain>(0);
        using var waits = _hang = new Hang(name => name != "IChainGrain.FindCondemned" || release.Wait(Eventually.Limit));
        try
        {
            chain.FindCondemned([]).Ignore();
            await Eventually.True("the silo is not live", async () => await _network[0].Health("live") == HttpStatusCode.ServiceUnavailable);
            Assert.Equal("chain", ((HostedNode)_network[0]).Services.GetRequiredService<DeadlockWatch>().Deadlocked);
            Assert.Equal(HttpStatusCode.OK, await _network[1].Health("live"));
        }
        finally
        {
            release.Set();
        }

        await Eventually.True("the silo is live", async () => await _network[0].Health("live") == HttpStatusCode.OK);
    }

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    async Task IIncomingGrainCallFilter.Invoke(IIncomingGrainCallContext context)
    {
        if (context.InterfaceMethod?.DeclaringType is { } type && type.FullName!.StartsWith("BloomCoin.", StringComparison.Ordinal))
        {
            var name = $"{type.Name}.{context.InterfaceMethod.Name}";
            _called[name] = true;
            if (_hang is { } hang) await hang.Pass(name);
        }

        await context.Invoke();
    }

    private async Task Start()
    {
        foreach (var node in _network.All)
        {
            _network[node] = await HostedNode.Start(_network.SettingsOf(node) with
            {
                Trust = "Trusted=",
                Services = services => services.AddSingleton<IIncomingGrainCallFilter>(this)
                    .Configure<SiloMessagingOptions>(options => options.ResponseTimeout = 2 * Eventually.Limit),
            });
        }

        await _network.Pay(_network.All);
    }

    /// <summary>Pays, and sees the result without a query, which might be the method that hangs.</summary>
    private async Task PayQuietly(string hung)
    {
        var (before, grains) = (FaultySealer.EndOf(_network[0]), ((HostedNode)_network[0]).Services.GetRequiredService<IGrainFactory>());
        await grains.GetGrain<IMempoolGrain>(0).Submit(TransactionBatch.Of([_network.Rivals().X.Bytes]), null);
        await Eventually.True($"a payment is final while {hung} hangs", () => _network.All.All(node =>
            FaultySealer.EndOf(_network[node]) is var end && end.Tip.Height - end.BlocksSincePayment is { } paid
            && paid > before.Tip.Height && paid <= end.FinalHeight));
    }

    private sealed class Hang(Predicate<string> hangs) : IDisposable
    {
        private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsHit { get; private set; }

        public Task Pass(string method)
        {
            if (_over.Task.IsCompleted || !hangs(method)) return Task.CompletedTask;
            IsHit = true;
            return _over.Task;
        }

        public void Dispose() => _over.SetResult();
    }
}
