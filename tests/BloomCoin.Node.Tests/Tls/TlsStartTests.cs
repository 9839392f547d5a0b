using System.Net;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Startup;
using Microsoft.Extensions.Options;

namespace BloomCoin.Node.Tests.Tls;

/// <summary>TLS errors and warnings at the start of a node and of a client.</summary>
[Trait("Needs", "Time")]
public sealed class TlsStartTests
{
    [Fact]   // docs/configuration.md: exit code 2
    public async Task A_node_with_an_invalid_file_does_not_start_and_prints_one_line()
    {
        using var authority = new TestAuthority("CA");
        var (files, another) = (authority.Issue("silo"), authority.Issue("another"));
        files.Key = another.Key;
        Assert.Equal(
            [$"Bloom:Cluster:Tls:Key = \"{files.Key}\": the private key does not belong to the certificate"],
            await FailingStart.Run([.. TlsCluster.Keys("Bloom:Cluster:Tls", files).Select(entry => $"--{entry.Key}={entry.Value}")]));
    }

    [Fact]
    public async Task A_client_with_invalid_files_reports_all_faults()
    {
        var exception = await Assert.ThrowsAsync<OptionsValidationException>(
            () => ConnectedClient.With(("Bloom:Client:ConnectTimeout", "10"), ("Bloom:Client:Tls:Certificate", "/nowhere/tls.crt")));
        Assert.Equal(
            [
                "Bloom:Client:ConnectTimeout is 10.00:00:00; it must be from 00:00:01 to 00:05:00",
                "Bloom:Client:Tls:Key is not set; TLS requires it together with Certificate",
                "Bloom:Client:Tls:Authority is not set; TLS requires it together with Certificate",
            ],
            exception.Failures);
    }

    [Fact]
    public async Task A_silo_without_TLS_that_other_machines_can_reach_logs_a_warning()
    {
        using var store = NodeStore.Sqlite();
        var settings = new NodeSettings(store) { More = [$"--Bloom:Cluster:AdvertisedAddress={IPAddress.Loopback}"] };
        await using var node = await NodeProcess.LaunchUntil(settings, "has no TLS");
        var line = await node.Process.Line("has no TLS");
        Assert.Matches($@"warn: BloomCoin.Node\[1005\] .* the client port {node.Ports.Client} has no TLS", line);
    }
}
