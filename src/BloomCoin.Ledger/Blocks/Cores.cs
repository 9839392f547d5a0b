using BloomCoin.Chain.Rules;
using BloomCoin.Keys;

namespace BloomCoin.Ledger.Blocks;

/// <summary>Runs the writer's computations on the thread pool. The simulation overrides it to run them on its only thread.</summary>
internal class Cores
{
    public virtual Task<T> Run<T>(Func<T> work) => Task.Run(work);

    public virtual Task<T> Run<T>(Func<Task<T>> work) => Task.Run(work);

    /// <summary>Calls <paramref name="work"/> for each index below <paramref name="count"/>, in any order, and waits.</summary>
    public virtual void For(int count, Action<int> work) => Parallel.For(0, count, work);

    /// <inheritdoc cref="SignatureCheck.FindInvalid"/>
    public virtual Task<int> FindInvalid(IReadOnlyList<SignatureClaim> claims) => SignatureCheck.FindInvalid(claims);
}
