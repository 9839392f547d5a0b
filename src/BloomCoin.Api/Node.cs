using System.Text.Json.Serialization;

namespace BloomCoin.Api;

/// <summary>The state of a node and of its parts.</summary>
/// <param name="Network">The name of the network.</param>
/// <param name="Height">The height of the tip.</param>
/// <param name="Hash">The hash of the tip.</param>
/// <param name="Time">The timestamp of the tip.</param>
/// <param name="Sync">The state of the block download.</param>
/// <param name="WorkingHeight">The height of the block that is being mined.</param>
/// <param name="Coherence">The order parameter r of the merged phases; null if there are none.</param>
/// <param name="Contributors">The number of contributors to the merge.</param>
/// <param name="Miners">The active miners.</param>
/// <param name="Waiting">The number of pending transactions.</param>
/// <param name="Gateways">The connections and traffic of each gateway.</param>
/// <param name="Silos">The active silos.</param>
/// <param name="Health">Whether the silo that answers is ready, and why not.</param>
/// <param name="Version">The version of the silo that answers.</param>
public sealed record StatusFacts(
    [property: JsonPropertyName("network")] string Network,
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("hash")] string Hash,
    [property: JsonPropertyName("time")] string Time,
    [property: JsonPropertyName("sync")] SyncFacts Sync,
    [property: JsonPropertyName("working_height")] int WorkingHeight,
    [property: JsonPropertyName("coherence")] float? Coherence,
    [property: JsonPropertyName("contributors")] int Contributors,
    [property: JsonPropertyName("miners")] IReadOnlyList<MinerFacts> Miners,
    [property: JsonPropertyName("waiting")] int Waiting,
    [property: JsonPropertyName("gateways")] IReadOnlyList<GatewayFacts> Gateways,
    [property: JsonPropertyName("silos")] IReadOnlyList<SiloFacts> Silos,
    [property: JsonPropertyName("health")] HealthFacts? Health = null,
    [property: JsonPropertyName("version")] string? Version = null) : ApiRecord
{
    /// <summary>Whether the chain goes on as it should; null if nobody expects blocks, as on mainnet.</summary>
    [JsonPropertyName("pace")]
    public PaceFacts? Pace { get; init; }

    /// <summary>The newest block that votes have made final; null on a network without votes.</summary>
    [JsonPropertyName("final_block")]
    public FinalBlockFacts? FinalBlock { get; init; }

    /// <summary>The ids of the proposals that wait for the approval of this node's sealer; null if there are none.</summary>
    [JsonPropertyName("proposals")]
    public IReadOnlyList<string>? Proposals { get; init; }

    /// <summary>True if the node's file lacks an amendment of the sealers, which it needs after losing its data; otherwise null.</summary>
    [JsonPropertyName("file_outdated")]
    public bool? FileOutdated { get; init; }

    /// <summary>True if the sealers should adopt the rule that accepts each id of a payer only once; otherwise null.</summary>
    [JsonPropertyName("claims_due")]
    public bool? ClaimsDue { get; init; }

    /// <summary>
    /// The height up to which the node has checked its restored chain; null if nothing is left to check. Until then, its answers are only
    /// as true as the backup.
    /// </summary>
    [JsonPropertyName("checked_height")]
    public int? CheckedHeight { get; init; }

    /// <summary>The silos that the cluster has lost in the last day, and that no other silo has replaced; null if there are none.</summary>
    [JsonPropertyName("lost_silos")]
    public IReadOnlyList<string>? LostSilos { get; init; }
}

/// <summary>Whether a chain goes on as it should.</summary>
/// <param name="State">"idle" while there is nothing to confirm, "working" while a block is due, "stalled" if it has been due for more than ten block times.</param>
/// <param name="NextBlockBy">When the next block of an idle chain is due at the latest.</param>
public sealed record PaceFacts(
    [property: JsonPropertyName("state")] string State,
    [property: JsonPropertyName("next_block_by")] string? NextBlockBy = null) : ApiRecord;

/// <summary>The health of a silo, as at /health/ready.</summary>
/// <param name="Status">"Healthy"; "Degraded" if it works with a limitation; "Unhealthy" if it cannot serve peers and requests.</param>
/// <param name="Reasons">One sentence for each fault; empty if it is healthy.</param>
public sealed record HealthFacts(
    [property: JsonPropertyName("status")] string Status,
    [property: JsonPropertyName("reasons")] IReadOnlyList<string> Reasons) : ApiRecord;

/// <summary>The connections of a gateway, and its traffic since it started.</summary>
/// <param name="Name">The name of its silo.</param>
/// <param name="Inbound">The number of connections that peers opened.</param>
/// <param name="Outbound">The number of connections that the gateway opened.</param>
/// <param name="MessagesReceived">The number of messages received from peers.</param>
/// <param name="MessagesSent">The number of messages sent to peers.</param>
/// <param name="BytesReceived">The number of bytes received from peers.</param>
/// <param name="BytesSent">The number of bytes sent to peers.</param>
public sealed record GatewayFacts(
    [property: JsonPropertyName("name")] string Name,
    [property: JsonPropertyName("inbound")] int Inbound,
    [property: JsonPropertyName("outbound")] int Outbound,
    [property: JsonPropertyName("messages_received")] long MessagesReceived,
    [property: JsonPropertyName("messages_sent")] long MessagesSent,
    [property: JsonPropertyName("bytes_received")] long BytesReceived,
    [property: JsonPropertyName("bytes_sent")] long BytesSent) : ApiRecord;

/// <summary>A silo of the node.</summary>
/// <param name="Name">The silo's name.</param>
/// <param name="Address">The address at which other silos connect; "hidden" without the node's token.</param>
/// <param name="Started">The time at which it started.</param>
/// <param name="Activations">The number of active grains; null if the silo did not report it.</param>
/// <param name="Processor">The processor usage of its machine, [0, 1].</param>
/// <param name="Memory">The memory in use, in bytes.</param>
public sealed record SiloFacts(
    [property: JsonPropertyName("name")] string Name,
    [property: JsonPropertyName("address")] string Address,
    [property: JsonPropertyName("started")] string Started,
    [property: JsonPropertyName("activations")] int? Activations,
    [property: JsonPropertyName("processor")] double? Processor,
    [property: JsonPropertyName("memory")] long? Memory) : ApiRecord;

/// <summary>The state of the block download from the node's peers.</summary>
/// <param name="Running">Whether blocks are being downloaded.</param>
/// <param name="Height">The height of the tip.</param>
/// <param name="HeaderHeight">The height of the last verified header.</param>
/// <param name="Peers">The number of peers that can provide blocks.</param>
/// <param name="StoreFault">Why the store cannot write blocks, for example because the disk is full; null if it can.</param>
/// <param name="Source">The peer from which blocks are downloaded; null if there is none, and without the node's token.</param>
public sealed record SyncFacts(
    [property: JsonPropertyName("running")] bool Running,
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("header_height")] int HeaderHeight,
    [property: JsonPropertyName("peers")] int Peers,
    [property: JsonPropertyName("store_fault")] string? StoreFault,
    [property: JsonPropertyName("source")] string? Source = null) : ApiRecord;

/// <summary>A network: what its definition says and what follows from it (spec/networks 1).</summary>
/// <param name="Name">The name that is shown to people.</param>
/// <param name="Genesis">The hash of block 0, which tells networks apart.</param>
/// <param name="GenesisTime">The timestamp of block 0.</param>
/// <param name="BlockTime">The mean time between two blocks, in seconds.</param>
/// <param name="Sealers">The sealers from block 1 on; null for mainnet, which has none.</param>
/// <param name="Changes">The later sets of sealers.</param>
/// <param name="Seeds">The first peers of a node.</param>
public sealed record NetworkFacts(
    [property: JsonPropertyName("name")] string Name,
    [property: JsonPropertyName("genesis")] string Genesis,
    [property: JsonPropertyName("genesis_time")] string GenesisTime,
    [property: JsonPropertyName("block_time")] uint BlockTime,
    [property: JsonPropertyName("sealers")] SealersFacts? Sealers,
    [property: JsonPropertyName("changes")] IReadOnlyList<SealersFacts> Changes,
    [property: JsonPropertyName("seeds")] IReadOnlyList<string> Seeds) : ApiRecord
{
    /// <summary>What people read after amounts.</summary>
    [JsonPropertyName("symbol")]
    public string Symbol { get => field ?? "BLOOM"; init; }

    /// <summary>What each block creates, in units; null for the reward of mainnet, which halves.</summary>
    [JsonPropertyName("reward")]
    public ulong? Reward { get; init; }

    /// <summary>The keys of the nodes that may connect beside the sealers; null unless the network is private.</summary>
    [JsonPropertyName("members")]
    public IReadOnlyList<string>? Members { get; init; }

    /// <summary>The coins that exist from the start; null if there are none.</summary>
    [JsonPropertyName("allocations")]
    public IReadOnlyList<AllocationFacts>? Allocations { get; init; }

    /// <summary>The seconds between two blocks while there is nothing to confirm; null if blocks never pause.</summary>
    [JsonPropertyName("idle_time")]
    public uint? IdleTime { get; init; }

    /// <summary>The milliseconds between two blocks while payments wait; null on a network without fast blocks.</summary>
    [JsonPropertyName("min_block_time_ms")]
    public uint? MinBlockTimeMs { get; init; }

    /// <summary>The least fee that mempools accept, in units a byte, until a change replaces it; null if the network sets none.</summary>
    [JsonPropertyName("fee_rate")]
    public ulong? FeeRate { get; init; }

    /// <summary>The height from which the network accepts each id of a payer only once; null if it lacks that rule.</summary>
    [JsonPropertyName("claims_from")]
    public int? ClaimsFrom { get; init; }

    /// <summary>The height from which an address can set its signers; null if the network lacks that rule.</summary>
    [JsonPropertyName("signers_from")]
    public int? SignersFrom { get; init; }
}

/// <summary>Coins that exist from the start of a network.</summary>
/// <param name="Address">The owner.</param>
/// <param name="Amount">The amount in units.</param>
public sealed record AllocationFacts(
    [property: JsonPropertyName("address")] string Address,
    [property: JsonPropertyName("amount")] ulong Amount) : ApiRecord
{
    /// <summary>The first signers of the address; null if its own key signs.</summary>
    [JsonPropertyName("signers"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SignersFacts? Signers { get; init; }
}

/// <summary>The sealers from a height on.</summary>
/// <param name="Height">The first height at which they seal.</param>
/// <param name="Keys">Their public keys.</param>
/// <param name="Needed">
/// How many of them must run for payments to become final: the quorum, or more than half. As many keys control the network.
/// </param>
public sealed record SealersFacts(
    [property: JsonPropertyName("height")] int Height,
    [property: JsonPropertyName("keys")] IReadOnlyList<string> Keys,
    [property: JsonPropertyName("needed")] int Needed) : ApiRecord
{
    /// <summary>The number of sealers whose votes make a block final from this height on; null if there are no votes.</summary>
    [JsonPropertyName("quorum")]
    public int? Quorum { get; init; }

    /// <summary>How many sealers may lie, or have their key stolen, without undoing a final block; null if there are no votes.</summary>
    [JsonPropertyName("may_lie")]
    public int? MayLie { get; init; }

    /// <summary>The block before this height, which the operators have declared final; null if they have not.</summary>
    [JsonPropertyName("parent")]
    public string? Parent { get; init; }

    /// <summary>What each block creates from this height on, in units; null if that does not change here.</summary>
    [JsonPropertyName("reward")]
    public ulong? Reward { get; init; }

    /// <summary>The least fee from this height on, in units a byte; null if that does not change here.</summary>
    [JsonPropertyName("fee_rate")]
    public ulong? FeeRate { get; init; }
}

/// <summary>An event of the node.</summary>
/// <param name="Position">The position in the event log. Reading can resume after it.</param>
/// <param name="Time">When the event was logged.</param>
/// <param name="Kind">tip, transactions, coherence, ban, unban, connections or missed. An event type of a later version has its own name.</param>
/// <param name="Text">A description in one line.</param>
/// <param name="Height">The height of a new tip.</param>
/// <param name="Hash">The hash of a new tip.</param>
/// <param name="Txids">The transactions that were accepted.</param>
public sealed record EventFacts(
    [property: JsonPropertyName("position")] string Position,
    [property: JsonPropertyName("time")] string Time,
    [property: JsonPropertyName("kind")] string Kind,
    [property: JsonPropertyName("text")] string Text,
    [property: JsonPropertyName("height")] int? Height = null,
    [property: JsonPropertyName("hash")] string? Hash = null,
    [property: JsonPropertyName("txids")] IReadOnlyList<string>? Txids = null) : ApiRecord
{
    public override string ToString() => $"{Time} {Kind} {Text}";
}

/// <summary>What has become of a payment to an address.</summary>
/// <param name="Position">Where to continue after this event: a text of up to 2200 characters.</param>
/// <param name="State">"pending", "in_block", "final" or "undone". A payment that was undone can be pending again.</param>
/// <param name="Output">The output that pays the address, as txid:index. It identifies the payment.</param>
/// <param name="Amount">The amount in units.</param>
/// <param name="Reference">What the payment is for; null if it has no reference.</param>
/// <param name="Height">The height of its block; null if it is in none.</param>
public sealed record PaymentEventFacts(
    [property: JsonPropertyName("position")] string Position,
    [property: JsonPropertyName("state")] string State,
    [property: JsonPropertyName("output")] string Output,
    [property: JsonPropertyName("amount")] ulong Amount,
    [property: JsonPropertyName("reference")] string? Reference,
    [property: JsonPropertyName("height")] int? Height) : ApiRecord
{
    /// <summary>The address that paid; null if several addresses paid together. An undone payment may lack it.</summary>
    [JsonPropertyName("payer")]
    public string? Payer { get; init; }

    /// <summary>The time of its block, in UTC; null if it is in none.</summary>
    [JsonPropertyName("time")]
    public string? Time { get; init; }
}
