using BloomCoin.Chain;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Transactions;

namespace BloomCoin.Peering.Tests.Transactions;

/// <summary>A connection on a network with fast blocks that records what it is asked for.</summary>
internal sealed class AskedPeer(PeerRank rank, Hash256? key, TimeProvider time)
    : TransactionPeer(new SendLimits(MessageRates.Mainnet, time), time)
{
    public List<Hash256> Requested { get; } = [];

    public override Guid Connection { get; } = Guid.NewGuid();

    public override bool IsOpen => true;

    public override PeerRank Rank => rank;

    public override Hash256? Key => key;

    public override RelayRates Pace => RelayRates.WithFastBlocks(rank);

    public static Hash256 HashOf(int number) => DoubleSha256.Of(BitConverter.GetBytes(number));

    public override void Request(byte[] txids) => Requested.AddRange(Hash256.Split(txids));

    public override void Announce(byte[] txids)
    {
    }
}
