using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using BloomCoin.Testing.Peers;

namespace BloomCoin.Testing.Writes;

/// <summary>A relay in front of a real PostgreSQL that lets a fault strike one step of a call.</summary>
/// <remarks>
/// The steps are BEGIN, COMMIT, each statement, and the end of each batch, where an implicit transaction commits. The relay replaces the
/// step by a query that fails. So the server itself aborts the transaction, and sends the error after the results of the earlier steps.
/// </remarks>
internal sealed class StatementRelay : IDisposable
{
    private const byte Query = (byte)'Q', Execute = (byte)'E', Sync = (byte)'S';
    private const int CancelRequest = 80877102, HeaderLength = 5;

    private readonly LoopbackServer _server;
    private readonly StatementFault _fault;
    private volatile Plan? _plan;

    public StatementRelay(string host, int port, StatementFault fault) =>
        (_fault, _server) = (fault, new LoopbackServer(client => Serve(client, host, port)));

    public int Port => _server.Port;

    private bool Waits => _fault is StatementFault.TimesOut or StatementFault.IsCancelled;

    /// <summary>Lets the fault strike a step, counted from 1. The task completes when that step arrives.</summary>
    public Task Strike(int step) => (_plan = new Plan { StepsLeft = step }).Struck.Task;

    public void Disarm() => _plan = null;

    public void Dispose() => _server.Dispose();

    private async Task Serve(Socket socket, string host, int port)
    {
        socket.NoDelay = true;
        await using var client = new NetworkStream(socket);
        var startup = await Read(client, HeaderLength - 1);
        if (BinaryPrimitives.ReadInt32BigEndian(startup.AsSpan(4)) == CancelRequest)
        {
            _plan?.Cancelled.TrySetResult();   // not passed on, so the timeouts of a busy machine end no other step
            return;
        }

        using var connection = new TcpClient { NoDelay = true };
        await connection.ConnectAsync(host, port);
        var server = connection.GetStream();
        await server.WriteAsync(startup);
        using var cut = new CancellationTokenSource();
        var answers = server.CopyToAsync(client, cut.Token);
        while (true)
        {
            var message = await Read(client, HeaderLength);
            if (_plan is not { } plan || !IsStep(message) || --plan.StepsLeft != 0)
            {
                await server.WriteAsync(message);
                continue;
            }

            plan.Struck.SetResult();
            if (_fault == StatementFault.LosesConnection)
            {
                await cut.CancelAsync();
                await answers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await server.WriteAsync(message);
                connection.Client.Shutdown(SocketShutdown.Send);
                await server.CopyToAsync(Stream.Null);   // the outcome is settled before the client learns of the loss
                return;
            }

            while (message[0] is not (Sync or Query)) message = await Read(client, HeaderLength);   // as the server skips after an error
            if (Waits) await plan.Cancelled.Task;
            await server.WriteAsync(QueryOf($"DO $$ BEGIN RAISE {(Waits ? "query_canceled" : "disk_full")}; END $$"));
        }
    }

    /// <remarks>BEGIN waits for nothing, and Npgsql never cancels it.</remarks>
    private bool IsStep(ReadOnlySpan<byte> message) => message[0] is Execute or Sync || (message[0] == Query
        && (message[HeaderLength..].StartsWith("COMMIT"u8) || (!Waits && message[HeaderLength..].StartsWith("BEGIN"u8))));

    /// <summary>Reads a message, whose header ends with its length. The first message of a connection has no type before that.</summary>
    private static async Task<byte[]> Read(Stream stream, int headerLength)
    {
        var message = new byte[headerLength];
        await stream.ReadExactlyAsync(message);
        Array.Resize(ref message, headerLength - sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(message.AsSpan(^sizeof(int))));
        await stream.ReadExactlyAsync(message.AsMemory(headerLength));
        return message;
    }

    private static byte[] QueryOf(string sql)
    {
        byte[] message = [Query, 0, 0, 0, 0, .. Encoding.UTF8.GetBytes(sql), 0];
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), message.Length - 1);
        return message;
    }

    private sealed class Plan
    {
        public int StepsLeft { get; set; }

        public TaskCompletionSource Struck { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Cancelled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
