using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Listening;

/// <summary>Finds the addresses that this gateway keeps refusing, so that the operator learns of them. Thread-safe.</summary>
internal sealed class LastingRefusals(TimeProvider time)
{
    /// <summary>The most addresses that are remembered. The one that was refused longest ago is dropped.</summary>
    public const int Limit = 256;

    /// <summary>The time from which on repeated refusals are reported.</summary>
    public static readonly TimeSpan Lasting = TimeSpan.FromSeconds(30);

    /// <summary>The time after which a refusal is over: longer than a node's longest pause between two dials.</summary>
    public static readonly TimeSpan Forgotten = TimeSpan.FromSeconds(150);

    private const string Proxies = $"{GatewayOptions.Section}:{nameof(GatewayOptions.TrustedProxies)}";

    private readonly Lock _lock = new();
    private readonly OrderedDictionary<string, Refused> _refused = new(StringComparer.Ordinal);

    /// <summary>Records a refusal by <see cref="Admission"/>, unless it needs no operator.</summary>
    /// <param name="address">The refused address.</param>
    /// <param name="refusal">The rule.</param>
    /// <param name="isByOperator">Whether an operator has banned the address.</param>
    public void Add(IPAddress address, AdmissionRefusal refusal, bool isByOperator)
    {
        // The rules refuse strangers all the time. A private address is the operator's own machine, and may hide many peers.
        if (!IsPrivate(address)) return;
        if (refusal == AdmissionRefusal.Banned && !isByOperator)
        {
            Add(address, $"it is banned for its score: see bloom bans, and run bloom unban; a balancer belongs in {Proxies}");
        }
        else if (refusal == AdmissionRefusal.NetworkShare)
        {
            Add(
                address, $"its IP network has its share of the connections: add a balancer to {Proxies}, or the address of your own nodes "
                + "to Bloom:Gateway:Trusted", isForCapacity: true);
        }
        else if (refusal == AdmissionRefusal.Full)
        {
            Add(address, "all places are taken: raise Bloom:Gateway:MaxConnections, or add a gateway", isForCapacity: true);
        }
    }

    /// <summary>Records a connection that began with a PROXY header, although its address is no trusted proxy.</summary>
    public void AddUnexpectedHeader(IPAddress address) =>
        Add(address, $"it sends the PROXY protocol: if it is your balancer, and only then, add it to {Proxies}");

    /// <summary>Records a connection of a trusted proxy that began without a PROXY header.</summary>
    public void AddMissingHeader(IPAddress address) =>
        Add(address, $"it is in {Proxies}, but sends no valid PROXY header: switch the PROXY protocol on at that balancer");

    /// <summary>Records a connection of a trusted proxy whose header names no peer, although the proxy's own address is trusted.</summary>
    public void AddNamelessPeer(IPAddress address) => Add(address, "its PROXY header names no peer, so every peer behind it would be "
        + "trusted: let that balancer listen on TCP, or take its address out of Bloom:Gateway:Trusted");

    /// <summary>Forgets the refusals of an address from which a connection has succeeded.</summary>
    /// <param name="account">An IPv4 address, or an IPv6 /64.</param>
    public void Remove(string account)
    {
        lock (_lock) _refused.Remove(account);
    }

    /// <summary>Names the address that has been refused for longest, with the rule and the remedy; null if no refusal lasts.</summary>
    /// <param name="listConnected">Returns the address of each inbound connection.</param>
    /// <remarks>
    /// A lack of places counts only for an address that has several connections, as a balancer does. A single node that finds no place
    /// dials another one, or reports the missing peer itself.
    /// </remarks>
    public string? Describe(Func<IPAddress[]> listConnected)
    {
        List<KeyValuePair<string, Refused>> lasting;
        lock (_lock)
        {
            lasting = [.. _refused.Where(one => IsRecent(one.Value.Last) && time.GetElapsedTime(one.Value.First, one.Value.Last) >= Lasting)
                .OrderBy(one => one.Value.First)];
        }

        if (lasting.Exists(one => one.Value.IsForCapacity))
        {
            var connected = listConnected().ToLookup(PeerAddress.AccountOf, StringComparer.Ordinal);
            lasting.RemoveAll(one => one.Value.IsForCapacity && !connected[one.Key].Skip(1).Any());
        }

        if (lasting.Count == 0) return null;
        var others = lasting.Count > 1 ? $" (and {lasting.Count - 1} more)" : "";
        return $"this node keeps refusing {lasting[0].Key}{others}, because {lasting[0].Value.Rule}";
    }

    private static bool IsPrivate(IPAddress address) => NetworkAddress.From(new IPEndPoint(address, 1)) is var one
        && Routability.IsUsable(one, allowPrivate: true) && !Routability.IsUsable(one, allowPrivate: false);

    private bool IsRecent(long timestamp) => time.GetElapsedTime(timestamp) < Forgotten;

    private void Add(IPAddress address, string rule, bool isForCapacity = false)
    {
        var (account, now) = (PeerAddress.AccountOf(address), time.GetTimestamp());
        using var locked = _lock.EnterScope();
        var first = _refused.Remove(account, out var before) && IsRecent(before.Last) ? before.First : now;
        _refused.Add(account, new Refused(rule, isForCapacity, first, now));
        if (_refused.Count > Limit) _refused.RemoveAt(0);
    }

    private readonly record struct Refused(string Rule, bool IsForCapacity, long First, long Last);
}
