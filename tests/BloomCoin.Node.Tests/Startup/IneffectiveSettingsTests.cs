using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Node.Configuration;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.Configuration;

namespace BloomCoin.Node.Tests.Startup;

/// <summary>A setting that another one overrules is named when the node or a command starts.</summary>
[Trait("Needs", "Time")]
public sealed class IneffectiveSettingsTests
{
    private const string Key = "--Bloom:Mining:KeyFile=sealer.key", Database = "--Bloom:Storage:ConnectionString=Host=db;Password=secret";

    [Theory]
    [InlineData("Cluster", "Bloom:Mining:KeyFile", Key, Database, "--Bloom:Mining:Enabled=false")]
    [InlineData("Cluster", null, Key, Database)]
    [InlineData("Cluster", null, Key, Database, "--Bloom:Roles=Gateway")]
    [InlineData("Production", "Bloom:Storage:ConnectionString", Key, Database)]
    [InlineData("Production", "Bloom:Mining:KeyFile", Key, "--Bloom:Network=mainnet")]
    [InlineData("Production", null, "--Bloom:Mining:Enabled=false")]
    public void Only_a_setting_without_effect_is_named(string environment, string? named, params string[] arguments)
    {
        var configuration = NodeConfiguration.ReadChecked(arguments, environment, out ChainParameters network);
        Assert.Equal(named, IneffectiveSettings.In(configuration, network).SingleOrDefault().Setting);
    }

    [Theory]
    [InlineData("ENDPOINT", "http://other:4317", null, true), InlineData("ENDPOINT", "http://other:4317", "Grpc", true)]
    [InlineData("ENDPOINT", "http://collector:4317/", "Grpc", false), InlineData("LOGS_ENDPOINT", "http://other:4317", "Grpc", true)]
    [InlineData("LOGS_ENDPOINT", "http://collector:4317/v1/logs", "HttpProtobuf", false)]
    [InlineData("PROTOCOL", "http/protobuf", "Grpc", true), InlineData("TRACES_PROTOCOL", "grpc", "HttpProtobuf", true)]
    [InlineData("PROTOCOL", "grpc", "Grpc", false), InlineData("PROTOCOL", "http/protobuf", null, false)]
    public void A_variable_of_OpenTelemetry_is_named_if_the_node_does_otherwise(string name, string value, string? protocol, bool isNamed)
    {
        var variable = $"OTEL_EXPORTER_OTLP_{name}";
        string[] own = protocol is null ? [] : ["--Bloom:Telemetry:Otlp=http://collector:4317", $"--Bloom:Telemetry:Protocol={protocol}"];
        var configuration = new ConfigurationBuilder().AddCommandLine([.. own, $"--{variable}={value}"]).Build();
        Assert.Equal(isNamed ? variable : null, IneffectiveSettings.In(configuration, ChainParameters.Devnet).SingleOrDefault().Setting);
    }

    [Fact]
    public async Task The_variables_of_OpenTelemetry_are_read_from_the_environment()
    {
        using var store = NodeStore.Sqlite();
        await using var process = ChildProcess.Start(
            "BloomCoin.Node", ["--migrate", .. store.Arguments], environment: [("OTEL_EXPORTER_OTLP_ENDPOINT", "http://collector:4317")]);

        Assert.Equal(0, await process.Exit());
        Assert.Equal(
            "warning: OTEL_EXPORTER_OTLP_ENDPOINT is ignored: only Bloom:Telemetry:Otlp names the collector", process.Errors.First());
    }

    [Fact, UnsupportedOSPlatform("windows")]
    public async Task The_node_logs_both_without_the_password()
    {
        using var network = new OwnNetwork(sealers: 1);
        using var store = NodeStore.Sqlite();
        var settings = new NodeSettings(store, network.Network) { More = [$"--Bloom:Mining:KeyFile={network.KeyPath(0)}", Database] };

        await using var node = await NodeProcess.LaunchUntil(settings, "[1016] Bloom:Mining:KeyFile does not seal: Bloom:Mining:Enabled");

        Assert.True(node.Process.Says("[1016] Bloom:Storage:ConnectionString is not used: the data is in SQLite"));
        Assert.False(node.Process.Says("secret"));
    }

    [Fact, UnsupportedOSPlatform("windows")]
    public async Task The_status_names_the_setting_that_keeps_a_sealer_from_sealing()
    {
        using var network = new OwnNetwork(sealers: 1);
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(network.Sealer(0, store) with { RoundsPerSecond = null });

        await Eventually.Passes(async () => Assert.Contains("Bloom:Mining:Enabled is false", (await Bloom.Run(node, "status")).Line));
    }

    [Theory, InlineData(0, "--migrate"), InlineData(0, "--compact"), InlineData(2, "--restore", "missing.backup")]
    public async Task A_command_warns_first(int code, params string[] command)
    {
        using var store = NodeStore.Sqlite();
        await using var process = ChildProcess.Start("BloomCoin.Node", [.. command, .. store.Arguments, Database]);

        Assert.Equal(code, await process.Exit());
        Assert.StartsWith("warning: Bloom:Storage:ConnectionString is not used", process.Errors.First(), StringComparison.Ordinal);
    }
}
