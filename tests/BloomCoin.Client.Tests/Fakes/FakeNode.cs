using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Client.Tests.Fakes;

/// <summary>
/// A node in memory. It accepts every block whose parent it knows. The longest branch is the best chain, and the first of equal length.
/// </summary>
internal sealed partial class FakeNode
{
    private readonly Dictionary<Hash256, (byte[] Block, int Height)> _blocks = [];
    /// <summary>Lets one call at a time read and change the node, as its grains do.</summary>
    private readonly Lock _turn = new();

    private readonly TaskCompletionSource _delayed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private List<Hash256> _best = [];

    public FakeNode(IReadOnlyList<byte[]> chain, string network = "testnet")
    {
        foreach (var block in chain)
        {
            Add(block);
        }

        Network = network;
    }

    public string Network { get; }

    public IReadOnlyList<Hash256> Best => _best;

    /// <summary>Every batch that was submitted, accepted or not.</summary>
    public List<BlockBatch> Batches { get; } = [];

    /// <summary>The exceptions that the next calls throw.</summary>
    public Queue<Exception> Failures { get; } = [];

    /// <summary>Delays the answer to every call until this task completes.</summary>
    public Task Silence { get; set; } = Task.CompletedTask;

    /// <summary>Completes when a call waits for <see cref="Silence"/>.</summary>
    public Task Delayed => _delayed.Task;

    /// <summary>Returns the reason to reject the block at a height.</summary>
    public Func<int, BlockRefusal?> Judge { get; set; } = _ => null;

    /// <summary>Runs before a batch is processed.</summary>
    public Action? BeforeAppend { get; set; }

    /// <summary>Runs before headers are returned.</summary>
    public Action? BeforeHeaders { get; set; }

    /// <summary>Runs before each answer about the end of the chain.</summary>
    public Action? BeforeEnd { get; set; }

    /// <summary>Whether the chain goes on as it should.</summary>
    public ChainPace? Pace { get; set; }

    /// <summary>Blocks that the node no longer returns.</summary>
    public HashSet<Hash256> Lost { get; } = [];

    public int Calls { get; private set; }

    public Hash256 Add(byte[] block)
    {
        var hash = BlockHeader.HashOf(block);
        var parent = new Hash256(block.AsSpan(4));
        var height = _blocks.TryGetValue(parent, out var known) ? known.Height + 1 : 0;
        if (!_blocks.TryAdd(hash, (block, height)) || height < _best.Count)
        {
            return hash;
        }

        if (_best.Count > 0 && parent == _best[^1])
        {
            _best.Add(hash);
        }
        else
        {
            var branch = new List<Hash256>();
            for (var at = hash; _blocks.TryGetValue(at, out var step); at = new Hash256(step.Block.AsSpan(4)))
            {
                branch.Add(at);
            }

            branch.Reverse();
            _best = branch;
        }

        return hash;
    }

    public Task<ChainIdentity> GetIdentity(CancellationToken cancellation = default) =>
        Answer(() => new ChainIdentity(Network, _best[0]), cancellation);

    public Task<ChainTip> GetTip(CancellationToken cancellation = default) => Answer(Tip, cancellation);

    public Task<ChainEnd> GetEnd(CancellationToken cancellation = default) => Answer(() =>
    {
        BeforeEnd?.Invoke();
        var header = BlockHeader.Read(_blocks[_best[^1]].Block);
        return new ChainEnd(Tip(), header.Timestamp, header.Difficulty, []) { Pace = Pace };
    }, cancellation);

    public bool IsSealerWaiting { get; set; }

    public Task<bool> Resume(CancellationToken cancellation = default) => Answer(() =>
    {
        (var wasWaiting, IsSealerWaiting) = (IsSealerWaiting, false);
        return wasWaiting;
    }, cancellation);

    public Task<FirstStart> FindFirstStart(CancellationToken cancellation = default) =>
        Answer(() => new FirstStart(FirstStartState.Begun, default(Hash256)), cancellation);

    public Task<FirstStart> PermitFirstStart(Hash256 nodeId, CancellationToken cancellation = default) => FindFirstStart(cancellation);

    public Task<AppendReport> Append(BlockBatch blocks, CancellationToken cancellation = default) => Answer(() =>
    {
        BeforeAppend?.Invoke();
        cancellation.ThrowIfCancellationRequested();
        Batches.Add(blocks);
        var (accepted, added) = (0, 0);
        foreach (var block in blocks.Split())
        {
            if (Refuse(block) is { } refusal)
            {
                return new AppendReport(accepted, Tip(), refusal, added);
            }

            if (!_blocks.ContainsKey(BlockHeader.HashOf(block.Span))) added++;
            Add(block.ToArray());
            accepted++;
        }

        return new AppendReport(accepted, Tip(), null, added);
    }, cancellation);

    public Task<HeaderRange> GetHeaders(int start, int count, CancellationToken cancellation = default) => Answer(() =>
    {
        BeforeHeaders?.Invoke();
        var segmentEnd = (start / IChainSegmentGrain.Heights + 1) * IChainSegmentGrain.Heights;
        var end = Math.Min(Math.Min(start + count, segmentEnd), _best.Count);
        var headers = _best.Skip(start).Take(Math.Max(0, end - start)).SelectMany(hash => _blocks[hash].Block[..BlockHeader.Length]);
        return new HeaderRange(start, (byte[])[.. headers]);
    }, cancellation);

    public Task<BlockAnswer> GetBlocks(IReadOnlyList<Hash256> hashes, int maxBytes, CancellationToken cancellation = default) => Answer(() =>
    {
        var found = new BlockBatchBuilder();
        var answered = 0;
        var missing = new List<byte>();
        foreach (var hash in hashes)
        {
            if (Lost.Contains(hash))
            {
                missing.AddRange(hash.ToArray());
            }
            else
            {
                found.Add(_blocks[hash].Block);
            }

            answered++;
            if (found.Length >= maxBytes)
            {
                break;
            }
        }

        return new BlockAnswer(found.Build(), answered, [.. missing]);
    }, cancellation);

    private ChainTip Tip() => new(_best[^1], _best.Count - 1, new ChainWork(_best.Count));

    private BlockRefusal? Refuse(ReadOnlyMemory<byte> block)
    {
        if (block.Length < BlockHeader.Length)
        {
            return new(-1, 1, $"a block of {block.Length} bytes has no whole header.", RefusalKind.Invalid, null);
        }

        if (_blocks.ContainsKey(BlockHeader.HashOf(block.Span)))
        {
            return null;
        }

        return _blocks.TryGetValue(new Hash256(block.Span[4..]), out var parent)
            ? Judge(parent.Height + 1)
            : new(-1, 4, "its parent is not known", RefusalKind.Orphan, BlockHeader.HashOf(block.Span));
    }

    /// <summary>Changes the node between two calls, for a test whose subject may be calling it meanwhile.</summary>
    public void Change(Action change)
    {
        lock (_turn) change();
    }

    /// <summary>Reads the node between two calls, which may be changing it.</summary>
    public T Inspect<T>(Func<T> read)
    {
        lock (_turn) return read();
    }

    /// <summary>Answers a call whose result no test examines.</summary>
    public Task<T> Reply<T>(T value) => Answer(() => value, CancellationToken.None);

    private async Task<T> Answer<T>(Func<T> answer, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        lock (Failures)
        {
            Calls++;
            if (Failures.TryDequeue(out var failure)) throw failure;
        }

        if (!Silence.IsCompleted) _delayed.TrySetResult();
        await Silence.WaitAsync(cancellation);
        return await Task.Run(
            () =>
            {
                lock (_turn) return answer();
            },
            cancellation);
    }
}
