using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet;

namespace BloomCoin.Client;

/// <summary>Lets a <see cref="BloomWallet"/> pay through the Orleans client.</summary>
public static class WalletOpening
{
    /// <summary>Returns a wallet that pays each order exactly once.</summary>
    /// <param name="node">The node.</param>
    /// <param name="key">The key that pays.</param>
    /// <param name="onNote">Receives the lines of <see cref="BloomWallet.OnNote"/>.</param>
    public static BloomWallet OpenWallet(this IBloomClient node, PrivateKey key, Action<string>? onNote = null) =>
        new(new OrleansWalletNode(node), key) { OnNote = onNote };

    /// <summary>Returns a wallet for an address and some of its signers' keys. Without enough of them, it works with drafts.</summary>
    public static BloomWallet OpenWallet(
        this IBloomClient node, Hash256 address, IEnumerable<PrivateKey> keys, Action<string>? onNote = null) =>
        new(new OrleansWalletNode(node), address, keys) { OnNote = onNote };

    /// <summary>Returns a wallet that also knows the ids in a journal, which were paid without marks.</summary>
    public static BloomWallet OpenWallet(this IBloomClient node, PrivateKey key, IPaymentJournal journal) =>
        new(new OrleansWalletNode(node), key, journal);

    /// <inheritdoc cref="OpenWallet(IBloomClient, PrivateKey, IPaymentJournal)"/>
    public static BloomWallet OpenWallet(this IBloomClient node, PrivateKey key, IPaymentJournal journal, Action<string> onNote) =>
        new(new OrleansWalletNode(node), key, journal) { OnNote = onNote };
}
