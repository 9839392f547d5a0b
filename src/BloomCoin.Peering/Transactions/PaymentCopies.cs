using System.Runtime.InteropServices;
using BloomCoin.Chain;

namespace BloomCoin.Peering.Transactions;

/// <summary>Chooses the connections on which a node passes new payments to another sealer (spec/fast-blocks 4).</summary>
/// <remarks>
/// Two sealers have a connection for each of their gateways. The directory of gateways divides the copies among the gateways that reach a
/// key, and each gateway uses its newest connections, because an old one can be dead without a sign.
/// </remarks>
public sealed class PaymentCopies
{
    /// <summary>The most copies of a payment for one key. The payment is not delayed if one copy arrives.</summary>
    public const int Max = 3;

    private readonly Dictionary<Hash256, int> _connections = [];

    /// <summary>The sealers to which this gateway was connected in the last round. A new array after each change.</summary>
    public Hash256[] Keys { get; private set; } = [];

    /// <summary>The copies that this gateway sends to each key. A key without an entry gets <see cref="Max"/>.</summary>
    public IReadOnlyDictionary<Hash256, int>? Share { get; set; }

    /// <summary>Returns the <see cref="Share"/> of one gateway.</summary>
    /// <param name="others">The <see cref="Keys"/> of each other gateway, and whether it comes first in an order that lasts.</param>
    public static IReadOnlyDictionary<Hash256, int> Divide(IEnumerable<(Hash256[] Keys, bool IsBefore)> others) => others
        .SelectMany(other => other.Keys, (other, key) => (Key: key, other.IsBefore))
        .GroupBy(link => link.Key)
        .ToDictionary(links => links.Key, links => links.Count(link => link.IsBefore) < Max ? 1 : 0);

    /// <summary>Sets <see cref="TransactionPeer.IsSpare"/>. Must not run concurrently.</summary>
    /// <param name="sealers">The connections to sealers, the oldest first.</param>
    internal void MarkSpare(LinkedList<TransactionPeer> sealers)
    {
        _connections.Clear();
        for (var place = sealers.Last; place is not null; place = place.Previous)
        {
            if (place.Value is not { IsOpen: true, Key: { } key } peer) continue;
            var newer = CollectionsMarshal.GetValueRefOrAddDefault(_connections, key, out _)++;
            peer.IsSpare = peer.Links is not null && newer >= (Share?.GetValueOrDefault(key, Max) ?? Max);
        }

        if (Keys.Length != _connections.Count || !Array.TrueForAll(Keys, _connections.ContainsKey)) Keys = [.. _connections.Keys];
    }
}
