using System.Net;
using System.Runtime.Versioning;
using System.Text.Json;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Node.Tests.Web;

/// <summary>An address's last payments, and the state of an id, have one answer in every way to ask.</summary>
[Collection<ShopNode>, Trait("Needs", "Time")]
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
public sealed class SupportQuestionsTests(ShopNode shop) : IDisposable
{
    private readonly PrivateKey _payer = PrivateKey.Generate(), _payee = PrivateKey.Generate();
    private readonly NodeApi _api = new(Browser.At(shop.Node), token: null, TimeProvider.System);

    [Fact]
    public async Task Both_libraries_page_through_the_rows_of_the_route()
    {
        await shop.Pay(new Payee(_payer.Address, ShopNode.Coin, "DEPOSIT"));
        using var wallet = new BloomWallet(_api, _payer);
        await wallet.Pay("two", new WalletOrder([new(_payee.Address, 5, "INV-1"), new(shop.Treasury, 7, "INV-2")]));
        await wallet.Cancel("dropped");
        await using var client = await Bloom.Connect(shop.Node);
        var rows = (await shop.Api.Get($"addresses/{_payer.Address}/history", ApiJson.Default.HistoryPage)).Transactions;
        Assert.Equal(["INV-1", "INV-2", "DEPOSIT"], rows.SelectMany(row => row.Payments!).Select(payment => payment.Reference));

        foreach (var read in (Func<string?, Task<HistoryRows>>[])
            [before => _api.ReadHistory(_payer.Address, before, 2), before => client.Node.ReadHistory(_payer.Address, before, 2)])
        {
            var first = await read(null);
            var last = await read(first.Next);
            Assert.Equal((2, false, null), (first.Transactions.Count, first.Incomplete, last.Next));
            Assert.Equal(JsonSerializer.Serialize(rows), JsonSerializer.Serialize(first.Transactions.Concat(last.Transactions)));
        }

        await Assert.ThrowsAsync<ArgumentException>(() => client.Node.ReadHistory(_payer.Address, before: "yesterday"));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => client.Node.ReadHistory(_payer.Address, count: 1001));
    }

    [Fact]
    public async Task The_route_bloom_and_both_libraries_say_whom_an_id_and_its_rest_have_paid()
    {
        const string Id = "März/a+b #2";
        await shop.Pay(new Payee(_payer.Address, ShopNode.Coin));
        using var wallet = new BloomWallet(_api, _payer);
        await wallet.Pay(Id, new WalletOrder(Enumerable.Range(1, 250).Select(amount => new Payee(_payee.Address, (ulong)amount))));
        await wallet.Pay($"{Id}#rest1", new Payee(_payee.Address, 251, "ADDED"));
        await wallet.Cancel("dropped");
        await using var client = await Bloom.Connect(shop.Node);

        foreach (var (id, state, payees) in ((string, string, int)[])
            [(Id, "paid", 251), ("dropped", "cancelled", 0), ("new", "unknown", 0)])
        {
            var answer = await shop.Api.Get(PathOf($" {id}"), ApiJson.Default.OrderStatusFacts);
            Assert.Equal((id, state), (answer.Id, answer.State));
            Assert.Equal(Enumerable.Range(1, payees), answer.Paid.Select(payee => (int)payee.Amount));
            var printed = (await Bloom.Run(shop.Node, "order", $"{_payer.Address}", id, "--json")).Line;
            OrderStatusFacts[] others =
            [
                JsonSerializer.Deserialize(printed, ApiJson.Default.OrderStatusFacts)!,
                (await _api.FindOrder(_payer.Address, id)).ToFacts(id), (await client.Node.FindOrder(_payer.Address, id)).ToFacts(id),
            ];
            Assert.All(others, other => Assert.Equal(JsonSerializer.Serialize(answer), JsonSerializer.Serialize(other)));
        }

        foreach (var wrong in (string[])["", new('x', BloomWallet.MaxIdLength + 1), "\ufffd"])
            Assert.Equal(HttpStatusCode.BadRequest, await shop.Api.Status(HttpMethod.Get, PathOf(wrong)));
    }

    [Theory]
    [InlineData(OrderLookUp.MaxParts, HttpStatusCode.OK)]
    [InlineData(OrderLookUp.MaxParts + 2, HttpStatusCode.UnprocessableEntity)]
    [InlineData(ushort.MaxValue, HttpStatusCode.UnprocessableEntity)]
    public async Task The_route_refuses_an_order_of_too_many_parts_and_the_Orleans_client_reads_it(int parts, HttpStatusCode status)
    {
        await shop.Pay(new Payee(_payer.Address, ShopNode.Coin));
        await shop.Api.AwaitFinal(await SubmitPart("long", 0, parts, payees: 1));

        Assert.Equal(status, await shop.Api.Status(HttpMethod.Get, PathOf("long")));
        await using var client = await Bloom.Connect(shop.Node);
        var order = await client.Node.FindOrder(_payer.Address, "long");
        Assert.Equal((OrderState.Open, parts - 1), (order.State, order.UnsentParts));
    }

    [Fact]
    public async Task The_route_refuses_an_order_of_too_many_outputs()
    {
        const int Payees = 2400, Parts = (OrderLookUp.MaxOutputs / Payees) + 1;
        await shop.Pay([.. Enumerable.Repeat(new Payee(_payer.Address, ShopNode.Coin), Parts)]);
        var txid = "";
        for (var part = 0; part < Parts; part++) txid = await SubmitPart("wide", part, Parts, Payees);
        await shop.Api.AwaitFinal(txid);

        Assert.Equal(HttpStatusCode.UnprocessableEntity, await shop.Api.Status(HttpMethod.Get, PathOf("wide")));
    }

    public void Dispose()
    {
        _api.Dispose();
        _payer.Dispose();
        _payee.Dispose();
    }

    private string PathOf(string id) => $"addresses/{_payer.Address}/order?id={Uri.EscapeDataString(id)}";

    /// <summary>Submits a part that no wallet would make, with the payer's largest output, and returns its txid.</summary>
    private async Task<string> SubmitPart(string id, int number, int parts, int payees)
    {
        var coin = (await shop.Api.Get($"addresses/{_payer.Address}/available", ApiJson.Default.AvailableFacts)).Outputs[0];
        Assert.True(OutPoint.TryParse(coin.Output, out var spent));
        TransactionOutput[] outputs =
        [
            new Mark(Marks.NameOf(id, number), (uint)parts).ToOutput(),
            .. Enumerable.Repeat(new TransactionOutput(1, _payee.Address), payees),
            new(coin.Amount - (ulong)payees, _payer.Address),
        ];
        return (await _api.Submit(_payer.Sign(Transaction.Create([new(spent, default)], outputs)), default)).Txid;
    }
}
