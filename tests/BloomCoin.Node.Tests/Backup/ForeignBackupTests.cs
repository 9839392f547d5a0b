using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Startup;
using BloomCoin.Peering;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Backup;

/// <summary>A new member starts from the backup of another organisation, which has edited it and renewed its checksum.</summary>
[UnsupportedOSPlatform("windows"), Trait("Needs", "Time"), Trait("Needs", "PostgreSQL")]   // a key file is protected by its mode
public sealed class ForeignBackupTests(PostgreSqlServer server) : IAsyncDisposable
{
    private const int Synced = 3, Member = 4;

    private static readonly HttpClient Http = new() { Timeout = Eventually.Limit };

    private readonly RelayedNetwork _network = new(nodes: 5, all => all with { Sealers = [.. all.Sealers.Take(3)], Quorum = 2 });
    private readonly List<NodeStore> _stores = [];
    private readonly List<Transaction> _payments = [];

    private ChainParameters Parameters => ChainParameters.Sealed(_network.Files.Definition);

    [Theory, InlineData(StorageProvider.Sqlite), InlineData(StorageProvider.PostgreSql)]
    public async Task After_its_check_the_member_answers_like_a_node_that_has_synced(StorageProvider provider)
    {
        var source = await NewStore(provider);
        await _network.Start(0, 1, 2);
        await StartKeyless(Synced, source);
        for (var i = 0; i < 3; i++) await Pay(0, Synced);
        var backup = Path.Combine(source.Directory, "shared.backup");
        var (code, line) = await (source.Database is { } database
            ? BackupTests.Run("backup", database, backup)
            : Bloom.Run(_network[Synced], "backup", backup));
        Assert.True(code == 0, line);
        var next = (await ReadLabel(backup, Stream.Null)).Height + 1;
        await Pay(0, Synced);

        var richer = await Restore(provider, backup, "UPDATE output SET amount = amount + 1 WHERE id = (SELECT max(id) FROM output)");
        var refusal = await FailingStart.Run([$"--Bloom:Network={_network.Files.Network}", .. richer.Arguments]);
        Assert.StartsWith("the restored chain is wrong: ", Assert.Single(refusal), StringComparison.Ordinal);

        var unsigned = Transaction.Create(_network.Rivals().X.Inputs.Select(input => input with { Signature = new byte[64] }).ToList(),
            [new(999_000, _network.Files.Keys[Member].Address)]);
        var joining = StartKeyless(Member, await Restore(provider, backup, await Forge(provider, next, unsigned)));
        while (!joining.IsCompleted) await Pay(0);
        await joining;
        await Eventually.True("the chain is checked", async () =>
            await FinalityJudge.Ask(_network[Member], "status", ApiJson.Default.StatusFacts) is { CheckedHeight: null });
        for (var i = 0; i < 3; i++) await Pay(Member, Synced);

        Assert.Null(await _network.BlockOf(Member, unsigned));
        await Eventually.Passes(async () =>
        {
            foreach (var route in await ListRoutes(unsigned))
            {
                var (synced, member) = (await Ask(Synced, route), await Ask(Member, route));
                Assert.True(synced == member, $"{synced} at the synced node, but {member}");
            }
        });
        Assert.Empty(_network.ConditionsOf(Member).Intersect([ConditionKind.FinalityContradicted, ConditionKind.SealerKeyTwice]));
        await _network.Judge.Verify(_network[Member]);
    }

    public async ValueTask DisposeAsync()
    {
        await _network.DisposeAsync();
        foreach (var store in _stores) store.Dispose();
    }

    /// <summary>Returns statements that need no key, and of which each would change an answer.</summary>
    private async Task<string> Forge(StorageProvider provider, int next, Transaction unsigned)
    {
        var (services, sealer) = (((HostedNode)_network[Synced]).Services, _network.Files.Keys[0].Address);
        var chain = services.GetRequiredService<IChainStore>();
        var header = (await chain.FindHeader(BlockHeader.HashOf(await chain.ReadHeaders(next, 1))))!;
        Assert.True(Block.TryParse((await chain.ReadBlocks([header.Hash], long.MaxValue))[0], out var block, out _));
        var body = Block.Create(block.Header, block.Certificate, [.. block.Transactions, unsigned]).Bytes[BlockHeader.Length..].ToArray();

        var (list, now) = (AmendmentRules.FindList(Parameters.Definition)!, TimeProvider.System.GetUtcNow());
        var amendment = new Amendment(Parameters.GenesisHash, list.Hash, (uint)now.AddHours(1).ToUnixTimeSeconds(), new() { FeeRate = 9 });
        var proposal = new Proposal(amendment, list.Sealers.Select(key => new Vote(key, new byte[64])));
        var commits = Convert.ToBase64String((await services.GetRequiredService<IVoteStore>().FindCommits(1))!.ToArray());
        var contradiction = $$"""{"Contradiction":{"Theirs":"{{commits}}","IsInCharge":true,"Seen":"{{now:O}}"},""";
        var steal = "UPDATE output SET owner_id = 1";
        return $"""
            INSERT INTO header SELECT max(id) + 1, {Bytes(header.Hash.ToArray())},
                (SELECT header_id FROM best_chain WHERE height = {next - 1}), {next}, {Bytes(header.Work.ToArray())}, {Bytes(header.Header)}
            FROM header;
            INSERT INTO body SELECT max(id), {Bytes(body)} FROM header;
            INSERT INTO undone SELECT max(id) FROM header;
            INSERT INTO mempool (txid, received, is_local, bytes)
            VALUES ({Bytes(unsigned.Id.ToArray())}, {now.ToUnixTimeMilliseconds()}, true, {Bytes(unsigned.Bytes.ToArray())});
            INSERT INTO proposal VALUES ({Bytes(amendment.Id.ToArray())}, {amendment.End}, {Bytes(proposal.ToArray())});
            INSERT INTO evidence VALUES ({Bytes(sealer.ToArray())}, 0, 1, {now.ToUnixTimeMilliseconds()}, {Bytes([])}, {Bytes([])});
            UPDATE finality SET state = '{contradiction}' || substr(state, 2);
            """ + (provider == StorageProvider.Sqlite
            ? $"""
                UPDATE output SET prefix = NULL;
                CREATE TRIGGER steal AFTER INSERT ON body BEGIN {steal}; END;
                PRAGMA writable_schema = ON; UPDATE sqlite_master SET type = 'TRIGGER' WHERE name = 'steal'
                """
            : $"""
                UPDATE output SET sort_key = NULL;
                CREATE RULE steal AS ON INSERT TO body DO ALSO {steal};
                UPDATE OrleansQuery SET QueryText = '{steal}; ' || QueryText
                """);

        string Bytes(byte[] bytes) =>
            provider == StorageProvider.Sqlite ? $"x'{Convert.ToHexString(bytes)}'" : $@"'\x{Convert.ToHexString(bytes)}'";
    }

    /// <summary>Restores a backup with edits. On PostgreSQL they follow the restore, which has the same result as an edited dump.</summary>
    private async Task<NodeStore> Restore(StorageProvider provider, string backup, string edits)
    {
        var store = await NewStore(provider);
        if (store.Database is { } database)
        {
            Assert.Equal(0, (await BackupTests.Run("restore", database, backup)).Code);
            await Sql.Run(database, edits);
            return store;
        }

        var (plain, edited) = (Path.Combine(store.Directory, "plain"), Path.Combine(store.Directory, "edited.backup"));
        BackupLabel label;
        await using (var file = File.Create(plain)) label = await ReadLabel(backup, file);
        await using (var source = SqliteFactory.Instance.CreateDataSource($"Data Source={plain};Pooling=False"))
        await using (var command = source.CreateCommand(edits)) await command.ExecuteNonQueryAsync();
        await using (Stream from = File.OpenRead(plain), to = File.Create(edited)) await label.Write(from, to);
        string[] restore = ["--restore", edited, $"--Bloom:Network={_network.Files.Network}", .. store.Arguments];
        Assert.Equal(0, (await ChildProcess.Run("BloomCoin.Node", restore)).Code);
        return store;
    }

    private static async Task<BackupLabel> ReadLabel(string backup, Stream database)
    {
        await using var file = File.OpenRead(backup);
        return await BackupLabel.Read(file, database);
    }

    private async Task<List<string>> ListRoutes(Transaction unsigned)
    {
        var heights = Enumerable.Range(0, (await _network.TipOf(Synced)).Height + 2);
        string[] ofAddress = ["", "/available", "/unspent", "/history"];
        return
        [
            "tip", "supply", "blocks", "headers", "payments", "mempool", "proposals", "network/definition", "network/amendments",
            .. heights.SelectMany(height => new[] { $"blocks/{height}", $"blocks/{height}/raw" }),
            .. _payments.Append(unsigned).SelectMany(payment => new[] { $"transactions/{payment.Id}", $"transactions/{payment.Id}/raw" }),
            .. _network.Files.Keys.SelectMany(key => ofAddress.Select(route => $"addresses/{key.Address}{route}")),
        ];
    }

    /// <summary>Returns an answer without what is the node's own: who has sent it votes lately, and the id of a trace.</summary>
    private async Task<string> Ask(int node, string route)
    {
        using var answer = await Http.GetAsync(new Uri($"http://{_network[node].Ports.HttpEndpoint}/api/v1/{route}"));
        var bytes = await answer.Content.ReadAsByteArrayAsync();
        var json = answer.Content.Headers.ContentType?.MediaType?.EndsWith("json", StringComparison.Ordinal) == true
            ? JsonNode.Parse(bytes)!.AsObject()
            : null;
        foreach (var own in (string[])["voters", "trace_id"]) json?.Remove(own);
        return $"{route}: {answer.StatusCode} {json?.ToJsonString() ?? Convert.ToHexString(bytes)}";
    }

    private async Task Pay(params int[] nodes)
    {
        _payments.Add(_network.Rivals().Y);
        await _network.Seal(nodes[0], _payments[^1]);
        await _network.AwaitFinal(nodes, _payments[^1]);
    }

    private async Task StartKeyless(int node, NodeStore store)
    {
        var sealer = _network.SettingsOf(node, store);
        string[] links = [.. sealer.More.Where(setting => !setting.Contains("KeyFile", StringComparison.Ordinal))];
        _network[node] = await HostedNode.Start(sealer with { RoundsPerSecond = null, More = links });
    }

    private async Task<NodeStore> NewStore(StorageProvider provider)
    {
        _stores.Add(await NodeStore.Create(provider, server));
        return _stores[^1];
    }
}
