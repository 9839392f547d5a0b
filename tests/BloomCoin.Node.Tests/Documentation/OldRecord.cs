using System.Security.Cryptography;
using System.Text;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>A record of succession, which no wallet writes.</summary>
internal static class OldRecord
{
    /// <summary>Records that a key succeeds another one, and returns when that is final.</summary>
    public static async Task Write(NodeApi api, PrivateKey heir, Hash256 earlier)
    {
        using var wallet = new BloomWallet(api, heir);
        var plain = (await wallet.Sign(new WalletOrder(new Payee(earlier, 1)) { Fee = PaymentFee.Fixed(100_000) })).Transaction;
        var mark = new Mark(Hash("bloom order 0 bloom: predecessor 1"), (Hash($"{earlier} 1 \n") >> 16 << 16) | 1);
        var record = heir.Sign(Transaction.Create(plain.Inputs, [mark.ToOutput(), .. plain.Outputs]));
        await new HttpWalletNode(api).Submit(record, default);
        await Eventually.True("the record is final", async () =>
            (await api.Get($"transactions/{record.Id}", ApiJson.Default.FoundTransactionFacts, default)).Block?.IsFinal() == true);

        static UInt128 Hash(string text) => Mark.ReadHalf(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }
}
