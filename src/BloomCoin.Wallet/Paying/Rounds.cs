namespace BloomCoin.Wallet.Paying;

/// <summary>Repeats the rounds of a call, and pauses between them. Nothing else in a wallet pauses.</summary>
/// <remarks>
/// The loop ends when no round has succeeded for <see cref="Patience"/>, or at its limit. Only one round, whose requests have time limits,
/// and one pause can delay that. Without a limit, it goes on while a node says that the order waits for a block.
/// </remarks>
/// <param name="node">Explains a long wait.</param>
/// <param name="time">The clock.</param>
/// <param name="random">Varies the pauses.</param>
/// <param name="write">Receives the reasons for a wait.</param>
/// <param name="cancellation">Ends the call.</param>
internal sealed class Rounds(IWalletNode node, TimeProvider time, Random random, Action<string>? write, CancellationToken cancellation)
{
    /// <summary>How long all rounds may fail. A silo restarts within seconds.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>The pause between two rounds is a quarter of the time so far, within these limits.</summary>
    public static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(40), LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>The longest wait at the node. A call notices only afterwards that the node has lost its transaction.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(4);

    /// <summary>The first and the longest pause for an overloaded node that names none.</summary>
    private static readonly TimeSpan FirstRelief = TimeSpan.FromMilliseconds(250), LongestRelief = TimeSpan.FromSeconds(5);

    /// <summary>How often a request is made in a row: until a current node answers, and to reach every node behind a balancer.</summary>
    private const int FewNodes = 3, AllNodes = 8;

    /// <summary>Of this many rounds without progress, the last one asks all nodes.</summary>
    private const int Cycle = 4;

    /// <summary>How many failed rounds in a row end a call that has nothing at stake.</summary>
    private const int Outage = 10;

    private readonly long _begun = time.GetTimestamp();
    private long _answered;
    private string? _note, _trouble;

    /// <summary>The number of rounds since the last progress, and of failed rounds in a row.</summary>
    private int _stalls, _failures;

    /// <summary>The time after which the loop ends.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.MaxValue;

    public CancellationToken Cancellation => cancellation;

    /// <summary>Whether this round asks all nodes, because one that is cut off may not know it yet.</summary>
    public bool AsksAll => _stalls % Cycle == Cycle - 1;

    /// <summary>Whether this round asks all nodes only because the round before would have refused the order.</summary>
    public bool ChecksRefusal { get; private set; }

    public TimeSpan Elapsed => time.GetElapsedTime(_begun);

    /// <summary>How often this round may make a request in a row.</summary>
    public int MostTries => AsksAll ? (node.IsOneNode ? 1 : AllNodes) : _failures < FewNodes ? FewNodes : 1;

    public bool HasTime => time.GetElapsedTime(_answered) < Patience && Elapsed < Limit;

    /// <summary>Lets the next requests go to one node again.</summary>
    public void NoteProgress() => (_stalls, ChecksRefusal) = (0, false);

    /// <summary>Returns how long to wait at the node now, in whole seconds. The time doubles with each round without progress.</summary>
    /// <param name="left">The time that the caller has left for waiting.</param>
    public TimeSpan FitWait(TimeSpan left)
    {
        var most = Math.Floor(Math.Min(left.TotalSeconds, (Limit - Elapsed).TotalSeconds));
        return TimeSpan.FromSeconds(Math.Clamp(Math.Min(Math.Pow(2, _stalls), most), 1, LongestWait.TotalSeconds));
    }

    /// <summary>Repeats a round until it is done. Returns false if the limit came first.</summary>
    /// <param name="round">Makes one round.</param>
    /// <param name="isPatient">Returns whether the call outlasts an outage, as it must once a transaction may have arrived.</param>
    /// <exception cref="NodeException">The last failure, if asking again does not help.</exception>
    public async Task<bool> Repeat(Func<Task<Outcome>> round, Func<bool>? isPatient = null)
    {
        (_answered, _failures, ChecksRefusal) = (time.GetTimestamp(), 0, false);
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            var (begun, pause) = (time.GetTimestamp(), TimeSpan.Zero);
            try
            {
                var outcome = await round();
                if (outcome == Outcome.Done) return true;
                (_answered, _failures) = (time.GetTimestamp(), 0);
                ChecksRefusal = outcome == Outcome.Doubtful;
                if (ChecksRefusal) _stalls = Cycle - 1;
                if (outcome == Outcome.Waiting)
                {
                    (pause, _stalls) = (Vary(UsualPause()) - time.GetElapsedTime(begun), _stalls + 1);
                    if (Elapsed >= LongestPause) await ExplainWait();
                }
            }
            catch (NodeException failure) when (MayPass(failure, ++_failures, isPatient?.Invoke() == true))
            {
                Note($"{failure.Message}; trying again");
                (pause, ChecksRefusal) = (PauseAfter(failure, _failures), false);
                if (!failure.IsCrowded) _stalls++;   // asking all nodes would only add to their load
            }

            if (Elapsed >= Limit) return false;
            if (pause > TimeSpan.Zero) await Task.Delay(pause, time, cancellation);
        }
    }

    /// <summary>Repeats requests until they succeed.</summary>
    public async Task<T> Ask<T>(Func<Task<T>> ask)
    {
        T answer = default!;
        var isAnswered = await Repeat(async () =>
        {
            answer = await ask();
            return Outcome.Done;
        });
        return isAnswered ? answer : throw new NodeException(_note!);
    }

    /// <summary>Ends a round as <see cref="OrderStep"/> has decided.</summary>
    public Outcome End(Next.EndRound end)
    {
        if (end.Note is { } note) Note(note);
        return end.End();
    }

    /// <summary>Tells a person why the call does not go on: each reason once, until another one replaces it.</summary>
    public void Note(string note)
    {
        if (note != _note) write?.Invoke(note);
        _note = note;
    }

    /// <summary>Asks the node for its health, and writes the reasons if they have changed.</summary>
    private async Task ExplainWait()
    {
        if (write is null) return;
        var reason = await node.SharedTrouble.Find(node, time, cancellation);

        // Other numbers make no new reason: a duration, for example, grows all the time.
        var trouble = reason is null ? null : string.Concat(reason.Where(letter => !char.IsDigit(letter)));
        if (trouble is not null && trouble != _trouble) write($"still waiting: {reason}");
        _trouble = trouble;
    }

    private bool MayPass(NodeException failure, int failures, bool isPatient) =>
        !failure.IsLasting && !(failure.RetryAfter > Patience) && (HasTime || (failures == 1 && failure.Outcome is not null))
        && (isPatient || failures < Outage || failure.IsLag || failure is { IsOverload: true, IsPremature: false });

    private TimeSpan PauseAfter(NodeException failure, int failures)
    {
        if (failures < FewNodes && failure is { Outcome: null, IsLag: false, IsCrowded: false }) return TimeSpan.Zero;
        if (!failure.IsOverload || failure.IsPremature) return Vary(UsualPause());
        return failure.RetryAfter
            ?? Vary(TimeSpan.FromSeconds(Math.Min(LongestRelief.TotalSeconds, FirstRelief.TotalSeconds * Math.Pow(2, failures - 1))));
    }

    private TimeSpan UsualPause() => TimeSpan.FromTicks(Math.Clamp(Elapsed.Ticks / 4, ShortestPause.Ticks, LongestPause.Ticks));

    /// <summary>Shortens a pause at random, so that programs which have met do not meet again.</summary>
    private TimeSpan Vary(TimeSpan pause) => pause * (1 - (random.NextDouble() / 2));
}

/// <summary>How a round has ended that has not failed.</summary>
internal enum Outcome
{
    /// <summary>The order waits for a block, or for a node that is a moment behind.</summary>
    Waiting,

    /// <summary>The round has made progress, so the next one follows at once.</summary>
    Advanced,

    /// <summary>Another node may know better, so the next round follows at once, and asks all nodes.</summary>
    Doubtful,

    Done,
}
