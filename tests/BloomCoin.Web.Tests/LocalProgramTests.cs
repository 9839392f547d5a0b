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

    [Theory, InlineData(0u), InlineData(65534u), Trait("Needs", "Root"), NeedsLinux("the owners of sockets")]
    public async Task A_node_that_runs_as_root_recognises_only_the_programs_of_root(uint user)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root can act as another user");
        using var node = new TcpListener(IPAddress.Loopback, 0);
        node.Start();
        await using var program = ChildProcess.StartCommand(
            "perl", ["setpriv", $"--reuid={user}", "perl", "-MIO::Socket::INET", "-e", Connect, $"{node.LocalEndpoint}"]);
        using var connection = await node.AcceptSocketAsync().WaitAsync(Eventually.Limit);

        Assert.Equal(user == 0, LocalProgram.Opened((IPEndPoint)connection.RemoteEndPoint!, (IPEndPoint)node.LocalEndpoint));
        await Eventually.Passes(() =>
            Assert.Contains(SocketTable.ReadFiles(), socket => socket.Local.Equals(connection.RemoteEndPoint) && socket.User == user));
    }

    /// <summary>
    /// The helper has the socket and serves nobody. It has fewer files than the relay, so the search finds it first. The relay has the
    /// socket after its other files, or far beyond them.
    /// </summary>
    [Theory, NeedsLinux("the owners of sockets")]
    [InlineData(true, 0, 0), InlineData(true, 300, 0), InlineData(true, 0, 900), InlineData(true, 300, 900), InlineData(false, 300, 900)]
    public async Task A_socket_that_a_relay_shares_with_a_helper_is_not_of_a_local_program(bool isRelay, int files, int descriptor)
    {
        const string Share = """
            ($address, $isRelay, $files, $descriptor) = @ARGV;
            $| = 1;
            $node = IO::Socket::INET->new($address);
            if (!fork) { <$node>; exit }
            open($other[$_], "<", "/dev/null") for 0..$files;
            $kept = $descriptor ? POSIX::dup2(fileno $node, $descriptor) : POSIX::dup(fileno $node);
            close $node;
            $listener = IO::Socket::INET->new(LocalAddr => "127.0.0.1", Listen => 1) if $isRelay eq "True";
            print "shared\n";
            wait;
            """;
        using var node = new TcpListener(IPAddress.Loopback, 0);
        node.Start();
        await using var program = ChildProcess.StartCommand(
            "perl",
            ["perl", "-MIO::Socket::INET", "-MPOSIX", "-e", Share, $"{node.LocalEndpoint}", $"{isRelay}", $"{files}", $"{descriptor}"]);
        using var connection = await node.AcceptSocketAsync().WaitAsync(Eventually.Limit);
        await program.Line("shared");

        Assert.Equal(!isRelay, LocalProgram.Opened((IPEndPoint)connection.RemoteEndPoint!, (IPEndPoint)node.LocalEndpoint));
    }

    [Fact, NeedsLinux("the owners of sockets")]
    public async Task A_program_that_was_recognised_loses_its_rights_when_it_begins_to_listen()
    {
        const string Twice = """
            $first = IO::Socket::INET->new($ARGV[0]);
            <$first>;
            $listener = IO::Socket::INET->new(LocalAddr => "127.0.0.1", Listen => 1);
            """;
        using var node = new TcpListener(IPAddress.Loopback, 0);
        node.Start();
        await using var program = ChildProcess.StartCommand(
            "perl", ["perl", "-MIO::Socket::INET", "-e", Twice + Connect, $"{node.LocalEndpoint}"]);
        foreach (var isLocal in (bool[])[true, false])
        {
            using var connection = await node.AcceptSocketAsync().WaitAsync(Eventually.Limit);
            Assert.Equal(isLocal, LocalProgram.Opened((IPEndPoint)connection.RemoteEndPoint!, (IPEndPoint)node.LocalEndpoint));
        }
    }

    [Fact, NeedsLinux("the table of sockets")]
    public async Task The_kernel_names_the_sockets_that_the_files_name()
    {
        // Where the machine has IPv6, these sockets are of that family, with mapped addresses.
        using Socket listener = new(SocketType.Stream, ProtocolType.Tcp), mapped = new(SocketType.Stream, ProtocolType.Tcp);
        using var plain = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var server = new IPEndPoint(IPAddress.Loopback, ((IPEndPoint)listener.LocalEndPoint!).Port);
        await mapped.ConnectAsync(server);
        await plain.ConnectAsync(server);
        Assert.SkipWhen(SocketTable.Query() is null, "this system refuses sock_diag, so the node reads the files");

        // Neither source is a snapshot, so the sockets of other tests can make one skip a row.
        await Eventually.Passes(() =>
        {
            var (asked, read) = (Own(SocketTable.Query()!), Own(SocketTable.ReadFiles()));
            Assert.Equal([listener.LocalEndPoint, mapped.LocalEndPoint, plain.LocalEndPoint], asked.Select(socket => socket.Local));
            Assert.Equal([true, false, false], asked.Select(socket => socket.IsListening));
            Assert.Equal(read, asked);
        });

        List<TcpSocket> Own(List<TcpSocket> table) =>
        [
            .. from socket in (Socket[])[listener, mapped, plain]
               join open in ProcessFiles.ListSockets(Environment.ProcessId) on (int)socket.Handle equals open.Descriptor
               join row in table on open.Inode equals row.Inode
               select row,
        ];
    }
}
