using BloomCoin.Chain;

namespace BloomCoin.Wallet.Signing;

/// <summary>Asks a node why an address must not get certain keys. A key and an address look alike (spec/payments 8).</summary>
/// <param name="node">The node.</param>
/// <param name="address">The address.</param>
/// <param name="funds">What the node has said about the address.</param>
/// <param name="cancellation">Ends the requests.</param>
internal sealed class NewKeys(IWalletNode node, Hash256 address, AvailableFacts funds, CancellationToken cancellation)
{
    public SignerSet Present => Keyring.ReadSigners(funds.Signers, address);

    /// <summary>Returns the refusal of a key that is an address with other signers. Such a key may have been replaced as stolen.</summary>
    public async Task<string?> FindAddress(SignerSet next)
    {
        foreach (var key in next.Keys)
        {
            var other = await ReadFunds(key);
            var own = Keyring.ReadSigners(other.PendingSigners ?? other.Signers, key);
            if (own.Equals(SignerSet.Of(key)) || (own.Keys.Contains(key) && Present.Keys.Contains(key))) continue;
            var signers = own.Keys is [var only] ? $"key is {only}" : $"signers are {string.Join(", ", own.Keys)}";
            return $"{key} is an address whose {signers}: ask the signer for the key that bloom address prints, or for a new one";
        }

        return null;
    }

    /// <summary>Returns why a key must not become the only one in place of another; null if it may.</summary>
    /// <param name="old">The key that signs now.</param>
    /// <param name="next">The new key.</param>
    /// <param name="isGenerated">Whether the new key was generated just now, which saves reading the whole history.</param>
    public async Task<string?> FindRekeyFault(Hash256 old, Hash256 next, bool isGenerated)
    {
        var network = await node.DescribeNetwork(cancellation);
        if (IsOfNode(network, old))
        {
            return $"{old} is the key of a sealer or member, which only an amendment replaces (bloom network propose). "
                + "To save its coins, pay the amount all to the address of a new key";
        }

        if (isGenerated) return null;
        var fault = IsOfNode(network, next) ? "is that of a sealer or member"
            : await HasHad(network, next) ? "has signed for this address before"
            : await ReadFunds(next) is not { Available: 0, Immature: 0, Waiting: 0 }
                || await node.ListChanges(next, cancellation).AnyAsync(cancellation) ? "is in use for its own address"
            : null;
        return fault is null ? null : $"the new key {next} {fault}: use a key that was never used";
    }

    /// <summary>Returns whether a key is that of a member, or of a present or coming sealer.</summary>
    private bool IsOfNode(NetworkFacts? network, Hash256 key)
    {
        if (network?.Sealers is not { } first) return false;
        var present = network.Changes.LastOrDefault(change => change.Height <= funds.Height) ?? first;
        return network.Changes.Where(change => change.Height > funds.Height).Append(present).SelectMany(list => list.Keys)
            .Concat(network.Members ?? []).Contains($"{key}", StringComparer.Ordinal);
    }

    private async Task<bool> HasHad(NetworkFacts? network, Hash256 key)
    {
        return key == address || Has(network?.Allocations?.FirstOrDefault(one => one.Address == $"{address}")?.Signers)
            || (funds.Signers?.Height > 0 && await node.ListChanges(address, cancellation).AnyAsync(Has, cancellation));

        bool Has(SignersFacts? signers) => signers?.Keys.Contains($"{key}", StringComparer.Ordinal) == true;
    }

    private async Task<AvailableFacts> ReadFunds(Hash256 owner)
    {
        var (found, whyBehind) = await node.GetFunds(owner, [UInt128.Zero], cancellation);
        return whyBehind is null ? found : throw new NodeException(whyBehind);
    }
}
