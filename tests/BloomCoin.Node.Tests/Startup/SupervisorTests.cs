using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Startup;

/// <summary>The node under a terminal, nohup and systemd.</summary>
[Trait("Needs", "Time")]
public sealed class SupervisorTests : IDisposable
{
    private readonly NodeStore _store = NodeStore.Sqlite();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_closed_terminal_stops_the_node_in_order()
    {
        await using var node = await NodeProcess.Start(new NodeSettings(_store) { Under = ["env", "--default-signal=HUP"] });

        await node.Process.HangUp();

        Assert.Equal(0, await node.Process.Exit());
        Assert.True(node.Process.Says("The node has stopped"));
    }

    [Fact]   // the kernel's record shows it without a wait for something that must not happen
    public async Task Under_nohup_the_node_ignores_a_closed_terminal()
    {
        await using var node = await NodeProcess.Start(new NodeSettings(_store) { Under = ["nohup"] });

        var status = await File.ReadAllLinesAsync($"/proc/{node.Process.Id}/status");
        var ignored = status.Single(line => line.StartsWith("SigIgn:", StringComparison.Ordinal));

        Assert.Equal(1UL, ulong.Parse(ignored["SigIgn:".Length..], NumberStyles.HexNumber, CultureInfo.InvariantCulture) & 1);
    }

    [Theory, InlineData("JOURNAL_STREAM=8:1", "<4>", "<6>"), InlineData("--unset=JOURNAL_STREAM", "", "")]
    public async Task Lines_of_json_have_a_priority_only_in_the_journal(string output, string warning, string information)
    {
        var path = Path.Combine(_store.Directory, "notify");
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(path));
        var settings = new NodeSettings(_store)
        {
            Under = ["env", output, $"NOTIFY_SOCKET={path}"],
            More = ["--Bloom:Logging:Json=true", "--Bloom:Storage:ConnectionString=Host=unused"],
        };

        await using var node = await NodeProcess.LaunchUntil(settings, "is ready on");

        foreach (var (id, priority) in new[] { (1016, warning), (1000, information) })
        {
            var line = await node.Process.Line($"\"EventId\":{id},");
            Assert.StartsWith(priority + "{\"Timestamp\"", line, StringComparison.Ordinal);
            Assert.Equal(id, JsonElement.Parse(line[priority.Length..]).GetProperty("EventId").GetInt32());
        }
    }
}
