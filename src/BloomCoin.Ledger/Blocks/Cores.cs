using BloomCoin.Chain.Rules;
using BloomCoin.Keys;

namespace BloomCoin.Ledger.Blocks;

/// <summary>Runs the writer's computations on the thread pool. The simulation overrides it to run them on its only thread.</summary>
internal class Cores
{
    /// <summary>One thread for each core. By default a loop takes all threads of the pool, which blocks and votes then wait for.</summary>
    public static readonly ParallelOptions OnePerCore = new() { MaxDegreeOfParallelism = Environment.ProcessorCount };

    /// <summary>The bytes of blocks that take about a millisecond to judge, without the signatures of their transactions.</summary>
    protected virtual int ShortLength => 16 * 1024;

    /// <summary>
    /// Runs work on blocks of a length in bytes. Short work stays on this thread, because two changes of thread cost more.
    /// </summary>
    public Task<T> Run<T>(long length, Func<T> work) => length <= ShortLength ? Task.FromResult(work()) : Run(work);

    /// <inheritdoc cref="Run{T}(long, Func{T})"/>
    public Task<T> Run<T>(long length, Func<Task<T>> work) => length <= ShortLength ? work() : Run(work);

    public virtual Task<T> Run<T>(Func<T> work) => Task.Run(work);

    public virtual Task<T> Run<T>(Func<Task<T>> work) => Task.Run(work);

    /// <summary>Calls <paramref name="work"/> for each index below <paramref name="count"/>, in any order, and waits.</summary>
    public virtual void For(int count, Action<int> work)
    {
        if (count == 1) work(0);
        else Parallel.For(0, count, OnePerCore, work);
    }

    /// <inheritdoc cref="SignatureCheck.FindInvalid"/>
    public virtual Task<int> FindInvalid(IReadOnlyList<InputSignature> signatures) => SignatureCheck.FindInvalid(signatures);
}
