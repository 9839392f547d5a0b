using BloomCoin.Abstractions;
using BloomCoin.Peering.Limits;

namespace BloomCoin.Grains.Peers;

/// <summary>
/// The message budgets of one address: a token bucket for each message type (spec/wire-protocol 6.3). Gateways lease tokens and report how many
/// they have spent.
/// </summary>
/// <remarks>
/// <para>
/// A token is leased to one gateway at a time, so all gateways together never accept more messages than the bucket allows. The lease of a dead
/// gateway ends at once. All of its tokens count as spent, because the gateway may have spent them. A gateway gets a quarter of the free tokens
/// (<see cref="LeasedBudget.Share"/>) and calls again when it has spent them. There are at most 256 buckets and one lease for each gateway.
/// </para>
/// <para>Every connected address has a ledger, so it is compact: a gateway leases all types together, and usually there is one gateway.</para>
/// </remarks>
/// <param name="isDead">Returns whether a silo is known to be dead.</param>
/// <param name="time">The clock.</param>
// Memory: 15 KB, and 3 KB for each gateway. Tests: BudgetLedgerTests.
internal sealed class BudgetLedger(Func<SiloAddress, bool> isDead, TimeProvider time)
{
    /// <summary>
    /// The age at which a lease ends if its gateway has not renewed it. The gateway stops using the lease 30 s earlier
    /// (<see cref="LeasedBudget.Length"/>), so no token is leased to two gateways.
    /// </summary>
    public static readonly TimeSpan LeaseLength = LeasedBudget.Length + TimeSpan.FromSeconds(30);

    /// <summary>The unspent tokens of each message type, leased ones included. A type that was never used has no bucket, which is as good as a full one.</summary>
    private readonly SortedList<byte, TokenBucket> _tokens = [];

    private readonly List<GatewayLease> _leases = new(1);

    public MessageBudget[] Lease(SiloAddress gateway, SpentBudget[] spent)
    {
        End(gateway, spent);
        EndLost();
        LeasedType[] types = [.. spent.Select(use => new LeasedType(use.Type, LimitOf(use), CountFor(use)))];
        _leases.Add(new GatewayLease(gateway, types, time.GetTimestamp()));
        return [.. types.Select(leased => new MessageBudget(leased.Type, leased.Count))];
    }

    public void End(SiloAddress gateway, SpentBudget[] spent)
    {
        foreach (var use in spent) Spend(use.Type, LimitOf(use), use.Spent);
        _leases.RemoveAll(lease => lease.Gateway.Equals(gateway));
    }

    private void EndLost() => _leases.RemoveAll(lease =>
    {
        if (!isDead(lease.Gateway) && time.GetElapsedTime(lease.At) < LeaseLength) return false;
        foreach (var (type, perMinute, count) in lease.Types) Spend(type, perMinute, count);
        return true;
    });

    private int CountFor(SpentBudget use)
    {
        var perMinute = LimitOf(use);
        var unspent = BucketOf(use.Type, perMinute)?.Whole ?? perMinute;
        var free = Math.Max(unspent - _leases.Sum(lease => Array.Find(lease.Types, leased => leased.Type == use.Type).Count), 0);
        return (int)Math.Ceiling((double)free / LeasedBudget.Share);   // a single free token can be leased
    }

    private void Spend(byte type, int perMinute, int count)
    {
        if (count <= 0) return;
        var tokens = BucketOf(type, perMinute) ?? new TokenBucket(perMinute, time);
        tokens.Spend(count);
        _tokens[type] = tokens;
    }

    /// <summary>Returns the bucket of a message type; null if it is full. A changed limit, for example after a change of the configuration, fills it.</summary>
    private TokenBucket? BucketOf(byte type, int perMinute) =>
        _tokens.TryGetValue(type, out var tokens) && tokens.Size == perMinute ? tokens : null;

    private static int LimitOf(SpentBudget use) => Math.Max(use.PerMinute, 1);

    private sealed record GatewayLease(SiloAddress Gateway, LeasedType[] Types, long At);

    private readonly record struct LeasedType(byte Type, int PerMinute, int Count);
}
