using BloomCoin.Chain;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Phases;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Keys;
using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using static BloomCoin.Gateway.Tests.Members.KeyedNetwork;

namespace BloomCoin.Gateway.Tests.Members;

/// <summary>spec/members 3.3: a key has one share of the rates, the memory and the reads, however many connections it opens.</summary>
public sealed class KeyShareTests : IAsyncDisposable
{
    private readonly SessionContext _gateway = new(ChainParameters.Sealed(Private), trusted: TrustedNetworks.Parse("127.0.0.1"));

    private SharedCapacity Capacity => _gateway.Context.Capacity;

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    [Fact]
    public async Task The_connections_of_a_key_share_its_rates_and_one_contribution_of_phases()
    {
        await using var network = new KeyedNetwork();
        var node = await network.Start(Open with { Quorum = 2 }, Sealers[0]);
        var sessions = new List<PeerSession>();
        foreach (var key in Enumerable.Repeat(Sealers[1], Bounds.RatesPerKey + 2).Append(Sealers[2]))
            sessions.Add(node.Gateways[0].SessionOf(await network.Establish(node, key))!);

        var rate = sessions[0].Context.Rates.PerMinute(MessageType.Block);
        var admitted = sessions.Select(session => Enumerable.Range(0, rate).Count(_ => session.Limits.Admits(MessageType.Block))).ToList();
        Assert.Equal((Bounds.RatesPerKey * rate, rate), (admitted[..^1].Sum(), admitted[^1]));
        Assert.All(sessions, session => Assert.True(session.Connection.IsOpen));
        Assert.Equal(2, sessions.DistinctBy(session => new PeerPhases(session).Key).Count());
    }

    [Fact]
    public void The_blocks_of_a_key_are_bounded_in_number_and_in_bytes()
    {
        var share = NewShare();
        Assert.Equal(Bounds.BlocksPerKey, Enumerable.Range(0, 100).Count(_ => share.TryBeginValidation(1000)));
        share.EndValidation(1000);

        Assert.True(share.TryAddArriving(Constants.MaxBlockLength));
        Assert.False(share.TryBeginValidation(Constants.MaxBlockLength));
        share.TryAddArriving(-Constants.MaxBlockLength);
        Assert.True(share.TryBeginValidation(Constants.MaxBlockLength));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_key_beyond_its_memory_loses_its_own_connections(bool isUnsent)
    {
        var (limit, member) = (isUnsent ? Bounds.UnsentPerKey : Bounds.ReceivedPerKey, await Connect(Member));
        var hoarders = new List<PeerConnection>();
        while (hoarders.Count < 12) hoarders.Add(await Connect(Sealers[1]));
        foreach (var peer in hoarders.Prepend(member)) (isUnsent ? peer.UnsentMemory : peer.ReceivedMemory).Add(limit / 8);

        await Eventually.True("the key is within its share", () => hoarders.Count(peer => peer.IsOpen) <= 8);
        Assert.True(member.IsOpen);
        Assert.Contains(hoarders, peer => peer.IsOpen);
    }

    [Fact]
    public async Task Announcements_wait_only_for_the_backlog_of_their_own_key()
    {
        var (stalled, sameKey, member) = (await Connect(Sealers[1]), await Connect(Sealers[1]), await Connect(Member));
        stalled.UnsentMemory.Add(Bounds.UnsentPerKey / 2);
        Capacity.Unsent.Open(holder: null).Add(Bounds.ShortForOthers - (Bounds.UnsentPerKey / 2));
        Assert.Equal((true, true, false), (Capacity.IsShortFor(PeerRank.Member), sameKey.IsCongested, member.IsCongested));
    }

    [Fact]
    public async Task The_reads_of_one_key_leave_another_key_its_turns()
    {
        var (hoarder, other, release, begun) = (NewShare(), NewShare(), new TaskCompletionSource<string>(), 0);
        var waiting = Enumerable.Range(0, 2 * Bounds.Reads).Select(_ => Read(hoarder, () =>
        {
            begun++;
            return release.Task;
        })).ToList();

        Assert.Equal(("answer", Bounds.ReadsPerKey), (await Read(other, () => Task.FromResult("answer")), begun));
        release.SetResult("late");
        Assert.All(await Task.WhenAll(waiting), answer => Assert.Equal("late", answer));
    }

    [Fact]
    public async Task A_key_holds_the_bytes_of_one_longest_block_and_always_gets_its_first_block()
    {
        var (copies, block, keys) = (Capacity.SharedBlocks, new byte[Constants.MaxBlockLength], new List<KeyShare>());
        var loans = new List<SharedFrame>();
        for (var number = 0; number <= Bounds.SharedBlocks / block.Length; number++)
        {
            keys.Add(NewShare());
            loans.Add(copies.Borrow(HashOf(number), block, PeerRank.Member, keys[^1])!);
        }

        Assert.All(loans, Assert.NotNull);
        Assert.Null(copies.Borrow(HashOf(1), keys[0]));
        var waiting = copies.WaitForRoom(block.Length, PeerRank.Member, keys[0], TestContext.Current.CancellationToken);
        Assert.False(waiting.IsCompleted);
        loans[0].Return();
        await waiting;
        loans.Skip(1).ToList().ForEach(loan => loan.Return());
        Assert.Equal(0, copies.Bytes);

        static Hash256 HashOf(int number) => DoubleSha256.Of(BitConverter.GetBytes(number));
    }

    private KeyShare NewShare() => new(MessageRates.Mainnet, _gateway.Time);

    private Task<string?> Read(KeyShare key, Func<Task<string>> read) =>
        Capacity.ReadInTurn(PeerRank.Member, key, _gateway.Time.GetTimestamp(), read, TestContext.Current.CancellationToken);

    private async Task<PeerConnection> Connect(PrivateKey key) => (await SessionPair.Prove(_gateway, key, NodeServices.None)).Connection;
}
