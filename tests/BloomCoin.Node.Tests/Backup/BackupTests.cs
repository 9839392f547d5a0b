using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;
using Npgsql;

namespace BloomCoin.Node.Tests.Backup;

/// <summary>Backups of a running node on both databases, and a node that continues from them (docs/recovery.md).</summary>
[Trait("Needs", "Time")]
public sealed class BackupTests(PostgreSqlServer server) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-backup-");

    private string DumpFile => Path.Combine(_folder.FullName, "bloomcoin.dump");

    [Theory, InlineData(StorageProvider.Sqlite), InlineData(StorageProvider.PostgreSql)]
    [Trait("Needs", "PostgreSQL")]
    public async Task A_node_continues_from_a_backup_that_was_made_while_it_ran_but_not_from_a_damaged_or_foreign_one(StorageProvider provider)
    {
        string payment;
        using (var store = await NodeStore.Create(provider, server))
        {
            await using var node = await HostedNode.Start(new NodeSettings(store));
            Assert.Equal(0, (await Bloom.Run(node, "import", ReferenceChain.Path)).Code);
            payment = await new Payer(node, Path.Combine(_folder.FullName, "my.key")).SignAndSend(1);
            Assert.Equal(0, (await Bloom.Run(node, "ban", "203.0.113.7", "--for", "1h")).Code);
            var (code, line) = await (store.Database is { } database ? Run("backup", database, DumpFile) : Bloom.Run(node, "backup", DumpFile));
            Assert.True(code == 0, line);
            Assert.Equal(0, (await Bloom.Run(node, "ban", "203.0.113.8", "--for", "1h")).Code);
        }

        if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(DumpFile));
        var whole = await File.ReadAllBytesAsync(DumpFile);
        Assert.Equal(new BackupLabel(ChainParameters.Mainnet.GenesisHash.ToString(), ReferenceChain.TipHeight), await BackupLabel.Read(new MemoryStream(whole), Stream.Null));

        using var restored = await NodeStore.Create(provider, server);
        Assert.Contains("belongs to another network", await Restore(restored, ChainParameters.Devnet, whole), StringComparison.Ordinal);
        Assert.Contains("is damaged", await Restore(restored, ChainParameters.Mainnet, [.. whole[..9000], (byte)~whole[9000], .. whole[9001..]]), StringComparison.Ordinal);
        Assert.Matches("its end is missing|it is incomplete", await Restore(restored, ChainParameters.Mainnet, whole[..^1000]));
        Assert.Matches($"^(restore: done; tip|restored mainnet) at height {ReferenceChain.TipHeight}", await Restore(restored, ChainParameters.Mainnet, whole));
        // The mark by which a sealer on this database would wait.
        await using (var storage = await restored.Open()) Assert.True((await storage.Votes.ReadState()).IsRestored);
        await using var again = await HostedNode.Start(new NodeSettings(restored));
        Assert.Equal(ReferenceChain.Ids[ReferenceChain.TipHeight].ToString(), (await VerbOutput.Json(again, "tip")).GetProperty("hash").GetString());
        Assert.Equal(["203.0.113.7"], (await VerbOutput.Json(again, "bans")).GetProperty("bans").EnumerateArray().Select(ban => ban.GetProperty("address").GetString()));
        await Eventually.True("the payment is pending again", async () =>
            (await VerbOutput.Json(again, "mempool")).GetProperty("transactions").EnumerateArray().Select(one => one.GetProperty("txid").GetString()).SequenceEqual([payment]));
        await new Payer(again, Path.Combine(_folder.FullName, "again.key")).SignAndSend(2);
    }

    [Fact, Trait("Needs", "PostgreSQL")]
    public async Task Restore_rejects_a_database_with_tables_and_a_failed_dump_leaves_no_file()
    {
        var database = await server.CreateDatabase();
        Assert.Equal((0, "the schema of the store is up to date"), await ChildProcess.Run("BloomCoin.Node", Migration(database)));
        Assert.Equal(0, (await Run("backup", database, DumpFile)).Code);
        var (code, line) = await Run("restore", database, DumpFile);
        Assert.Equal(1, code);
        Assert.Contains("tables already; make an empty one", line, StringComparison.Ordinal);

        var missing = Path.Combine(_folder.FullName, "missing.dump");
        Assert.NotEqual(0, (await Run("backup", new NpgsqlConnectionStringBuilder(database) { Database = "nobodys" }.ToString(), missing)).Code);
        Assert.Equal([DumpFile], _folder.GetFiles().Select(file => file.FullName));
    }

    [Fact]
    public async Task Neither_a_backup_nor_a_restore_on_SQLite_destroys_anything()
    {
        using var store = NodeStore.Sqlite();
        await using (var node = await HostedNode.Start(new NodeSettings(store)))
        {
            await File.WriteAllTextAsync(DumpFile, "a key");
            Assert.Equal((1, "a key"), ((await Bloom.Run(node, "backup", DumpFile)).Code, await File.ReadAllTextAsync(DumpFile)));
            File.Delete(DumpFile);
            Assert.Equal((0, $"saved mainnet at height 0 in {DumpFile}"), await Bloom.Run(node, "backup", DumpFile));
            var (code, json) = (-1, "");
            await Eventually.True(
                "the next backup replaces it", async () => ((code, json) = await Bloom.Run(node, "backup", DumpFile, "--json")).code == 0);
            var saved = System.Text.Json.Nodes.JsonNode.Parse(json)!;
            Assert.Equal(
                ("mainnet", 0, new FileInfo(DumpFile).Length), ((string?)saved["network"], (int?)saved["height"], (long?)saved["bytes"]));
            Assert.Contains("in use by another node", await Restore(store, ChainParameters.Mainnet, await File.ReadAllBytesAsync(DumpFile)), StringComparison.Ordinal);
        }

        var (chain, former) = (Path.Combine(store.Directory, "chain.db"), Path.Combine(store.Directory, "chain.db.replaced-1"));
        await File.WriteAllTextAsync(chain, "damaged");
        Assert.EndsWith($"the former database is {former}", await Restore(store, ChainParameters.Mainnet, await File.ReadAllBytesAsync(DumpFile)), StringComparison.Ordinal);
        if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(chain));
        Assert.Equal("damaged", await File.ReadAllTextAsync(former));
        Assert.Equal([chain, former], Directory.GetFiles(store.Directory, "chain.*").Order(StringComparer.Ordinal));
    }

    [Theory, InlineData("fsync", "EIO", "", "has not stored its name"), InlineData("flock", "ENOLCK", "node.lock", "cannot be locked")]
    [Trait("Needs", "Strace")]
    public async Task A_restore_reports_a_disk_that_fails(string call, string error, string file, string said)
    {
        if (!File.Exists("/usr/bin/strace")) Assert.Skip(MissingTool.SkipReason("strace is not installed"));
        using var store = NodeStore.Sqlite();
        await using (var node = await HostedNode.Start(new NodeSettings(store)))
            Assert.Equal(0, (await Bloom.Run(node, "backup", DumpFile)).Code);

        await using var restore = ChildProcess.Start(
            "BloomCoin.Node", ["--restore", DumpFile, "--Bloom:Network=mainnet", .. store.Arguments],
            under: ["strace", "-fo", "/dev/null", "-P", Path.Combine(store.Directory, file), $"--inject={call}:error={error}"]);

        Assert.Equal(2, await restore.Exit());
        Assert.Contains(said, restore.Errors.Last(), StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    /// <summary>Restores a backup for a network, and returns what the program has printed.</summary>
    private async Task<string> Restore(NodeStore store, ChainParameters network, byte[] backup)
    {
        await File.WriteAllBytesAsync(DumpFile, backup);
        var (code, lines) = await (store.Database is { } database
            ? Run("restore", database, DumpFile, network.GenesisHash.ToString())
            : ChildProcess.Run("BloomCoin.Node", ["--restore", DumpFile, $"--Bloom:Network={network.Name}", .. store.Arguments]));
        Assert.True(lines.Contains(" at height ", StringComparison.Ordinal) == (code == 0), lines);
        return lines;
    }

    private static string[] Migration(string database) =>
        ["--migrate", "--Bloom:Storage:Provider=PostgreSql", $"--Bloom:Storage:ConnectionString={database}"];

    /// <summary>Runs a script of deploy/postgresql, or one at an absolute path, with a database.</summary>
    internal static async Task<(int Code, string Lines)> Run(string script, string database, params string[] arguments)
    {
        var parts = new NpgsqlConnectionStringBuilder(database);
        var url = $"postgresql://{parts.Username}@{parts.Host}:{parts.Port}/{parts.Database}";
        await using var process = ChildProcess.StartCommand(script, ["bash", RepositoryFile.Path("deploy", "postgresql", script), url, .. arguments]);
        return await process.ExitAndLines();
    }
}
