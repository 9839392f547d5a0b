using System.Runtime.Versioning;
using System.Security.Cryptography;
using BloomCoin.Chain;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>spec/members 3.3 on four real sealers and a member. The simulation checks the times.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time")]   // a key file is protected by its mode
[Trait("Part", "Shipping")]
public sealed class HoardingKeyTests
{
    private const int Member = 4, Hoarder = 5, Connections = 7;

    private static readonly int[] Real = [0, 1, 2, 3, Member];

    [Fact]
    public async Task Payments_become_final_while_a_fifth_sealer_announces_invented_ones_and_status_names_its_key()
    {
        await using var network = new RelayedNetwork(nodes: 6, all => all with
        {
            Sealers = [.. all.Sealers.Except([all.Sealers[Member]])],
            Members = [all.Sealers[Member]],
            Quorum = 4,
            MinBlockTimeMs = 200,
        })
        { Trust = "Trusted=" };
        await network.Start(Real);
        await network.Pay(Real);

        var (key, genesis) = (network.Files.Keys[Hoarder], ChainParameters.Sealed(network.Files.Definition).GenesisHash);
        using var leaving = new CancellationTokenSource();
        var hoarding = new List<Task>();
        foreach (var node in Real.SelectMany(node => Enumerable.Repeat(node, Connections)))
        {
            var peer = await Stranger.Prove(network[node].Ports.Gateway, key, genesis);
            for (var count = 0; count < Bounds.WantedPerTrusted / MempoolMessage.MaxCount; count++) await Invent(peer, leaving.Token);
            hoarding.Add(Hoard(peer, leaving.Token));
        }

        var named = network.AwaitReason(0, $"The key {key.Address} keeps announcing payments that it does not deliver");
        for (var round = 0; round < 3; round++)
        {
            await PayAt(network, Member, outputs: 1);
            await PayAt(network, Member, outputs: 60);   // too long to be pushed
            await PayAt(network, await LastSealer(network), outputs: 60);
        }

        await named;
        Assert.DoesNotContain(hoarding, connection => connection.IsCompleted);
        await leaving.CancelAsync();
        await Task.WhenAny(Task.WhenAll(hoarding));   // without their cancellation
    }

    private static Task Invent(Stranger peer, CancellationToken leaving) =>
        peer.Send(Wire.Inventory(RandomNumberGenerator.GetBytes(MempoolMessage.MaxCount * Hash256.Length)), leaving);

    /// <summary>Delivers nothing, and replaces the requests that have expired.</summary>
    private static async Task Hoard(Stranger peer, CancellationToken leaving)
    {
        using var connection = peer;
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(2), TimeProvider.System);
        var reading = peer.ReadToTheEnd(leaving);
        while (!reading.IsCompleted && await timer.WaitForNextTickAsync(leaving)) await Invent(peer, leaving);
    }

    /// <summary>Returns the node that may not seal the next block, so that it must pass a payment on.</summary>
    private static async Task<int> LastSealer(RelayedNetwork network)
    {
        var sealer = (await network.TipOf(0)).Sealer;
        return Array.Find(Real, node => network.Files.Keys[node].Address.ToString() == sealer);
    }

    private static async Task PayAt(RelayedNetwork network, int node, int outputs)
    {
        var (coin, payer) = (network.Rivals().X.Inputs[0], network.Files.Keys[0]);
        var payment = payer.Sign(Transaction.Create([coin], [.. Enumerable.Repeat(new TransactionOutput(10_000, payer.Address), outputs)]));
        var start = TimeProvider.System.GetTimestamp();
        await Eventually.True($"node {node} accepts the payment", () => network.Submit(node, payment));
        await network.AwaitFinal(Real, payment);
        Report.Line($"{payment.Bytes.Length} bytes at node {node}: final after {TimeProvider.System.GetElapsedTime(start)}");
    }
}
