using System.Net;
using System.Net.Sockets;
using BloomCoin.Gateway.Connections;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Connections;

public sealed class ReadinessTests
{
    [Fact]   // a budget lease can arrive between two reads of IFrameSink.Ready
    public async Task A_frame_is_processed_when_its_sink_becomes_ready_while_the_frame_is_deferred()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var peer = await ScriptedPeer.Connect((IPEndPoint)listener.LocalEndPoint!);
        using var connection = new PeerConnection(
            await listener.AcceptAsync(TestContext.Current.CancellationToken), TimeProvider.System);
        var sink = new Sink();
        await peer.Send(Wire.Ping(1), Wire.Ping(2));
        var ended = connection.Run(sink);

        await sink.Second.Task.WithinLimit();
        connection.Dispose();
        await ended;
    }

    /// <summary>Returns an incomplete task from the second read of <see cref="Ready"/>, and completed tasks from all others.</summary>
    private sealed class Sink : IFrameSink
    {
        private int _asked, _frames;

        public TaskCompletionSource Second { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Ready => ++_asked == 2 ? new TaskCompletionSource().Task : Task.CompletedTask;

        public FrameAdmission Admit(MessageType type, int length, ReadOnlySpan<byte> payload) => FrameAdmission.Take;

        public void OnFrame(in Frame frame)
        {
            if (++_frames == 2) Second.TrySetResult();
        }

        public void OnSkipped(MessageType type) => Assert.Fail("both types are known");

        public void OnViolation(MessageType type, ProtocolViolation violation) => Assert.Fail($"both frames are in order: {violation}");
    }
}
