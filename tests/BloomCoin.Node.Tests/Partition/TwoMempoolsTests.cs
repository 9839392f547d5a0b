using System.Collections.Concurrent;
using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Connection;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Cluster;
using BloomCoin.Node.Tests.Crash;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Relay;

namespace BloomCoin.Node.Tests.Partition;

/// <summary>
/// A single writer for the mempool (docs/internals/architecture.md), with separate hosts: the silo that hosts the mempool is separated from the other silos but not
/// from the database, or paused. Another silo takes over, and the first one continues until it learns of it. Meanwhile, clients of both spend the
/// same outputs. BLOOM_KILL_ROUNDS sets the number of rounds, up to fifty; by default there is one, and the silo is separated.
/// </summary>
[Collection(SiloCluster.OnSeparateHosts)]
[Trait("Needs", "Time"), Trait("Needs", "PostgreSQL"), Trait("Needs", "Namespaces")]
public sealed class TwoMempoolsTests : IAsyncDisposable
{
    /// <summary>The number of payments that the new mempool accepts before the paused silo resumes.</summary>
    private const int TakenMeanwhile = 10;

    /// <summary>The number of payments to the new mempool that may be unanswered at a time.</summary>
    private const int MostUnanswered = 20;

    private static readonly TimeSpan PayEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>A round spends some fifty coins, and the reference chain has 4000.</summary>
    private static readonly int Rounds = Math.Min(KillRounds.Or(1), 50);

    private readonly ConcurrentBag<(int Coin, Hash256 Txid)> _acknowledged = [];
    private int _coins;
    private NetworkLab? _lab;
    private PostgreSqlServer? _server;

    [Fact]
    public async Task No_acknowledged_payment_is_lost_and_no_output_is_spent_twice_while_two_silos_host_the_mempool()
    {
        if (NetworkLab.Missing is { } missing) Assert.Skip(missing);
        var lab = _lab = NetworkLab.Create();
        var db = lab.Add();
        _server = PostgreSqlServer.On(db.Address, db.Under);
        var database = await _server.CreateDatabase();
        string[] names = ["compute-1", "compute-2", "gateway-1"];
        var hosts = names.ToDictionary(name => name, _ => lab.Add());
        await using var cluster = await SiloCluster.Start(database, names.Select(name => Silo(name, database, hosts[name])));
        await using var connection = await Bloom.Connect(cluster["gateway-1"].Node);
        await Bloom.Import(connection.Node, ReferenceChain.File);

        for (var round = 0; round < Rounds; round++)
        {
            var holder = await Holder(cluster);
            var others = hosts.Where(host => host.Key != holder.Name).Select(host => host.Value).ToList();
            var (isPaused, before) = (round % 2 == 1, _acknowledged.Count);
            await using (var old = await GrainClient.Connect(holder.Node))
            {
                using var gone = new CancellationTokenSource();
                var paying = PayTwice(old, connection.Node, gone.Token);
                await Eventually.True("payments are acknowledged", () => _acknowledged.Count >= before + TakenMeanwhile);
                if (isPaused) await Pause(holder, connection.Node);
                else NetworkLab.CutOff(hosts[holder.Name], others);

                Assert.Equal(SiloEnd.ExitCode, await holder.Node.Process.Exit());   // it has learnt that it was declared dead
                await gone.CancelAsync();
                await paying;
            }

            if (!isPaused) NetworkLab.Reconnect(hosts[holder.Name], others);
            if (round < Rounds - 1) await holder.Start();
            Report.Line($"{holder.Name} {(isPaused ? "was paused" : "was isolated")}: {_acknowledged.Count - before} payments were acknowledged, {_coins} outputs are spent so far");
            await AllIsHeldOnce(cluster["gateway-1"]);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null) await _server.DisposeAsync();
        _lab?.Dispose();
    }

    private static ClusterSilo Silo(string name, string database, LabHost host) => new(
        name,
        database,
        store => new NodeSettings(store) { Under = host.Under, More = ["--Bloom:Gateway:MaxPeers=0"] },
        new NodePorts(8333, 8080, 11111, 30000) { Address = host.Address });

    private static async Task<ClusterSilo> Holder(SiloCluster cluster)
    {
        await using var client = await GrainClient.Connect(cluster["gateway-1"].Node);
        await client.Mempool.List(1);
        var address = (await client.Find(client.Mempool)).Endpoint.Address;
        return cluster.Silos.Single(silo => IPAddress.Parse(silo.Node.Ports.Address).Equals(address));
    }

    /// <summary>Pauses the silo's process until another silo hosts the mempool and accepts payments.</summary>
    private async Task Pause(ClusterSilo holder, IBloomClient other)
    {
        await holder.Node.Process.Pause();
        for (var taken = 0; taken < TakenMeanwhile; taken++) await Pay(Interlocked.Increment(ref _coins), half => Submit(other, half), fee: 1000);
        await holder.Node.Process.Continue();
    }

    /// <summary>Spends each output twice at the same time: through the silo that hosts the mempool and through another one.</summary>
    private async Task PayTwice(GrainClient old, IBloomClient other, CancellationToken gone)
    {
        List<Task> payments = [], unanswered = [];
        using var pace = new PeriodicTimer(PayEvery);
        while (!gone.IsCancellationRequested)
        {
            await pace.WaitForNextTickAsync(CancellationToken.None);
            unanswered.RemoveAll(payment => payment.IsCompleted);
            if (unanswered.Count >= MostUnanswered) continue;   // the outputs must last until a new mempool is active
            var coin = Interlocked.Increment(ref _coins);
            payments.Add(Pay(coin, async half => (await old.Submit(half).WaitAsync(gone))[0], fee: 1000));
            unanswered.Add(Pay(coin, half => Submit(other, half), fee: 2000));
        }

        await Task.WhenAll([.. payments, .. unanswered]);
    }

    private async Task Pay(int coin, Func<Transaction, Task<SubmitOutcome>> submit, ulong fee)
    {
        var payment = ReferenceOwners.Pay(coin, fee);
        try
        {
            if (await submit(payment) is SubmitOutcome.Accepted or SubmitOutcome.AlreadyHeld) _acknowledged.Add((coin, payment.Id));
        }
        catch (Exception exception) when (exception is OrleansException or TimeoutException or OperationCanceledException or NodeUnreachableException)
        {
            // Not acknowledged, but it may have been accepted.
        }
    }

    private static async Task<SubmitOutcome> Submit(IBloomClient node, Transaction payment) =>
        (await node.Transactions.Submit(TransactionBatch.Of([payment.Bytes]), CancellationToken.None)).Verdicts[0].Outcome;

    private async Task AllIsHeldOnce(ClusterSilo gateway)
    {
        const int Most = 5000;
        await using var client = await GrainClient.Connect(gateway.Node);
        var held = (await client.Mempool.GetInventory(Most)).Chunk(Hash256.Length).Select(id => new Hash256(id)).ToHashSet();
        var lost = _acknowledged.Where(payment => !held.Contains(payment.Txid)).ToList();
        var twice = _acknowledged.Distinct().GroupBy(payment => payment.Coin).Count(coin => coin.Count() > 1);
        Report.Line($"{_acknowledged.Count} payments acknowledged, {lost.Count} of them lost, {twice} outputs spent twice");
        Assert.Equal((0, 0), (lost.Count, twice));
    }
}
