using BloomCoin.Abstractions;
using BloomCoin.Grains;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Configuration;
using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Node.Tests.Observability;

/// <summary>The allowed values of each label. A label that is missing here is new or has unbounded values.</summary>
internal static class LabelSets
{
    private static readonly Type[] Stores =
    [
        typeof(IChainStore), typeof(ICoinStore), typeof(IMempoolStore), typeof(IReputationStore), typeof(IAddressStore),
        typeof(IWriterStore), typeof(IVoteStore),
    ];

    public static readonly IReadOnlyDictionary<string, IReadOnlySet<string>> All = new Dictionary<string, IReadOnlySet<string>>(StringComparer.Ordinal)
    {
        ["type"] = Of<MessageType>(),
        ["direction"] = Of(["inbound", "outbound"]),
        ["reason"] = Of([.. Enum.GetNames<DisconnectReason>(), "Banned", "PendingHandshakes", "NetworkShare", "Full",
            "ManyCoins", "Unindexed", "TipsDiffer", "Reorganised", "NoMempool"]),
        ["kind"] = Of([.. Enum.GetNames<RefusalKind>(), .. Enum.GetNames<ProtocolViolation>(), "BeforeHandshake", "Flood", "TooManyHeaders",
            "UnaskedHeaders", "WrongCredential", "InvalidVotes", "InvalidAmendment", "Score", "Manual"]),
        ["event"] = Of<PeerEvent>(),
        ["outcome"] = Of<SubmitOutcome>(),
        ["branch"] = Of(["Best", "Side"]),
        ["depth"] = Of(["One", "Two", "ThreeToSix", "SevenToHundred", "OverHundred"]),
        ["state"] = Of(["Headers", "Blocks", .. Enum.GetNames<PaceState>()]),
        ["certificate"] = Of(["silo", "authority"]),
        ["half"] = Of(["New", "Tried"]),
        ["miner"] = Of([.. Enumerable.Range(0, 64).Select(number => $"{number}"), "other"]),
        ["waits_for"] = Of<SealWait>(),
        ["queue"] = Of([
            "Transactions", "TransactionBytes", "PhaseBatches", "UnaskedBlockBytes", "LentBlockBytes", "Announcements", "UnsentBytes",
            "ReceivedBytes",
        ]),
        ["sender"] = Of(["Client", "Peer"]),
        ["rank"] = Of<BandwidthRank>(),
        ["roles"] = Of<SiloRoles>(),
        ["condition"] = Of<ConditionKind>(),
        ["network"] = Of(["mainnet", "devnet", "shop"]),
        ["version"] = Of([typeof(NodeOptions).Assembly.GetName().Version!.ToString(3)]),
        ["store"] = Of(["Chain", "Coins", "Mempool", "Reputation", "Addresses", "Writers", "Votes"]),
        ["operation"] = Of(Stores.SelectMany(store => store.GetMethods()).Select(method => method.Name)),
    };

    private static HashSet<string> Of(IEnumerable<string> values) => new(values, StringComparer.Ordinal);

    private static HashSet<string> Of<TKind>()
        where TKind : struct, Enum => Of(Enum.GetNames<TKind>());
}
