using BloomCoin.Chain.Amendments;
using BloomCoin.Keys;
using BloomCoin.Ledger.Sealing;

namespace BloomCoin.Grains.Access;

/// <summary>Keeps gateways and clients from making the sealer approve an amendment. Registered with Bloom:Cluster:LocalApprovals.</summary>
/// <remarks>
/// A gateway can call every grain, name any sender, and read the calls that it attracts. So the silo at which the operator asks proves that
/// it has the sealer's key, by signing that very amendment.
/// </remarks>
public sealed class LocalApprovals(MinerSettings miner)
{
    private const string SignatureKey = "bloom.approval";

    /// <summary>Adds the proof to the grain calls of the present request, if this silo has the key.</summary>
    /// <exception cref="SignerException">The agent of this silo is down. The HTTP API answers 503.</exception>
    public void Vouch(Amendment amendment)
    {
        if (miner.Key is { } key) RequestContext.Set(SignatureKey, key.Approve(amendment).Signature.ToArray());
    }

    /// <summary>Returns why the present call may not approve an amendment; null if it may.</summary>
    internal string? FindRefusal(Amendment amendment)
    {
        var signature = RequestContext.Get(SignatureKey) as byte[];
        RequestContext.Remove(SignatureKey);   // or it would travel on with the grain's own calls
        return miner.Key is not { } key || SignatureCheck.Verifies(key.Address, amendment.GetSignedBytes(), signature)
            ? null
            : "the request must go over HTTP to the loopback address of a compute silo (Bloom:Cluster:LocalApprovals): "
                + "run bloom on that silo's machine or in its container, or use "
                + "kubectl --context CONTEXT --namespace bloomcoin port-forward deployment/compute 8080";
    }
}
