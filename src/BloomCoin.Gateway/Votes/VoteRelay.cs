using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Votes;

/// <summary>
/// The gateway's part in finality (spec/finality 3): votes of peers go to the chain, and those that it counts go to other peers.
/// </summary>
/// <remarks>
/// Everything that matters for speed is pushed. The heartbeat repairs what was lost: it repeats the newest votes while the tip is not
/// final, and asks for commits that the node lacks.
/// </remarks>
internal sealed class VoteRelay : IPeerFeature
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    /// <summary>The height in the GET_VOTES with which a sealer that waits asks for a new block (spec/finality 4).</summary>
    private const uint NewBlock = uint.MaxValue;

    private readonly GatewayContext _context;
    private readonly VoteInbox _inbox;
    private readonly VoteAudience _audience;
    private readonly MissingCommits _missing;
    private readonly Lock _lock = new();

    /// <summary>The answer to the last heartbeat; null before the first.</summary>
    private volatile FinalityView? _view;

    /// <summary>The commits of the final block that were sent to all peers; null before the first.</summary>
    private volatile VoteSet? _final;

    /// <summary>The number of pushed news. An answer to a heartbeat is outdated if one arrived while it was under way.</summary>
    private long _pushed;

    /// <summary>Ends the wait for the next heartbeat.</summary>
    private volatile TaskCompletionSource _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public VoteRelay(GatewayContext context, SessionRegistry sessions)
    {
        _context = context;
        _audience = new VoteAudience(sessions, Peers, context.Time);
        _inbox = new VoteInbox(context, Peers, _audience.Promote);
        _missing = new MissingCommits(context, _audience);
    }

    public PeerState<PeerVotes> Peers { get; } = new(peer => new PeerVotes(peer));

    /// <inheritdoc cref="_view"/>
    public FinalityView? View => _view;

    /// <inheritdoc cref="VoteAudience.Close"/>
    public IEnumerable<PeerSession> Close => _audience.Close.Select(peer => peer.Session);

    private bool HasVotes => _context.Network.Definition?.HasVotes == true;

    public void Register(MessageTable messages)
    {
        messages.Add(Peers);
        messages.OnRequest<VotesMessage>(_inbox.OnVotes);
        messages.OnRequest<GetVotesMessage>((peer, asked) =>
        {
            if (asked.Height == NewBlock && peer.Trust.Role == KeyRole.Sealer) _context.BlockRequested = _context.Time.GetTimestamp();
            if (HasVotes) peer.Answers.Add(new CommitsAnswer(peer, (int)Math.Min(asked.Height, int.MaxValue), _final));
        });
    }

    public void OnEstablished(PeerSession peer)
    {
        if (!PeerVotes.Understands(peer)) return;
        _audience.Invalidate();
        var (final, greeting) = (_final, _view?.Greeting ?? []);
        if (final is not null) peer.Send(new VotesMessage(final.ToArray()));
        foreach (var votes in greeting.Where(votes => votes.Ballot != final?.Ballot)) peer.Send(new VotesMessage(votes.ToArray()));

        // The greeting is as old as the last heartbeat, and a sealer that reconnects in its new role may have missed the newest votes.
        if (peer.Trust.Role == KeyRole.Sealer) _wake.TrySetResult();
    }

    public void OnRedefined() => _inbox.CountEarly();

    public void OnEnded(PeerSession peer, CloseCause cause)
    {
        if (Peers.Find(peer) is not null) _audience.Invalidate();
    }

    /// <summary>Sends the votes that the chain has cast or counted.</summary>
    public void OnNews(VoteNews news)
    {
        lock (_lock)
        {
            (_context.Finality, _pushed) = (news.Scope, _pushed + 1);
            _audience.SendToClose(news.Votes, news.Source);
            Announce(news.Final);
        }
    }

    public async Task Run(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            var wake = _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
            try
            {
                await Refresh();
            }
            catch (Exception exception)
            {
                _context.Log.VotesUnavailable(exception);
            }

            await wake.Task.WaitAsync(Period, _context.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Runs one heartbeat.</summary>
    public async Task Refresh()
    {
        if (!HasVotes) return;
        var pushed = Interlocked.Read(ref _pushed);
        var view = await _context.Grains.GetGrain<IFinalityGrain>(0).GetView();
        lock (_lock)
        {
            _view = view;
            if (pushed == _pushed)
            {
                _context.Finality = view.Scope;
                Announce(Array.Find(view.Greeting, votes => votes.Ballot.Kind == VoteKind.Commit
                    && votes.Ballot.Block == view.Scope.FinalBlock));
            }
        }

        if (!view.IsTipFinal) _audience.SendToClose(view.Greeting, source: null);
        if (view.NeedsBlock)
        {
            foreach (var peer in _audience.Close.Where(peer => peer.Session.Trust.Role == KeyRole.Sealer))
                peer.Session.Send(new GetVotesMessage(NewBlock));
        }

        await _missing.Request(view);
    }

    /// <summary>Sends the commits of the final block to all peers, unless they have got them.</summary>
    private void Announce(VoteSet? final)
    {
        if (final is null || final.Ballot == _final?.Ballot) return;
        _final = final;
        _audience.SendToAll(final);
    }
}

/// <summary>
/// The answer to GET_VOTES: the commits of the lowest block at or above a height, else those of the final block, else none.
/// </summary>
internal sealed record CommitsAnswer(PeerSession Peer, int Height, VoteSet? Final) : IAnswer
{
    public async Task Send()
    {
        await Peer.Connection.WaitForRoom();
        var isStored = Final is null || Height < Final.Ballot.Height;
        var commits = isStored ? await Peer.Context.Grains.GetGrain<ILedgerGrain>(0).FindCommits(Height) ?? Final : Final;
        if (commits is not null) Peer.Send(new VotesMessage(commits.ToArray()));
    }
}
