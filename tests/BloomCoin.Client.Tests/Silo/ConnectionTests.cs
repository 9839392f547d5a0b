using BloomCoin.Client.Connection;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Testing.Processes;
using Microsoft.Extensions.Options;

namespace BloomCoin.Client.Tests.Silo;

/// <summary>How a client finds its node, and which errors it reports.</summary>
[Collection(TestSilo.Alone)]
public sealed class ConnectionTests
{
    [Fact]
    public async Task Connecting_to_closed_ports_fails_in_time_with_the_addresses()
    {
        var (one, other) = (ReservedPorts.Take(), ReservedPorts.Take());
        var failure = await Assert.ThrowsAsync<NodeUnreachableException>(() => Connect(
            ("Bloom:Client:ConnectTimeout", "00:00:01"),
            ("Bloom:Client:Gateways:0", $"127.0.0.1:{one}"),
            ("Bloom:Client:Gateways:1", $"localhost:{other}")));
        Assert.Equal($"no node answered at 127.0.0.1:{one}, localhost:{other} within 1 s", failure.Message);
    }

    [Fact]
    public async Task Connecting_to_an_unknown_host_name_fails_with_the_name()
    {
        var failure = await Assert.ThrowsAsync<NodeUnreachableException>(() => Connect(
            ("Bloom:Client:ConnectTimeout", "00:00:01"),
            ("Bloom:Client:Gateways:0", "no-such-node.invalid:30000")));
        Assert.Equal("no node answered at no-such-node.invalid:30000 within 1 s", failure.Message);
    }

    [Fact]
    public async Task A_node_of_another_cluster_does_not_answer()
    {
        await using var silo = await TestSilo.Start(new FakeNode(LinkedBlocks.Build(1)), cluster: "another");
        await Assert.ThrowsAsync<NodeUnreachableException>(() => Connect(
            ("Bloom:Client:ConnectTimeout", "00:00:01"),
            ("Bloom:Client:Gateways:0", $"127.0.0.1:{silo.ClientPort}")));
    }

    // All faults are reported at once, each with the key, the value and what is accepted.
    [Fact]
    public async Task All_invalid_settings_are_reported_at_once_with_their_keys()
    {
        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => Connect(
            ("Bloom:Client:ConnectTimeout", "10"),   // is parsed as ten days
            ("Bloom:Client:ResponseTimeout", "00:00:00"),
            ("Bloom:Client:Gateways:0", "nowhere")));
        Assert.Equal(
            [
                "Bloom:Client:Gateways:0 is \"nowhere\"; it must be " + GatewayAddress.Form,
                "Bloom:Client:ConnectTimeout is 10.00:00:00; it must be from 00:00:01 to 00:05:00",
                "Bloom:Client:ResponseTimeout is 00:00:00; it must be from 00:00:01 to 00:10:00",
            ],
            failure.Failures);
    }

    [Theory]
    [InlineData("Host=db;Password=secret;Databse=bloom", "Npgsql cannot parse it")]
    [InlineData("Database=bloom;Password=secret", "it has no Host")]
    public async Task An_invalid_connection_string_is_reported_without_its_value(string given, string fault)
    {
        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => Connect(("Bloom:Client:ConnectionString", given)));
        Assert.EndsWith(fault, Assert.Single(failure.Failures), StringComparison.Ordinal);
        Assert.DoesNotContain("secret", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Gateways_and_a_connection_string_cannot_be_combined()
    {
        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() => Connect(
            ("Bloom:Client:ConnectionString", "Host=db;Database=bloom"), ("Bloom:Client:Gateways:0", "127.0.0.1:30000")));
        Assert.Equal(
            ["Bloom:Client:Gateways and Bloom:Client:ConnectionString are both set; set only one of them"], failure.Failures);
    }

    [Fact]
    public async Task An_unreachable_database_is_reported_without_its_password()
    {
        var failure = await Assert.ThrowsAsync<NodeUnreachableException>(() => Connect(
            ("Bloom:Client:ConnectTimeout", "00:00:01"),
            ("Bloom:Client:ConnectionString", $"Host=127.0.0.1;Port={ReservedPorts.Take()};Database=bloom;Username=me;Password=secret")));
        Assert.StartsWith("no node answered at the silos listed in database bloom on 127.0.0.1:", failure.Message, StringComparison.Ordinal);
        Assert.Contains("Failed to connect", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mistyped_key_is_rejected()
    {
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => Connect(("Bloom:Client:Gateway", "a:1")));
        Assert.Contains("Gateway", failure.Message, StringComparison.Ordinal);
    }

    private static async Task Connect(params (string Key, string Value)[] settings)
    {
        await using var connection = await ConnectedClient.With(settings);
    }
}
