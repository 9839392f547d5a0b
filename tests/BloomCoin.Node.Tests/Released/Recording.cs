using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using BloomCoin.Node.Tests.Backup;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Web;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Released;

/// <summary>An unpacked archive of tests/recordings, and the nodes of the present version that run on copies of its stores.</summary>
/// <remarks>The nodes' clock continues from the time of the recording, so its payments, bans and proposals never expire.</remarks>
internal sealed class Recording : IAsyncDisposable
{
    public const string Data = "data", Dump = "dump", Backup = "backup";

    private const string Extension = ".tar.gz";

    private static readonly string Archives = RepositoryFile.Path("tests", "recordings");

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-recording-");
    private readonly List<NodeStore> _stores = [];
    private readonly List<HostedNode> _nodes = [];
    private readonly PostgreSqlServer _server;

    public Recording(string version, PostgreSqlServer server)
    {
        using var archive = new GZipStream(File.OpenRead(Path.Combine(Archives, version + Extension)), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, Folder, overwriteFiles: false);
        Notes = JsonSerializer.Deserialize<RecordingNotes>(File.ReadAllText(PathOf("recording.json")), JsonSerializerOptions.Web)!;
        (Clock, _server) = (new(DateTimeOffset.FromUnixTimeSeconds(Notes.Time) - TimeProvider.System.GetUtcNow()), server);
    }

    public static IEnumerable<string> Versions =>
        Directory.GetFiles(Archives, $"*{Extension}").Select(path => Path.GetFileName(path)[..^Extension.Length]).Order();

    public RecordingNotes Notes { get; }

    public WrongClock Clock { get; }

    public string Folder => _folder.FullName;

    public string Definition => PathOf("network.json");

    public string PathOf(string file) => Path.Combine(Folder, file);

    /// <summary>Returns a new store with a copy of a data folder, or with the dump or the backup restored as the manual says.</summary>
    public async Task<NodeStore> Load(string source)
    {
        var store = source == Dump ? NodeStore.PostgreSql(await _server.CreateDatabase()) : NodeStore.Sqlite();
        _stores.Add(store);
        if (source is Dump or Backup)
        {
            var (code, lines) = await (store.Database is { } database
                ? BackupTests.Run("restore", database, PathOf(Dump))
                : ChildProcess.Run("BloomCoin.Node", ["--restore", PathOf(Backup), $"--Bloom:Network={Definition}", .. store.Arguments]));
            Assert.True(code == 0, lines);
        }
        else
        {
            foreach (var file in Directory.GetFiles(PathOf(source))) File.Copy(file, Path.Combine(store.Directory, Path.GetFileName(file)));
        }

        return store;
    }

    /// <summary>
    /// Returns a store that its sealer takes for the original. The place is written as the releases write it (spec/finality 4.2), and not
    /// by the node's code, so that a change of its form is noticed.
    /// </summary>
    public async Task<NodeStore> LoadInPlace(string source)
    {
        var store = await Load(source);
        if (store.Database is { } database)
        {
            await Sql.Run(database, """
                UPDATE finality SET state = regexp_replace(state, '(?<="Place":")[^"]*', concat_ws(' ', 'postgresql',
                    (SELECT system_identifier FROM pg_control_system()), left(pg_walfile_name(pg_current_wal_lsn()), 8),
                    (SELECT oid || '/' || 'finality'::regclass::oid FROM pg_database WHERE datname = current_database())));
                DELETE FROM restored
                """);
        }
        else if (Directory.GetFiles(store.Directory, "chain.db.revision-*") is not [])   // came with the places
        {
            var file = Path.Combine(store.Directory, "chain.db");
            await using var stat = ChildProcess.StartCommand("stat", ["env", "LC_ALL=C", "stat", "--format=%.9W %i", file]);
            var identity = (await stat.ExitAndLines()).Lines.Split(' ').First(part => part != "0.000000000");
            await using var connection = new SqliteConnection($"Data Source={file};Pooling=false");
            await connection.OpenAsync();
            await using var update = connection.CreateCommand();
            update.CommandText = "UPDATE finality SET state = json_replace(state, '$.Place', @place)";
            update.Parameters.AddWithValue("@place", $"sqlite {identity} unknown");
            await update.ExecuteNonQueryAsync();
        }

        return store;
    }

    /// <summary>Starts a node that does not seal, so that its answers stay the same.</summary>
    public Task<HostedNode> StartWatcher(NodeStore store) => Start(new(store, Definition), ("NodeKeyFile", "member.key"));

    /// <remarks>The sealer trusts this machine, because one recording has an automatic ban of it.</remarks>
    public Task<HostedNode> StartSealer(int number, NodeStore store, TestNode? peer = null) => Start(
        new(store, Definition, peer?.Ports.GatewayAddress, RoundsPerSecond: 100) { Trust = "Trusted=127.0.0.0/8" },
        ("Mining:KeyFile", $"sealer-{number}.key"), ("Mining:PasswordFile", $"sealer-{number}.password"));

    /// <summary>Asserts that a node gives answers, by their routes. It may add properties, and list items in another order.</summary>
    public static async Task AssertAnswers(TestNode node, JsonObject answers)
    {
        var differences = new List<string>();
        foreach (var (route, recorded) in answers) differences.AddRange(Compare(route, recorded, await Ask(node, route)));
        Assert.True(differences is [], string.Join('\n', differences));
    }

    /// <summary>Returns the JSON of an answer, or the hash of other bytes.</summary>
    public static async Task<JsonNode> Ask(TestNode node, string route, HttpMethod? method = null)
    {
        using var api = new ApiClient(Browser.At(node), NodeProcess.Token);
        using var answer = await api.Send(method ?? HttpMethod.Get, route);
        var body = await answer.Content.ReadAsByteArrayAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{route}: {answer.StatusCode} {System.Text.Encoding.UTF8.GetString(body)}");
        return answer.Content.Headers.ContentType?.MediaType == "application/json"
            ? JsonNode.Parse(body)!
            : Convert.ToHexStringLower(SHA256.HashData(body));
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        _stores.ForEach(store => store.Dispose());
        _folder.Delete(recursive: true);
    }

    private static IEnumerable<string> Compare(string path, JsonNode? recorded, JsonNode? found) => (recorded, found) switch
    {
        (JsonObject before, JsonObject now) => before.SelectMany(one => Compare($"{path}.{one.Key}", one.Value, now[one.Key])),
        (JsonArray before, JsonArray now) when before.Count == now.Count =>
            before.Where(item => now.All(other => Compare(path, item, other).Any())).Select(item => $"{path} lacks {item?.ToJsonString()}"),
        _ => JsonNode.DeepEquals(recorded, found) ? [] : [$"{path} was {recorded?.ToJsonString()} and is {found?.ToJsonString()}"],
    };

    /// <summary>Starts a node with the settings whose files the recording has. It dials none of the addresses in its store.</summary>
    private async Task<HostedNode> Start(NodeSettings settings, params (string Key, string File)[] files)
    {
        var node = await HostedNode.Start(settings with
        {
            Services = services => services.AddSingleton<TimeProvider>(Clock),
            More =
            [
                $"--Bloom:Http:Token={NodeProcess.Token}", "--Bloom:Gateway:MaxPeers=0",
                .. files.Where(one => File.Exists(PathOf(one.File))).Select(one => $"--Bloom:{one.Key}={PathOf(one.File)}"),
            ],
        });
        _nodes.Add(node);
        return node;
    }
}

/// <summary>The file recording.json, which tests/recordings/README.md describes.</summary>
internal sealed record RecordingNotes(
    long Time, Dictionary<string, JsonObject> Answers, Dictionary<int, string> Sealers, string Payer, RecordedCommand[] Commands,
    JsonObject Afterwards, bool Waits = false, Dictionary<int, string>? Ids = null);

internal sealed record RecordedCommand(string[] Words, int Code, string? Password = null);
