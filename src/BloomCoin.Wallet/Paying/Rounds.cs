using BloomCoin.Chain;

namespace BloomCoin.Wallet.Paying;

/// <summary>The one loop in which a call of a wallet repeats requests. Nothing below it repeats or pauses.</summary>
/// <remarks>
/// The loop ends when no round has succeeded for <see cref="Patience"/>, or at its limit. Only one round, whose requests have time limits,
/// and one pause can delay that. Without a limit, it goes on while a node says that the order waits for a block.
/// </remarks>
/// <param name="node">Explains a long wait.</param>
/// <param name="time">The clock.</param>
/// <param name="random">Varies the pauses.</param>
/// <param name="write">Receives the reasons for a wait.</param>
internal sealed class Rounds(IWalletNode node, TimeProvider time, Random random, Action<string>? write)
{
    /// <summary>How long all rounds may fail. A silo restarts within seconds.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>The pause between two rounds is a quarter of the time so far, within these limits.</summary>
    public static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(40), LongestPause = TimeSpan.FromSeconds(1);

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

    /// <summary>Whether the call outlasts an outage, as it does once a transaction may have arrived.</summary>
    public bool IsPatient { get; set; }

    /// <summary>Whether this round asks all nodes, because one that is cut off may not know it yet.</summary>
    public bool AsksAll => _stalls % Cycle == Cycle - 1;

    public TimeSpan Elapsed => time.GetElapsedTime(_begun);

    private bool HasTime => time.GetElapsedTime(_answered) < Patience && Elapsed < Limit;

    /// <summary>Lets the next requests go to one node again.</summary>
    public void NoteProgress() => _stalls = 0;

    /// <summary>Lets the next requests go to all nodes.</summary>
    public void AskAll() => _stalls = Cycle - 1;

    /// <summary>Repeats a round until it is done. Returns false if the limit came first.</summary>
    /// <exception cref="NodeException">The last failure, if asking again does not help.</exception>
    public async Task<bool> Repeat(Func<Task<Outcome>> round, CancellationToken cancellation)
    {
        (_answered, _failures) = (time.GetTimestamp(), 0);
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            var (begun, pause) = (time.GetTimestamp(), TimeSpan.Zero);
            try
            {
                var outcome = await round();
                if (outcome == Outcome.Done) return true;
                (_answered, _failures) = (time.GetTimestamp(), 0);
                if (outcome == Outcome.Waiting)
                {
                    (pause, _stalls) = (Vary(UsualPause()) - time.GetElapsedTime(begun), _stalls + 1);
                    if (Elapsed >= LongestPause) await ExplainWait(cancellation);
                }
            }
            catch (NodeException failure) when (MayPass(failure, ++_failures))
            {
                Note($"{failure.Message}; trying again");
                (pause, _stalls) = (PauseAfter(failure, _failures), _stalls + 1);
            }

            if (Elapsed >= Limit) return false;
            if (pause > TimeSpan.Zero) await Task.Delay(pause, time, cancellation);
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
    /// Makes a request several times in a row, so that a balancer gives it to several nodes. Returns at least one answer.
    /// </summary>
    /// <remarks>
    /// The first answer of a current node is enough, unless the round <see cref="AsksAll"/>. An answer that says it is behind counts only
    /// if no current node answers.
    /// </remarks>
    /// <param name="ask">Makes the request once.</param>
    /// <param name="settles">Returns whether an answer is true whichever node has given it.</param>
    public async Task<List<NodeAnswer<T>>> AskEach<T>(Func<Task<NodeAnswer<T>>> ask, Func<T, bool> settles)
    {
        var answers = new List<NodeAnswer<T>>();
        for (var (tries, most) = (1, AsksAll ? AllNodes : _failures < FewNodes ? FewNodes : 1); tries <= most; tries++)
        {
            try
            {
                var answer = await ask();
                if (settles(answer.Value) || (answer.WhyBehind is null && !AsksAll)) return [answer];
                answers.Add(answer);
            }
            catch (NodeException failure) when (failure is { Outcome: null, IsLasting: false, IsCrowded: false }
                && (answers.Count > 0 || (tries < most && (tries == 1 || HasTime))))
            {
                Note($"{failure.Message}; trying again");
            }
        }

        return answers.FindAll(answer => answer.WhyBehind is null) is [_, ..] current ? current : answers;
    }

    /// <summary>Makes a request until a node answers it, but only a few times in a row.</summary>
    public async Task<T> AskAny<T>(Func<Task<T>> ask) => (await AskEach(async () => new NodeAnswer<T>(await ask()), _ => true))[0].Value;

    /// <summary>Waits at the node instead of pausing, and returns the block of a transaction if it is final by then.</summary>
    public async Task<BlockPlaceFacts?> AwaitFinal(Hash256 txid, CancellationToken cancellation)
    {
        try
        {
            return await node.WaitUntilFinal(txid, LongestPause, cancellation);
        }
        catch (NodeException failure) when (failure is { IsLasting: false, IsCrowded: false })
        {
            Note($"{failure.Message}; trying again");   // a proxy may fail only this request
            return null;
        }
    }

    /// <summary>Tells a person why the call does not go on: each reason once, until another one replaces it.</summary>
    public void Note(string note)
    {
        if (note != _note) write?.Invoke(note);
        _note = note;
    }

    /// <summary>Asks the node for its health, and writes the reasons if they have changed.</summary>
    private async Task ExplainWait(CancellationToken cancellation)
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

    private bool MayPass(NodeException failure, int failures) =>
        !failure.IsLasting && !(failure.RetryAfter > Patience) && (HasTime || (failures == 1 && failure.Outcome is not null))
        && (IsPatient || failures < Outage || failure.IsLag || failure is { IsOverload: true, IsPremature: false });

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

    Done,
}
