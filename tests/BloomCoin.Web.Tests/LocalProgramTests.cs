using System.Net;
using System.Net.Sockets;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using BloomCoin.Web.Access;

namespace BloomCoin.Web.Tests;

/// <summary>A node without a token tells programs of its machine from relays, which pass on the requests of others.</summary>
public sealed class LocalProgramTests
{
    /// <summary>Like socat with fork: the child has the accepted connection and opens the other one, but does not listen.</summary>
    private const string Relay = """
        $listener = IO::Socket::INET->new(LocalAddr => "127.0.0.1", Listen => 1);
        $caller = IO::Socket::INET->new("127.0.0.1:" . $listener->sockport);
        $accepted = $listener->accept;
        if (fork) { wait; exit }
        close $listener;
        close $caller;
        """;

    private const string Connect = "$node = IO::Socket::INET->new($ARGV[0]); <$node>;";

    [Theory, InlineData(true), InlineData(false)]
    public async Task The_child_of_a_relay_that_forks_is_no_local_program(bool isRelay)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux tells which program has a socket");
        using var node = new TcpListener(IPAddress.Loopback, 0);
        node.Start();
        await using var program = ChildProcess.StartCommand(
            "perl", ["perl", "-MIO::Socket::INET", "-e", (isRelay ? Relay : "") + Connect, $"{node.LocalEndpoint}"]);
        using var connection = await node.AcceptSocketAsync().WaitAsync(Eventually.Limit);

        Assert.Equal(!isRelay, LocalProgram.Opened((IPEndPoint)connection.RemoteEndPoint!, (IPEndPoint)node.LocalEndpoint));
    }
}
