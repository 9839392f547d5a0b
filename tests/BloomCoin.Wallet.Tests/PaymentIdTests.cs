using BloomCoin.Keys;

namespace BloomCoin.Wallet.Tests;

/// <summary>Ids as files and shells deliver them.</summary>
public sealed class PaymentIdTests : IDisposable
{
    private static readonly Payee Bob = new(TestBlocks.Bob, 1000);

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly ModelChain _chain = new();
    private readonly BloomWallet _wallet;

    public PaymentIdTests()
    {
        _chain.Fund(_key.Address, 1_000_000);
        _wallet = new BloomWallet(new ModelNode(_chain) { Seals = true }, _key) { Time = new SkippingTime() };
    }

    public void Dispose()
    {
        _wallet.Dispose();
        _key.Dispose();
    }

    [Fact]
    public async Task What_nobody_sees_makes_no_other_id()
    {
        foreach (var id in (string[])["träger-7\r", "träger-7", "\ufeffträger-7\r\n", " träger-7\u00a0", "tra\u0308ger-7"])
            await _wallet.Pay(id, Bob);
        Assert.Single(_chain.PaidTo(Bob.Address));
        Assert.Equal(OrderState.Paid, (await _wallet.FindOrder("träger-7 ")).State);
    }

    [Fact]
    public async Task Ids_that_cannot_be_told_apart_are_refused()
    {
        foreach (var id in (string[])["tr\ufffdger-1", "half \ud83d"])
            Assert.Contains("not UTF-8", (await Assert.ThrowsAsync<PaymentException>(() => _wallet.Pay(id, Bob))).Message);
        await Assert.ThrowsAsync<ArgumentException>(() => _wallet.Pay(" \r", Bob));
        Assert.Empty(_chain.PaidTo(Bob.Address));
    }
}
