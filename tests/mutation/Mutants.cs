using System.Collections.Concurrent;

namespace BloomCoin.Mutation;

/// <summary>The switch that the mutated code asks, so that one build holds all mutants.</summary>
public static class Mutants
{
    private static readonly ConcurrentDictionary<int, bool> Differing = [];

    private static volatile Mutant? _active;
    private static long _calls, _mostCalls;

    /// <summary>What the code has done since <see cref="Begin"/>.</summary>
    internal static (long Calls, HashSet<int> Differing) Trace => (_calls, [.. Differing.Keys]);

    /// <summary>Returns the mutated value if that mutant is active. Without one, notes whether it would have made a difference.</summary>
    public static T Pick<T>(int id, T original, T mutated)
    {
        if (Interlocked.Increment(ref _calls) > _mostCalls) throw new InvalidOperationException("the mutant loops without end");
        if (_active is { } active) return active.Id == id ? mutated : original;
        if (!EqualityComparer<T>.Default.Equals(original, mutated)) Differing[id] = true;
        return original;
    }

    internal static void Begin(Mutant? active, long mostCalls)
    {
        Differing.Clear();
        (_active, _calls, _mostCalls) = (active, 0, mostCalls);
    }
}

/// <summary>One change of the code.</summary>
internal sealed record Mutant(int Id, string File, int Line, string Change)
{
    public override string ToString() => $"{File}:{Line}: {Change}";
}
