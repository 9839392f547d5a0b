using System.Text.Json;
using System.Text.Json.Nodes;
using BloomCoin.Benchmarks.Payments;
using Neo.Extensions;
using Neo.Network.P2P.Payloads;
using Neo.SmartContract.Native;
using Hash256 = BloomCoin.Chain.Hash256;

namespace BloomCoin.Benchmarks.Comparison;

/// <summary>A load of payments on Neo's validators. Every block that a validator has is final.</summary>
internal sealed class NeoLoad(IReadOnlyList<NeoValidator> validators, Transaction[] payments, int together)
    : LoadDriver([.. payments.Select(IdOf)], [.. payments.Chunk(together).Select(BodyOf)], together)
{
    /// <summary>Codes of Neo's errors.</summary>
    private const int AlreadyInBlock = -501, PoolIsFull = -502, AlreadyInPool = -503;

    protected override string Name => "Neo";

    protected override int Nodes => validators.Count;

    protected override int MaxBacklog => NeoValidator.MaxBlock;

    protected override async Task<int> Begin() => (int)await validators[0].Call("getblockcount") - 1;

    protected override async Task<bool> TrySubmit(int request, byte[] body, CancellationToken cancellation)
    {
        var answer = await validators[request % Nodes].Post(body, cancellation);
        JsonNode?[] answers = answer is JsonArray several ? [.. several] : [answer];
        var errors = answers.Select(one => one!["error"]).OfType<JsonNode>()
            .Where(error => (int)error["code"]! is not (AlreadyInBlock or AlreadyInPool)).ToList();
        var refusal = errors.Find(error => (int)error["code"]! != PoolIsFull && !$"{error}".Contains("Timeout", StringComparison.Ordinal));
        return refusal is null ? errors.Count == 0 : throw new InvalidOperationException($"Neo refuses a payment: {refusal}");
    }

    protected override async Task<bool> IsFinal(int node, int height) => (int)await validators[node].Call("getblockcount") > height;

    /// <remarks>The count is the last field of the ledger contract's block.</remarks>
    protected override async Task<int> CountPayments(int height)
    {
        var result = await validators[0].Invoke(NativeContract.Ledger.Hash.MakeScript("getBlock", height));
        return (int)NeoContestant.ReadNumber(result["stack"]![0]!["value"]!.AsArray()[^1]!["value"]);
    }

    protected override async Task<IEnumerable<Hash256>> ReadPayments(int height) =>
        Convert.FromBase64String($"{await validators[0].Call("getblock", height)}").AsSerializable<Block>().Transactions.Select(IdOf);

    protected override Task<(string Name, TimeSpan Cpu)[]> ReadCpu() =>
        Task.FromResult(validators.Select(validator => ("validator", validator.Process.Cpu)).ToArray());

    private static Hash256 IdOf(Transaction payment) => new(payment.Hash.GetSpan());

    private static byte[] BodyOf(Transaction[] some)
    {
        var calls = Array.ConvertAll(some, payment => NeoValidator.Request("sendrawtransaction", payment.ToArray()));
        return JsonSerializer.SerializeToUtf8Bytes(calls is [var one] ? one : calls);
    }
}
