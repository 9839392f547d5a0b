using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>The transactions with which a call has joined small coins.</summary>
/// <remarks>A join pays nobody, so it may be lost or repeated.</remarks>
internal sealed class SentJoins(IWalletNode node)
{
    /// <summary>The most joins that wait for a block: those of two blocks. More would only delay the payments of others.</summary>
    private const int MaxPending = 300;

    /// <summary>The number of coins between two notes.</summary>
    private const int NoteEvery = 5000;

    private readonly List<Hash256> _txids = [];
    private int _coins, _nextNote;

    /// <summary>The sum of the fees, in units.</summary>
    public UInt128 Fee { get; private set; }

    public void Add(Payment join)
    {
        lock (_txids)
        {
            _txids.Add(join.Transaction.Id);
            _coins += join.Transaction.Inputs.Count;
            Fee += join.Fee;
        }
    }

    public async Task<PendingJoins> FindPending(CancellationToken cancellation) =>
        await IsPending(MaxPending, cancellation) ? PendingJoins.TooMany
        : await IsPending(1, cancellation) ? PendingJoins.Some
        : PendingJoins.None;

    /// <summary>Returns a line about the progress; null if the last line is recent.</summary>
    /// <param name="planned">The estimated number of coins to join.</param>
    public string? NextNote(int planned)
    {
        if (_coins < _nextNote) return null;
        _nextNote = _coins + NoteEvery;
        return _coins == 0 ? "the coins are too small for one transaction: joining them first"
            : $"joined {_coins}{(planned > _coins ? $" of about {planned}" : "")} coins, for fees of {Amount.Format(Fee)}";
    }

    private async Task<bool> IsPending(int fromEnd, CancellationToken cancellation) =>
        _txids.Count >= fromEnd && await node.Find(_txids[^fromEnd], cancellation) is { Block: null };
}

/// <summary>How many joins of a call wait for a block.</summary>
internal enum PendingJoins
{
    None,
    Some,
    TooMany,
}
