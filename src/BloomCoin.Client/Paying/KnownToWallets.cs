using System.Runtime.CompilerServices;
using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;
using BloomCoin.Wallet.Sharing;

namespace BloomCoin.Client;

/// <summary>Asks once what is the same for all wallets of a client. Thread-safe.</summary>
/// <remarks>A client keeps its network and its token for life. A node that refuses a payment drops the right to pay.</remarks>
internal sealed class KnownToWallets(IBloomClient node)
{
    private static readonly ConditionalWeakTable<IBloomClient, KnownToWallets> Shared = [];

    private readonly SharedCalls<ValueTuple, ChainIdentity> _identities = new();
    private readonly SharedCalls<ValueTuple, SubmitReport> _checks = new();
    private volatile ChainIdentity? _identity;
    private volatile bool _mayPay;

    public SharedTrouble Trouble { get; } = new();

    public RecentRepeats Repeats { get; } = new();

    public static KnownToWallets Of(IBloomClient node) => Shared.GetValue(node, _ => new KnownToWallets(node));

    public async Task<ChainIdentity> GetIdentity(CancellationToken cancellation) =>
        _identity ??= await _identities.Call(default, () => node.Chain.GetIdentity(CancellationToken.None), cancellation);

    /// <summary>Returns true, or throws the node's refusal.</summary>
    /// <remarks>An empty batch needs the same right as a payment, and changes nothing.</remarks>
    public async Task<bool> CheckRightToPay(CancellationToken cancellation)
    {
        if (_mayPay) return true;
        await _checks.Call(default, () => node.Transactions.Submit(TransactionBatch.Empty, CancellationToken.None), cancellation);
        return _mayPay = true;
    }

    public void DropRightToPay() => _mayPay = false;
}
