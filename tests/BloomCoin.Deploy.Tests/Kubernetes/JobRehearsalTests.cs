using BloomCoin.Chain;
using BloomCoin.Ledger.Blocks;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using Npgsql;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>
/// Runs the commands of the jobs in overlays/aks as processes on PostgreSQL, with the variables and files of their pods. The login is no
/// superuser.
/// </summary>
[Trait("Needs", "Kubectl"), Trait("Needs", "PostgreSQL"), Trait("Part", "Shipping")]
public sealed class JobRehearsalTests : IAsyncLifetime
{
    private readonly PostgreSqlServer _server = PostgreSqlServer.Own();
    private readonly RepositoryCopy _pod = new();
    private string _database = "", _maintenance = "";

    private static Manifests Manifests => Overlay.Aks.Manifests;

    private PodEnvironment Environment =>
        new(Manifests, "job", "10.0.0.1", new Dictionary<string, string>
        {
            ["postgres-connection-string"] = _database,
            ["dashboard-token"] = "",
        });

    private string[] Backups => [.. Directory.GetFiles(_pod.Path("backups")).Order(StringComparer.Ordinal)];

    public async ValueTask InitializeAsync()
    {
        _maintenance = await _server.CreateDatabase();
        _database = new NpgsqlConnectionStringBuilder(_maintenance) { Database = "shop", Username = "silo", Password = "a;b" }.ToString();
        await _server.Make(_database);
        await Sql("ALTER ROLE silo CREATEDB", _maintenance);
        foreach (var job in Manifests.Jobs)
            foreach (var (path, text) in Environment.Files(job, job.Pod.Containers.Single())) _pod.Write(path[1..], text);
        Directory.CreateDirectory(_pod.Path("backups"));
        var mode = Manifests.Jobs[0].Pod.Volumes.Single(volume => volume.Name == "scripts").ConfigMap.DefaultMode;
        GuidePage.Run("chmod", [Convert.ToString(mode!.Value, 8), .. Directory.GetFiles(_pod.Path("scripts"))]);

        var compute = Manifests.WorkloadNamed("compute");
        _pod.Write("network.json", Environment.Files(compute, compute.Silo)["/network/network.json"]);
        await Plant(NetworkName.Read(_pod.Path("network.json")).Parameters!);
        await Sql("CREATE TABLE note AS SELECT 'before' AS text");
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _pod.Dispose();
    }

    [Fact]
    public async Task A_backup_is_made_beside_silos_and_restored_without_them_and_the_former_database_stays()
    {
        Assert.Contains("has no backup", await Fail("restore"));
        await using (var silo = await ChainStorage.OpenPostgreSql(_database))
        {
            await Succeed("backup");
            await Sql("UPDATE note SET text = 'after'");
            Assert.Contains("stop all silos first", await Fail("restore"));
        }

        var lines = await Succeed("restore");

        Assert.Equal("before", await Sql("SELECT text FROM note"));
        Assert.Equal("after", await Sql("SELECT text FROM note", $"{_database};Database={lines.Split(' ')[^1]}"));
        await using var again = await ChainStorage.OpenPostgreSql(_database);
        Assert.True((await again.Votes.ReadState()).IsRestored);
    }

    [Fact]
    public async Task An_extension_that_needs_a_superuser_stops_neither_job()
    {
        await Sql("CREATE EXTENSION pg_stat_statements", $"{_maintenance};Database=shop;Pooling=false");
        await Succeed("backup");

        Assert.Contains("leaving out the extension pg_stat_statements", await Succeed("restore"));

        await using var again = await ChainStorage.OpenPostgreSql(_database);
        Assert.True((await again.Votes.ReadState()).IsRestored);
    }

    [Fact]
    public async Task A_restore_ends_the_silent_sessions_of_silos_and_no_others()
    {
        await Succeed("backup");
        await using var vanished = new NpgsqlConnection($"{_database};Pooling=false;Application Name=bloomcoin");
        await vanished.OpenAsync();
        await using var hold = new NpgsqlCommand("BEGIN; LOCK TABLE tip", vanished);
        await hold.ExecuteNonQueryAsync();
        Assert.Contains("If their silos are gone, run this job again in ", await Fail("restore"));

        _pod.Replace("scripts/job", "\nsilence=70\n", "\nsilence=0\n");
        await using (var person = new NpgsqlConnection($"{_database};Pooling=false"))
        {
            await person.OpenAsync();
            Assert.Contains("with pg_terminate_backend", await Fail("restore"));
        }

        await Eventually.True("only the silo's session is left", async () =>
            await Sql("SELECT string_agg(application_name, ' ') FROM pg_stat_activity WHERE usename = 'silo'", _maintenance)
                is "bloomcoin");
        var (code, lines) = await Run("restore");

        Assert.True(code == 0 && lines.Contains("job: ending 1 sessions of silos", StringComparison.Ordinal), lines);
    }

    [Fact]
    public async Task On_a_nearly_full_disk_old_backups_give_way_except_the_newest_two()
    {
        for (var day = 1; day <= 4; day++) _pod.Write($"backups/2020010{day}T000000Z.dump", "an earlier backup");
        _pod.Write("bin/df", "#!/bin/sh\necho 5\n");
        GuidePage.Run("chmod", ["+x", _pod.Path("bin/df")]);
        var path = $"PATH={_pod.Path("bin")}:{System.Environment.GetEnvironmentVariable("PATH")}";

        var (code, lines) = await Run("backup", "env", path, _pod.Path("scripts/job"), "backup", _pod.Path("backups"), "7");

        Assert.True(code == 0 && lines.Contains("20200102T000000Z.dump early", StringComparison.Ordinal), lines);
        Assert.Equal(3, Directory.GetFiles(_pod.Path("backups")).Length);
    }

    [Fact]
    public async Task A_damaged_or_foreign_backup_changes_nothing_and_a_lost_database_is_restored()
    {
        await Succeed("backup");
        var whole = await File.ReadAllBytesAsync(Backups[0]);
        await File.WriteAllBytesAsync(Backups[0], [.. whole[..900], (byte)~whole[900], .. whole[901..]]);
        Assert.Contains("is damaged", await Fail("restore"));
        await File.WriteAllBytesAsync(Backups[0], whole);

        await Sql("DROP DATABASE shop WITH (FORCE)", _maintenance);
        await Sql("CREATE DATABASE shop OWNER silo", _maintenance);
        await Plant(ChainParameters.Mainnet);
        await AwaitNoSession();
        Assert.Contains("belongs to another network", await Fail("restore"));
        Assert.Equal("shop", await Sql("SELECT string_agg(datname, ' ') FROM pg_database WHERE datname LIKE 'shop%'"));

        await Sql("DROP DATABASE shop WITH (FORCE)", _maintenance);
        await Succeed("restore");
        Assert.Equal("before", await Sql("SELECT text FROM note"));
    }

    [Fact]
    public async Task The_newest_seven_backups_and_other_files_stay()
    {
        string[] old = [.. Enumerable.Range(1, 7).Select(day => $"2020010{day}T003000Z.dump")];
        foreach (var file in old.Append("mine.dump").Append("20200108T003000Z.dump.partial")) _pod.Write($"backups/{file}", "");

        var lines = await Succeed("backup");

        Assert.Equal([.. old[1..], "mine.dump"], Backups.Where(file => !lines.Contains(file)).Select(Path.GetFileName));
    }

    [Fact]
    public async Task A_database_that_has_lost_blocks_displaces_no_backup()
    {
        await Succeed("backup");
        GuidePage.Run("sed", ["--in-place", "$s/ height=0 / height=70 /", Assert.Single(Backups)]);

        Assert.Contains("has the chain up to height 70, and the database only up to height 0", await Fail("backup"));
        var (good, server) = (Assert.Single(Backups), new NpgsqlConnectionStringBuilder(_database));
        var (code, lines) = await Run("console", _pod.Path("scripts/backup"), $"postgresql://silo@{server.Host}:{server.Port}/shop", good);

        Assert.Equal(1, code);
        Assert.EndsWith("so the file was kept", lines);
        Assert.Contains(" height=70 ", await File.ReadAllTextAsync(Assert.Single(Backups)));
    }

    [Fact]
    public async Task A_backup_that_is_being_written_is_left_alone_and_two_restores_take_turns()
    {
        var (file, server) = (_pod.Path("backups/20200101T000000Z.dump"), new NpgsqlConnectionStringBuilder(_database));
        string[] backup = [_pod.Path("scripts/backup"), $"postgresql://silo@{server.Host}:{server.Port}/shop", file];
        await using var gate = new NpgsqlConnection($"{_database};Pooling=false");
        await gate.OpenAsync();
        await using var close = new NpgsqlCommand("BEGIN; LOCK TABLE note", gate);
        await close.ExecuteNonQueryAsync();
        var first = Run("console", backup);
        await Eventually.True("the dump waits", async () => await Sql("SELECT count(*) FROM pg_locks WHERE NOT granted") is 1L);

        Assert.Equal((1, $"backup: another backup is writing {file}, so nothing was saved"), await Run("console", backup));
        Assert.Contains("another backup is writing", await Fail("backup"));
        await gate.CloseAsync();
        Assert.Equal(0, (await first).Code);
        Assert.Equal([file], Backups);

        await Sql("DROP DATABASE shop WITH (FORCE)", _maintenance);
        Assert.All(await Task.WhenAll(Run("restore"), Run("restore")), run => Assert.True(run.Code == 0, run.Lines));
        Assert.Equal("before", await Sql("SELECT text FROM note"));
    }

    [Fact]
    public async Task The_command_of_the_azure_page_marks_a_server_other_than_that_of_the_silos()
    {
        var (real, host) = (_database, new NpgsqlConnectionStringBuilder(_database).Host!);
        var command = GuidePage.Azure.Commands.Single(command => command.Contains(" exec job/console -- ")).Split(" -- /")[1];
        _database += ";Host=/nowhere";

        var (code, lines) = await Run("console", "sh", "-c", _pod.Path(command).Replace("NEW.postgres.database.azure.com", host));

        Assert.True(code == 0, lines);
        await using var silo = await ChainStorage.OpenPostgreSql(real);
        Assert.True((await silo.Votes.ReadState()).IsRestored);
    }

    private async Task Plant(ChainParameters network)
    {
        await using var storage = await ChainStorage.OpenPostgreSql(_database);
        await GenesisBlock.Plant(storage.Chain, network, default);
    }

    private Task AwaitNoSession() => Eventually.True("the server has ended the closed sessions", async () =>
        await Sql("SELECT count(*) FROM pg_stat_activity WHERE usename = 'silo'", _maintenance) is 0L);

    private async Task<string> Succeed(string job)
    {
        if (job != "backup") await AwaitNoSession();
        var (code, lines) = await Run(job);
        Assert.True(code == 0, lines);
        return lines;
    }

    private async Task<string> Fail(string job)
    {
        var (code, lines) = await Run(job);
        Assert.True(code == 1, lines);
        return lines;
    }

    /// <summary>Runs the command of a job, or another one in its container. A folder takes the place of the pod's file system.</summary>
    private async Task<(int Code, string Lines)> Run(string job, params string[] other)
    {
        var container = Manifests.Jobs.Single(one => one.Name == job).Pod.Containers.Single();
        var variables = Environment.Variables(container).Select(variable => (variable.Key, InPod(variable.Value)));
        await using var process = ChildProcess.StartCommand(
            job, other is [] ? [.. container.Command.Select(InPod)] : other, environment: variables);
        return await process.ExitAndLines();

        string InPod(string value) => value.StartsWith('/') ? _pod.Path(value[1..]) : value;
    }

    private async Task<object?> Sql(string sql, string? database = null)
    {
        await using var source = NpgsqlDataSource.Create(database ?? _database);
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }
}
