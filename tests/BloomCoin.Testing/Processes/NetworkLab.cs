using System.Diagnostics;
using System.Net.NetworkInformation;
using System.Security.Cryptography;

namespace BloomCoin.Testing.Processes;

/// <summary>
/// Several virtual hosts on one machine, for tests of network failures. The hosts are network namespaces at two switches, and a cable connects the
/// switches. Cutting the cable leaves all sockets open, as in a real failure. This machine is connected to the second switch.
/// </summary>
/// <remarks>Needs root and ip (iproute2). The switches are bridges in a separate namespace, so existing interfaces of this machine do not change.</remarks>
public sealed class NetworkLab : IDisposable
{
    private readonly string _network;
    private readonly string _prefix;
    private readonly List<string> _namespaces = [];
    private int _hosts;
    private int _distant;

    private NetworkLab(int number) => (_network, _prefix) = ($"10.77.{number}", $"bl{Environment.ProcessId}n{number}");

    private string Switches => $"{_prefix}s";

    /// <summary>The reason why this machine cannot create a lab; null if it can.</summary>
    public static string? Missing =>
        !OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess ? "network namespaces need root on Linux"
        : !MayUnshare() ? "this system forbids new namespaces"
        : !File.Exists("/usr/sbin/ip") && !File.Exists("/sbin/ip") && !File.Exists("/usr/bin/ip")
            ? MissingTool.SkipReason("ip is missing: apt-get install iproute2")
        : null;

    /// <summary>Creates a lab in a network that this machine is not in. Other labs may be running, or be left from a killed run.</summary>
    public static NetworkLab Create()
    {
        var taken = NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(one => one.GetIPProperties().UnicastAddresses)
            .Select(one => one.Address.GetAddressBytes())
            .Where(address => address is [10, 77, _, _])
            .Select(address => (int)address[2]);
        var free = Enumerable.Range(0, 256).Except(taken).ToList();
        var lab = new NetworkLab(free[RandomNumberGenerator.GetInt32(free.Count)]);
        try
        {
            lab.Wire();
            return lab;
        }
        catch
        {
            lab.Dispose();
            throw;
        }
    }

    /// <summary>Adds a host at the second switch.</summary>
    public LabHost Add()
    {
        var number = ++_hosts;
        var space = $"{_prefix}h{number}";
        Space(space);
        Ip("link", "add", "eth0", "netns", space, "type", "veth", "peer", "name", Port(number), "netns", Switches);
        Plug(number, "right");
        Ip("-n", space, "addr", "add", $"{_network}.{number}/24", "dev", "eth0");
        Ip("-n", space, "link", "set", "eth0", "up");
        Ip("-n", space, "link", "set", "lo", "up");
        return new LabHost(number, $"{_network}.{number}", ["ip", "netns", "exec", space]);
    }

    /// <summary>Adds an address of this machine in a /16 network of its own, for a peer that the hosts take for a stranger from elsewhere.</summary>
    /// <remarks>Call it when all hosts exist.</remarks>
    public string AddDistantAddress()
    {
        if (_distant++ == 0)
            foreach (var space in _namespaces.Where(space => space != Switches)) Ip("-n", space, "route", "add", "10.0.0.0/8", "via", $"{_network}.254");
        var address = $"10.{100 + _distant}.{_network.Split('.')[2]}.1";
        Ip("addr", "add", $"{address}/32", "dev", _prefix);
        return address;
    }

    /// <summary>Gives an address a host name. It applies to programs that are started later on the existing hosts.</summary>
    /// <remarks>ip netns exec mounts the files of /etc/netns/SPACE over those of /etc for its program.</remarks>
    public void Name(string name, string address)
    {
        foreach (var space in _namespaces)
        {
            Directory.CreateDirectory(Files(space));
            File.AppendAllText(Path.Combine(Files(space), "hosts"), $"{address} {name}\n");
        }
    }

    /// <summary>Moves these hosts to the first switch and all others to the second, and cuts the cable between the switches.</summary>
    public void Part(params LabHost[] hosts)
    {
        for (var number = 1; number <= _hosts; number++) Plug(number, hosts.Any(host => host.Number == number) ? "left" : "right");
        Ip("-n", Switches, "link", "set", "cable", "down");
    }

    /// <summary>Disconnects a host from the given hosts only. Their packets to each other go to a MAC address that does not exist.</summary>
    public static void CutOff(LabHost host, params IEnumerable<LabHost> others)
    {
        foreach (var (from, to) in BothWays(host, others)) Neighbour("replace", from, to, "lladdr", "02:00:00:00:00:01", "nud", "permanent");
    }

    /// <summary>Undoes <see cref="CutOff"/>.</summary>
    public static void Reconnect(LabHost host, params IEnumerable<LabHost> others)
    {
        foreach (var (from, to) in BothWays(host, others)) Neighbour("del", from, to);
    }

    /// <summary>Reconnects the cable between the switches.</summary>
    public void Heal() => Ip("-n", Switches, "link", "set", "cable", "up");

    public void Dispose()
    {
        // The programs on the hosts have exited by now. Deleting a namespace also deletes its interfaces.
        foreach (var space in _namespaces)
        {
            Run(mayFail: true, "netns", "del", space);
            if (Directory.Exists(Files(space))) Directory.Delete(Files(space), recursive: true);
        }
    }

    private static string Files(string space) => $"/etc/netns/{space}";

    private static string Port(int number) => $"p{number}";

    private void Wire()
    {
        Space(Switches);
        foreach (var bridge in new[] { "left", "right" })
        {
            Ip("-n", Switches, "link", "add", bridge, "type", "bridge");
            Ip("-n", Switches, "link", "set", bridge, "up");
        }

        Ip("-n", Switches, "link", "add", "cable", "type", "veth", "peer", "name", "end");
        Ip("-n", Switches, "link", "set", "cable", "master", "left", "up");
        Ip("-n", Switches, "link", "set", "end", "master", "right", "up");

        Ip("link", "add", _prefix, "type", "veth", "peer", "name", "here", "netns", Switches);
        Ip("-n", Switches, "link", "set", "here", "master", "right", "up");
        Ip("addr", "add", $"{_network}.254/24", "dev", _prefix);
        Ip("link", "set", _prefix, "up");
    }

    private void Plug(int number, string bridge) => Ip("-n", Switches, "link", "set", Port(number), "master", bridge, "up");

    private void Space(string name)
    {
        Ip("netns", "add", name);
        _namespaces.Add(name);
    }

    private static IEnumerable<(LabHost From, LabHost To)> BothWays(LabHost host, IEnumerable<LabHost> others) =>
        others.SelectMany(other => new[] { (host, other), (other, host) });

    private static void Neighbour(string change, LabHost from, LabHost to, params string[] how) =>
        Ip([.. from.Under.Skip(1), "ip", "neigh", change, to.Address, "dev", "eth0", .. how]);

    private static bool MayUnshare()
    {
        using var unshare = Process.Start(
            new ProcessStartInfo("unshare", ["--mount", "--net", "true"]) { RedirectStandardError = true, UseShellExecute = false })!;
        unshare.WaitForExit();
        return unshare.ExitCode == 0;
    }

    private static void Ip(params string[] arguments) => Run(mayFail: false, arguments);

    private static void Run(bool mayFail, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo("ip", arguments) { RedirectStandardError = true, UseShellExecute = false })!;
        var error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        if (process.ExitCode != 0 && !mayFail) throw new InvalidOperationException($"ip {string.Join(' ', arguments)}: {error}");
    }
}

/// <summary>A virtual host of a <see cref="NetworkLab"/>.</summary>
/// <param name="Number">The number of the host, starting with 1.</param>
/// <param name="Address">The IP address of the host.</param>
/// <param name="Under">The command that runs a program on the host.</param>
public sealed record LabHost(int Number, string Address, IReadOnlyList<string> Under);
