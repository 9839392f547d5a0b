using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>Five real sealers with the quorum that bloom network new chooses, of which one key runs twice.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time"), Trait("Part", "Shipping")]
public sealed class DefaultQuorumTests
{
    private const int Original = 4, Twin = 5;

    [Fact]
    public async Task One_key_on_both_sides_of_a_partition_makes_no_two_conflicting_payments_final()
    {
        var quorum = await ReadDefaultQuorum();
        await using var network = new RelayedNetwork(6, plain => plain with { Sealers = [.. plain.Sealers.Take(5)], Quorum = quorum })
        {
            Trust = "Trusted=",
        };
        await network.Begin(0, 1, 2, 3);
        network.Divide([0, 1, Original], [2, 3, Twin]);
        await network.Start(Original);
        var twin = network.SettingsOf(Twin);
        var key = network.SettingsOf(Original).More.Single(setting => setting.Contains("Mining:KeyFile", StringComparison.Ordinal));
        network[Twin] = await HostedNode.Start(twin with { More = [.. twin.More, key] });
        var (x, y) = network.Rivals();

        // Each side has three of the five keys.
        await Task.WhenAll(network.Seal(0, x), network.Seal(3, y));
        await Task.WhenAll(network.AwaitReason(0, "No block has become final"), network.AwaitReason(3, "No block has become final"));
        Assert.Empty(await ListFinal());

        network.Divide([0, 1, 2, Original], [3, Twin]);
        await network.AwaitFinal([0, 1, 2, Original], x, y);
        Assert.Single(await ListFinal());

        await network.Stop(Twin);
        await network.Pay(0, 1, 2, Original);
        network.Divide([0, 1, 2, 3, Original]);
        await network.AwaitFinal([3], x, y);
        Assert.Single(await ListFinal());

        async Task<HashSet<Hash256>> ListFinal()
        {
            HashSet<Hash256> final = [];
            foreach (var (node, payment) in network.All.Where(network.IsRunning).SelectMany(node => new[] { (node, x), (node, y) }))
            {
                if (await network.IsFinal(node, payment)) final.Add(payment.Id);
            }

            return final;
        }
    }

    private static async Task<int> ReadDefaultQuorum()
    {
        var parent = Directory.CreateTempSubdirectory("bloom-quorum-");
        try
        {
            var folder = Path.Combine(parent.FullName, "five");
            Assert.Equal(0, (await Bloom.RunWithoutNode("network", "new", folder, "--sealers", "5")).Code);
            return NetworkDefinition.Parse(await File.ReadAllBytesAsync(Path.Combine(folder, "network.json"))).Quorum!.Value;
        }
        finally
        {
            parent.Delete(recursive: true);
        }
    }
}
