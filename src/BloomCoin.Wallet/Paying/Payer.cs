using BloomCoin.Chain;
using BloomCoin.Wallet.Sharing;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Paying;

/// <summary>What the calls of one wallet share.</summary>
/// <param name="Node">The node.</param>
/// <param name="Key">The address that pays, and its keys.</param>
/// <param name="Claims">The key's claims.</param>
/// <param name="Coins">The key's coins.</param>
/// <param name="Time">The clock.</param>
/// <param name="Random">The source of all chance. It must be thread-safe.</param>
internal sealed record Payer(IWalletNode Node, Keyring Key, Claims Claims, Coins Coins, TimeProvider Time, Random Random)
{
    public SharedSubmissions Submissions { get; } = new(Node);

    public SharedReceipts Receipts { get; } = new(Node, Key.Address);

    /// <summary>Asks for the <see cref="Network"/>, which all first calls need at once.</summary>
    public Gathering<ValueTuple, (string Name, string Genesis)> NetworkRequests { get; } = new(
        int.MaxValue,
        async (_, cancellation) => new(await Node.GetNetwork(cancellation)),
        async all => [.. Enumerable.Repeat(new NodeAnswer<(string, string)>(await Node.GetNetwork(default)), all.Length)]);

    /// <summary>The name and the genesis hash of the node's network; null until a node has answered.</summary>
    public Tuple<string, string>? Network { get; set; }

    /// <summary>What messages call the network's currency.</summary>
    public string Symbol => Node.Symbol ?? "coins";

    /// <summary>Returns a transaction with another version, which makes it the transaction of one call.</summary>
    public static Transaction WithVersion(Transaction unsigned, uint version) =>
        Transaction.Create(unsigned.Inputs, unsigned.Outputs, version: version);
}
