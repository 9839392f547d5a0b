using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using BloomCoin.Peering.Relay;

namespace BloomCoin.Gateway.Votes;

/// <summary>A session as a peer of the relay.</summary>
internal sealed class SessionPeer(PeerSession session, IRelayHost host) : RelayPeer(host, session.SendLimits)
{
    public override Guid Id => session.Connection.Id;

    public override bool IsOpen => session.Connection.IsOpen;

    public override long EstablishedAt => session.EstablishedAt!.Value;

    public override PeerRank Rank => session.Rank;

    public override Hash256? Key => session.Trust.Key;

    public override bool IsBetweenSealers => session.IsBetweenSealers;

    public override IReadOnlySet<Hash256>? Links { get => session.Links; set => session.Links = value; }

    public override bool IsFullNode => session.Peer!.Services.HasFlag(NodeServices.Blocks);

    public override bool KnowsVotes => session.Peer!.Services.HasFlag(NodeServices.Votes);

    public override bool KnowsAmendments => session.KnowsAmendments;

    public override bool KnowsNodeIds => session.KnowsNodeIds;

    public override object? OtherDefinition => session.OtherDefinition;

    public override double GetQueueLoad(int moreBytes) => (double)(session.Connection.Unsent + moreBytes) / Bounds.UnsentPerPeer;

    public override void Send<TMessage>(scoped TMessage message) => session.Send(message);

    public override void Send(SharedMessage message) => session.Connection.Send(new SharedFrame(message.Header, message.Payload));

    public override void Answer(MessageType type, Func<Task> answer) =>
        session.Answers.Add(new QueuedAnswer(session.Connection, type, answer));

    public override void Violate(MessageType type, string rule) => session.Violate(
        type,
        type switch
        {
            MessageType.Approvals or MessageType.Amendment => ViolationKind.InvalidAmendment,
            MessageType.NodeId => ViolationKind.WrongCredential,
            _ => ViolationKind.InvalidVotes,
        },
        rule);

    public override void NoteOtherDefinition() => session.NoteOtherDefinition();

    private sealed record QueuedAnswer(PeerConnection Connection, MessageType Type, Func<Task> Answer) : IAnswer
    {
        public SendLane Lane => Type == MessageType.Amendment ? SendLane.Chain : SendLane.Bulk;

        public async Task Send()
        {
            if (Type != MessageType.None) await Connection.WaitForRoom();
            await Answer();
        }
    }
}
