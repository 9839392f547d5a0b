using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Client.Tests.Fakes;

/// <summary>The best chain as a silo reads it from its store. Answers have at most three blocks, so that a table has many parts.</summary>
internal sealed partial class FakeNode : IStoredChain
{
    /// <summary>The changes of signers, oldest first.</summary>
    public List<(Hash256 Address, SignerChange Change)> SignerChanges { get; } = [];

    /// <summary>Runs before the blocks from a height on are read.</summary>
    public Action<int>? BeforeBlocks { get; set; }

    Task<Balance> IStoredChain.ReadBalance(Hash256 address, CancellationToken cancellation) => GetBalance(address, cancellation);

    Task<IReadOnlyList<Block>> IStoredChain.ReadBlocks(int start, int count, int maxBytes, CancellationToken cancellation) =>
        Answer<IReadOnlyList<Block>>(() =>
        {
            BeforeBlocks?.Invoke(start);
            return [.. _best.Skip(start).Take(Math.Min(3, count)).Select(Parsed)];
        }, cancellation);

    Task<TransactionOutput?[]> IStoredChain.ReadOutputs(IReadOnlyList<OutPoint> outputs, CancellationToken cancellation) => Answer(() =>
    {
        var made = _best.SelectMany(hash => Parsed(hash).Transactions).ToLookup(transaction => transaction.Id);
        return outputs.Select(output => made[output.TxId].FirstOrDefault()?.Outputs[(int)output.Index] ?? FindOwned(output)).ToArray();
    }, cancellation);

    Task<IReadOnlyDictionary<Hash256, SignerChange>> IStoredChain.FindSigners(
        IEnumerable<Hash256> addresses, int height, CancellationToken cancellation) => Answer<IReadOnlyDictionary<Hash256, SignerChange>>(
        () => SignerChanges.Where(one => one.Change.Height <= height && addresses.Contains(one.Address)).GroupBy(one => one.Address)
            .ToDictionary(all => all.Key, all => all.Last().Change),
        cancellation);

    private Block Parsed(Hash256 hash) =>
        Block.TryParse(_blocks[hash].Block, out var block, out _) ? block : throw new InvalidDataException();

    private TransactionOutput? FindOwned(OutPoint output) => (
        from owner in Owned
        from unspent in owner.Value
        where unspent.Output == output
        select (TransactionOutput?)new TransactionOutput(unspent.Amount, owner.Key)).FirstOrDefault();
}
