using BloomCoin.Chain;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering;

/// <summary>
/// The bounds of what the peers of a gateway share (docs/internals/bounds.md). Bytes derive from the longest block, and numbers of
/// transactions from the longest inventory. GatewayMemoryTests adds up the memory of a gateway.
/// </summary>
public static class Bounds
{
    private const int Block = Constants.MaxBlockLength, Inventory = MempoolMessage.MaxCount;

    /// <summary>The handshakes that go on without a place, because their peers may prove a key.</summary>
    public const int Lobby = 256;

    /// <summary>The inbound connections of one key of the network. Each gateway of a cluster opens a few.</summary>
    public const int ConnectionsPerKey = 32;

    /// <summary>The connections whose rates one key has, and the connections of one key that a gateway offers to the sync.</summary>
    public const int RatesPerKey = 4, SyncPeersPerKey = 2;

    /// <summary>The new blocks from one key that are being validated, and the bytes of these and of those that are arriving.</summary>
    // These blocks may exceed IncomingBlocks. Tests: KeyShareTests.
    public const int BlocksPerKey = 4, BlockBytesPerKey = 2 * Block;

    /// <summary>The unsent bytes of all connections, and of one.</summary>
    public const int Unsent = 4 * Block, UnsentPerPeer = Unsent / 32;

    /// <summary>The unsent bytes of all connections of a key. From half of them on, the key's answers and announcements wait.</summary>
    // Tests: KeyShareTests.
    public const int UnsentPerKey = Unsent / 4;

    /// <summary>The unsent bytes from which on answers and announcements wait. A sealer, and a key without a backlog, go on.</summary>
    public const int ShortForStrangers = Unsent / 8 * 3, ShortForOthers = Unsent / 8 * 7;

    /// <summary>The bytes of frames that have partly arrived, and of requests that wait for their answers.</summary>
    public const int Received = 2 * Block, ReceivedPerKey = Received / 4;

    /// <summary>The bytes of new blocks that are arriving or being validated.</summary>
    public const int IncomingBlocks = 2 * Block;

    /// <summary>The bytes of the shared copies of long blocks. Each tier may use one block less than the tier before it.</summary>
    public const int SharedBlocks = 4 * Block, SharedBlocksOfStrangers = SharedBlocks - (2 * Block);

    /// <summary>The bytes of long blocks that are being sent to one key. The first block may exceed the bound of all peers.</summary>
    // Tests: KeyShareTests.
    public const int SharedBlocksPerKey = Block;

    /// <summary>The concurrent reads for the answers to one tier of peers without a key of the network, and to each such key.</summary>
    // Tests: SaturationTests, KeyShareTests.
    public const int Reads = 16, ReadsPerKey = 4;

    /// <summary>The requests of one peer that wait for their answers.</summary>
    // Further requests are dropped. Tests: AnswerTests.
    public const int RequestsPerPeer = 32;

    /// <summary>The transactions that are requested from one peer or key. A trusted one may be the only one that has a burst.</summary>
    // Tests: FetchingTests, TransactionSpreadTests.
    public const int WantedPerPeer = Inventory, WantedPerTrusted = 4 * Inventory;

    /// <summary>The transactions that are requested from all strangers together, from all keys, and from all other peers.</summary>
    // Memory: 30 MB of a gateway. Tests: FetchingTests.
    public const int Wanted = 10 * Inventory;

    /// <summary>The transactions that are requested from a key of the network, however many other peers have announced.</summary>
    // Memory: 200 KB of a gateway for each connected key. Tests: TransactionRequestsTests.
    public const int WantedReservedPerKey = Inventory / 5;

    /// <summary>The transactions at which a line for the mempool is full. Those that were requested before still join it.</summary>
    public const int InboxOfStrangers = 2 * Inventory / 5, InboxOfOthers = WantedPerTrusted;

    /// <summary>The bytes of such a line. A requested transaction that exceeds them is requested again.</summary>
    public const int InboxBytes = Block / 4;

    /// <summary>The bytes of the lines of all keys together, and those that a key has beyond them.</summary>
    // Tests: ArrivalQueueTests.
    public const int InboxBytesOfKeys = 2 * InboxBytes, InboxReservedPerKey = InboxBytes / 32;

    /// <summary>The announcements of transactions that some peer has not received.</summary>
    // Memory: 5 MB of a gateway. A longer backlog is read from the mempool again. Tests: TellingTests.
    public const int Announcements = 10 * Inventory;

    /// <summary>How long an answer waits for a read and for memory. The peer is then told to ask others.</summary>
    public static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The time in which a peer must read anything, and 1 MiB of its backlog while memory is short.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(90), BacklogTimeout = TimeSpan.FromSeconds(3);
}
