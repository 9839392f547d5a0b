using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace BloomCoin.Client;

/// <summary>
/// Lets only a few followers of a client query the node at a time, from their first call on. Thousands at once would hold up the node's
/// blocks and balances.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never used holds no resource.")]
internal sealed class Turns
{
    /// <summary>The most queries at a time.</summary>
    // Tests: AddressNewsTests.
    public const int MaxQueries = 3;

    private static readonly ConditionalWeakTable<IBloomClient, Turns> Shared = [];

    private readonly SemaphoreSlim _free = new(MaxQueries);

    /// <summary>Returns the instance that all followers of a client share.</summary>
    public static Turns Of(IBloomClient node) => Shared.GetOrCreateValue(node);

    /// <summary>Runs a query in its turn. The query must neither wait for the chain nor take another turn.</summary>
    public async Task<T> Run<T>(Func<Task<T>> query, CancellationToken cancellation)
    {
        await _free.WaitAsync(cancellation);
        try
        {
            return await query();
        }
        finally
        {
            _free.Release();
        }
    }
}
