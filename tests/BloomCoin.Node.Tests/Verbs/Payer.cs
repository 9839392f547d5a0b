using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary>Pays from key 0 of the reference chain to key 1. No block follows.</summary>
internal sealed class Payer
{
    private readonly TestNode _node;
    private readonly string _file;
    private readonly Hash256 _recipient;

    public Payer(TestNode node, string file)
    {
        (_node, _file) = (node, file);
        using var key = ReferenceBalances.Key(0);
        using var other = ReferenceBalances.Key(1);
        KeyFile.Create(file, key);
        _recipient = other.Address;
    }

    /// <summary>Signs a payment without an id, and does not submit it.</summary>
    public static async Task<(string Txid, string Raw)> Sign(TestNode node, PrivateKey key, Payee payee, PaymentFee? fee = null)
    {
        using var api = new NodeApi(new Uri($"http://{node.Ports.HttpEndpoint}"), token: null, TimeProvider.System);
        using var wallet = new BloomWallet(api, key);
        var signed = (await wallet.Sign(new WalletOrder(payee) { Fee = fee })).Transaction;
        return ($"{signed.Id}", Convert.ToHexStringLower(signed.Bytes.Span));
    }

    public async Task<(string Txid, string Raw)> Sign(ulong coins, PaymentFee? fee = null)
    {
        using var key = ReferenceBalances.Key(0);
        return await Sign(_node, key, new Payee(_recipient, coins * Constants.UnitsPerBloom), fee);
    }

    /// <summary>Pays without an id, and returns the txid. Mainnet does not remember ids.</summary>
    public async Task<string> SignAndSend(ulong coins, PaymentFee? fee = null)
    {
        var (txid, raw) = await Sign(coins, fee);
        await VerbOutput.Facts(_node, "send", raw);
        return txid;
    }

    public Task<(int Code, string Line)> TryOrder() => Bloom.Run(_node, "pay", _file, $"{_recipient}", "1", "--no-wait");
}
