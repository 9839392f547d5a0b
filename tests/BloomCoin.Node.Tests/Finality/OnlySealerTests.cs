using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Data.Sqlite;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>
/// An only sealer whose data may be old makes no second payment of a coin final (spec/finality 4.4). <see cref="EmptyStoreTests"/> has the
/// sealer without data.
/// </summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
[Collection(Waiting.Second)]
public sealed class OnlySealerTests : IAsyncDisposable
{
    private const int Other = 0, Sealer = 1;   // the sealer has the other node in Bloom:Gateway:Connect

    private const string NamesLoss = @"it is the only sealer\. Its last final block is \d+, of 20.*Going on loses";

    private readonly RelayedNetwork _network = new(nodes: 2, all => all with { Sealers = [all.Sealers[Sealer]], Quorum = 1 });

    private string Folder => _network.Stores[Sealer].Directory;

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task A_restored_sealer_waits_although_its_backup_knows_no_node()
    {
        await StartAlone();
        await _network.Pay(Sealer);
        await using var backup = SqliteBackup.Copy(Folder).Database;
        await StartDialling();
        var (x, y) = await PayEverywhereAndStop();

        await SqliteBackup.Restore(Folder, database => backup.CopyToAsync(database));
        await StartAlone();
        await _network.AwaitReason(Sealer, Bloom.AllHaveAnswered);
        await _network.AwaitWaitBeside(Sealer, y, $"was restored.*{NamesLoss}.* run bloom resume");
        var (code, question) = await Bloom.RunAndType(_network[Sealer], "n", "resume");
        Assert.Equal(1, code);
        Assert.Matches(NamesLoss, question);

        await StartDialling();
        await _network.AwaitFinal([Sealer], x);
        await Bloom.Resume(_network[Sealer]);
        await _network.HealAndVerify();

        Task StartDialling() => Start(Other, _network.SettingsOf(Other) with { Connect = _network[Sealer].Ports.GatewayAddress });
    }

    [Fact]
    public async Task A_copy_that_cannot_reach_its_original_waits()
    {
        using var copy = NodeStore.Sqlite();
        await StartAlone();
        await _network.Pay(Sealer);
        await _network.Stop(Sealer);
        foreach (var file in Directory.GetFiles(Folder)) File.Copy(file, Path.Combine(copy.Directory, Path.GetFileName(file)));
        await StartAlone();
        var (x, y) = _network.Rivals();
        await _network.Seal(Sealer, x);

        await Start(Other, _network.Files.Sealer(Sealer, copy));

        await _network.AwaitReason(Other, Bloom.AllHaveAnswered);
        await _network.AwaitWaitBeside(Other, y, $"is a copy.*{NamesLoss}.* run bloom resume");
        await _network.Stop(Other);
    }

    [Fact]
    public async Task After_a_rollback_of_its_disk_the_sealer_waits_for_its_standby_and_then_for_the_operator()
    {
        await _network.Start(_network.All);
        await _network.Pay(_network.All);
        await _network.Stop(Sealer);
        var snapshot = Directory.GetFiles(Folder).ToDictionary(file => file, File.ReadAllBytes);
        await _network.Start(Sealer);
        var (x, y) = await PayEverywhereAndStop();

        foreach (var file in Directory.GetFiles(Folder).Except(snapshot.Keys)) File.Delete(file);
        foreach (var (file, bytes) in snapshot) await File.WriteAllBytesAsync(file, bytes);
        await LetTwoMinutesPass();
        await _network.Start(Sealer);
        var standby = _network.Links.Single().Address;
        await _network.AwaitWaitBeside(
            Sealer, y, $"rollback of its disk.* last final block is 1, of 20.* No answer from: {standby}.* run bloom lost {standby}");

        await _network.Start(Other);
        await _network.AwaitFinal([Sealer], x);
        await Bloom.Resume(_network[Sealer]);
        await _network.HealAndVerify();
    }

    [Fact]
    public async Task A_crash_needs_no_standby_and_a_long_stop_needs_its_answer_or_bloom_lost()
    {
        await _network.Start(Other);
        var killed = await NodeProcess.Start(_network.SettingsOf(Sealer));
        _network[Sealer] = killed;
        await _network.Pay(Sealer, Other);
        await killed.Kill();
        await Task.WhenAll(_network.All.Select(_network.Stop));
        await _network.Start(Sealer);
        await _network.Pay(Sealer);

        await RestartLate();
        await _network.Start(Other);
        await _network.Pay(Sealer, Other);

        await _network.Stop(Other);
        await RestartLate();
        Assert.Equal(0, (await Bloom.Run(_network[Sealer], "lost", _network.Links.Single().Address, "--yes")).Code);
        await _network.Pay(Sealer);

        async Task RestartLate()
        {
            await _network.Stop(Sealer);
            await LetTwoMinutesPass();
            await _network.Start(Sealer);
            await _network.AwaitReason(Sealer, "run bloom lost");
        }
    }

    private Task StartAlone() => Start(Sealer, _network.Files.Sealer(Sealer, _network.Stores[Sealer]));

    private async Task Start(int node, NodeSettings settings) => _network[node] = await HostedNode.Start(settings);

    private async Task<(Transaction X, Transaction Y)> PayEverywhereAndStop()
    {
        var (x, y) = _network.Rivals();
        await _network.Seal(Sealer, x);
        await _network.AwaitFinal(_network.All, x);
        await Task.WhenAll(_network.All.Select(_network.Stop));
        return (x, y);
    }

    /// <summary>Dates the stopped sealer's last sign of life back.</summary>
    private async Task LetTwoMinutesPass()
    {
        await using var database = SqliteFactory.Instance.CreateDataSource($"Data Source={Folder}/chain.db;Pooling=False");
        await using var edit = database.CreateCommand("""
            UPDATE finality SET state = json_set(state, '$.RanAt', strftime('%Y-%m-%dT%H:%M:%SZ', state ->> 'RanAt', '-2 minutes'))
            WHERE state ->> 'RanAt' IS NOT NULL
            """);
        Assert.Equal(1, await edit.ExecuteNonQueryAsync());
    }
}
