using BloomCoin.Api;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Startup;
using Microsoft.Extensions.Configuration;

namespace BloomCoin.Node.Tests.Configuration;

/// <summary>A setting in a wrong place is never ignored in silence.</summary>
public sealed class MisplacedSettingsTests(PostgreSqlServer server)
{
    private const string Argument = "--Logging:Json=true";
    private const string Line = "Logging:Json on the command line is ignored: its place is Bloom:Logging:Json";

    private static IEnumerable<string> Keys =>
        from section in OptionSections.All
        from property in section.Value.GetProperties()
        where !OptionSections.IsNested(property.PropertyType)
        select $"{section.Key}:{property.Name}";

    [Theory]
    [InlineData("""{ "Bloom": {}, "Mining": { "KeyFile": "x" } }""", "Mining:KeyFile", "Bloom:Mining:KeyFile")]
    [InlineData("""{ "network": "x" }""", "network", "Bloom:Network")]
    [InlineData("""{ "Blom": { "Network": "x" } }""", "Blom:Network", "Bloom:Network")]
    [InlineData("""{ "Bloom__Storage__Provider": "x" }""", "Bloom__Storage__Provider", "Bloom:Storage:Provider")]
    [InlineData("""{ "Gateway": { "Connect": ["a", "b"] } }""", "Gateway:Connect", "Bloom:Gateway:Connect")]
    [InlineData("""{ "Mining": { "KeyFiel": "x" } }""", "Mining", "Bloom:Mining")]
    [InlineData("""{ "Tls": { "Key": "x" } }""", "Tls", "Bloom:Cluster:Tls")]
    [InlineData("""{ "Listen": "x" }""", "Listen", "Bloom:Gateway:Listen or Bloom:Http:Listen")]
    [InlineData("""{ "Logging": { "Bloom": { "Roles": "x" } } }""", "Logging:Bloom:Roles", "Bloom:Roles")]
    [InlineData("""{ "Bloom": { "Client": { "Http": { "Token": "x" } } } }""", "Bloom:Client:Http:Token", "Bloom:Http:Token")]
    public void A_setting_outside_of_the_section_is_named_with_its_place(string json, string key, string place) =>
        Assert.Equal([new($"{key} in settings.json", place)], FindInFile(json));

    [Fact]
    public void Sections_of_others_are_allowed_and_unknown_ones_are_only_named() => Assert.Equal(
        [new("Serilog in settings.json", null)], FindInFile("""
        {
          "$schema": "x", "AllowedHosts": "*", "ConnectionStrings": { "Network": "x" }, "Kestrel": { "Limits": { "MaxConnections": 1 } },
          "Logging": { "LogLevel": { "Bloom.Network": "Debug" }, "Console": { "FormatterName": "json" } }, "Orleans": { "ServiceId": "x" },
          "Serilog": { "Enabled": true, "Using": ["x"] }, "Bloom": { "Network": "x", "Client": { "Token": "x", "Tls": { "Key": "x" } } }
        }
        """));

    [Fact]
    public void Every_setting_is_found_in_every_wrong_place()
    {
        Assert.Contains("Bloom:Mining:KeyFile", Keys);
        foreach (var key in Keys)
        {
            var path = key["Bloom:".Length..];
            foreach (var wrong in (string[])[path, $"BloomCoin:{path}", $"Kestrel:{key}", key.Replace(':', '.')])
                Assert.Equal(key, Assert.Single(FindInFile($$"""{ "{{wrong}}": "x" }""")).Place);
            foreach (var variable in (string[])[path, key.Replace(':', '_').ToUpperInvariant(), $"DOTNET_{key}"])
                Assert.Equal(key, IgnoredSettings.PlaceOfVariable(variable));
            foreach (var wrong in (string[])[$"Bloom:{key}", $"Bloom:Storage:{key}"])
            {
                var settings = new ConfigurationBuilder().AddCommandLine([$"--{wrong}=x"]).Build();
                Assert.EndsWith($"its place is {key}", Assert.Single(ConfigurationCheck.Of(settings).Errors), StringComparison.Ordinal);
            }
        }
    }

    [Theory]
    [InlineData("NETWORK"), InlineData("CLUSTER_ID"), InlineData("HTTP_PROXY"), InlineData("Shop:Storage:ConnectionString")]
    [InlineData("BLOOM_TOKEN"), InlineData("BLOOM_NODE"), InlineData("BLOOM_NETWORK_OFFSET"), InlineData("BLOOM_HTTP_TOKEN_SHOP")]
    [InlineData("BLOOMCOIN_GATEWAY_SERVICE_HOST"), InlineData("Bloom:Client:Token"), InlineData("Orleans:ServiceId")]
    public void The_variables_of_other_programs_are_left_alone(string name) => Assert.Null(IgnoredSettings.PlaceOfVariable(name));

    [Theory]
    [InlineData("--Mining:KeyFile", "--Mining:KeyFile: unknown argument; its place is Bloom:Mining:KeyFile")]
    [InlineData("--Network", "--Network: unknown argument; its place is Bloom:Network")]
    [InlineData("--Bloom:KeyFile", "Bloom:KeyFile: unknown key; its place is Bloom:Mining:KeyFile")]
    [InlineData("--Bloom:Http:Storage:Provider", "Bloom:Http:Storage: unknown key; its place is Bloom:Storage")]
    [InlineData("--Bloom:Logging:LogLevel:Default", "Bloom:Logging:LogLevel: unknown key; its place is Logging:LogLevel")]
    public async Task What_stops_every_start_names_the_place_too(string key, string line) =>
        Assert.Equal([line], await FailingStart.Run($"{key}=x"));

    [Fact]
    public async Task A_process_judges_its_file_and_its_variables_and_creates_nothing()
    {
        using var store = NodeStore.Sqlite();
        var file = Path.Combine(store.Directory, "settings.json");
        await File.WriteAllTextAsync(file, """{ "Bloom": {}, "Storage": { "ConnectionString": "Password=secret" } }""");
        await using var node = ChildProcess.Start("BloomCoin.Node", [.. store.Arguments, .. NodePorts.Free().Arguments], environment:
            [("BLOOM_SETTINGS", file), ("Mining__KeyFile", "sealer.key"), ("BLOOM_DATA_DIRECTORY", store.Directory)]);
        Assert.Equal(
            (2, "Storage:ConnectionString in settings.json is ignored: its place is Bloom:Storage:ConnectionString\n"
                + "the variable Mining__KeyFile is ignored: its place is Bloom__Mining__KeyFile"),
            await node.ExitAndLines());
        Assert.Equal([file], Directory.GetFileSystemEntries(store.Directory));
    }

    [Theory, InlineData(false), InlineData(true), Trait("Needs", "PostgreSQL"), Trait("Needs", "Time")]
    public async Task It_stops_every_first_start_and_a_node_with_data_reports_it(bool isPostgreSql)
    {
        using var store = await NodeStore.Create(isPostgreSql ? StorageProvider.PostgreSql : StorageProvider.Sqlite, server);
        var settings = new NodeSettings(store) { More = [Argument] };
        Assert.Equal([Line], (await Assert.ThrowsAsync<StartupException>(() => HostedNode.Start(settings))).Lines);
        await Assert.ThrowsAsync<StartupException>(() => MaintenanceCommands.Run(["--migrate", .. settings.Arguments]));
        Assert.Equal([Line], (await Assert.ThrowsAsync<StartupException>(() => HostedNode.Start(settings))).Lines);

        Assert.Equal(0, await MaintenanceCommands.Run(["--migrate", .. new NodeSettings(store).Arguments]));
        using var log = new NodeLines();
        await using var node = await HostedNode.Start(settings with { Services = log.AddTo });
        await log.Await($"[1016] {Line}");
        await Eventually.True("the status has the line", async () =>
            await FinalityJudge.Ask(node, "status", ApiJson.Default.StatusFacts) is { Health: { Status: "Degraded" } health }
            && health.Reasons.Contains(Line));
    }

    private static IReadOnlyList<IgnoredSetting> FindInFile(string json)
    {
        using var store = NodeStore.Sqlite();
        var file = Path.Combine(store.Directory, "settings.json");
        File.WriteAllText(file, json);
        return IgnoredSettings.Find(new ConfigurationBuilder().AddJsonFile(file).Build());
    }
}
