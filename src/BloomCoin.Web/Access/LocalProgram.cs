using System.Net;
using Microsoft.AspNetCore.Connections.Features;

namespace BloomCoin.Web.Access;

/// <summary>Recognises requests of programs on this machine, such as <c>bloom</c>, curl or a browser, that do not pass on the requests of others.</summary>
/// <remarks>
/// Not every proxy adds forwarding headers. But each reverse proxy accepts connections itself, which the kernel knows. Only programs of the
/// node's own user count, also for root, who can see the sockets of all users. On systems other than Linux, no program is recognised.
/// </remarks>
internal static class LocalProgram
{
    private static readonly object Answer = new();

    /// <summary>The number of processes in <see cref="_servers"/>: enough for a proxy with a process for each core.</summary>
    private const int MaxServers = 64;

    /// <summary>
    /// The processes that accept connections and have sent requests. They are looked at first, because strangers must not be able
    /// to cause a search of all processes with each request through a proxy.
    /// </summary>
    private static List<int> _servers = [];

    /// <summary>The process that was last recognised. It is searched first, because a browser opens many connections.</summary>
    private static int _lastOwner;

    /// <summary>Returns whether such a program sent a request. The answer is the same for all requests of a connection.</summary>
    public static bool Sent(HttpContext context)
    {
        var kept = context.Features.Get<IConnectionItemsFeature>()?.Items;
        if (kept?.TryGetValue(Answer, out var known) == true) return (bool)known!;
        var connection = context.Connection;
        var isLocal = connection is { RemoteIpAddress: { } client, LocalIpAddress: { } server }
            && Opened(new IPEndPoint(client, connection.RemotePort), new IPEndPoint(server, connection.LocalPort));
        kept?[Answer] = isLocal;
        return isLocal;
    }

    /// <summary>Returns whether a program that accepts no connections has opened the one between two end points of this machine.</summary>
    /// <remarks>The search cannot stop at the socket's first owner: a relay may share it with a child that serves nobody.</remarks>
    internal static bool Opened(IPEndPoint client, IPEndPoint server)
    {
        if (!OperatingSystem.IsLinux()) return false;
        var table = SocketTable.Read();
        if (table.FindOwn(client, server) is not { } inode || _servers.Exists(IsProxy)) return false;

        // The node comes last, because it has a socket for each peer. It accepts connections, but passes nothing on.
        var (node, last, others) = (Environment.ProcessId, _lastOwner, ProcessFiles.ListProcesses());
        others.Remove(node);
        if (others.Remove(last)) others.Insert(0, last);
        if (others.SelectMany(FindIn).FirstOrDefault() is not { Process: > 0 } owner) return FindIn(node).Any();

        var proxy = others.SkipWhile(process => process != owner.Process)
            .FirstOrDefault(process => ProcessFiles.Shares(process, owner) && IsProxy(process));
        if (proxy == 0)
        {
            _lastOwner = owner.Process;
            return FindIn(owner.Process).Contains(owner) || FindIn(node).Any();   // otherwise the comparisons were with another file
        }

        if (FindIn(node).Any()) return true;
        _servers = [proxy, .. _servers.Take(MaxServers - 1)];
        return false;

        IEnumerable<OpenSocket> FindIn(int process) => ProcessFiles.ListSockets(process).Where(socket => socket.Inode == inode);

        bool IsProxy(int process) => ProcessFiles.ListSockets(process).ConvertAll(socket => socket.Inode) is var own
            && own.Contains(inode) && table.IsAnyServing(own);
    }
}
