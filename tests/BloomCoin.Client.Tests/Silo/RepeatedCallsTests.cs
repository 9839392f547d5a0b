using System.Net;
using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;
using BloomCoin.Client.Tests.Fakes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Client.Tests.Silo;

/// <summary>Which calls are retried when they are lost with a silo, against a real silo.</summary>
[Collection(TestSilo.Alone)]
[Trait("Needs", "Time")]
public sealed class RepeatedCallsTests
{
    private readonly FakeNode _node = new(LinkedBlocks.Build(1));

    [Fact]
    public async Task Every_lost_call_is_retried_except_those_that_are_not_idempotent()
    {
        await using var silo = await TestSilo.Start(_node);
        await using var connection = await silo.Connect();
        var node = connection.Node;
        await using var ofSilo = new ServiceCollection().AddSingleton(node.GetGrainFactory()).AddSingleton(TimeProvider.System)
            .AddBloomCoinSiloClient().BuildServiceProvider();
        var sealer = ofSilo.GetRequiredService<ISealerClient>();
        _node.Events.Add(new AddressUnbanned("203.0.113.7"));
        var transaction = TestBlocks.Spend(TestBlocks.Somewhere(1), 1, TestBlocks.Bob);
        var amendment = Proposing.Draft(_node.Best[0], _node.Best[0], new() { FeeRate = 1 }, DateTimeOffset.UnixEpoch);
        Func<Task>[] calls =
        [
            () => node.Chain.GetIdentity(), () => node.Chain.GetTip(), () => node.Chain.GetEnd(), () => node.Chain.GetHeaders(0, 1),
            () => node.Chain.Append(BlockBatch.Empty), () => node.Chain.GetBlocks([_node.Best[0]], 1),
            () => node.Chain.FindBlock(_node.Best[0]), () => node.Chain.GetBlockAt(0), () => node.Chain.ListBlocks(0, 1),
            () => node.Chain.FindBlockOf(transaction.Id), () => node.Chain.FindCommits(0), () => sealer.Resume(default),
            () => node.Chain.FindTransaction(transaction.Id), () => node.Chain.FindReceiptVotes(0),
            () => node.Chain.FindWhenFinal(transaction.Id, TimeSpan.Zero),
            () => node.Chain.GetAmendments(), () => node.Chain.Approve(amendment), () => sealer.DeclareLost("sealer:8333", default),
            () => sealer.DeclareAllLost("203.0.113.7", default), () => sealer.ListKnownNodes(default), () => sealer.FindFirstStart(default),
            () => sealer.PermitFirstStart(default, default),
            () => node.Ledger.GetBalance(TestBlocks.Bob), () => node.Ledger.GetUnspent(TestBlocks.Bob, null, 1), () => node.Ledger.GetSupply(),
            () => node.Ledger.GetAvailable(TestBlocks.Bob), () => node.Ledger.FindOutputs([]), () => node.Ledger.GetHistory(TestBlocks.Bob, null, 1), () => node.Ledger.ListPayments(0, 1, 1),
            () => node.Ledger.FindClaims(TestBlocks.Bob, []), () => node.Ledger.GetOrderFunds(TestBlocks.Bob, []),
            () => node.Transactions.Submit(TransactionBatch.Of([transaction.Bytes])),
            () => node.Mempool.List(1), () => node.Mempool.Find([transaction.Id], 1),
            () => node.Mempool.FindSpent([]), () => node.Mempool.FindContested([]), () => node.Mempool.FindPaying(TestBlocks.Bob), () => node.Phases.GetRound(), () => node.Phases.GetMerged(), () => node.Miners.GetState(0), () => node.Sync.GetStatus(), () => node.Addresses.List(0, 1),
            () => node.Peers.List(PeerOrder.Age, false, 1), () => node.Peers.GetState(new(IPAddress.Loopback, 1)), () => node.Silos.ListGateways(), () => node.Reputation.GetBans(0, 1),
            () => node.Peers.ListPage(PeerOrder.Age, false, 1, 1), () => node.Reputation.List(false, 0, 1),
            () => node.Reputation.Ban("203.0.113.7", TimeSpan.FromHours(1), "loud"),
            () => node.Events.GetPosition(), () => node.Events.Read(default(EventPosition)).FirstAsync().AsTask(),
        ];
        Func<Task>[] once =
        [
            () => node.Peers.Connect("203.0.113.7", 8333), () => node.Peers.Disconnect("203.0.113.7"),
            () => node.Reputation.Unban("203.0.113.7"), () => sealer.ForgetNodes("203.0.113.7", default),
        ];
        const int OfOrleans = 1;   // Silos.List calls a grain of Orleans
        var methods = Parts().Append(typeof(ISealerClient)).Sum(part => part.GetMethods().Length);
        Assert.Equal(methods, calls.Length + once.Length + OfOrleans);   // every method is listed above

        foreach (var call in calls)
        {
            _node.Failures.Enqueue(new SiloUnavailableException("gone"));
            var before = _node.Calls;
            await call();
            Assert.InRange(_node.Calls - before, 2, 3);
            Assert.Empty(_node.Failures);
        }

        foreach (var call in once)
        {
            _node.Failures.Enqueue(new SiloUnavailableException("gone"));
            var before = _node.Calls;
            var failure = await Assert.ThrowsAsync<NodeUnreachableException>(call);
            Assert.Equal(("the node did not answer and may have executed the call: gone", before + 1), (failure.Message, _node.Calls));
        }
    }

    /// <summary>The interfaces of the client.</summary>
    private static IEnumerable<Type> Parts() => typeof(IBloomClient).GetProperties(BindingFlags.Instance | BindingFlags.Public)
        .Select(part => part.PropertyType);
}
