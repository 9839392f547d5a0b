using System.Reflection;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Keys;
using BloomCoin.Wallet;
using static BloomCoin.Client.Tests.Values.FilledValues;

namespace BloomCoin.Client.Tests.Values;

/// <summary>Sends a value of every type that a query returns, or an order contains, through JSON. No member has its default.</summary>
[Trait("Needs", "Time")]
public sealed class RecordJsonTests
{
    private readonly FilledValues _values = new();

    [Fact]
    public void Every_answer_and_every_order_comes_back_equal()
    {
        var answers =
            from type in Public
            from method in type.GetMethods()
            where !type.IsAssignableTo(typeof(IAddressable)) || method.IsDefined(typeof(NeedsAttribute))
            where method.ReturnType.Name is "Task`1" or "IAsyncEnumerable`1" && !method.ContainsGenericParameters
            select method.ReturnType;
        Type[] others = [typeof(WalletOrder), typeof(PaymentOrder), typeof(PaymentRequest), typeof(NetworkChange), typeof(ReceiptProof)];
        var types = answers.SelectMany(OursIn).Concat(others).Distinct().ToList();

        Assert.Superset(new HashSet<Type> { typeof(ChainTip), typeof(Payout), typeof(PaymentNews), typeof(NodeEvent) }, types.ToHashSet());
        Assert.All(types, type =>
        {
            foreach (var value in KindsOf(type).Select(kind => _values.Sample(kind)))
            {
                foreach (var options in (JsonSerializerOptions[])[JsonSerializerOptions.Default, JsonSerializerOptions.Web])
                {
                    var json = JsonSerializer.Serialize(value, type, options);
                    Assert.Equal(Dump(value), Dump(JsonSerializer.Deserialize(json, type, options)));
                }
            }
        });
    }
}
