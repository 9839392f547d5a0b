using BloomCoin.Chain;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Pool;

/// <summary>Lets peers deliver the payments that they accepted before they knew of a higher fee rate (spec/payments 7).</summary>
/// <remarks>Nobody can prove when a payment was accepted, so the bytes at the former rate are limited instead.</remarks>
/// <param name="chain">Has the times of the blocks after which the rate changed.</param>
/// <param name="lifetime">How long a pool keeps a payment.</param>
/// <param name="time">The clock.</param>
internal sealed class FormerFeeRate(IChainStore chain, TimeSpan lifetime, TimeProvider time)
{
    /// <summary>The most bytes in one <see cref="Interval"/>: about 5 000 payments.</summary>
    // Each rise of the fee rate can cost 14 MB of the chain for each sealer. Tests: PolicyTests.
    public const int Limit = 1_000_000;

    public static readonly TimeSpan Interval = TimeSpan.FromDays(1);

    private readonly Dictionary<int, DateTimeOffset> _changedAt = [];
    private long _begun = time.GetTimestamp();
    private int _spent;

    /// <summary>Returns those of a batch's candidates below the present rate that may enter the pool all the same.</summary>
    public async Task<List<CandidateTransaction>> Select(List<CandidateTransaction> cheap, NetworkDefinition network, int nextHeight)
    {
        if (time.GetElapsedTime(_begun) >= Interval) (_begun, _spent) = (time.GetTimestamp(), 0);
        var (rate, left) = (await FindLowest(network, nextHeight), Limit - _spent);
        return cheap.FindAll(one => !one.IsLocal && one.Fee >= rate * (ulong)LengthOf(one) && (left -= LengthOf(one)) >= 0);
    }

    /// <summary>Counts the selected candidates that were accepted. Forged ones cost their sender nothing, so they must not count.</summary>
    public void Count(List<CandidateTransaction> selected) => _spent += selected.Where(one => one.IsAccepted).Sum(LengthOf);

    private static int LengthOf(CandidateTransaction candidate) => candidate.Transaction!.Bytes.Length;

    /// <summary>Returns the lowest rate within the lifetime of a payment.</summary>
    private async Task<ulong> FindLowest(NetworkDefinition network, int nextHeight)
    {
        var lowest = network.FeeRateAt(nextHeight) ?? 0;
        foreach (var change in network.Changes.Where(one => one.FeeRate is not null && one.Height <= nextHeight))
        {
            var last = change.Height - 1;
            if (!_changedAt.TryGetValue(last, out var at) && await chain.ReadOutlines(last, 1) is [var block])
                _changedAt[last] = at = DateTimeOffset.FromUnixTimeSeconds(BlockHeader.Read(block.Header).Timestamp);
            if (time.GetUtcNow() - at < lifetime) lowest = Math.Min(lowest, network.FeeRateAt(last) ?? 0);
        }

        return lowest;
    }
}
