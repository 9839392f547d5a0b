using BloomCoin.Abstractions;
using BloomCoin.Abstractions.Gateways;
using BloomCoin.Chain;
using BloomCoin.Grains.Hosting;
using BloomCoin.Keys;
using Orleans.Concurrency;
using Orleans.Runtime.MembershipService.SiloMetadata;

namespace BloomCoin.Grains.Peers;

/// <inheritdoc cref="ICredentialGrain"/>
/// <remarks>It has no state. It is reentrant, so that a gateway that does not answer does not delay the others.</remarks>
[OnCompute, Reentrant]
internal sealed class CredentialGrain(
    GatewayClient gateways, ISiloStatusOracle silos, ISiloMetadataCache metadata, ChainParameters network, TimeProvider time,
    NodeKey? node = null) : Grain, ICredentialGrain
{
    public async Task<byte[]?> Issue(SiloAddress gateway, Guid secret)
    {
        if (await ChooseKey() is not { } key || NetworkKeys.IsPublic(key.Address)) return null;

        // The call goes only to a member of the cluster, never to an address that a client application has made up.
        var isGateway = silos.GetApproximateSiloStatus(gateway) == SiloStatus.Active && metadata.HasRole(gateway, SiloRoles.Gateway);
        if (!isGateway || await gateways.At(gateway).GetCertificateHash(secret) is not { } certificate)
            throw new UnauthorizedAccessException("only a live gateway of the cluster gets a credential");

        var end = (ulong)(time.GetUtcNow() + PeerCredential.Lifetime).ToUnixTimeSeconds();
        try
        {
            return key.Certify(certificate, end, network.GenesisHash).ToArray();
        }
        catch (SignerException failure)
        {
            throw Unsigned(failure);   // the gateway asks again; after null, the gateway would drop a valid credential
        }
    }

    /// <summary>Creates an exception that Orleans can send, without an inner one, whose class the gateway may not have.</summary>
    private static InvalidOperationException Unsigned(SignerException failure) => new(failure.Message);

    /// <summary>One key on two nodes shows only if both prove it. Outside its term, the network may not admit the key.</summary>
    private async Task<PrivateKey?> ChooseKey()
    {
        if (node is not { Sealer: { } sealer } || sealer.Address == node.Key?.Address) return node?.Key;
        var end = await GrainFactory.GetGrain<IChainGrain>(0).GetEnd();
        var keys = new NetworkKeys(network.Definition, NetworkKeys.FinalHeightOf(network.Definition, end.Tip.Height, end.FinalHeight));
        return keys.RoleOf(sealer.Address) == KeyRole.Sealer ? sealer : node.Key;
    }
}

/// <summary>The key with which a node proves to its peers who it is (spec/members 1). Register it on every compute silo.</summary>
/// <param name="Key">The key; null if the node has none.</param>
public sealed record NodeKey(PrivateKey? Key)
{
    /// <summary>The key of the node's miner, which the node proves instead while it is a sealer's; null without a miner.</summary>
    public PrivateKey? Sealer { get; init; }
}
