namespace BloomCoin.Wallet.Reading;

/// <summary>Tells from the marks in the answers whether one process gives them all, or a balancer has several. Thread-safe.</summary>
internal sealed class AnsweringProcess(TimeProvider time)
{
    /// <summary>The header with the random mark of a node's process.</summary>
    public const string Header = "Bloom-Process";

    /// <summary>How many answers in a row must have one mark. They miss one of four nodes, chosen at random, once in 5000 times.</summary>
    public const int InARow = 30;

    /// <summary>How old the first of these answers may be.</summary>
    public static readonly TimeSpan Within = TimeSpan.FromMinutes(1);

    /// <summary>When the last answers with the mark have arrived, oldest first. Also the lock.</summary>
    private readonly Queue<long> _arrivals = [];

    private string? _mark;

    public bool IsAlone
    {
        get
        {
            lock (_arrivals) return _arrivals.Count == InARow && time.GetElapsedTime(_arrivals.Peek()) <= Within;
        }
    }

    /// <summary>Takes note of an answer. One without a mark, or a request without an answer, may have reached another node.</summary>
    public void Note(HttpResponseMessage? answer)
    {
        var mark = answer is not null && answer.Headers.NonValidated.TryGetValues(Header, out var values) ? values.ToString() : null;
        lock (_arrivals)
        {
            if (mark != _mark) _arrivals.Clear();
            _mark = mark;
            if (mark is not null) _arrivals.Enqueue(time.GetTimestamp());
            if (_arrivals.Count > InARow) _arrivals.Dequeue();
        }
    }
}
