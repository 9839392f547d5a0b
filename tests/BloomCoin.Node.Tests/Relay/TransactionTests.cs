using BloomCoin.Abstractions;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Relay;

/// <summary>The relay of a transaction between two nodes, one of which is killed.</summary>
[Trait("Needs", "Time")]
public sealed class TransactionTests
{
    [Fact]   // spec/wire-protocol 5: announcement, request and transfer; an acknowledged transaction survives kill -9, with PostgreSQL as in KilledSiloTests
    public async Task A_transaction_is_relayed_to_another_node_and_survives_a_kill()
    {
        using NodeStore firstStore = NodeStore.Sqlite(), secondStore = NodeStore.Sqlite();
        await using var first = await NodeProcess.Start(new NodeSettings(firstStore));
        var (code, line) = await Bloom.Run(first, "import", ReferenceChain.Path);
        Assert.True(code == 0, line);
        await using var second = await HostedNode.Start(new NodeSettings(secondStore, Connect: first.Ports.GatewayAddress));
        await Bloom.ReachTip(second, ReferenceChain.Tip);

        var parent = ReferenceOwners.Pay(0);
        var child = ReferenceOwners.Pay(parent);
        var foreign = ReferenceOwners.Pay(1);
        await using (var atFirst = await GrainClient.Connect(first))
        await using (var atSecond = await GrainClient.Connect(second))
        {
            var sent = TimeProvider.System.GetTimestamp();
            Assert.Equal([SubmitOutcome.Accepted, SubmitOutcome.Accepted], await atFirst.Submit(parent, child));
            await atSecond.Hold(parent, child);
            Report.Line($"at the other node after {TimeProvider.System.GetElapsedTime(sent).TotalMilliseconds:0} ms");
            Assert.Equal([SubmitOutcome.Accepted], await atSecond.Submit(foreign));
            await atFirst.Hold(parent, child, foreign);

            var last = ReferenceOwners.Pay(2);
            Assert.Equal([SubmitOutcome.Accepted], await atFirst.Submit(last));
            await first.Kill();
            await using var again = await HostedNode.Start(new NodeSettings(firstStore), first.Ports);
            await using var client = await GrainClient.Connect(again);
            await client.Hold(parent, child, foreign, last);

            // The second node reconnects and gets the missed transactions.
            await atSecond.Hold(parent, child, foreign, last);
        }
    }
}
