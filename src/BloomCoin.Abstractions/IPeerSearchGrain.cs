using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

/// <summary>Finds connected peers. The same stateless worker as <see cref="IPeersGrain"/>. Key: 0.</summary>
[Alias("peer.search.v1")]
internal interface IPeerSearchGrain : IGrainWithIntegerKey
{
    /// <summary>Returns a page of the peers that match a filter. <see cref="PeerList.Total"/> is the number of all matches.</summary>
    [Alias("find"), Needs(Right.Read)]
    Task<PeerList> Find(PeerFilter filter, PeerOrder order, bool descending, int offset, int count);
}

/// <summary>Selects the peers that meet all conditions that are set.</summary>
[GenerateSerializer, Immutable, Alias("peers.filter.v1")]
internal sealed record PeerFilter
{
    /// <summary>A part of the user agent, in any case. With <see cref="SearchesAddresses"/>, also a part of the address.</summary>
    [Id(0)]
    public string? Text { get; init; }

    /// <summary>Whether <see cref="Text"/> is compared with addresses too. A whole address then matches only its own connections.</summary>
    [Id(1)]
    public bool SearchesAddresses { get; init; }

    /// <summary>The name of the gateway.</summary>
    [Id(2)]
    public string? Gateway { get; init; }

    /// <summary>One of <see cref="PeerOrders.Ranks"/>.</summary>
    [Id(3)]
    public string? Rank { get; init; }

    /// <summary>True for the peers that this node has dialled, false for the others.</summary>
    [Id(4)]
    public bool? Outbound { get; init; }

    /// <summary>Returns the peers that match.</summary>
    public IEnumerable<PeerView> Apply(IEnumerable<PeerView> peers)
    {
        var hasText = CreateTextTest();
        return peers.Where(peer => (Gateway is null || peer.Gateway == Gateway) && (Rank is null || peer.Rank == Rank)
            && (Outbound is null || peer.Outbound == Outbound) && hasText(peer));
    }

    private Func<PeerView, bool> CreateTextTest()
    {
        if (Text is not { Length: > 0 } text) return _ => true;
        if (!SearchesAddresses) return peer => Has(peer.UserAgent);
        if (!PeerAddress.TryParseAccount(text, out var wanted)) return peer => Has(peer.UserAgent) || Has(peer.Address);

        // A user agent can name any address, and 10.0.0.1 is a part of 10.0.0.12.
        if (HostAndPort.TryParseEndpoint(text, out var endpoint) && endpoint.Port != 0)
        {
            var connection = PeerAddress.Display(PeerAddress.KeyOf(endpoint));
            return peer => peer.Address == connection;
        }

        return peer => PeerAddress.TryGetAccount(peer.Address, out var account) && account == wanted;

        bool Has(string value) => value.Contains(text, StringComparison.OrdinalIgnoreCase);
    }
}
