using System.Net;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Testing;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Tests;

/// <summary>Runs the scenarios and the vectors that all wallets share, over HTTP.</summary>
public sealed class ScenarioTests : IDisposable
{
    private static readonly Payee Bob = new(TestBlocks.Bob, 100);

    private readonly PrivateKey _key = TestBlocks.VectorKey(0);

    public static TheoryData<string> Names => [.. OrderScenario.Names];

    public void Dispose() => _key.Dispose();

    [Theory, MemberData(nameof(Names))]
    public async Task An_order_ends_as_its_scenario_says(string name)
    {
        var scenario = new OrderScenario(name, _key.Address, Bob.Address, Bob.Amount);
        using var api = new NodeApi(new Uri("http://127.0.0.1/"), token: null, new SkippingTime(), new ScenarioNode(scenario));
        using var wallet = new BloomWallet(api, _key) { Random = new Random(1) };
        Assert.Equal(scenario.Result, await ScenarioRun.End(wallet, scenario, Bob));
        Assert.Empty(scenario.Faults);
        Assert.Equal(scenario.Result is not ("refused" or "undecided"), scenario.IsFinal);
    }

    [Fact]
    public void Names_are_those_of_the_vectors() => Assert.All(OrderScenario.Vectors.GetProperty("names").EnumerateArray(), vector =>
    {
        var name = Marks.NameOf(Marks.Normalise($"{vector.GetProperty("id")}"), vector.GetProperty("part").GetInt32());
        Assert.Equal($"{vector.GetProperty("name")}", Mark.ToText(name));
    });

    [Fact]
    public void Parts_digests_and_derived_ids_are_those_of_the_vectors()
    {
        foreach (var vector in OrderScenario.Vectors.GetProperty("orders").EnumerateArray())
        {
            var listed = vector.GetProperty("payees").EnumerateArray().ToList();
            var paysAll = $"{listed[0].GetProperty("amount")}" == "all";
            var payees = listed.ConvertAll(payee => new Payee(
                Hash256.Parse($"{payee.GetProperty("address")}"), paysAll ? 0 : payee.GetProperty("amount").GetUInt64(),
                payee.TryGetProperty("reference", out var reference) ? $"{reference}" : null));
            var order = new WalletOrder(
                [.. Enumerable.Repeat(payees, vector.GetProperty("times").GetInt32()).SelectMany(one => one)], paysAll);
            var parts = Marks.Split("x", order, Enumerable.Range(0, order.Payees.Count));
            Assert.Equal(
                vector.GetProperty("parts").EnumerateArray().Select(count => count.GetInt32()), parts.Select(part => part.Payees.Count));
            Assert.All(parts, part => Assert.Equal($"{vector.GetProperty("digest")}", Mark.ToText(part.Mark.Digest)));
            Assert.Equal($"{vector.GetProperty("id")}", Marks.DeriveId(order));
        }
    }

    private sealed class ScenarioNode(OrderScenario scenario) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var body = request.Content is null ? null : await request.Content.ReadAsStringAsync(cancellationToken);
            var answer = scenario.Answer(request.Method.Method, request.RequestUri!.PathAndQuery, body) ?? ScenarioRun.Network;
            if (answer.Status == 0) throw new HttpRequestException("the connection was reset");
            return new((HttpStatusCode)answer.Status)
            {
                Content = new ByteArrayContent(answer.Body) { Headers = { ContentType = new(answer.ContentType) } },
            };
        }
    }
}
