using BloomCoin.Wallet.Sharing;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Paying;

/// <summary>What the calls of one wallet share.</summary>
/// <param name="Node">The node.</param>
/// <param name="Key">The address that pays, and its keys.</param>
/// <param name="Time">The clock.</param>
/// <param name="Random">The source of all chance. It must be thread-safe.</param>
internal sealed record Payer(IWalletNode Node, Keyring Key, TimeProvider Time, Random Random)
{
    public SharedReads Reads { get; } = new(Node, Key.Address, Time);

    public SharedSubmissions Submissions { get; } = new(Node, Time);

    public SharedReceipts Receipts { get; } = new(Node, Key.Address);

    public Reservations Reservations { get; } = new(Time, (uint)Random.Next(int.MaxValue));

    public Precedence Precedence { get; } = new(Time);

    /// <summary>Whether more calls pay than one request can name. They then share recent lists of coins, and all receipts.</summary>
    public bool IsBusy => Reservations.Calls > SharedReads.MaxNames;

    /// <summary>Returns a version for transactions, which makes them those of one call.</summary>
    public uint DrawVersion() => (uint)Random.NextInt64(1L << 32);
}
