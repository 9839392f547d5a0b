using System.Globalization;
using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Peering.Admission;
using BloomCoin.Peering.Protocol;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Gateway.Sessions;

/// <summary>
/// Checks the credential of a peer, and closes its connection when it has no place or no right to one (spec/members 2 to 4).
/// </summary>
/// <remarks>
/// The role of a peer is fixed for its connection, because features keep state that depends on it. When the role changes, the connection
/// ends and the peer dials again.
/// </remarks>
/// <param name="connection">The connection to the peer.</param>
/// <param name="context">What all sessions share.</param>
internal sealed class PeerTrust(PeerConnection connection, GatewayContext context)
{
    private PeerCredential? _credential;
    private volatile CloseCause? _refusal;
    private volatile bool _isChecked;

    /// <summary>The key that the peer has proved; null if it has proved none.</summary>
    public Hash256? Key => _credential?.Key;

    /// <summary>What that key is in the network. Features use the rank that follows from the role.</summary>
    public KeyRole Role { get; private set; }

    /// <summary>What that key allowed at the handshake.</summary>
    public PeerAccess Access { get; private set; }

    /// <summary>Why the peer must leave although its VERSION is valid; null if it may stay.</summary>
    public CloseCause? Refusal => Role == KeyRole.Stranger ? _refusal : null;

    /// <summary>
    /// Closes the connection of a stranger. A peer that may still prove a key of the network gets the time of its handshake.
    /// </summary>
    public void RefuseStranger(CloseCause cause)
    {
        _refusal = cause;
        if ((_isChecked || context.Membership.Keys.IsEmpty) && Role == KeyRole.Stranger) connection.Close(cause.Reason, cause.Detail);
    }

    /// <summary>
    /// Checks the credential in the peer's first VERSION. Returns why the connection must end without an answer; null otherwise.
    /// </summary>
    public CloseCause? Check(in VersionMessage version)
    {
        var (keys, genesis) = (context.Membership.Keys, context.Network.GenesisHash);
        var isThisNetwork = version.GenesisHash.SequenceEqual(context.Identity.GenesisHash.Span);
        var lack = isThisNetwork || version.GenesisHash.IsEmpty ? "it has shown no key" : "it belongs to another network";
        if (connection.PeerCertificate is { } certificate && isThisNetwork && PeerCredential.TryRead(version.Credential, out var shown))
        {
            if (!SignatureCheck.Verifies(shown, certificate, genesis))
                return new CloseCause(
                    DisconnectReason.ProtocolViolation, "the credential is not for this connection's certificate and network");

            if (!shown.IsCurrent(context.Time.GetUtcNow())) lack = ReportClocks(shown, version.Timestamp, keys);
            else if (!NetworkKeys.IsPublic(shown.Key)) (_credential, Role) = (shown, keys.RoleOf(shown.Key));
        }

        if (Role != KeyRole.Stranger && connection.Share is null) connection.Join(context.ShareOf(Key!.Value));
        Access = AccessRules.Judge(keys, Key);
        _isChecked = true;
        return Access == PeerAccess.None ? new CloseCause(DisconnectReason.NotAdmitted, ExplainRefusal(lack)) : null;
    }

    /// <summary>Returns why the connection must end if the keys of the network have changed for this peer; null otherwise.</summary>
    public CloseCause? Review()
    {
        if (!_isChecked) return null;
        var keys = context.Membership.Keys;
        var (role, access) = (keys.RoleOf(Key), AccessRules.Judge(keys, Key));
        return access == PeerAccess.None ? new(DisconnectReason.NotAdmitted, ExplainRefusal("it has shown no key"))
            : role != Role ? new(DisconnectReason.Reconnecting, $"its key {Key} is now that of a {role}, and was that of a {Role}")
            : access != Access ? new(DisconnectReason.Reconnecting, $"the access of its key {Key} is now {access}")
            : null;
    }

    /// <summary>Returns whether the peer may be sent a message now.</summary>
    public bool MaySend(MessageType type) =>
        context.Network.Definition?.Members is null || AccessRules.MaySend(type, Access, AccessRules.Judge(context.Membership.Keys, Key));

    private string ExplainRefusal(string lack) =>
        $"the network is private, and {(Key is { } key ? $"its key {key} is no member or sealer in this node's definition" : lack)}"
        + (Key is null ? "" : "; if that is too old, take the output of bloom network export at another node");

    /// <summary>Logs why a credential with a valid signature proves nothing, and returns the same words.</summary>
    private string ReportClocks(PeerCredential credential, ulong peerClock, NetworkKeys keys)
    {
        var clock = (ulong)context.Time.GetUtcNow().ToUnixTimeSeconds();
        var text = $"the credential of its key {credential.Key} is not current: it ends at {Format(credential.End)}, "
            + $"the clock of this machine shows {Format(clock)}, and that of the peer {Format(peerClock)}";

        // Anybody can sign with a key of its own, so only a key of the network is worth a warning.
        var isWarning = keys.RoleOf(credential.Key) != KeyRole.Stranger && context.LogOutdatedCredential.TryTake();
        context.Log.CredentialNotCurrent(isWarning ? LogLevel.Warning : LogLevel.Information, connection.Remote, text);
        return text;
    }

    private static string Format(ulong unixSeconds) => unixSeconds > (ulong)DateTimeOffset.MaxValue.ToUnixTimeSeconds()
        ? "a time after the year 9999"
        : DateTimeOffset.FromUnixTimeSeconds((long)unixSeconds).ToString("u", CultureInfo.InvariantCulture);
}
