using System.Reflection;
using BloomCoin.Client;

namespace BloomCoin.Web.Tests;

/// <summary>A node that fails and counts all calls, except those for the parts that are set.</summary>
public class SilentNode : DispatchProxy
{
    private int _calls;

    /// <summary>The number of calls.</summary>
    public int Calls => Volatile.Read(ref _calls);

    public IPeersClient? Peers { get; set; }

    public IPhasesClient? Phases { get; set; }

    public IChainClient? Chain { get; set; }

    public IMempoolClient? Mempool { get; set; }

    public ILedgerClient? Ledger { get; set; }

    public ITransactionsClient? Transactions { get; set; }

    public ISilosClient? Silos { get; set; }

    public IBloomClient Client => (IBloomClient)(object)this;

    public static SilentNode Make() => (SilentNode)(object)Create<IBloomClient, SilentNode>();

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        Interlocked.Increment(ref _calls);
        object? part = targetMethod?.Name switch
        {
            $"get_{nameof(IBloomClient.Peers)}" => Peers,
            $"get_{nameof(IBloomClient.Phases)}" => Phases,
            $"get_{nameof(IBloomClient.Chain)}" => Chain,
            $"get_{nameof(IBloomClient.Mempool)}" => Mempool,
            $"get_{nameof(IBloomClient.Ledger)}" => Ledger,
            $"get_{nameof(IBloomClient.Transactions)}" => Transactions,
            $"get_{nameof(IBloomClient.Silos)}" => Silos,
            _ => null,
        };
        return part ?? throw new InvalidOperationException("the node is silent");
    }
}
