using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;
using BloomCoin.Peering;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>Waits end by themselves where amendments, members, restores and hubs meet. No address is trusted, and nobody resumes.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class EndingWaitsTests
{
    private const int A = 0, B = 1, C = 2;

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_successor_that_was_off_gets_the_stop_block_from_the_retired_sealer_which_learns_no_later_one(bool hasExport)
    {
        await using var network = new RelayedNetwork(nodes: 2, all => Founded(all) with { Members = [all.Sealers[B]] });
        await Start(network, A);
        await network.Pay(A);
        await Run(network[A], "propose", "--remove", Key(network, A), "--add", Key(network, B), "--yes");
        var (stop, export) = (await network.TipOf(A), network.Files.Network + ".export");
        await File.WriteAllTextAsync(export, await Run(network[A], "export"), TestContext.Current.CancellationToken);

        await Start(network, B, settings => hasExport ? settings with { Network = export } : settings);
        await network.AwaitReason(B, $"last final block is {stop.Height}, ");
        await Bloom.GiveUpSilentNode(network[B]);   // the retired sealer, which is shut out
        await Bloom.Resume(network[B]);
        await network.Pay(B);

        await Eventually.True("the retired key is shut out", async () =>
            (await VerbOutput.Json(network[B], "peers")).GetProperty("total").GetInt32() == 0);
        Assert.Equal(stop.Hash, (await network.TipOf(A)).Hash);
    }

    [Theory, InlineData(true), InlineData(false), Trait("Part", "Shipping")]
    public async Task A_restored_sealer_waits_neither_for_a_removed_key_nor_for_its_address(bool wasSealer)
    {
        await using var network = new RelayedNetwork(nodes: 3, all => wasSealer
            ? all with { Quorum = 3, Members = [] }
            : all with { Sealers = [.. all.Sealers.Skip(1)], Members = [all.Sealers[A]] });
        foreach (var node in network.All) await Start(network, node);
        await network.Pay(network.All);
        await Eventually.True("C knows whose addresses it dials", async () => await network.CountKnownNodes(C) == 2);
        string[] removal = wasSealer ? ["--remove", Key(network, A), "--quorum", "2"] : ["--remove-member", Key(network, A)];
        await Amend(network, wasSealer ? network.All : [B, C], [.. removal, "--yes"]);
        await network.Pay(B, C);
        await network.Stop(A);

        await network.Stop(C);   // it dials both others
        await Restore(network, from: C, to: C);
        await Start(network, C);

        await network.Pay(B, C);
    }

    [Fact, Trait("Part", "Shipping")]
    public async Task Sealers_that_meet_only_at_a_keyless_hub_amend_their_network_and_end_the_wait_after_a_restore()
    {
        const int Hub = 0, Restored = 3;
        await using var network = new RelayedNetwork(nodes: 4, all => all with { Sealers = [.. all.Sealers.Skip(1)], Quorum = 2 });
        await Start(network, Hub, settings => Without(settings, "KeyFile") with { RoundsPerSecond = null });
        foreach (var node in network.All[1..]) await Start(network, node, DialOnlyHub);
        await Bloom.Resume(network[2], "is new to this database");
        await network.Pay(network.All);
        await Amend(network, [1, 2], ["--fee-rate", "2"]);
        await network.Pay(network.All);

        await network.Stop(Restored);
        await Restore(network, from: Restored, to: Restored);
        await Start(network, Restored, DialOnlyHub);
        await network.AwaitReason(Restored, "bloom resume");

        await Eventually.True("the wait ends without a payment", () => !network.ConditionsOf(Restored).Contains(ConditionKind.SealerWaits));

        static NodeSettings DialOnlyHub(NodeSettings settings) => Without(Without(settings, "Connect:1"), "Connect:2");
    }

    private static NetworkDefinition Founded(NetworkDefinition all) => all with { Sealers = [all.Sealers[A]], Quorum = 1 };

    private static string Key(RelayedNetwork network, int node) => network.Files.Keys[node].Address.ToString();

    private static NodeSettings Without(NodeSettings settings, string name) =>
        settings with { More = [.. settings.More.Where(setting => !setting.Contains(name, StringComparison.Ordinal))] };

    private static async Task Start(RelayedNetwork network, int node, Func<NodeSettings, NodeSettings>? change = null)
    {
        var settings = network.SettingsOf(node);
        settings = settings with { Trust = "Trusted=", More = [.. settings.More, "--Bloom:Http:Public=true"] };
        network[node] = await HostedNode.Start(change?.Invoke(settings) ?? settings);
    }

    private static async Task Restore(RelayedNetwork network, int from, int to)
    {
        await using var backup = SqliteBackup.Copy(network.Stores[from].Directory).Database;
        await SqliteBackup.Restore(network.Stores[to].Directory, database => backup.CopyToAsync(database));
    }

    /// <summary>Proposes a change at the first node, and approves it at the others.</summary>
    private static async Task Amend(RelayedNetwork network, int[] nodes, string[] change)
    {
        var id = (await Run(network[nodes[0]], ["propose", .. change])).Split("bloom network approve ")[1][..(2 * Hash256.Length)];
        foreach (var node in nodes[1..])
        {
            await Eventually.True("the proposal arrives", async () =>
                (await Run(network[node], "proposals")).Contains(id, StringComparison.Ordinal));
            await Run(network[node], ["approve", id, .. change.Intersect(["--yes"])]);
        }
    }

    private static async Task<string> Run(TestNode node, params string[] arguments)
    {
        var (code, text) = await Bloom.Run(node, ["network", .. arguments]);
        Assert.True(code == 0, text);
        return text;
    }
}
