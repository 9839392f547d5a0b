using System.ComponentModel;
using BloomCoin.Chain.Finality;

namespace BloomCoin.Chain;

/// <summary>The keys of a network at one time: its members, and the sealers that are in charge or still to come (spec/members 3).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NetworkKeys
{
    private readonly Dictionary<Hash256, KeyRole> _roles = [];
    private readonly IReadOnlyList<Hash256> _predecessors = [];

    /// <param name="network">The definition; null for mainnet, which has no keys.</param>
    /// <param name="finalHeight">The height of the node's final block. Its sealers are in charge until a later block is final.</param>
    public NetworkKeys(NetworkDefinition? network, int finalHeight)
    {
        (Network, FinalHeight) = (network, finalHeight);
        if (network is null) return;

        // An entry with a parent needs no handover: it ends the charge of all earlier sealers at once.
        var from = Math.Max(finalHeight, network.Changes.LastOrDefault(change => change.Parent is not null)?.Height ?? 0);
        if (finalHeight < from - 1) _predecessors = network.SealersAt(from - 1);
        var coming = network.Changes.Where(change => change.Height > from).SelectMany(change => change.Sealers);
        foreach (var member in network.Members ?? []) _roles[member] = KeyRole.Member;
        foreach (var sealer in network.SealersAt(from).Concat(coming)) _roles[sealer] = KeyRole.Sealer;
        _roles.Remove(NetworkDefinition.Devnet.Sealers[0]);
    }

    /// <summary>The definition from which the keys come.</summary>
    public NetworkDefinition? Network { get; }

    /// <summary>The height for which they hold.</summary>
    public int FinalHeight { get; }

    /// <summary>Whether only peers that prove one of the keys may connect (spec/members 4).</summary>
    public bool IsPrivate => Network?.Members is not null;

    /// <summary>Whether keys make no difference, as on mainnet and the devnet.</summary>
    public bool IsEmpty => _roles.Count == 0 && !IsPrivate;

    /// <summary>Returns the height that counts as final for the keys. Below the first height with votes, that is the tip.</summary>
    /// <param name="network">The definition; null for mainnet.</param>
    /// <param name="tipHeight">The height of the node's tip.</param>
    /// <param name="votedHeight">The height of its final block on a network with votes; null while that is not known.</param>
    public static int FinalHeightOf(NetworkDefinition? network, int tipHeight, int? votedHeight) =>
        votedHeight is { } voted && network is not null && SealerSchedule.Of(network).FirstHeight is { } first
            ? Math.Max(voted, Math.Min(tipHeight, first - 1))
            : tipHeight;

    /// <summary>Returns whether everybody has the private key, so that a signature of it proves nothing.</summary>
    public static bool IsPublic(Hash256 key) => key == NetworkDefinition.Devnet.Sealers[0];

    /// <summary>Returns what a key is in the network. No key is that of a stranger.</summary>
    public KeyRole RoleOf(Hash256? key) => key is { } known ? _roles.GetValueOrDefault(known) : KeyRole.Stranger;

    /// <summary>Returns whether a key was a sealer's at the newest <c>parent</c>, and the node has not reached that block yet.</summary>
    internal bool MayHaveParent(Hash256? key) => key is { } known && _predecessors.Contains(known);
}

/// <summary>What a key is in a network.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum KeyRole
{
    /// <summary>Not a key of the network.</summary>
    Stranger,

    /// <summary>Its node is trusted, but its phases are not merged.</summary>
    Member,

    /// <summary>Its node is trusted, and its phases are merged.</summary>
    Sealer,
}
