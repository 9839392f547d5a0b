using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>Blocks come between the parts of an answer. The server's clock stands still, so its picture of the mempool stays old.</summary>
public sealed class OneMomentTests : IDisposable
{
    private static readonly Hash256 Shop = TestBlocks.Bob;

    private static readonly Block[] Chain = TestBlocks.Chain(30);

    private readonly FakeNode _node = new([.. Chain.Take(10).Select(block => block.Bytes.ToArray())]);
    private readonly Transaction[] _payments;
    private readonly TestApp _app;

    public OneMomentTests()
    {
        _app = new(_node);
        _payments = [.. Enumerable.Range(0, 3).Select(_ => TestBlocks.Spend(_node.Own(TestBlocks.Alice, 500), 500, Shop))];
        _node.Waiting.AddRange(_payments);
        (_node.Owned[Shop], _node.History[Shop]) = ([], []);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task The_pages_of_a_history_list_each_payment_once_before_and_after_its_block()
    {
        using var api = await _app.Connect();
        var all = _payments.Select(payment => $"{payment.Id}").Order(StringComparer.Ordinal).ToList();
        Assert.Equal(all, await ListPages(api));
        Confirm(_payments);
        Assert.Equal(all, await ListPages(api));
    }

    [Fact]
    public async Task A_payment_whose_block_is_newer_than_the_page_is_still_listed()
    {
        using var api = await _app.Connect();
        Confirm(_payments[0]);
        _node.AfterHistory = () =>
        {
            _node.AfterHistory = null;
            Confirm(_payments[1..]);
        };
        Assert.Equal(3, (await ListPages(api)).Count);
    }

    [Fact]
    public async Task A_statement_omits_a_pending_payment_that_a_rival_has_replaced()
    {
        using var api = await _app.Connect();
        await ListPages(api);
        _node.Waiting.Remove(_payments[0]);
        Confirm(TestBlocks.Spend(_payments[0].Inputs[0].Spends, 400, Shop));
        Assert.Equal("0.00001400", await ReadLastBalance());
    }

    [Fact]
    public async Task The_first_statement_of_an_address_does_not_add_its_pending_payments_to_a_newer_balance()
    {
        _node.AfterHistory = () =>
        {
            _node.AfterHistory = null;
            Confirm(_payments);
        };
        Assert.Equal("0.00001500", await ReadLastBalance());
    }

    [Fact]
    public async Task The_outputs_of_a_balance_add_up_to_its_total()
    {
        _node.AfterBalance = () =>
        {
            _node.AfterBalance = null;
            Confirm(_payments);
        };
        Assert.Equal(0, await _app.Run("balance", $"{Shop}", "--unspent", "--json"));
        var balance = JsonSerializer.Deserialize(_app.Output, ApiJson.Default.BalanceFacts)!;
        Assert.Equal((1500ul, 1500ul, 3), (balance.Total, balance.Available, balance.Unspent!.Count));
    }

    private static async Task<List<string>> ListPages(NodeApi api) => await api
        .GetPages($"addresses/{Shop}/history?limit=1", ApiJson.Default.HistoryPage, page => page.Next, Cancellation)
        .SelectMany(page => page.Transactions).Select(row => row.Txid).Order(StringComparer.Ordinal).ToListAsync(Cancellation);

    private async Task<string> ReadLastBalance()
    {
        Assert.Equal(0, await _app.Run("history", $"{Shop}", "--statement"));
        return _app.Output.Split("\r\n")[1].Split(',')[^1];
    }

    /// <summary>Adds a block with payments to the shop.</summary>
    private void Confirm(params Transaction[] payments)
    {
        var height = _node.Best.Count;
        _node.Add(Chain[height].Bytes.ToArray());
        foreach (var (index, payment) in payments.Index())
        {
            var amount = payment.Outputs[0].Amount;
            var balance = (_node.History[Shop].FirstOrDefault()?.Balance ?? 0) + amount;
            _node.Waiting.Remove(payment);
            _node.Owned[Shop].Add(new Unspent(new OutPoint(payment.Id, 0), amount, height, false));
            _node.History[Shop].Insert(0, new AddressPayment(payment.Id, new(height, index + 1), amount, 0, 0) { Balance = balance });
        }
    }
}
