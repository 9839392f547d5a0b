using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Pool;

/// <summary>Selects transactions for a block by fee rate. Each is selected as a package with its ancestors that are not selected yet.</summary>
/// <remarks>
/// <para>
/// A reorganisation can return chains of 100 000 transactions and more to the pool. So the work must be linear in entries and links, and nothing
/// recurses. Selected entries are not visited again. A package that does not fit is excluded, with all its descendants, and not tried again: selecting some of
/// its ancestors later reduces the free space at least as much as the package.
/// </para>
/// <para>
/// The entries of a failed search may be visited again for another descendant. All failed searches together may take <see cref="MaxWasted"/> steps;
/// after that, the part of a package that fits is selected.
/// </para>
/// </remarks>
/// <param name="bestFirst">The transactions of the pool by fee rate, highest first.</param>
internal sealed class Selection(IReadOnlyCollection<PooledTransaction> bestFirst)
{
    /// <summary>The space of the shortest transaction, in bytes: one input and one output.</summary>
    private const int ShortestListed = LengthPrefixed.PrefixLength + 156;

    private const int Selected = -1, Excluded = -2;

    /// <summary>For each visited entry <see cref="Selected"/>, <see cref="Excluded"/>, or the number of the last search that visited it.</summary>
    private readonly Dictionary<PooledTransaction, int> _states = [];

    /// <summary>The path of the depth-first search: from the package's entry to the ancestor that is being visited.</summary>
    private readonly Stack<Visit> _path = [];

    /// <summary>The signed bytes that a block may have for each byte of its transaction list; 0 if the selection is not for a block.</summary>
    private long _signedPerByte;

    private int _search;
    private long _wasted;

    /// <summary>The number of entries and links visited.</summary>
    public long Steps { get; private set; }

    private long MaxWasted => 1000 + (4L * bestFirst.Count);

    /// <summary>Selects transactions, parents before children.</summary>
    /// <param name="maxBytes">The size of the block's transaction list, which has a u32 length before each transaction.</param>
    public IEnumerable<PooledTransaction> Take(long maxBytes)
    {
        _signedPerByte = Constants.MaxSignedBytes / Math.Max(1, maxBytes);
        foreach (var best in bestFirst)
        {
            if (maxBytes < ShortestListed) yield break;
            if (_states.GetValueOrDefault(best) < 0) continue;
            foreach (var one in FindPackage(best, maxBytes))
            {
                _states[one] = Selected;
                maxBytes -= SpaceOf(one);
                yield return one;
            }
        }
    }

    /// <summary>
    /// Returns an entry and its ancestors that are not selected yet, parents before children. If they do not fit, returns the result of
    /// <see cref="GiveUp"/>.
    /// </summary>
    private List<PooledTransaction> FindPackage(PooledTransaction best, long space)
    {
        var package = new List<PooledTransaction>();
        var (length, started) = (0L, Steps);
        _search++;
        for (Enter(best, 0); _path.TryPeek(out var visit);)
        {
            Steps++;
            if (visit.NextParent is { } parent)
            {
                var state = _states.GetValueOrDefault(parent);
                if (state == Excluded) return GiveUp(package, long.MaxValue, Steps - started);
                if (state != Selected && state != _search) Enter(parent, length);
                continue;
            }

            length += SpaceOf(visit.Entry);
            if (length > space) return GiveUp(package, length - space, Steps - started);
            package.Add(_path.Pop().Entry);
        }

        return package;
    }

    private void Enter(PooledTransaction entry, long before)
    {
        _states[entry] = _search;
        _path.Push(new Visit(entry, before));
    }

    /// <summary>
    /// Ends a search whose package does not fit. Excludes the entries on the path that do not fit even with only their own ancestors.
    /// </summary>
    /// <param name="package">The entries found so far, which fit.</param>
    /// <param name="excess">By how many bytes the package exceeds the free space.</param>
    /// <param name="steps">The steps of the search.</param>
    /// <returns>The entries to select: none, or the whole package so far once too many steps were wasted. Then the whole path is excluded.</returns>
    private List<PooledTransaction> GiveUp(List<PooledTransaction> package, long excess, long steps)
    {
        _wasted += steps;
        var selectsPart = _wasted > MaxWasted;
        foreach (var visit in _path.Where(visit => selectsPart || visit.Before < excess)) _states[visit.Entry] = Excluded;
        _path.Clear();
        return selectsPart ? package : [];
    }

    /// <summary>
    /// Returns the space that an entry takes: its length in the block's list, or its part of the signed bytes that a block may have, converted to the
    /// same scale, if that is larger. So the block stays within both limits.
    /// </summary>
    private long SpaceOf(PooledTransaction entry)
    {
        var listed = (long)entry.Length + LengthPrefixed.PrefixLength;
        var signed = (long)entry.Transaction.Inputs.Count * entry.Transaction.SigningLength;
        return _signedPerByte == 0 ? listed : Math.Max(listed, (signed + _signedPerByte - 1) / _signedPerByte);
    }
}

/// <summary>An entry on the search path, whose parents are visited one by one.</summary>
/// <param name="entry">The entry.</param>
/// <param name="before">The size of the package when the search reached the entry. Everything added after that is an ancestor of the entry.</param>
internal sealed class Visit(PooledTransaction entry, long before)
{
    private int _parents;

    public PooledTransaction Entry => entry;

    public long Before => before;

    /// <summary>Returns the next parent; null after the last.</summary>
    public PooledTransaction? NextParent => _parents < entry.Parents.Count ? entry.Parents[_parents++] : null;
}
