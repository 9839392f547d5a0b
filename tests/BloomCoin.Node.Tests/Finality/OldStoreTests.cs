using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering;
using BloomCoin.Wallet;
using Npgsql;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>A sealer whose store has gone back in time notices that, and undoes nothing final (spec/finality 4).</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
[Collection(Waiting.First)]
public sealed class OldStoreTests
{
    private const int Forgetful = 0, Down = 1, Witness = 2;

    public enum PutBack
    {
        /// <summary>The folder is deleted, and the copy takes its place.</summary>
        AsNewFiles,

        /// <summary>The copy is written over the files.</summary>
        OverTheFiles,

        /// <summary>Nothing shows that time has gone back, so the operator says it.</summary>
        AsSnapshot,
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task A_sealer_that_starts_on_a_standby_that_lagged_waits_and_its_wait_makes_a_block_due()
    {
        await using var primary = PostgreSqlServer.Own();
        using var before = NodeStore.PostgreSql(await primary.CreateDatabase());
        await using var network = await StartThree(before);
        var (standby, database) = await PostgreSqlServer.StandbyOf(before.Database!);
        await using (standby)
        {
            await using (var source = NpgsqlDataSource.Create(database))
            await using (var promote = source.CreateCommand("SELECT pg_promote()"))
                Assert.Equal(true, await promote.ExecuteScalarAsync());   // it gets none of the following writes

            using var after = NodeStore.PostgreSql(database);
            await OfferRival(network, after, () => Task.CompletedTask, "is a copy, or has failed over");
            await Eventually.True("a block without a payment has ended the wait", () =>
                !network.ConditionsOf(Forgetful).Contains(ConditionKind.SealerWaits));
            await network.Stop(Down);
            await network.Pay(Forgetful, Witness);
            await network.Stop(Forgetful);
        }
    }

    [Theory]
    [InlineData(PutBack.AsNewFiles, "is a copy, or has failed over")]
    [InlineData(PutBack.OverTheFiles, "was restored")]
    [InlineData(PutBack.AsSnapshot, "was restored")]
    public async Task A_sealer_whose_data_folder_is_put_back_waits(PutBack how, string reason)
    {
        await using var network = await StartThree(null);
        var store = network.Stores[Forgetful];
        await network.Stop(Forgetful);
        var copy = Directory.GetFiles(store.Directory).ToDictionary(file => file, File.ReadAllBytes);
        await network.Start(Forgetful);

        await OfferRival(network, store, async () =>
        {
            var files = Directory.GetFiles(store.Directory);
            foreach (var file in how switch { PutBack.AsNewFiles => files, PutBack.AsSnapshot => files.Except(copy.Keys), _ => [] })
                File.Delete(file);
            foreach (var (file, bytes) in copy) await File.WriteAllBytesAsync(file, bytes);
            if (how != PutBack.AsSnapshot) return;
            var (code, line) = await ChildProcess.Run("BloomCoin.Node", ["--mark-restored", .. network.SettingsOf(Forgetful).Arguments]);
            Assert.True(code == 0 && line.Contains("as restored", StringComparison.Ordinal), line);
        }, reason);
    }

    [Fact]
    public async Task The_only_sealer_waits_after_a_restore_for_a_node_that_had_dialled_it()
    {
        const int Sealer = 0, Shop = 1;
        await using var network = new RelayedNetwork(nodes: 2, plain => plain with { Sealers = [plain.Sealers[Sealer]], Quorum = 1 });
        await network.Start(network.All);
        await network.Pay(network.All);
        var (store, backup) = (network.Stores[Sealer], Path.Combine(network.Stores[Shop].Directory, "sealer.backup"));
        await Eventually.True("a backup knows the shop", async () =>
        {
            File.Delete(backup);
            Assert.Equal(0, (await Bloom.Run(network[Sealer], "backup", backup)).Code);
            return (await File.ReadAllTextAsync(backup)).Contains(network.Files.Keys[Shop].Address.ToString(), StringComparison.Ordinal);
        });
        var (x, y) = network.Rivals();
        await network.Seal(Sealer, x);
        await network.AwaitFinal(network.All, x);

        await network.Stop(Shop);
        await network.Stop(Sealer);
        var (_, line) = await ChildProcess.Run("BloomCoin.Node", ["--restore", backup, .. network.SettingsOf(Sealer, store).Arguments]);
        Assert.Contains("until you run bloom resume", line, StringComparison.Ordinal);
        await network.Start(Sealer);
        await Eventually.True("it accepts the rival", () => network.Submit(Sealer, y));
        await network.AwaitReason(Sealer, "@127.0.0.1. Start all other nodes");
        var (code, refusal) = await Bloom.Run(network[Sealer], "resume", "--yes");
        Assert.Equal((1, true), (code, await network.IsSealingHeld(Sealer)));
        Assert.Matches(@"nothing has changed.* run bloom lost [0-9a-f]{16}@127\.0\.0\.1, and then", refusal);

        await network.Start(Shop);
        await network.AwaitFinal(network.All, x);
        await Bloom.Resume(network[Sealer]);
        await network.HealAndVerify();
    }

    [Fact]
    public async Task An_early_resume_does_not_overtake_a_running_node_whose_first_dials_fail()
    {
        const int Sealer = 0, Shop = 1;
        await using var network = new RelayedNetwork(nodes: 2, plain => plain with { Sealers = [plain.Sealers[Sealer]], Quorum = 1 });
        await network.Start(Sealer);
        await network.Pay(Sealer);
        await using var backup = SqliteBackup.Copy(network.Stores[Sealer].Directory).Database;
        await network.Start(Shop);
        var (x, y) = network.Rivals();
        await network.Seal(Sealer, x);
        await network.AwaitFinal(network.All, x);
        var link = network.Links.Single();
        link.RefusesUpTo = int.MaxValue;
        await network.Stop(Sealer);
        await SqliteBackup.Restore(network.Stores[Sealer].Directory, database => backup.CopyToAsync(database));
        await network.Start(Sealer);
        await Eventually.True("it accepts the rival", () => network.Submit(Sealer, y));

        link.RefusesUpTo = link.Dials + 3;
        using var api = new NodeApi(new Uri($"http://{network[Sealer].Ports.HttpEndpoint}/"), NodeProcess.Token, TimeProvider.System);
        Assert.True((await api.Post("resume", ReadOnlyMemory<byte>.Empty, ApiJson.Default.ResumedFacts, default)).Resumed);

        await network.AwaitFinal([Sealer], x, y);
        Assert.True(await network.IsFinal(Sealer, x));
        await network.HealAndVerify();
    }

    [Fact]
    public async Task An_emptied_sealer_whose_first_dials_fail_seals_no_old_height_again()
    {
        const int Shop = 0, Sealer = 1;
        await using var network = new RelayedNetwork(nodes: 2, plain => plain with { Sealers = [plain.Sealers[Sealer]], Quorum = 1 });
        await network.Start(network.All);
        var (x, y) = network.Rivals();
        await network.Seal(Sealer, x);
        await network.AwaitFinal(network.All, x);
        var tip = await network.TipOf(Shop);
        foreach (var command in (string[])["tip", "status"])
            Assert.Matches($@"final_height +{tip.Height}\s+final_hash +{tip.Hash}", (await Bloom.Run(network[Shop], command)).Line);

        await network.Stop(Sealer);
        foreach (var file in Directory.GetFiles(network.Stores[Sealer].Directory)) File.Delete(file);
        var link = network.Links.Single();
        link.RefusesUpTo = link.Dials + 2;
        await network.Start(Sealer);
        await network.Submit(Sealer, y);

        await network.AwaitFinal([Sealer], x, y);
        Assert.True(await network.IsFinal(Sealer, x));
        await Bloom.Resume(network[Sealer]);
        await network.HealAndVerify();
    }

    /// <summary>Starts three sealers, of which <see cref="Down"/> may seal the next block.</summary>
    private static async Task<RelayedNetwork> StartThree(NodeStore? ofForgetful)
    {
        var network = new RelayedNetwork(nodes: 3);
        try
        {
            network[Forgetful] = await HostedNode.Start(network.SettingsOf(Forgetful, ofForgetful));
            await network.Start(Down, Witness);
            do await network.Pay(network.All);
            while (await network.LastSealer() == Down);
            return network;
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Makes a payment final while one sealer is down. Then one that has voted for it comes back on an old store, and the two of them get
    /// a rival payment, for which they would be a quorum.
    /// </summary>
    private static async Task OfferRival(RelayedNetwork network, NodeStore old, Func<Task> goBack, string reason)
    {
        await network.Stop(Down);
        var (x, y) = network.Rivals();
        await network.Seal(Witness, x);
        await network.AwaitFinal([Forgetful, Witness], x);

        network.Divide();
        var ports = network[Forgetful].Ports;   // at other ports it would wait a minute for the silo that a standby still lists
        await network.Stop(Forgetful);
        await goBack();
        network[Forgetful] = await HostedNode.Start(network.SettingsOf(Forgetful, old), ports);
        await network.Start(Down);
        await Eventually.True("the sealer that was down accepts the rival", () => network.Submit(Down, y));
        network.Divide([Forgetful, Down]);   // only now, or the other's wait could make an empty block due before the rival arrives
        await network.AwaitBlock(Forgetful, y);
        await network.AwaitReason(Forgetful, reason);
        Assert.False(await network.IsFinal(Forgetful, y) || await network.IsFinal(Down, y));

        await network.HealAndVerify();
        await network.AwaitFinal(network.All, x);
    }
}
