using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Benchmarks.Serving;

/// <summary>An address that makes all payments of a chain, with ids and references, and the questions of support about it.</summary>
internal sealed class BusyAddress(Payers payers)
{
    private const int OutputsAtOnce = 1000;

    private readonly Queue<(OutPoint Output, ulong Amount)> _coins = [];
    private int _paid;

    /// <summary>Returns the transactions that divide the coins of the start into this many outputs. Call it once, first.</summary>
    public Transaction[] Divide(int outputs) => [.. Enumerable.Range(0, outputs / OutputsAtOnce).Select(index =>
    {
        var first = payers.Network.GenesisTransaction!;
        var part = new TransactionOutput((first.Outputs[index].Amount / OutputsAtOnce) - Payers.Fee, payers.Address);
        var divided = payers.Treasury.Sign(
            Transaction.Create([new(new(first.Id, (uint)index), default)], [.. Enumerable.Repeat(part, OutputsAtOnce)]));
        for (var at = 0u; at < OutputsAtOnce; at++) _coins.Enqueue((new(divided.Id, at), part.Amount));
        return divided;
    })];

    /// <summary>Returns the next payment.</summary>
    public Transaction Pay()
    {
        var (id, payee, (output, amount)) = (IdOf(_paid), payers.Keys[1 + (_paid++ % (Payers.Count - 1))].Address, _coins.Dequeue());
        var mark = new Mark(Mark.ReadHalf(SHA256.HashData(Encoding.UTF8.GetBytes($"bloom order 0 {id}"))), 1);   // an order of one part
        var change = amount - 1000 - Payers.Fee;
        TransactionOutput[] outputs = [mark.ToOutput(), .. new Payee(payee, 1000, id).ToOutputs(), new(change, payers.Address)];
        var payment = payers.Treasury.Sign(Transaction.Create([new(output, default)], outputs));
        _coins.Enqueue((new(payment.Id, (uint)outputs.Length - 1), change));
        return payment;
    }

    /// <summary>Returns the questions. Each repetition names another moment or id, so that no cache has it.</summary>
    public (string Name, Func<int, string> Route)[] Questions(List<StoredBlock> blocks, int repetitions) =>
    [
        ("the tip", _ => "tip"),
        ("the last 20 payments", _ => $"addresses/{payers.Address}/history?limit=20"),
        ("the balance at a time", number => $"addresses/{payers.Address}/balance?at="
            + UtcTime.Format(blocks[1 + (number * (blocks.Count - 2) / repetitions)].Block.Header.Timestamp)),
        ("an id that is paid", number => PathOf(_paid / repetitions * number)),
        ("an unknown id", number => PathOf(_paid + number)),
    ];

    /// <summary>Fails unless the node finds the ids, because an unknown id is cheaper to look up.</summary>
    public async Task CheckOrder(HttpClient http, NodeUnderTest node)
    {
        var order = await http.GetFromJsonAsync(node.Api(PathOf(_paid - 1)), ApiJson.Default.OrderStatusFacts);
        if (order is not { State: "paid", Paid: [var payee] } || payee.Reference != order.Id) throw new InvalidDataException($"{order}");
    }

    private static string IdOf(int number) => FormattableString.Invariant($"INV-{number}");

    private string PathOf(int number) => $"addresses/{payers.Address}/order?id={IdOf(number)}";
}
