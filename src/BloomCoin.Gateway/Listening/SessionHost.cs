using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using BloomCoin.Peering.Protocol;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Gateway.Listening;

/// <summary>Runs the session of a connected socket from its first byte to its last, and reports it to the peer's grain.</summary>
internal sealed class SessionHost(
    GatewayContext context, SessionRegistry sessions, MessageTable messages, Admission admission, BanView bans)
{
    /// <summary>The interval at which a dialled peer's grain receives the figures of an open connection.</summary>
    private static readonly TimeSpan ReportEvery = TimeSpan.FromMinutes(5);

    private long _lastRefused;

    /// <summary>
    /// The timestamp at which a dialled peer last closed a TLS connection instead of answering the VERSION; 0 if none has.
    /// </summary>
    public long LastRefused => Interlocked.Read(ref _lastRefused);

    /// <summary>
    /// Runs the session of a connection that this node opened. On a private network it begins with TLS. Elsewhere it begins plain, because
    /// a node without TLS would take it for a violation, and is replaced by an encrypted one if the peer offers that (spec/members 2).
    /// </summary>
    /// <param name="socket">The connected socket.</param>
    /// <param name="isFeeler">True to end the connection after the handshake, without reporting it.</param>
    /// <param name="begun">Receives each session before its first byte.</param>
    /// <param name="onEstablished">Receives the session when the handshake is complete.</param>
    /// <param name="overridesBan">True if an operator has requested this one connection.</param>
    /// <param name="stopping">Cancels the second dial.</param>
    /// <exception cref="SocketException">The second dial failed.</exception>
    public async Task<HeldSession> HoldOutbound(
        Socket socket, bool isFeeler = false, Action<PeerSession>? begun = null, Action<PeerSession>? onEstablished = null,
        bool overridesBan = false, CancellationToken stopping = default)
    {
        var (remote, isPrivate) = ((IPEndPoint)socket.RemoteEndPoint!, context.Membership.Keys.IsPrivate);
        var held = await HoldDialled(socket, dialsTls: isPrivate);
        return held.WantsTls ? await HoldDialled(await Dialer.Dial(remote, context.Time, stopping), dialsTls: true) : held;

        async Task<HeldSession> HoldDialled(Socket dialled, bool dialsTls)
        {
            using var slot = admission.Dialled(remote);
            return await Hold(dialled, slot, isFeeler, begun, onEstablished, dialsTls, overridesBan);
        }
    }

    /// <summary>Runs the session of an admitted connection. Completes when it has ended.</summary>
    public async Task<HeldSession> Hold(
        Socket socket, ConnectionSlot slot, bool isFeeler = false, Action<PeerSession>? begun = null,
        Action<PeerSession>? onEstablished = null, bool dialsTls = false, bool overridesBan = false)
    {
        Activity.Current = null;   // the activity of whoever dialled ends long before the connection
        var reported = Task.CompletedTask;
        using var connection = new PeerConnection(socket, context.Time, context.Capacity, context.Metrics.Traffic, slot.Remote);
        var session = new PeerSession(connection, slot.Outbound, context, messages, OnEstablished)
        {
            IsFeeler = isFeeler,
            Identified = sessions.Add,
            Proved = slot.Promote,
        };
        if (slot.Refusal is { } refusal) session.Trust.RefuseStranger(refusal.ToCause());
        begun?.Invoke(session);
        sessions.Add(session);
        slot.Session = session;

        // Every connection passes here, however it arose. A later ban finds the session in the registry.
        if (!overridesBan && bans.IsBannedManually(session.Account)) connection.Close(DisconnectReason.Banned, BanView.ByOperator);
        try
        {
            var cause = ExplainSilence(session, await session.Run(dialsTls));
            context.Metrics.Disconnected(cause.Reason, slot.Outbound);
            var level = cause.Reason == DisconnectReason.SelfConnection ? LogLevel.Debug : LogLevel.Information;   // it is repeated
            var direction = SessionMetrics.DirectionOf(slot.Outbound);
            context.Log.Disconnected(level, session.Key, direction, cause.Reason, cause.Detail);
            if (cause.Fault is { } fault) context.Log.SessionFailed(fault);
            if (connection.HasProxyHeader) admission.Lasting.AddUnexpectedHeader(connection.Remote.Address);
            var wantsTls = cause.Reason == DisconnectReason.Reconnecting && session.WantsTls;
            if (session.EstablishedAt is not { } established)
                return new HeldSession(null, session.Peer?.Services ?? default, cause) { WantsTls = wantsTls };

            var held = new HeldSession(context.Time.GetElapsedTime(established), session.Peer!.Services, cause) { WantsTls = wantsTls };
            await reported;
            await session.Report.End(cause);
            return held;
        }
        finally
        {
            sessions.Remove(session);
        }

        void OnEstablished(PeerSession established)
        {
            onEstablished?.Invoke(established);
            slot.Establish();
            if (!established.Outbound) admission.Lasting.Remove(established.Account);
            context.Log.Established(
                established.Key, SessionMetrics.DirectionOf(established.Outbound), established.Peer!.UserAgent, established.ReportedHeight);
            if (established.Outbound) reported = ReportWhileConnected(established);
            sessions.SignalPresence(established);
        }
    }

    /// <summary>
    /// Adds what it can mean that a dialled peer closes during the handshake. The protocol has no message for a refusal.
    /// </summary>
    private CloseCause ExplainSilence(PeerSession session, CloseCause cause)
    {
        if (session is not { Outbound: true, IsEstablished: false } || cause.Reason != DisconnectReason.RemoteClosed) return cause;
        var detail = "it closed the connection during the handshake: it may be full or have banned this node's address, "
            + "it may still be starting, or its balancer may lead nowhere (ask its operator for bloom status and bloom bans)";
        if (session.Connection.BytesReceived > 0 || context.Membership.Keys.IsEmpty) return cause with { Detail = detail };
        if (session.Connection.IsEncrypted) Interlocked.Exchange(ref _lastRefused, context.Time.GetTimestamp());
        var key = context.Membership.Credential is { } own ? $"this node's key {own.Key}" : "a key in Bloom:NodeKeyFile";
        detail += $"; if it is private, both nodes need a definition with {key} (bloom network export prints the present one)";
        return cause with { Detail = detail };
    }

    /// <summary>Reports the connection of a dialled peer at its start, at intervals and at its end.</summary>
    private async Task ReportWhileConnected(PeerSession session)
    {
        await session.Report.Begin();
        while (session.Connection.IsOpen)
        {
            await Task.Delay(ReportEvery, context.Time, session.Connection.Closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await session.Report.Repeat();
        }
    }
}

/// <summary>A session that has ended.</summary>
/// <param name="Established">How long it was established; null if the handshake was never complete.</param>
/// <param name="Services">The services that the peer's VERSION offered.</param>
/// <param name="Cause">Why it ended.</param>
internal sealed record HeldSession(TimeSpan? Established, NodeServices Services, CloseCause Cause)
{
    public DisconnectReason Reason => Cause.Reason;

    /// <summary>True if it ended so that this node can dial again with TLS.</summary>
    public bool WantsTls { get; init; }
}
