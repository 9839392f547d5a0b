namespace BloomCoin.Simulation.Finality.Stores;

/// <summary>The database of one node. It outlives the node's processes, and can go back to an earlier state.</summary>
internal sealed class Database
{
    /// <summary>The state after each write, oldest first.</summary>
    private readonly List<StoreState> _history = [new()];

    /// <summary>Called after each write, with the state before it.</summary>
    public Action<StoreState>? Written { get; set; }

    public StoreState State => _history[^1];

    /// <summary>How often it has gone back.</summary>
    public int Setbacks { get; private set; }

    /// <summary>Where it lives. A standby and a copy are in another place.</summary>
    public int Place { get; set; }

    /// <summary>The number of writes that it can lose.</summary>
    public int Writes => _history.Count - 1;

    /// <summary>The time until which all calls fail, counted from the start of the run.</summary>
    public TimeSpan DownUntil { get; set; }

    /// <summary>The probability that a call fails, that it takes effect and then fails, and that it takes seconds.</summary>
    public double FailureRate { get; set; }

    /// <summary>The further time for each round trip, and for each commit.</summary>
    public TimeSpan AnswerDelay { get; set; }

    /// <inheritdoc cref="AnswerDelay"/>
    public TimeSpan CommitDelay { get; set; }

    /// <summary>Returns the number of writes since its tip was last at or below a height.</summary>
    public int CountWritesAbove(int height) => Writes - _history.FindLastIndex(state => (state.Tip?.Height ?? 0) <= height);

    /// <summary>Returns the number of writes since it was first in a certain state; 0 if it never was.</summary>
    public int CountWritesSince(Predicate<StoreState> holds) => _history.FindIndex(holds) is >= 0 and var first ? Writes - first : 0;

    public void Commit(StoreState next)
    {
        var before = State;
        _history.Add(next);
        Written?.Invoke(before);
    }

    /// <summary>Fills this empty database from a backup of another one.</summary>
    public void FillFrom(Database other) => (_history[0], Place) = (other.State with { IsRestored = true }, other.Place + 1);

    /// <summary>Becomes another database, with other contents and in another place.</summary>
    public void Replace(StoreState state)
    {
        _history.Clear();
        _history.Add(state);
        (Place, Setbacks) = (Place + 1, Setbacks + 1);
    }

    /// <summary>Loses the last writes.</summary>
    /// <param name="writes">Their number.</param>
    /// <param name="isMarked">Whether the database says that it was restored, as after <c>--restore</c>.</param>
    public void GoBack(int writes, bool isMarked)
    {
        _history.RemoveRange(_history.Count - writes, writes);
        if (isMarked) _history[^1] = State with { IsRestored = true };
        Setbacks++;
    }
}
