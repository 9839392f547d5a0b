using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using BloomCoin.Wallet;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Messaging;

namespace BloomCoin.Client.Tests.Silo;

/// <summary>A client never gives the answer of one network as that of another.</summary>
[Collection(TestSilo.Alone), Trait("Needs", "Time")]
public sealed class OneNetworkTests
{
    private readonly FakeNode _live = new(LinkedBlocks.Build(3, salt: 1), "live"), _test = new(LinkedBlocks.Build(5, salt: 2), "test");

    [Theory, InlineData(Registration.Plain, false), InlineData(Registration.Plain, true), InlineData(Registration.Shared, false)]
    public async Task The_start_fails_with_the_networks_and_addresses_of_mixed_gateways(Registration registration, bool namesNetwork)
    {
        await using var live = await TestSilo.Start(_live);
        await using var test = await TestSilo.Start(_test);
        await using var application = Application.Of(
            registration, [live.ClientPort, test.ClientPort], namesNetwork ? $"{_live.Best[0]}" : null);

        var refusal = await Assert.ThrowsAsync<NodeUnreachableException>(application.Start);
        Assert.Contains(Place(_test, test.ClientPort), refusal.Message);
        Assert.Contains(namesNetwork ? $"{_live.Best[0]}" : Place(_live, live.ClientPort), refusal.Message);
    }

    [Fact]
    public async Task A_background_client_that_was_registered_for_each_network_answers_nothing()
    {
        await using var live = await TestSilo.Start(_live);
        await using var test = await TestSilo.Start(_test);
        await using var application = Application.Of(Registration.Background, [live.ClientPort], adjust: services =>
            services.AddBloomCoinBackgroundClient(Settings($"Gateways=127.0.0.1:{test.ClientPort}")));
        await application.Start();

        await Eventually.True("the client has connected", () =>
            application.Services.GetRequiredService<SeparateConnection>().WhyUnconnected() is null);
        await AssertRefuses(application, Place(_live, live.ClientPort), Place(_test, test.ClientPort));
    }

    [Theory, InlineData(Registration.Plain), InlineData(Registration.Shared)]
    public async Task A_gateway_that_was_down_at_the_start_is_noticed_without_a_call(Registration registration)
    {
        var late = ReservedPorts.Take();
        await using var test = await TestSilo.Start(_test);
        await using var application = Application.Of(registration, [test.ClientPort, late]);
        await application.Start();
        Assert.Equal("test", (await application.Node.Chain.GetIdentity()).Network);

        await using var live = await TestSilo.Start(_live, clientPort: late);
        await AssertRefuses(application, Place(_live, late), Place(_test, test.ClientPort));
        await Assert.ThrowsAsync<NodeUnreachableException>(async () => await application.Node.FollowPayments(TestBlocks.Bob).FirstAsync());
    }

    // A name and a membership table are both lists that change.
    [Fact]
    public async Task A_list_that_leads_elsewhere_is_refused_until_it_is_right_again()
    {
        await using var live = await TestSilo.Start(_live);
        await using var test = await TestSilo.Start(_test);
        var list = new ChangingList { Port = live.ClientPort };
        await using var application = Application.Of(
            Registration.Plain, [], adjust: services => services.AddSingleton<IGatewayListProvider>(list));
        await application.Start();

        list.Port = test.ClientPort;
        await AssertRefuses(application, Place(_live, live.ClientPort), Place(_test, test.ClientPort));
        list.Port = live.ClientPort;
        await AssertServes(application, _live);
    }

    [Fact]
    public async Task A_network_that_replaces_another_at_one_address_gets_no_call_and_no_payment()
    {
        var (port, calls) = (ReservedPorts.Take(), new List<string>());
        await using var application = Application.Of(Registration.Plain, [port]);
        await using (await TestSilo.Start(_live, clientPort: port)) await application.Start();
        using var key = PrivateKey.Generate();
        using var wallet = application.Node.OpenWallet(key, new MemoryJournal());

        await using (await TestSilo.Start(_test, clientPort: port, adjust: silo => silo.AddIncomingGrainCallFilter(Record(calls))))
        {
            await AssertRefuses(application, Place(_live, port), Place(_test, port));
            var failure = await Assert.ThrowsAsync<NodeException>(() => wallet.Sign(new WalletOrder(new Payee(TestBlocks.Bob, 1))));
            Assert.Contains(Place(_test, port), failure.Message);
            lock (calls) Assert.Equal([nameof(IChainGrain.GetIdentity)], calls.Distinct());
        }

        // As after a reset of the devnet: other blocks on the same genesis block.
        var again = new FakeNode(LinkedBlocks.Build(1, salt: 1), "live");
        await using (await TestSilo.Start(again, clientPort: port)) await AssertServes(application, again);
    }

    [Theory, InlineData(Registration.Plain), InlineData(Registration.Shared), InlineData(Registration.Background)]
    public async Task A_client_that_expects_another_network_answers_nothing(Registration registration)
    {
        await using var test = await TestSilo.Start(_test);
        var expected = PaymentRequest.NetworkOf(_live.Best[0]);
        await using var application = Application.Of(registration, [test.ClientPort], expected);
        var reason = $"Bloom:Client:Network is {expected}, but the client has reached {Place(_test, test.ClientPort)}";
        if (registration != Registration.Background)
        {
            Assert.Equal(reason, (await Assert.ThrowsAsync<NodeUnreachableException>(application.Start)).Message);
            return;
        }

        await application.Start();
        await Eventually.Passes(async () => Assert.Equal(reason, (await application.CheckHealth()).Description));
        await Assert.ThrowsAsync<NodeUnreachableException>(() => application.Node.Peers.Disconnect("203.0.113.7"));
    }

    [Fact]
    public async Task Several_nodes_of_the_expected_network_serve_and_a_call_asks_nothing_more()
    {
        var calls = new List<string>();
        await using var one = await TestSilo.Start(_live, adjust: silo => silo.AddIncomingGrainCallFilter(Record(calls)));
        await using var two = await TestSilo.Start(_live, adjust: silo => silo.AddIncomingGrainCallFilter(Record(calls)));
        await using var application = Application.Of(
            Registration.Plain, [one.ClientPort, two.ClientPort], $"{_live.Best[0]}"[..9].ToUpperInvariant(),
            services => services.AddBloomCoinClient(Settings($"Network={_live.Best[0]}", $"Gateways=127.0.0.1:{one.ClientPort}")));
        await application.Start();

        for (var i = 0; i < 100; i++) Assert.Equal(_live.Best[^1], (await application.Node.Chain.GetTip()).Hash);

        // One for each connection, and a slow machine needs several attempts.
        lock (calls) Assert.InRange(calls.Count(call => call == nameof(IChainGrain.GetIdentity)), 1, 50);
    }

    [Fact]
    public async Task A_node_that_does_not_name_its_network_is_not_used()
    {
        await using var silo = await TestSilo.Start(_live, adjust: silo => silo.AddIncomingGrainCallFilter(call =>
            call.Grain is IChainGrain ? throw new StoreUnavailableException("the database is down") : call.Invoke()));
        await using var application = Application.Of(Registration.Background, [silo.ClientPort]);
        await application.Start();

        await Eventually.Passes(async () =>
            Assert.EndsWith("it has not named its network: the database is down", (await application.CheckHealth()).Description));
    }

    [Fact]
    public async Task An_application_uses_two_networks_through_two_hosts()
    {
        await using var live = await TestSilo.Start(_live);
        await using var test = await TestSilo.Start(_test);
        var builder = Host.CreateEmptyApplicationBuilder(new()
        {
            Args =
            [
                $"--Bloom:Client:Gateways=127.0.0.1:{live.ClientPort}", $"--Bloom:Client:Network={_live.Best[0]}",
                $"--Test:Bloom:Client:Gateways=127.0.0.1:{test.ClientPort}", $"--Test:Bloom:Client:Network={_test.Best[0]}",
            ],
        });
        var second = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddBloomCoinBackgroundClient(builder.Configuration).AddHealthChecks().AddBloomCoinNode();
        second.Services.AddBloomCoinBackgroundClient(builder.Configuration.GetSection("Test")).AddHealthChecks().AddBloomCoinNode();
        await using Application ofLive = new(builder.Build()), ofTest = new(second.Build());
        await Task.WhenAll(ofLive.Start(), ofTest.Start());

        await AssertServes(ofLive, _live);
        await AssertServes(ofTest, _test);
    }

    [Theory]
    [InlineData("Network=devnet", "Network=devnet", "Bloom:Client:Network is \"devnet\"; it must be")]
    [InlineData("Network=0123abc", "Token=a", "Bloom:Client:Network is \"0123abc\"; it must be")]
    [InlineData("Network=", "Token=a", "Bloom:Client:Network is \"\"; it must be")]
    [InlineData("Network=0123abcd", "Network=4567abcd", "is registered for the networks 0123abcd and 4567abcd")]
    [InlineData("ConnectionString=Host=a;Database=live", "ConnectionString=Host=a;Database=test", "live on a:5432 and database test")]
    public void Settings_that_do_not_name_one_network_are_refused(string first, string second, string fault)
    {
        using var services = new ServiceCollection()
            .AddBloomCoinBackgroundClient(Settings(first)).AddBloomCoinBackgroundClient(Settings(second)).BuildServiceProvider();
        var options = services.GetRequiredService<IOptions<BloomClientOptions>>();
        Assert.Contains(fault, Assert.Throws<OptionsValidationException>(() => options.Value).Message);
    }

    private static string Place(FakeNode node, int port) => $"{node.Network} ({node.Best[0]}) at 127.0.0.1:{port}";

    private static IConfiguration Settings(params string[] settings) =>
        new ConfigurationBuilder().AddCommandLine([.. settings.Select(setting => $"--Bloom:Client:{setting}")]).Build();

    private static IncomingGrainCallFilterDelegate Record(List<string> calls) => call =>
    {
        if (call.InterfaceMethod.DeclaringType!.Assembly != typeof(IChainGrain).Assembly) return call.Invoke();
        lock (calls) calls.Add(call.MethodName);
        return call.Invoke();
    };

    private static async Task AssertRefuses(Application application, params string[] places)
    {
        await Eventually.Passes(async () =>
        {
            var health = await application.CheckHealth();
            Assert.Equal(HealthStatus.Unhealthy, health.Status);
            Assert.All(places, place => Assert.Contains(place, health.Description));
        });
        var chain = application.Node.GetGrainFactory().GetGrain<IChainGrain>(0);
        foreach (var call in (Func<Task>[])[() => application.Node.Chain.GetTip(), chain.GetTip])
        {
            var refusal = await Assert.ThrowsAsync<NodeUnreachableException>(call);
            Assert.All(places, place => Assert.Contains(place, refusal.Message));
        }
    }

    private static async Task AssertServes(Application application, FakeNode node)
    {
        await Eventually.Passes(async () => Assert.Equal(HealthStatus.Healthy, (await application.CheckHealth()).Status));
        Assert.Equal(node.Best[^1], (await application.Node.Chain.GetTip()).Hash);
    }

    private sealed class ChangingList : IGatewayListProvider
    {
        public int Port { get; set; }

        public TimeSpan MaxStaleness => TimeSpan.FromMinutes(1);

        public bool IsUpdatable => true;

        public Task InitializeGatewayListProvider() => Task.CompletedTask;

        public Task<IList<Uri>> GetGateways() => Task.FromResult<IList<Uri>>([new IPEndPoint(IPAddress.Loopback, Port).ToGatewayUri()]);
    }
}
