using System.Threading.Channels;
using BloomCoin.Abstractions;

namespace BloomCoin.Client.Tests.Payments;

/// <summary>An event log for one reader at a time, which the test feeds.</summary>
internal sealed class LiveLog : IEventsClient
{
    private readonly Channel<NodeEvent> _events = Channel.CreateUnbounded<NodeEvent>();

    public int Readers { get; private set; }

    public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Publish(NodeEvent what) => _events.Writer.TryWrite(what);

    public void Fail(Exception failure) => _events.Writer.Complete(failure);

    public Task<EventPosition> GetPosition(CancellationToken cancellation = default) => Task.FromResult(default(EventPosition));

    public IAsyncEnumerable<NodeEvent> Read(EventPosition? after = null, CancellationToken cancellation = default)
    {
        Readers++;
        cancellation.Register(() => Ended.TrySetResult());
        Started.TrySetResult();
        return _events.Reader.ReadAllAsync(cancellation);
    }
}
