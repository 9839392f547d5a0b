using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace BloomCoin.Chain.Finality;

/// <summary>The lists of a definition, each with the height from which it holds.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SealerSchedule
{
    private static readonly ConditionalWeakTable<NetworkDefinition, SealerSchedule> Cache = [];

    private readonly List<SealerTerm> _terms = [];

    private SealerSchedule(NetworkDefinition network)
    {
        Hash256? parent = null;
        Add(1);
        foreach (var change in network.Changes)
        {
            parent = change.Parent ?? parent;
            Add(change.Height);
            if (change.Parent is not null && At(change.Height) is not null) Restarts = [.. Restarts, _terms[^1]];
        }

        void Add(int height)
        {
            if (network.QuorumAt(height) is not { } quorum) return;
            var list = new SealerList(quorum, network.SealersAt(height), parent);
            if (_terms is [.., var same] && same.From == height) _terms.Remove(same);
            if (_terms.Count == 0 || _terms[^1].List.Hash != list.Hash) _terms.Add(new SealerTerm(height, list));
        }
    }

    /// <summary>The lists in the order of their heights; none on a network without votes.</summary>
    public IReadOnlyList<SealerTerm> Terms => _terms;

    /// <summary>The terms that begin with an entry that has <c>parent</c> (spec/finality 5), in the order of their heights.</summary>
    public IReadOnlyList<SealerTerm> Restarts { get; } = [];

    /// <summary>The first height with a quorum; null on a network without votes.</summary>
    public int? FirstHeight => _terms.Count == 0 ? null : _terms[0].From;

    /// <summary>Returns the schedule of a definition. It is computed once for each instance.</summary>
    public static SealerSchedule Of(NetworkDefinition network) => Cache.GetValue(network, static network => new SealerSchedule(network));

    /// <summary>Returns the list at a height; null if blocks get no votes there.</summary>
    public SealerList? At(int height)
    {
        for (var i = _terms.Count - 1; i >= 0; i--)
        {
            if (_terms[i].From <= height) return _terms[i].List;
        }

        return null;
    }

    /// <summary>Returns the terms that hold at some height from <paramref name="from"/> to <paramref name="to"/>.</summary>
    public IEnumerable<SealerTerm> Between(int from, int to) =>
        _terms.Where((term, i) => from <= to && term.From <= to && (i + 1 == _terms.Count || _terms[i + 1].From > from));
}

/// <summary>A list, and the first height at which it holds. It holds until the next term begins.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SealerTerm(int From, SealerList List);
