namespace BloomCoin.Wallet.Paying;

/// <summary>The one loop in which a call of a wallet repeats requests. Nothing below it repeats or pauses.</summary>
/// <remarks>
/// The loop ends when no round has succeeded for <see cref="Patience"/>, or at its limit. Only one round, whose requests have time limits,
/// and one pause can delay that. Without a limit, it goes on while a node says that the order waits for a block.
/// </remarks>
/// <param name="node">Explains a long wait.</param>
/// <param name="time">The clock.</param>
/// <param name="random">Varies the pauses and the rounds.</param>
/// <param name="write">Receives the reasons for a wait.</param>
internal sealed class Rounds(IWalletNode node, TimeProvider time, Random random, Action<string>? write)
{
    /// <summary>How long all rounds may fail. A silo restarts within seconds.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>The pause between two rounds is a quarter of the time so far, within these limits.</summary>
    public static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(40), LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>The first and the longest pause for an overloaded node that names none.</summary>
    private static readonly TimeSpan FirstRelief = TimeSpan.FromMilliseconds(250), LongestRelief = TimeSpan.FromSeconds(5);

    /// <summary>How many failures, or answers of a node that is behind, may come from one node of a balancer.</summary>
    private const int OneNode = 3;

    /// <summary>How many failures in a row end a call that has nothing at stake.</summary>
    private const int Outage = 10;

    private const int MostLookUps = 6;

    private readonly long _begun = time.GetTimestamp();
    private string? _note, _trouble;
    private int _doubts;

    /// <summary>The time after which the loop ends.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.MaxValue;

    /// <summary>Whether the call outlasts an outage, as it does once a transaction may have arrived.</summary>
    public bool IsPatient { get; set; }

    /// <summary>
    /// Whether the last round has met a node that fails. The next one goes on where that one ended, because every round that begins anew
    /// may reach that node again.
    /// </summary>
    public bool IsResuming { get; private set; }

    public TimeSpan Elapsed => time.GetElapsedTime(_begun);

    /// <summary>Repeats a round until it is done. Returns false if the limit came first.</summary>
    /// <exception cref="NodeException">The last failure, if asking again does not help.</exception>
    public async Task<bool> Repeat(Func<Task<Outcome>> round, CancellationToken cancellation)
    {
        var (answered, failures) = (time.GetTimestamp(), 0);
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            TimeSpan pause;
            try
            {
                var outcome = await round();
                IsResuming = false;
                if (outcome == Outcome.Done) return true;
                (answered, failures) = (time.GetTimestamp(), 0);
                pause = outcome is Outcome.Advanced ? TimeSpan.Zero : Vary(UsualPause());
                if (outcome is Outcome.Waiting && Elapsed >= LongestPause) await ExplainWait(cancellation);
            }
            catch (NodeException failure) when (MayPass(failure, ++failures, time.GetElapsedTime(answered)))
            {
                Note($"{failure.Message}; trying again");
                pause = PauseAfter(failure, failures);
                IsResuming = failure.Outcome is null && failures % (OneNode + 1) != 0;
            }

            if (Elapsed >= Limit) return false;
            await Task.Delay(pause, time, cancellation);
        }
    }

    /// <summary>Repeats requests until they succeed.</summary>
    public async Task<T> Ask<T>(Func<Task<T>> ask, CancellationToken cancellation)
    {
        T answer = default!;
        var isAnswered = await Repeat(async () =>
        {
            answer = await ask();
            return Outcome.Done;
        }, cancellation);
        return isAnswered ? answer : throw new NodeException(_note!);
    }

    /// <summary>
    /// Returns how often to look a transaction up in this round: once, and after a second up to six times. A balancer that rotates strictly
    /// could otherwise give every look-up, or every submission, to a node that is cut off.
    /// </summary>
    public int DrawLookUps()
    {
        var count = 1;
        while (!IsResuming && Elapsed >= LongestPause && count < MostLookUps && random.Next(2) == 0) count++;
        return count;
    }

    /// <summary>Fails the round for the first answers of a node that is behind, so that a balancer can choose another node.</summary>
    public void Doubt(string? whyBehind)
    {
        if (whyBehind is not null && _doubts++ < OneNode) throw new NodeException(whyBehind);
    }

    /// <summary>Tells a person why the call does not go on: each reason once, until another one replaces it.</summary>
    public void Note(string note)
    {
        if (note != _note) write?.Invoke(note);
        _note = note;
    }

    /// <summary>Asks the node for its health, and writes the reasons if they have changed.</summary>
    public async Task ExplainWait(CancellationToken cancellation)
    {
        if (write is null) return;
        string? reason;
        try
        {
            reason = await node.FindTrouble(cancellation);
        }
        catch (NodeException failure)
        {
            reason = failure.Message;
        }

        // Other numbers make no new reason: a duration, for example, grows all the time.
        var trouble = reason is null ? null : string.Concat(reason.Where(letter => !char.IsDigit(letter)));
        if (trouble is not null && trouble != _trouble) write($"still waiting: {reason}");
        _trouble = trouble;
    }

    private bool MayPass(NodeException failure, int failures, TimeSpan silence) =>
        !failure.IsLasting && !(failure.RetryAfter > Patience)
        && (failures < OneNode || (silence < Patience && Elapsed < Limit))
        && (IsPatient || failures < Outage || failure.IsLag || failure is { IsOverload: true, IsPremature: false });

    private TimeSpan PauseAfter(NodeException failure, int failures)
    {
        var isCrowded = failure.IsOverRate || failure.IsBusy || failure is { IsOverload: true, ProxyStatus: not null };
        if (!isCrowded && failures <= OneNode && failure is { Outcome: null, IsLag: false }) return TimeSpan.Zero;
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
    Done,

    /// <summary>The round has made progress, or has waited at the node, so the next one follows at once.</summary>
    Advanced,

    /// <summary>The order waits for a block, or for a node that is a moment behind.</summary>
    Waiting,
}
