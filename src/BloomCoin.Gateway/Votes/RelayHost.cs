using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Keys;
using BloomCoin.Peering.Gossip;
using BloomCoin.Peering.Relay;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Gateway.Votes;

/// <summary>Connects the relay to the gateway's sessions and to the grains.</summary>
internal sealed class RelayHost(
    GatewayContext context, SessionRegistry sessions, PeerState<RelayPeer> peers, SeenVotes seen, Action refresh) : IRelayHost
{
    public ChainParameters Network => context.Network;

    public TimeProvider Time => context.Time;

    public Random Random => context.Random;

    public ILogger Log => context.Log;

    public TipView Tip => context.Tip;

    public IEnumerable<RelayPeer> Peers => sessions.AllEstablished.Select(session => peers[session]);

    public SeenVotes Seen => seen;

    public VoteScope? Finality { get => context.Finality; set => context.Finality = value; }

    private IFinalityGrain Votes => field ??= context.Grains.GetGrain<IFinalityGrain>(0);

    private IAmendmentGrain Amendments => field ??= context.Grains.GetGrain<IAmendmentGrain>(0);

    public bool Verifies(Hash256 key, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature) =>
        SignatureCheck.Verifies(key, message, signature);

    public void RefreshSoon() => refresh();

    public Task<FinalityView> ReadView() => Votes.GetView();

    public Task<Hash256?> ReadIdSeed() => context.Grains.GetGrain<INodeIdGrain>(0).GetIdSeed();

    public Vote ProveNodeId(Hash256 seed, Hash256 challenge, uint finalHeight)
    {
        using var key = PrivateKey.FromSeed(seed.ToArray());
        return key.ProveNodeId(Network.GenesisHash, challenge, finalHeight);
    }

    public async Task<Proposal[]> ReadProposals() => (await Amendments.GetAmendments()).Open;

    public Task<bool> AddVotes(VoteSet votes, Guid source) => Votes.AddVotes(votes, source);

    public Task AddApprovals(Proposal proposal, Guid source) => Amendments.AddApprovals(proposal, source);

    public Task AddBlockRequest(byte[] request) => context.Grains.GetGrain<IBlockRequestGrain>(0).AddBlockRequest(request);

    public Task AddProof(AmendmentProof proof) => Amendments.AddProof(proof);

    public Task<bool> IsFinal(int height, Hash256 block) => Votes.IsFinal(height, block);

    public Task<VoteSet?> FindCommits(int height) => context.Grains.GetGrain<ILedgerGrain>(0).FindCommits(height);

    public Task<int?> FindMissing(int from) => Votes.FindMissing(from);
}
