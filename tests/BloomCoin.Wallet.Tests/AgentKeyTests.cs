using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Testing.Agents;
using NSec.Cryptography;

namespace BloomCoin.Wallet.Tests;

/// <summary>A key in an agent, which signs only short transactions, pays what a key in a file pays, and for the estimated fee.</summary>
[NeedsLinux("Unix sockets")]
public sealed class AgentKeyTests : IDisposable
{
    private const ulong Coin = 100_000_000;

    /// <summary>Where the message begins in a request: after the type, the key and a length. Four bytes of flags follow.</summary>
    private const int MessageAt = 60;

    private readonly Key _device = Key.Create(SignatureAlgorithm.Ed25519);
    private readonly ScriptedAgent _agent;
    private readonly PrivateKey _key;

    public AgentKeyTests()
    {
        _agent = new(request => AgentWire.Frame(
            [14, .. AgentWire.Frame(AgentWire.Ed25519(SignatureAlgorithm.Ed25519.Sign(_device, request.AsSpan(MessageAt..^4))))]));
        var path = $"{_agent.Socket}.key";
        using (var any = PrivateKey.Generate()) KeyFile.Create(path, any);   // for its mode
        File.WriteAllText(path, $"address {new Hash256(_device.PublicKey.Export(KeyBlobFormat.RawPublicKey))}\nagent {_agent.Socket}\n");
        _key = KeyFile.Read(path).Key!;
    }

    public void Dispose()
    {
        _key.Dispose();
        _agent.Dispose();
        _device.Dispose();
    }

    [Theory]
    [InlineData(1300, 1, 23, 0), InlineData(1300, 1, 85, 0), InlineData(1000, 1, 50, 0), InlineData(1, 130, 50, 8)]
    [InlineData(1, 500, 50, 0), InlineData(400, 1, 100, 0), InlineData(276, 1, 100, 0), InlineData(277, 1, 100, 0)]
    public Task Coins_are_joined_and_tables_are_split(int coins, int payees, int percent, int reference) =>
        Pay(coins, payees, percent, reference, isChainFull: false);

    [Fact]
    public async Task Any_order_that_the_balance_covers_is_paid()
    {
        var random = new Random(11);
        for (var run = 0; run < 30; run++)
        {
            var (payees, percent) = run % 5 == 0 ? (1, 100) : (random.Next(1, run % 2 == 0 ? 4 : 300), random.Next(1, 100));
            await Pay(random.Next(1, 2400), payees, percent, reference: 32 * random.Next(5), isChainFull: run % 3 == 0);
        }
    }

    [Fact]
    public async Task An_address_moves_to_a_key_in_an_agent_which_then_pays_and_signs_a_draft()
    {
        using PrivateKey old = PrivateKey.Generate(), next = _key.For(old.Address);
        var chain = new ModelChain();
        chain.Fund(old.Address, Coin);
        var node = new SignersNode(chain, new ModelNode(chain) { Seals = true }, old.Address);
        using BloomWallet before = new(node, old) { Time = new SkippingTime() }, after = new(node, next) { Time = new SkippingTime() };
        await before.Rekey(next);
        await after.Pay("one", new Payee(TestBlocks.Bob, 1));
        await before.Submit((await before.Draft("two", new WalletOrder(new Payee(TestBlocks.Bob, 2))))!.Sign(next));
        Assert.Equal([1ul, 2], chain.PaidTo(TestBlocks.Bob));
    }

    /// <param name="percent">The share of the balance that the payees get together; 100 is the amount all.</param>
    /// <param name="reference">The length of each reference.</param>
    private async Task Pay(int coins, int payees, int percent, int reference, bool isChainFull)
    {
        var chain = new ModelChain();
        chain.Fund(_key.Address, Enumerable.Repeat(Coin, coins));
        var node = new ModelNode(chain) { Seals = true, BlockTime = TimeSpan.FromSeconds(1), IsChainFull = isChainFull };
        using var wallet = new BloomWallet(node, _key) { Time = new SkippingTime() };
        var amount = Coin / 100 * (ulong)(coins * percent) / (ulong)payees;
        var payee = new Payee(TestBlocks.Bob, amount, reference == 0 ? null : new string('r', reference));
        var order = percent == 100 ? WalletOrder.All(payee) : new WalletOrder([.. Enumerable.Repeat(payee, payees)]);

        var estimate = await wallet.Estimate("x", order);
        Assert.Null(estimate.Refusal);
        var payout = await wallet.Send("x", order, TimeSpan.FromMinutes(5));
        Assert.True(payout.IsFinal);

        var fee = chain.Transactions.Values.Skip(1).Aggregate(0ul, (sum, transaction) => sum + node.FeeOf(transaction));
        Assert.Equal(Enumerable.Repeat(percent == 100 ? amount - fee : amount, payees), chain.PaidTo(TestBlocks.Bob));

        // The coins of later parts depend on when blocks come.
        var margin = payout.Parts.Count > 1 ? fee / 5 : 0;
        Assert.InRange(estimate.Fee, fee - margin, fee + margin);
    }
}
