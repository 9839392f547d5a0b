using BloomCoin.Gateway.Connections;
using BloomCoin.Peering;

namespace BloomCoin.Gateway.Tests.Connections;

/// <summary>Who is evicted if memory is taken or released during an eviction.</summary>
public sealed class MemoryBudgetTests
{
    private readonly MemoryBudget _budget = new(1000);

    [Fact]
    public void A_backlog_that_arrives_meanwhile_evicts_its_holder_and_no_peer_of_a_higher_rank()
    {
        var member = Hold(PeerRank.Member, 500);
        MemoryAccount? newcomer = null;
        var stranger = Hold(PeerRank.Stranger, 600, onEviction: () => newcomer = Hold(PeerRank.Stranger, 700));
        _budget.Trim();
        _budget.Trim();
        Assert.Equal((false, true, true, 500), (member.IsClosed, stranger.IsClosed, newcomer!.IsClosed, _budget.Bytes));
    }

    [Fact]
    public void A_peer_that_has_released_its_backlog_meanwhile_stays()
    {
        var sealer = Hold(PeerRank.Sealer, 100);
        var member = Hold(PeerRank.Member, 800);
        Hold(PeerRank.Stranger, 400, onEviction: () =>
        {
            member.Add(-800);
            sealer.Add(800);
        });
        _budget.Trim();
        Assert.Equal((false, false, 1), (sealer.IsClosed, member.IsClosed, _budget.Evicted));
    }

    private MemoryAccount Hold(PeerRank rank, long bytes, Action? onEviction = null)
    {
        var account = _budget.Open(new Holder(rank, onEviction));
        account.Add(bytes);
        return account;
    }

    private sealed record Holder(PeerRank Rank, Action? OnEviction) : IMemoryHolder
    {
        public void Evict(MemoryAccount account) => OnEviction?.Invoke();
    }
}
