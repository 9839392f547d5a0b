using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests.Proxies;

/// <summary>A node in memory at which every command succeeds. Bob has five payments, and a new payment is final at once.</summary>
public sealed class ProxiedNode : IAsyncLifetime
{
    public const string Token = "a token for this test", Peer = "203.0.113.5:8333", Banned = "203.0.113.9";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-proxy-");
    private readonly NetworkDefinition _definition;
    private readonly List<Block> _chain;
    private readonly Transaction _pending;
    private NodeServer? _server;

    public ProxiedNode()
    {
        _definition = new("shop", 1_735_689_600, 5, [Key.Address, TestBlocks.Bob], [], []) { Quorum = 2 };
        _chain = [ChainParameters.Sealed(_definition).Genesis];
        Node = new([_chain[0].Bytes.ToArray()]) { Confirm = _ => new(2, 2), LiveEvents = new ThreeEvents() };
        (Node.History[TestBlocks.Bob], Node.Owned[TestBlocks.Alice]) = ([], []);
        for (byte height = 1; height <= 5; height++)
        {
            var payment = TestBlocks.Spend(TestBlocks.Somewhere(height), 500, TestBlocks.Bob);
            Append(payment);
            var row = new AddressPayment(payment.Id, new(height, 1), 500, 0, _chain[^1].Header.Timestamp) { Balance = 500ul * height };
            Node.History[TestBlocks.Bob].Insert(0, row);
            Node.Own(TestBlocks.Bob, 500, height);
            Node.Owned[TestBlocks.Alice].Add(new(payment.Inputs[0].Spends, 500, 0, IsCoinbase: false));
        }

        var final = new BlockSummary(5, _chain[5].Bytes[..BlockHeader.Length].ToArray(), 0, 0, null, new(2, 2));
        Node.Claims[Key.Address] = [new(Wallet.Paying.Marks.NameOf("paid", 0), 1, _chain[5].Transactions[1].Id) { Block = final }];

        _pending = TestBlocks.Spend(new OutPoint(_chain[1].Transactions[1].Id, 0), 500_000_000, Key.Address);
        Node.Waiting.Add(_pending);
        Node.JudgeTransaction = payment =>
        {
            if (_chain[^1].Transactions[^1].Id != payment.Id) Append(payment);
            return new(payment.Id, SubmitOutcome.Confirmed, 0, "", Height: _chain.Count - 1);
        };
        Node.Rounds[4] = new(new(4, 2, 0.5f, FakeNode.Phases(0)), 0, []);
        Node.KnownPeers[Peer] = new(null, "/bloom:1/", 5, 20, 5, null, null, [17, 1, 30, 2, 5, 5, 5, 3, 0, 5], Node.Now, Node.Now, 3, 42);
        var change = new Amendment(_chain[0].Hash, AmendmentRules.FindList(_definition)!.Hash, 2_000_000_000, new() { FeeRate = 5 });
        Node.Amendments = new(_definition.ToJson(), [new Proposal(change, Key.Approve(change))], [], Key.Address, null);
        KeyFile.Create(KeyPath, Key);
    }

    internal PrivateKey Key { get; } = TestBlocks.VectorKey(0);

    internal FakeNode Node { get; }

    internal HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 });

    internal IServiceProvider Services => _server!.Services;

    /// <summary>The file that a command reads or writes, alone in its folder.</summary>
    internal string FilePath => Path.Combine(_folder.FullName, "use", "file");

    /// <summary>The number of different transactions that were submitted since <see cref="Prepare"/>.</summary>
    internal int Payments => Node.Inspect(() => Node.Submitted.DistinctBy(payment => payment.Id).Count());

    internal byte[] Blocks => LinkedBlocks.File([.. _chain.Select(block => block.Bytes.ToArray())]);

    private string KeyPath => Path.Combine(_folder.FullName, "my.key");

    public async ValueTask InitializeAsync()
    {
        _server = await NodeServer.Start(
            Node, Token, hasDashboard: false, network: ChainParameters.Sealed(_definition),
            settings: web => web with { CopyDatabase = () => (new MemoryStream(new byte[1000]), 5) });
        Http.BaseAddress = new Uri(_server.Address);
    }

    public ValueTask DisposeAsync()
    {
        Http.Dispose();
        _server?.Dispose();
        Key.Dispose();
        _folder.Delete(recursive: true);
        return default;
    }

    /// <summary>Undoes what the last use has changed, and returns a command line with values in place of its words in capitals.</summary>
    internal string[] Prepare(string line)
    {
        Node.Change(() =>
        {
            _chain.RemoveRange(6, _chain.Count - 6);
            Node.Rewind(_chain.Count);
            Commit();
            Node.Submitted.Clear();
            Node.IsSealerWaiting = true;
            Node.Bans.Clear();
            Node.Bans.Add(new AddressBan(Banned, Node.Now, Node.Now.AddDays(1), "spam", IsManual: true));
            Node.Peers.Clear();
            Node.Peers.Add(new PeerView(Peer, true, "/bloom:1/", 1, 1, 5, null, null, 0, 0, TimeSpan.Zero, "gateway-1", 0));
        });
        foreach (var file in _folder.CreateSubdirectory("use").GetFiles()) file.Delete();
        return Array.ConvertAll(line.Split(' '), word => word switch
        {
            "BOB" => TestApp.Bob,
            "KEY" => KeyPath,
            "TXID" => $"{_chain[5].Transactions[1].Id}",
            "TIP" => $"{_chain[5].Hash}",
            "SIGNED" => Convert.ToHexString(TestBlocks.Spend(TestBlocks.Somewhere(9), 5, TestBlocks.Bob).Bytes.Span),
            "PENDING" => Convert.ToHexString(_pending.Bytes.Span),
            "PROPOSAL" => $"{Node.Amendments!.Open[0].Amendment.Id}",
            "START" => $"{new EventPosition(Guid.Empty, 0)}",
            "FILE" => FilePath,
            "TORN" => Write(Blocks[..(Blocks.Length / 3)]),
            "BLOCKS" => Write([.. Blocks, .. LinkedBlocks.File([Next(_pending).Bytes.ToArray()])]),
            "PAYEES" => Write(System.Text.Encoding.UTF8.GetBytes($"{TestApp.Bob},2\n")),
            "NETWORK" => Write(System.Text.Encoding.UTF8.GetBytes(_definition.ToJson())),
            _ => word,
        });
    }

    private string Write(byte[] content)
    {
        File.WriteAllBytes(FilePath, content);
        return FilePath;
    }

    private Block Next(Transaction payment) => TestBlocks.On(
        _chain[^1], BitConverter.ToUInt32(payment.Id.ToArray()), Transaction.CreateCoinbase(_chain.Count, 1, TestBlocks.Alice), payment);

    private void Append(Transaction payment)
    {
        _chain.Add(Next(payment));
        Node.Add(_chain[^1].Bytes.ToArray());
        Commit();
    }

    private void Commit()
    {
        var ballot = new Ballot(VoteKind.Commit, _chain.Count - 1, _chain[^1].Hash, AmendmentRules.FindList(_definition)!.Hash);
        Node.Commits = new VoteSet(ballot, Key.Vote(ballot, _chain[0].Hash));
    }

    private sealed class ThreeEvents : IEventsClient
    {
        public Task<EventPosition> GetPosition(CancellationToken cancellation = default) => Task.FromResult(default(EventPosition));

        public async IAsyncEnumerable<NodeEvent> Read(
            EventPosition? after = null, [EnumeratorCancellation] CancellationToken cancellation = default)
        {
            for (var next = (after?.Sequence ?? 0) + 1; next <= 3; next++)
                yield return new EventsMissed(next) { Position = new(Guid.Empty, next), At = DateTimeOffset.UnixEpoch.AddDays(next) };
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellation);
        }
    }
}
