using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>The examples of docs/payments.md and docs/shop.md. <see cref="PayingPagesTests"/> runs them.</summary>
internal static class WalletExamples
{
    public static async Task<Payout> PayOnce(Uri url, PrivateKey key, string journal, Hash256 customer)
    {
        using var node = new NodeApi(url);   // such as http://127.0.0.1:8080/; with the token in BLOOM_TOKEN, if there is one
        using var wallet = new BloomWallet(node, key, new FileJournal(journal));
        var payout = await wallet.Pay("refund-42", new Payee(customer, 150_000_000, "Refund of INV-42"));
        Console.WriteLine($"{payout.Parts[0].Transaction.Id} is final");
        return payout;
    }

    public static async Task<Payout> PayThroughOrleans(IBloomClient node, PrivateKey key, string journal, Hash256 customer)
    {
        using var wallet = node.OpenWallet(key, new FileJournal(journal));
        var payout = await wallet.Pay("refund-42", new Payee(customer, 150_000_000, "Refund of INV-42"));
        return payout;
    }

    public static void Verify(Receipt receipt, string definition, TextWriter log)
    {
        var (network, unusable) = NetworkName.Read(definition);
        if (network is null) throw new InvalidOperationException(unusable ?? $"{definition} is missing");
        if (!receipt.TryVerify(network, out var proof, out var fault)) throw new InvalidDataException(fault);
        foreach (var payee in proof.Payees) log.WriteLine($"{payee.Address} got {Amount.Format(payee.Amount)} for {payee.Reference}");
    }

    public static async Task RunShop(
        Uri url, string folder, Dictionary<string, ulong> prices, Action<string> report, CancellationToken stop)
    {
        var (key, fault) = KeyFile.Read(Path.Combine(folder, "shop.key"), () => Environment.GetEnvironmentVariable("SHOP_PASSWORD"));
        using var owner = key ?? throw new InvalidOperationException(fault);
        using var node = new NodeApi(url);
        using var wallet = new BloomWallet(node, owner, new FileJournal(Path.Combine(folder, "shop.journal")));
        foreach (var (order, price) in prices) report($"{new PaymentRequest(owner.Address) { Amount = price, Reference = order }}");

        var (due, counted) = (new Dictionary<string, ulong>(prices), new HashSet<string>());
        await foreach (var payment in wallet.Follow(after: "0", stop))
        {
            if (payment is not { State: "final", Reference: { } order } || !due.ContainsKey(order)) continue;
            if (!counted.Add(payment.Output)) continue;   // an event can come twice
            var used = Math.Min(payment.Amount, due[order]);
            due[order] -= used;
            if (used > 0 && due[order] == 0) report($"deliver {order}");

            // Too much, or twice. The shop keeps what is too little to be worth the fee of a refund.
            var surplus = payment.Amount - used;
            if (surplus < 1_000_000 || payment.Payer is null) continue;
            var payee = new Payee(Hash256.Parse(payment.Payer), surplus, $"Refund of {order}");
            var refund = await wallet.Pay($"refund {payment.Output}", payee, stop);
            report($"refunded {Amount.Format(surplus)} of {order} in {refund.Parts[0].Transaction.Id}");
        }
    }
}
