namespace BloomCoin.Ledger.Storage;

/// <summary>
/// Lets the questions of clients and peers use only a part of a silo's connections to PostgreSQL. The rest stays free for the chain, the
/// votes, the mempool and Orleans' membership, which therefore never wait behind them.
/// </summary>
/// <param name="connections">The size of the pool.</param>
internal sealed class ReaderQueue(int connections) : IDisposable
{
    /// <summary>The connections that readers leave free; half of a small pool.</summary>
    public const int Reserved = 8;

    /// <summary>The most questions that share a connection.</summary>
    public const int MaxShared = 50;

    /// <summary>How long a reader waits for a connection. Its caller waits twice as long for the answer.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    private static readonly AsyncLocal<bool> Flag = new();

    private readonly SemaphoreSlim _free = new(connections - Math.Min(Reserved, connections / 2));

    private readonly Lock _lock = new();

    /// <summary>For each kind of question, the group that waits for a connection and still takes members.</summary>
    private readonly Dictionary<object, object> _groups = [];

    /// <summary>Whether the caller is a reader. This does not pass on to the grains that it calls.</summary>
    public static bool IsReader => Flag.Value;

    /// <summary>Runs work whose calls of the store may wait for those of the chain.</summary>
    public static async Task AsReader(Func<Task> work)
    {
        Flag.Value = true;   // ends with this method
        await work();
    }

    /// <inheritdoc cref="AsReader(Func{Task})"/>
    public static async Task<T> AsReader<T>(Func<Task<T>> work)
    {
        Flag.Value = true;
        return await work();
    }

    /// <summary>
    /// Runs a call that takes one connection: at once, unless it is a reader's and all connections for readers are in use.
    /// </summary>
    /// <exception cref="ChainStoreException">No connection became free in time.</exception>
    public async Task<T> Run<T>(Func<Task<T>> call, CancellationToken cancellation)
    {
        if (!IsReader) return await call();
        if (!await _free.WaitAsync(LongestWait, cancellation))
        {
            var message = $"the database is busy: no connection became free in {LongestWait.TotalSeconds:0} s; ask again later";
            throw new ChainStoreException(message, isTransient: true, null);
        }

        try
        {
            return await call();
        }
        finally
        {
            _free.Release();
        }
    }

    /// <summary>
    /// Asks a question like <see cref="Run"/>. Questions of one kind that must wait are asked together on the next free connection.
    /// Otherwise a slow database would limit a silo to a dozen questions for each round trip.
    /// </summary>
    /// <param name="kind">Equal for the questions that <paramref name="ask"/> can answer together.</param>
    /// <param name="question">The question.</param>
    /// <param name="ask">Answers questions in their order. It begins after they were asked, so no answer is stale.</param>
    /// <param name="cancellation">Ends the wait. A group goes on for its other members.</param>
    public async Task<TAnswer> Share<TQuestion, TAnswer>(
        object kind, TQuestion question, Func<IReadOnlyList<TQuestion>, CancellationToken, Task<TAnswer[]>> ask,
        CancellationToken cancellation) => _free.CurrentCount > 0
        ? (await Run(() => ask([question], cancellation), cancellation))[0]
        : await Gather(kind, question, ask, cancellation);

    /// <summary>
    /// Asks a question like <see cref="Share"/>, but first lets the work run that already waits for the processor. So a busy silo asks
    /// many questions together, although connections are free. An idle silo loses no time.
    /// </summary>
    public async Task<TAnswer> Gather<TQuestion, TAnswer>(
        object kind, TQuestion question, Func<IReadOnlyList<TQuestion>, CancellationToken, Task<TAnswer[]>> ask,
        CancellationToken cancellation)
    {
        if (!IsReader) return (await ask([question], cancellation))[0];

        Group<TQuestion, TAnswer> group;
        int index;
        lock (_lock)
        {
            if (_groups.GetValueOrDefault(kind) is Group<TQuestion, TAnswer> { Questions.Count: < MaxShared } open) group = open;
            else _groups[kind] = group = new Group<TQuestion, TAnswer>(waiting => AskTogether(kind, waiting, ask));
            index = group.Questions.Count;
            group.Questions.Add(question);
        }

        return (await group.Answers.WaitAsync(cancellation))[index];
    }

    public void Dispose() => _free.Dispose();

    private async Task<TAnswer[]> AskTogether<TQuestion, TAnswer>(
        object kind, Group<TQuestion, TAnswer> group, Func<IReadOnlyList<TQuestion>, CancellationToken, Task<TAnswer[]>> ask)
    {
        try
        {
            return await Run(() => ask(Close(), CancellationToken.None), CancellationToken.None);
        }
        finally
        {
            Close();   // also if no connection has become free
        }

        List<TQuestion> Close()
        {
            using var locked = _lock.EnterScope();
            if (_groups.GetValueOrDefault(kind) == group) _groups.Remove(kind);
            return group.Questions;
        }
    }

    private sealed class Group<TQuestion, TAnswer>
    {
        private readonly Lazy<Task<TAnswer[]>> _answers;

        public Group(Func<Group<TQuestion, TAnswer>, Task<TAnswer[]>> ask) => _answers = new(() => Task.Factory
            .StartNew(() => ask(this), CancellationToken.None, TaskCreationOptions.PreferFairness, TaskScheduler.Default).Unwrap());

        public List<TQuestion> Questions { get; } = [];

        /// <summary>The first use puts the group at the end of the thread pool's queue. It then waits for a connection.</summary>
        public Task<TAnswer[]> Answers => _answers.Value;
    }
}
