using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>A key moves to a standby and back, by the steps of recovery.md. No address is trusted, and nobody resumes.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
[Collection(Waiting.Second)]
public sealed partial class StandbyTests
{
    private const int First = 0;

    private static readonly HttpClient Http = new() { Timeout = Eventually.Limit };

    [Theory, InlineData(1, true), InlineData(2, true), InlineData(3, false), Trait("Part", "Shipping")]   // ProceduresTests simulates these
    public Task The_key_also_moves_on_private_and_larger_networks(int sealers, bool isPrivate) =>
        The_sealer_is_lost_the_standby_takes_over_and_the_key_returns_under_payments(sealers, isPrivate);

    [Theory, InlineData(1, false)]
    public async Task The_sealer_is_lost_the_standby_takes_over_and_the_key_returns_under_payments(int sealers, bool isPrivate)
    {
        await using var site = new Site(sealers, isPrivate);
        var (network, standby) = (site.Network, site.Standby);
        var lost = await NodeProcess.Start(site.SettingsOf(First, hasKey: true));
        network[First] = lost;
        for (var node = 1; node <= standby; node++) await site.Start(node, hasKey: node < standby);
        await network.Pay(site.Nodes);
        await site.AwaitRecord(standby);

        if (sealers > 1) site.BeginPayments();   // the only sealer could make a payment final that no other node gets
        await lost.Kill();
        await network.Stop(First);
        await site.Start(standby, hasKey: true);
        site.BeginPayments();
        await network.AwaitReason(standby, "may have forgotten");
        if (sealers < 3)
        {
            var name = await site.ReadAwaited(standby);
            Assert.Matches(@"^127\.0\.0\.1:\d+$", name);
            Assert.Equal(1, (await Bloom.Run(network[standby], "lost", "shop.example:8333", "--yes")).Code);
            Assert.Equal(0, (await Bloom.Run(network[standby], "lost", name, "--yes")).Code);
        }

        if (sealers == 1) await Bloom.Resume(network[standby]);
        await site.AwaitVoting(standby);
        await network.Pay(site.Nodes[1..]);
        if (sealers == 2) await site.RestoreSecond();

        await site.Start(First, hasKey: false);
        await network.Pay(site.Nodes);
        await site.AwaitRecord(First);
        await site.Start(standby, hasKey: false);
        await site.Start(First, hasKey: true);
        if (sealers == 1) await Bloom.Resume(network[First]);
        await site.AwaitVoting(First);

        if (sealers == 3) await network.Stop(1);   // so that the key's votes are needed
        await site.VerifyPayments([.. site.Nodes.Where(node => sealers < 3 || node != 1)]);
    }

    [Fact]
    public async Task A_sealer_that_returns_on_its_old_data_hears_the_standby_first()
    {
        await using var site = new Site(sealers: 1, isPrivate: false);
        var (network, standby) = (site.Network, site.Standby);
        await site.Start(First, hasKey: true);
        await site.Start(standby, hasKey: false);
        await network.Pay(site.Nodes);
        await site.AwaitRecord(First);
        await network.Stop(First);
        await site.Start(standby, hasKey: true);
        await Bloom.GiveUpSilentNode(network[standby]);
        await Bloom.Resume(network[standby]);
        var (x, y) = network.Rivals();
        await network.Seal(standby, x);
        await network.AwaitFinal([standby], x);
        await site.Start(standby, hasKey: false);

        network[First] = await HostedNode.Start(site.SettingsOf(First, hasKey: true));
        await network.Submit(First, y);

        await network.AwaitFinal([First], x, y);
        Assert.True(await network.IsFinal(First, x));
        await Bloom.Resume(network[First]);
        await site.VerifyPayments(site.Nodes);
    }

    [Fact]
    public async Task A_standby_that_keeps_its_member_key_proves_the_sealers_and_does_not_vote_beside_the_sealer()
    {
        await using var site = new Site(sealers: 1, isPrivate: true);
        var (network, standby) = (site.Network, site.Standby);
        await site.Start(First, hasKey: true);
        await site.Start(standby, hasKey: false);
        await network.Pay(site.Nodes);

        await site.Start(standby, hasKey: true);

        await network.AwaitReason(standby, "while another node is connected with the same key");
        using var answer = await Http.GetAsync(
            new Uri($"http://{network[standby].Ports.HttpEndpoint}/api/v1/blocks"), TestContext.Current.CancellationToken);
        Assert.Contains("sealer may lack blocks, and waits", answer.Headers.GetValues("Bloom-Behind-Reason").Single(), StringComparison.Ordinal);
        await network.AwaitReason(standby, "a node that had started earlier");
        await site.VerifyPayments(site.Nodes);
    }

    [GeneratedRegex("(It waits for|No answer from): (?<names>.*?)\\. Start", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Awaited { get; }

    /// <summary>Sealers and a standby, which dials them. The last key of the network is the first sealer's key as a member.</summary>
    private sealed class Site(int sealers, bool isPrivate) : IAsyncDisposable
    {
        private readonly CancellationTokenSource _end = new();
        private readonly Dictionary<int, NodePorts> _ports = [];
        private readonly List<Transaction> _accepted = [];
        private Task? _paying;

        public RelayedNetwork Network { get; } = new(sealers + 2, all => all with
        {
            Sealers = [.. all.Sealers.Take(sealers)],
            Quorum = NetworkDefinition.SmallestQuorum(sealers),
            Members = isPrivate ? [.. all.Sealers.Skip(sealers)] : null,
            MinBlockTimeMs = 200,
        });

        public int Standby => sealers;

        public int[] Nodes => Network.All[..^1];

        public NodeSettings SettingsOf(int node, bool hasKey)
        {
            var settings = Network.SettingsOf(node);
            List<string> more = [.. settings.More.Where(one => !one.Contains("KeyFile", StringComparison.Ordinal))];
            more.Add("--Bloom:Http:Public=true");
            if (hasKey) more.Add($"--Bloom:Mining:KeyFile={Network.Files.KeyPath(node == Standby ? First : node)}");
            if (isPrivate && (node == First || node == Standby))
                more.Add($"--Bloom:NodeKeyFile={Network.Files.KeyPath(node == First ? Standby + 1 : Standby)}");
            return settings with { Trust = "Trusted=", More = more, RoundsPerSecond = hasKey ? settings.RoundsPerSecond : null };
        }

        /// <summary>Starts or restarts a node. Once the first one has been a standby, it dials the other one.</summary>
        public async Task Start(int node, bool hasKey)
        {
            if (Network.IsRunning(node)) await Network.Stop(node);
            var settings = SettingsOf(node, hasKey);
            if (node == First && _ports.TryGetValue(Standby, out var other))
                settings = settings with { Connect = $"127.0.0.1:{other.Gateway}" };
            Network[node] = await HostedNode.Start(settings, node == Standby ? _ports.GetValueOrDefault(node) : null);
            _ports[node] = Network[node].Ports;
        }

        /// <summary>Waits until a node's database knows another node, where it records any.</summary>
        public Task AwaitRecord(int node) => Eventually.True($"node {node} has recorded a peer", async () =>
            sealers > 2 || await Network.CountKnownNodes(node) > 0);

        public Task AwaitVoting(int node) => Eventually.True($"node {node} votes", async () =>
            !await Network.IsSealingHeld(node) && !Network.ConditionsOf(node).Contains(ConditionKind.SealerWaits));

        /// <summary>The second sealer has known the standby by another key. With the lost address removed, it waits for nobody.</summary>
        public async Task RestoreSecond()
        {
            await Network.Stop(1);
            await using var backup = SqliteBackup.Copy(Network.Stores[1].Directory).Database;
            await SqliteBackup.Restore(Network.Stores[1].Directory, database => backup.CopyToAsync(database));
            var settings = SettingsOf(1, hasKey: true);
            Network[1] = await HostedNode.Start(
                settings with { More = [.. settings.More, $"--Bloom:Gateway:Connect:0=127.0.0.1:{_ports[Standby].Gateway}"] });
            await AwaitVoting(1);
            await Start(1, hasKey: true);
        }

        public async Task<string> ReadAwaited(int node)
        {
            await Network.AwaitReason(node, sealers == 1 ? "No answer from: " : "It waits for: ");
            var status = await FinalityJudge.Ask(Network[node], "status", ApiJson.Default.StatusFacts);
            return Awaited.Match(string.Concat(status!.Health!.Reasons)).Groups["names"].Value;
        }

        /// <summary>Offers a payment twice a second to a node that keeps its database: the second sealer, or else the standby.</summary>
        public void BeginPayments() => _paying ??= Task.Run(async () =>
        {
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(0.5));
            while (!_end.IsCancellationRequested && _accepted.Count < 400 && await timer.WaitForNextTickAsync(CancellationToken.None))
            {
                var (payment, _) = Network.Rivals();
                if (await Record.ExceptionAsync(async () => Assert.True(await Network.Submit(1, payment))) is null) _accepted.Add(payment);
            }
        });

        /// <summary>Each accepted payment and a new one must become final, and no node may have said anything false.</summary>
        public async Task VerifyPayments(int[] nodes)
        {
            await EndPayments();
            if (_paying is not null) Assert.NotEmpty(_accepted);
            await Network.Pay(nodes);
            foreach (var payment in _accepted) await Network.AwaitFinal(nodes, payment);
            foreach (var node in nodes) await Network.Judge.Verify(Network[node]);
        }

        public async ValueTask DisposeAsync()
        {
            await EndPayments();
            await Network.DisposeAsync();
            _end.Dispose();
        }

        private async Task EndPayments()
        {
            await _end.CancelAsync();
            await (_paying ?? Task.CompletedTask);
        }
    }
}
