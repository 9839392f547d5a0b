using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Peering.Protocol;
using BloomCoin.Simulation.Finality.Nodes;
using BloomCoin.Simulation.Finality.Stores;

namespace BloomCoin.Simulation.Finality.Liveness;

/// <summary>Makes well-formed messages for a liar, with true or invented contents.</summary>
internal sealed class Inventions(World world, Machine liar, Payers payers)
{
    /// <summary>The messages that a liar can send without a request, and that the simulation carries.</summary>
    public static readonly MessageType[] Types =
    [
        MessageType.Mempool, MessageType.Tx, MessageType.GetTx, MessageType.NotFound, MessageType.Block, MessageType.Headers,
        MessageType.Votes, MessageType.GetVotes, MessageType.Links, MessageType.NeedBlock, MessageType.Approvals, MessageType.GetAmendment,
    ];

    private readonly Forger _forger = new(world, [liar], choosesDates: true);
    private (Hash256 Parent, List<Block> Blocks) _twins = (default, []);

    /// <summary>Returns the largest number of txids in a message of a type; 1 for a message without any.</summary>
    public static int MostItemsOf(MessageType type) => type switch
    {
        MessageType.Mempool => MempoolMessage.MaxCount,
        MessageType.GetTx or MessageType.NotFound => GetTxMessage.MaxCount,
        _ => 1,
    };

    /// <summary>Returns the payload of a message; null if there is nothing true to say yet.</summary>
    /// <param name="type">One of <see cref="Types"/>.</param>
    /// <param name="to">The receiver, whose chain the liar knows.</param>
    /// <param name="isTrue">Whether the message is about the newest payments and blocks.</param>
    /// <param name="items">The number of txids.</param>
    public byte[]? Make(MessageType type, Silo to, bool isTrue, int items)
    {
        var (tip, network) = (to.Database.State.Tip!, to.Parameters.Definition!);
        var height = (uint)(isTrue ? tip.Height : world.Random.Next(tip.Height + 100));
        return type switch
        {
            MessageType.Mempool => Connection.Encode(new MempoolMessage(new HashList(MakeTxids(isTrue, items)))),
            MessageType.GetTx => Connection.Encode(new GetTxMessage(new HashList(MakeTxids(isTrue, items)))),
            MessageType.NotFound => Connection.Encode(new NotFoundMessage(MessageType.Tx, new HashList(MakeTxids(isTrue, items)))),
            MessageType.Tx => (isTrue ? payers.Newest.FirstOrDefault() : MakeWorthless())?.Bytes.ToArray(),
            MessageType.Block => MakeBlock(tip, network, isTrue)?.Bytes.ToArray(),
            MessageType.Headers => MakeBlock(tip, network, isTrue) is { } block
                ? Forger.Announce(block.Header, isTrue ? tip.Height : tip.Height + world.Pick([1, 1, 2, 1000]))
                : null,
            MessageType.Votes => MakeVote(tip, network, isTrue),
            MessageType.GetVotes => Connection.Encode(new GetVotesMessage(height)),
            MessageType.GetAmendment => Connection.Encode(new GetAmendmentMessage(height)),
            MessageType.Links => Connection.Encode(new LinksMessage(new HashList(
                Hash256.Join([to.Machine.Key.Address, .. network.Sealers.Where(_ => isTrue || world.Chance(0.5))])))),
            MessageType.NeedBlock => MakeBlockRequest(),
            MessageType.Approvals => MakeApproval(tip, network),
            _ => throw new ArgumentOutOfRangeException(nameof(type), type, "has no invention"),
        };
    }

    /// <summary>Invented txids come first, so that a true one is at the end of any line.</summary>
    private byte[] MakeTxids(bool isTrue, int count)
    {
        var txids = new byte[count * Hash256.Length];
        world.Random.NextBytes(txids);
        foreach (var (index, payment) in payers.Newest.Take(isTrue ? Math.Min(count, 3) : 0).Index())
            payment.Id.CopyTo(txids.AsSpan((count - 1 - index) * Hash256.Length));
        return txids;
    }

    /// <summary>Returns the newest payment without its signature, which has the same txid, or a payment of an invented coin.</summary>
    private Transaction MakeWorthless() => payers.Newest.FirstOrDefault() is { } real && world.Chance(0.5)
        ? Transaction.Create([.. real.Inputs.Select(input => new TransactionInput(input.Spends, default))], [.. real.Outputs])
        : Transaction.Create([new(new OutPoint(world.NewHash(), 0), default)], [new(1, liar.Key.Address)]);

    private Block? MakeBlock(LinkedBlock tip, NetworkDefinition network, bool isTrue)
    {
        if (isTrue) return tip.Height > 0 ? tip.Stored.Block : null;
        if (_twins.Parent != tip.Hash) _twins = (tip.Hash, _forger.Forge(tip, network, count: 4));
        return _twins.Blocks is [] ? null : world.Pick(_twins.Blocks);
    }

    private byte[]? MakeVote(LinkedBlock tip, NetworkDefinition network, bool isTrue)
    {
        var height = isTrue ? tip.Height : tip.Height + world.Random.Next(4);
        if (height == 0 || SealerList.At(network, height) is not { } list) return null;
        var ballot = new Ballot(world.Pick(Enum.GetValues<VoteKind>()), height, isTrue ? tip.Hash : world.NewHash(), list.Hash);
        return new VoteSet(ballot, liar.Key.Vote(ballot, liar.Genesis)).ToArray();
    }

    private byte[] MakeBlockRequest()
    {
        var now = (uint)world.Time.GetUtcNow().ToUnixTimeSeconds();
        return NeedBlockMessage.Encode(now, liar.Key.RequestBlock(liar.Genesis, now));
    }

    private byte[] MakeApproval(LinkedBlock tip, NetworkDefinition network)
    {
        var (list, expiry) = (SealerList.At(network, tip.Height + 1)!, (uint)world.Time.GetUtcNow().AddDays(1).ToUnixTimeSeconds());
        var amendment = new Amendment(liar.Genesis, list.Hash, expiry, new NetworkChange { Reward = (ulong)world.Random.Next(1000) });
        return new Proposal(amendment, liar.Key.Approve(amendment)).ToArray();
    }
}
