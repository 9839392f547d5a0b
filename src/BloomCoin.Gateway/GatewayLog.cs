using System.Net;
using BloomCoin.Chain;
using BloomCoin.Gateway.Listening;
using BloomCoin.Peering;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Gateway;

/// <summary>The gateway's log messages: events 3000 to 3999. Faults of peers are never warnings, because anybody can cause them at will.</summary>
internal static partial class GatewayLog
{
    // Start and stop.

    [LoggerMessage(3000, LogLevel.Information, "Listening for peers on {EndPoint}")]
    public static partial void Listening(this ILogger log, IPEndPoint endPoint);

    [LoggerMessage(3090, LogLevel.Warning, "The gateway cannot accept peers yet: {Reason}")]
    public static partial void NotOpenYet(this ILogger log, string reason);

    [LoggerMessage(3001, LogLevel.Information, "Stopping: closing {Sessions} connections")]
    public static partial void Stopping(this ILogger log, int sessions);

    [LoggerMessage(3091, LogLevel.Information, "Waited {Time} for pending answers; {Sessions} connections are closed before all their answers are sent")]
    public static partial void Drained(this ILogger log, int sessions, TimeSpan time);

    [LoggerMessage(3017, LogLevel.Debug, "The deadline timer has ended because the gateway stops")]
    public static partial void DeadlinesEnded(this ILogger log);

    // Connections.

    [LoggerMessage(3002, LogLevel.Information, "{Peer}: {Direction} connection established, {UserAgent}, claims height {Height}")]
    public static partial void Established(this ILogger log, string peer, string direction, string userAgent, uint height);

    [LoggerMessage(EventId = 3003, Message = "{Peer}: {Direction} connection ended, {Reason}: {Detail}")]
    public static partial void Disconnected(
        this ILogger log, LogLevel level, string peer, string direction, DisconnectReason reason, string detail);

    [LoggerMessage(3004, LogLevel.Debug, "{Remote}: connection refused, {Refusal}")]
    public static partial void Refused(this ILogger log, EndPoint remote, AdmissionRefusal refusal);

    [LoggerMessage(3005, LogLevel.Debug, "Accepting a connection failed")]
    public static partial void AcceptFailed(this ILogger log, Exception exception);

    [LoggerMessage(3009, LogLevel.Error, "A session failed because of an error in this node")]
    public static partial void SessionFailed(this ILogger log, Exception exception);

    // Keys.

    [LoggerMessage(3230, LogLevel.Information, "This node proves the key {Key} to its peers")]
    public static partial void ProvesKey(this ILogger log, Hash256 key);

    [LoggerMessage(
        3231, LogLevel.Warning, "No compute silo has renewed this gateway's credential; trying again. Logged once a minute: {Reason}")]
    public static partial void CredentialUnavailable(this ILogger log, string reason);

    [LoggerMessage(3233, LogLevel.Information, "This node offers no TLS to its peers, and proves no key: {Reason}")]
    public static partial void OffersNoTls(this ILogger log, string reason);

    [LoggerMessage(EventId = 3232, Message = "{Remote}: {Fault}. Set the clock that is wrong")]
    public static partial void CredentialNotCurrent(this ILogger log, LogLevel level, IPEndPoint remote, string fault);

    // Messages and answers.

    [LoggerMessage(3010, LogLevel.Debug, "{Peer}: skipped a message of the unknown type {Type:x2}")]
    public static partial void UnknownMessageSkipped(this ILogger log, byte type, string peer);

    // 3011 is retired. It reported messages of services that this node did not offer.

    [LoggerMessage(3012, LogLevel.Debug, "{Peer}: dropped a request because {MaxOwed} others are pending")]
    public static partial void RequestDropped(this ILogger log, string peer, int maxOwed);

    [LoggerMessage(3013, LogLevel.Debug, "{Peer}: the connection ended before all requests were answered")]
    public static partial void AnswersAbandoned(this ILogger log, string peer);

    [LoggerMessage(3014, LogLevel.Warning, "{Peer}: a request could not be answered. Further failures are not logged for a minute")]
    public static partial void AnswerFailed(this ILogger log, Exception exception, string peer);

    // Calls to grains.

    [LoggerMessage(3015, LogLevel.Warning, "{Peer}: its connection could not be reported to its grain")]
    public static partial void ReportFailed(this ILogger log, Exception exception, string peer);

    [LoggerMessage(3016, LogLevel.Warning, "This gateway's peers could not be reported to the sync; trying again")]
    public static partial void HeartbeatFailed(this ILogger log, Exception exception);

    [LoggerMessage(3070, LogLevel.Warning, "The directory of gateways cannot be reached; its last answer stays valid")]
    public static partial void DirectoryUnavailable(this ILogger log, Exception exception);

    [LoggerMessage(3071, LogLevel.Debug, "Reports to the directory of gateways have ended because the gateway stops")]
    public static partial void DirectoryEnded(this ILogger log);

    [LoggerMessage(3080, LogLevel.Warning, "The ban list cannot be reached; the known bans stay in force")]
    public static partial void BansUnknown(this ILogger log, Exception exception);

    [LoggerMessage(3081, LogLevel.Debug, "Requests for bans have ended because the gateway stops")]
    public static partial void BansNoLongerAsked(this ILogger log);

    [LoggerMessage(3082, LogLevel.Warning, "{Address}: its message budget could not be leased; a quarter of it is used meanwhile: "
        + "{Reason}. Logged once a minute")]
    public static partial void LeaseFailed(this ILogger log, string address, string reason);

    // Blocks.

    // Transactions.

    [LoggerMessage(3033, LogLevel.Debug, "The transaction relay has ended because the gateway stops")]
    public static partial void RelayEnded(this ILogger log);

    // Phases.

    [LoggerMessage(3040, LogLevel.Information, "Dropped {Dropped} phases of peers because {MaxBatches} batches wait to be merged")]
    public static partial void PhasesDropped(this ILogger log, long dropped, int maxBatches);

    [LoggerMessage(3041, LogLevel.Warning, "A batch of {Count} phases could not be merged; peers send them again in their next round. Logged once a minute")]
    public static partial void PhasesLost(this ILogger log, Exception exception, int count);

    [LoggerMessage(3042, LogLevel.Warning, "The phases of height {Height} could not be read. Logged once a minute")]
    public static partial void PhasesUnavailable(this ILogger log, Exception exception, uint height);

    [LoggerMessage(3043, LogLevel.Error, "A gossip round failed because of an error in this node")]
    public static partial void RoundFailed(this ILogger log, Exception exception);

    [LoggerMessage(3044, LogLevel.Debug, "The phase gossip has ended because the gateway stops")]
    public static partial void GossipEnded(this ILogger log);

    // Addresses.

    [LoggerMessage(3050, LogLevel.Debug, "{Peer}: dropped {Count} addresses over its allowance")]
    public static partial void AddressesDropped(this ILogger log, string peer, int count);

    [LoggerMessage(3051, LogLevel.Warning, "{Count} addresses could not be sent to the address book")]
    public static partial void AddressesLost(this ILogger log, Exception exception, int count);

    [LoggerMessage(3063, LogLevel.Information, "Seed {Host} resolved to {Count} addresses")]
    public static partial void SeedAnswered(this ILogger log, string host, int count);

    [LoggerMessage(3064, LogLevel.Warning, "Seed {Host} cannot be resolved: {Reason}")]
    public static partial void SeedFailed(this ILogger log, string host, string reason);

    // Outbound connections.

    [LoggerMessage(3006, LogLevel.Information, "{Host}:{Port}: connecting failed, {Reason}")]
    public static partial void DialFailed(this ILogger log, string host, int port, string reason);

    [LoggerMessage(3007, LogLevel.Debug, "{Host}:{Port}: connecting again in {Wait}")]
    public static partial void DialAgain(this ILogger log, string host, int port, TimeSpan wait);

    [LoggerMessage(3008, LogLevel.Debug, "{Host}:{Port}: not connecting again because the gateway stops")]
    public static partial void DiallingEnded(this ILogger log, string host, int port);

    [LoggerMessage(3072, LogLevel.Information, "{Host}:{Port}: it has led to this node itself or another gateway of its cluster")]
    public static partial void DialsItself(this ILogger log, string host, int port);

    [LoggerMessage(3060, LogLevel.Debug, "{Address}: connecting failed, {Reason}")]
    public static partial void AddressDead(this ILogger log, IPEndPoint address, string reason);

    [LoggerMessage(3061, LogLevel.Debug, "An outbound connection or the search for one has ended because the gateway stops")]
    public static partial void OutboundEnded(this ILogger log);

    [LoggerMessage(3062, LogLevel.Warning, "The search for outbound peers failed; trying again in a second")]
    public static partial void OutboundDelayed(this ILogger log, Exception exception);
}
