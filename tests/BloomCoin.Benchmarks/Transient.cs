using BloomCoin.Testing;

namespace BloomCoin.Benchmarks;

/// <summary>Repeats reads that can fail for a moment, so that a busy node or an ending process does not abort a long run.</summary>
internal static class Transient
{
    public static async Task<T> Read<T>(string what, Func<Task<T>> read)
    {
        T value = default!;
        await Eventually.True($"{what} can be read", async () =>
        {
            value = await read();
            return true;
        });
        return value;
    }

    /// <summary>Returns the processor time of a server. A process of the server can end between being listed and being read.</summary>
    public static Task<TimeSpan> ReadCpu(PostgreSqlServer server) => Read("the processor time of PostgreSQL", server.GetProcessorTime);
}
