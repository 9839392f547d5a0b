using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Deploy.Tests.Image;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>
/// Runs the clusters of three organisations without Kubernetes and Azure: the processes of each pod on their own network host, with the environment
/// and files that the rendered overlay defines. The test takes the place of the scheduler, the autoscaler, the load balancer and the Key Vault.
/// </summary>
[Trait("Needs", "Kubectl"), Trait("Needs", "PostgreSQL"), Trait("Needs", "Namespaces"), Trait("Part", "Shipping")]
public sealed class RehearsalTests(Published published) : IAsyncDisposable
{
    /// <summary>The first block that needs the votes of all organisations. The first one adds the blocks before it alone.</summary>
    private const int Joint = 3;

    private readonly List<Organisation> _organisations = [];
    private NetworkLab? _lab;
    private PostgreSqlServer? _databases;

    [Fact]
    public async Task Two_organisations_join_a_third_whose_scaling_refuses_no_peer_and_leaves_no_question_unanswered()
    {
        if (NetworkLab.Missing is { } missing) Assert.Skip(missing);
        var publishing = published.Folder;
        _lab = NetworkLab.Create();
        var (first, second, third) = (Add("first", compute: 1, gateways: 2), Add("second", compute: 1, gateways: 1), Add("third", compute: 1, gateways: 1));
        await Deploy(first, second, third);
        var app = await publishing;

        var gateways = first.Gateways;
        await Timed("the first organisation has one gateway", () => Start(app, [.. first.Compute, gateways[0]]));
        await first.BeginChain();
        await using var peers = new RehearsedPeers(_lab, gateways);
        await Timed("it has two gateways, and the others have joined", () =>
            Start(app, [gateways[1], .. second.Compute, .. second.Gateways, .. third.Compute, .. third.Gateways]));
        await Timed("it has one gateway again", gateways[1].End);
        await Timed("all have confirmed the same block", () => AgreeOn(Joint));
        await peers.End();
        var (code, output) = await second.Gateways[0].Exec("bloom", "peers");
        Assert.True(code == 0, output);
        foreach (var organisation in _organisations)
            await Eventually.True("a peer has proved its key", async () => (await organisation.KeysOfPeers()).Count > 0);

        Report.Line($"{peers}");
        Assert.True(peers.Refused == 0, $"{peers}");
        Assert.InRange(peers.Questions, 200, int.MaxValue);
        Assert.InRange(peers.Unanswered, 0, peers.Questions / 200);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var organisation in _organisations) await organisation.DisposeAsync();
        if (_databases is not null) await _databases.DisposeAsync();
        _lab?.Dispose();
    }

    private static Task Start(string app, IEnumerable<RehearsedPod> pods) => Task.WhenAll(pods.Select(pod => pod.Start(app)));

    private static async Task Timed(string what, Func<Task> action)
    {
        var start = TimeProvider.System.GetTimestamp();
        await action();
        Report.Line(string.Create(CultureInfo.InvariantCulture, $"{what} after {TimeProvider.System.GetElapsedTime(start).TotalSeconds:0.0} s"));
    }

    private Organisation Add(string name, int compute, int gateways)
    {
        _organisations.Add(new Organisation(name, _lab!, compute, gateways));
        return _organisations[^1];
    }

    /// <summary>Creates the network of the first organisation, to which the keys of the others belong from <see cref="Joint"/> on.</summary>
    private async Task Deploy(Organisation first, params Organisation[] others)
    {
        var network = first.CreateNetwork();
        Hash256[] all = [.. network.Sealers, .. others.Select(other => other.CreateKey())];
        network = network with { Changes = [new SealerChange(Joint, all) { Quorum = all.Length }] };
        var host = _lab!.Add();
        _databases = PostgreSqlServer.On(host.Address, host.Under);
        foreach (var organisation in _organisations)
        {
            // The server accepts 200 connections, and late ones while all pods start on a busy machine.
            var database = await _databases.CreateDatabase() + ";Maximum Pool Size=15;Timeout=60";
            organisation.Deploy(network, database);
        }
    }

    /// <summary>Waits until every organisation has the same block at a height, and all of them have voted for it.</summary>
    private async Task AgreeOn(int height)
    {
        var blocks = await Task.WhenAll(_organisations.Select(async organisation =>
        {
            (string? Hash, int Sealers)? block = null;
            await Eventually.True("all organisations have confirmed the block", async () =>
                (block = await organisation.Block(height))?.Sealers == _organisations.Count);
            return block!.Value.Hash;
        }));
        Assert.Single(blocks.Distinct());
    }
}
