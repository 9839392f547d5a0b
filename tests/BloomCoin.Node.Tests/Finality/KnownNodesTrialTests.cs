using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering.Protocol;
using BloomCoin.Testing.Peers;
using Microsoft.Data.Sqlite;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>An only sealer's operator works with <c>bloom</c> alone. All nodes have one IP address, which is not trusted.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time"), Trait("Part", "Shipping")]
public sealed class KnownNodesTrialTests : IAsyncDisposable
{
    private const int Sealer = 0, Standby = 1, Shop = 2, Kiosk = 3;
    private const string Host = "127.0.0.1";

    private readonly RelayedNetwork _network =
        new(nodes: 4, all => all with { Sealers = [all.Sealers[Sealer]], Quorum = 1, MinBlockTimeMs = 200 }) { Trust = "Trusted=" };

    private string BackupFile => Path.Combine(_network.Stores[Kiosk].Directory, "sealer.backup");

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task The_operator_prunes_the_list_loses_the_sealer_and_restores_it_by_the_status_without_a_loss()
    {
        await Start(Sealer);
        for (var batch = 0; batch < 10; batch++) await Visit(7);   // one address gets seven connections
        await AwaitStatus("The list of known nodes is full");
        var (names, payments) = (new Dictionary<string, int>(), new List<Transaction>());
        foreach (var node in _network.All[1..])
        {
            await Start(node);
            await Eventually.Passes(async () =>
                names.Add(Assert.Single(await List(), one => one.Connected && !names.ContainsKey(one.Name)).Name, node));
            payments.Add(await Pay(node));
        }

        Assert.Equal($"forgot 61 nodes at {Host}", await Run("forget", Host));
        Assert.EndsWith("3 known, 3 connected", await Run("nodes"), StringComparison.Ordinal);
        await Eventually.True("the list has room", async () => !(await Run("status")).Contains("is full", StringComparison.Ordinal));
        await Visit(2);
        await Run("backup", BackupFile);
        foreach (var shop in (int[])[Shop, Kiosk])
        {
            payments.Add(await Pay(shop));
            await _network.Stop(shop);
        }

        payments.Add(await LoseSealerAfterPaymentAt(Standby));
        var awaited = (await AwaitStatus("No answer from: ")).Split("No answer from: ")[1].Split(". Start")[0].Split(", ");
        Assert.Equal(5, awaited.Length);
        await Run(["lost", .. awaited.Except(names.Keys), "--yes"]);
        await _network.Stop(Sealer);   // the declarations stay
        await Start(Sealer);
        foreach (var name in awaited.Intersect(names.Keys).Reverse())
        {
            await AwaitStatus(name);
            await Start(names[name]);
        }

        await Bloom.Resume(_network[Sealer], Bloom.AllHaveAnswered);
        await _network.HealAndVerify();
        foreach (var payment in payments) await _network.AwaitFinal(_network.All, payment);
    }

    [Fact]
    public async Task A_shop_on_a_physical_copy_of_the_standby_is_named_and_does_not_answer_for_the_standby()
    {
        await Start(Sealer);
        foreach (var node in (int[])[Standby, Shop])
        {
            await Start(node);
            await Pay(node);
        }

        await Eventually.Passes(async () => Assert.Equal(2, (await List()).Count));
        await _network.Stop(Shop);
        await CopyId(from: Standby, to: Shop);
        await Start(Shop);
        Assert.Contains("--mark-restored", await AwaitStatus("2 running nodes have the node ID"), StringComparison.Ordinal);
        await Run("forget", Host);
        await Run("backup", BackupFile);
        await _network.Stop(Shop);

        var payment = await LoseSealerAfterPaymentAt(Standby);
        await Start(Shop);
        await Eventually.Passes(async () => Assert.True(Assert.Single(await List()) is { Connected: true, Awaited: true, Copies: 2 }));
        await AwaitStatus("each must answer");
        await Start(Standby);
        await Bloom.Resume(_network[Sealer], Bloom.AllHaveAnswered);
        await _network.Pay(Sealer, Standby, Shop);
        await _network.AwaitFinal([Sealer, Standby, Shop], payment);
    }

    /// <remarks>The sealer is a process, so that it can be killed. The others dial only the sealer.</remarks>
    private async Task Start(int node)
    {
        var settings = _network.SettingsOf(node);
        string[] omitted = ["KeyFile", "Connect:1", "Connect:2"];
        _network[node] = node == Sealer ? await NodeProcess.Start(settings) : await HostedNode.Start(
            settings with { More = [.. settings.More.Where(one => !omitted.Any(one.Contains))], RoundsPerSecond = null });
    }

    private async Task<Transaction> Pay(int node, Transaction? payment = null)
    {
        payment ??= _network.Rivals().X;
        await _network.Seal(node, payment);
        await _network.AwaitFinal([node], payment);
        return payment;
    }

    /// <summary>Returns a final payment that only a stopped node has. The restored sealer has accepted its rival.</summary>
    private async Task<Transaction> LoseSealerAfterPaymentAt(int node)
    {
        var (payment, rival) = _network.Rivals();
        await Pay(node, payment);
        await ((NodeProcess)_network[Sealer]).Kill();
        await Task.WhenAll(_network.Stop(Sealer), _network.Stop(node));
        var (code, line) = await ChildProcess.Run("BloomCoin.Node", ["--restore", BackupFile, .. _network.SettingsOf(Sealer).Arguments]);
        Assert.True(code == 0, line);
        await Start(Sealer);
        await Eventually.True("the sealer accepts the rival", () => _network.Submit(Sealer, rival));
        return payment;
    }

    /// <summary>Leaves a store as a snapshot of a volume does: with the ID of another node, and without a sign that it has moved.</summary>
    private async Task CopyId(int from, int to)
    {
        await using var database = SqliteFactory.Instance.CreateDataSource($"Data Source={PathOf(to)};Pooling=False");
        await using var copy = database.CreateCommand($"""
            ATTACH '{PathOf(from)}' AS other;
            UPDATE main.finality SET state = json_set(state, '$.IdSeed', (SELECT state ->> 'IdSeed' FROM other.finality))
            """);
        Assert.Equal(1, await copy.ExecuteNonQueryAsync());

        string PathOf(int node) => Path.Combine(_network.Stores[node].Directory, "chain.db");
    }

    /// <summary>Connects nodes with new IDs until the sealer has recorded them all, and ends them.</summary>
    private async Task Visit(int count)
    {
        using var end = new CancellationTokenSource();
        var keys = Enumerable.Range(0, count).Select(_ => PrivateKey.Generate()).ToList();
        var visits = Task.WhenAll(keys.Select(key => Visit(key, end.Token)));
        foreach (var isConnected in (bool[])[true, false])
        {
            await Eventually.Passes(async () => Assert.Equal(
                isConnected ? count : 0, (await List()).Count(node => node.Connected && keys.Exists(key => $"{key.Address}" == node.Id))));
            await end.CancelAsync();
        }

        await visits;
        keys.ForEach(key => key.Dispose());
    }

    /// <summary>Plays a node that has only the genesis block. It dials again if the sealer limits the handshakes of its address.</summary>
    private async Task Visit(PrivateKey id, CancellationToken end)
    {
        var network = ChainParameters.Sealed(_network.Files.Definition);
        var version = Wire.Version(
            services: NodeServices.Blocks | NodeServices.Votes | NodeServices.NodeId, genesisHash: network.GenesisHash.ToArray());
        using var pause = new PeriodicTimer(TimeSpan.FromSeconds(1));
        do
        {
            try
            {
                using var link = await Stranger.Connect(IPAddress.Loopback, _network[Sealer].Ports.Gateway, end);
                await link.Send(version, end);
                while (await link.Next(end) is { } message) await link.Send(Answer(message), end);
            }
            catch (Exception failure) when (failure is SocketException or OperationCanceledException)
            {
                // The loop decides whether to dial again.
            }
        }
        while (!end.IsCancellationRequested && await pause.WaitForNextTickAsync(CancellationToken.None));

        byte[] Answer(NodeMessage message) => message.Type switch
        {
            MessageType.Version => Wire.Verack(),
            MessageType.GetHeaders when GetHeadersMessage.TryRead(message.Payload, out var asked, out _) =>
                Wire.Headers(asked.StartHeight, []),
            MessageType.GetNodeId => Wire.Frame(
                new NodeIdMessage(0, id.Address, id.ProveNodeId(network.GenesisHash, new Hash256(message.Payload), 0).Signature.Span)),
            _ => [],
        };
    }

    private async Task<string> Run(params string[] arguments)
    {
        var (code, output) = await Bloom.Run(_network[Sealer], arguments);
        Assert.True(code == 0 || arguments is ["status"], output);
        return output;
    }

    private async Task<IReadOnlyList<KnownNodeFacts>> List() =>
        JsonSerializer.Deserialize(await Run("nodes", "--json"), ApiJson.Default.KnownNodesFacts)!.Nodes;

    private async Task<string> AwaitStatus(string text)
    {
        var status = "";
        await Eventually.Passes(async () => Assert.Contains(text, status = await Run("status"), StringComparison.Ordinal));
        return status;
    }
}
