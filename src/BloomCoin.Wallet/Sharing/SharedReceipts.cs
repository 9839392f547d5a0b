using BloomCoin.Chain;

namespace BloomCoin.Wallet.Sharing;

/// <summary>Makes the receipts of many transactions in one block from that block and one receipt of the node. Thread-safe.</summary>
/// <remarks>
/// The receipts of a block have the same headers and votes, so a busy key needs no request for each. If anything is missing here, the call
/// asks the node for its own receipt.
/// </remarks>
internal sealed class SharedReceipts(IWalletNode node, Hash256 payer)
{
    /// <summary>How many blocks are remembered, and how many bytes of transactions that may be the sources of later payments.</summary>
    private const int MostBlocks = 8, MostSourceBytes = 2 << 20;

    /// <summary>A block is read only if the wallet needs at least one of this many transactions.</summary>
    private const int LeastShare = 32;

    /// <summary>The last blocks by their hashes, oldest first. Also the lock of all fields.</summary>
    private readonly OrderedDictionary<string, Wanted> _blocks = [];

    private readonly Dictionary<Hash256, byte[]> _sources = [];
    private readonly Queue<Hash256> _oldestSources = [];
    private int _sourceBytes;

    /// <summary>Returns the receipt of a final transaction. If there is none, the refusal says why.</summary>
    /// <param name="part">The transaction with its block, and with its receipt if the wait has brought one.</param>
    /// <param name="expected">How many calls will probably want a receipt of that block.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<Receipt> Get(PayoutPart part, int expected, CancellationToken cancellation)
    {
        Remember(part.Transaction);
        return part.Receipt ?? await TryMake(part.Transaction, part.Block!.Hash, expected, cancellation)
            ?? await node.GetReceipt(part.Transaction.Id, withSource: false, cancellation);
    }

    private static async Task<T?> OrNull<T>(Func<Task<T?>> ask)
        where T : class
    {
        try
        {
            return await ask();
        }
        catch (NodeException)
        {
            return null;   // the request for the call's own receipt meets a failure that lasts, and reports it
        }
    }

    private async Task<Receipt?> TryMake(Transaction transaction, string hash, int expected, CancellationToken cancellation)
    {
        Wanted? wanted;
        lock (_blocks)
        {
            if (!_blocks.TryGetValue(hash, out wanted)) _blocks.Add(hash, wanted = new());
            if (_blocks.Count > MostBlocks) _blocks.RemoveAt(0);
            if ((wanted.Calls = Math.Max(wanted.Calls + 1, expected)) <= Gathering.MostAlone) return null;
            wanted.Sample ??= OrNull<Receipt>(async () => await node.GetReceipt(transaction.Id, withSource: false, CancellationToken.None));
        }

        if (await wanted.Sample.WaitAsync(cancellation) is not { Path.Count: var levels } sample) return null;
        lock (_blocks)
        {
            if (wanted.Tree is null && Math.Pow(2, levels) > LeastShare * wanted.Calls) return null;
            wanted.Tree ??= OrNull(() => Read(hash, sample));
        }

        if (await wanted.Tree.WaitAsync(cancellation) is not { } tree || !tree.Places.TryGetValue(transaction.Id, out var index))
            return null;
        var receipt = sample with
        {
            Transaction = Convert.ToHexStringLower(transaction.Bytes.Span),
            Index = index,
            Path = [.. tree.Hashes.PathOf(index).Select(neighbour => $"{neighbour}")],
        };
        if (sample.Source is null) return receipt;   // the network is private
        var source = await FindSource(transaction.Inputs[0].Spends.TxId, wanted).WaitAsync(cancellation);
        return source is null ? null : receipt with { Source = Convert.ToHexStringLower(source) };
    }

    private Task<byte[]?> FindSource(Hash256 txid, Wanted block)
    {
        lock (_blocks)
        {
            return _sources.TryGetValue(txid, out var known) ? Task.FromResult<byte[]?>(known)
                : block.Sources.GetValueOrDefault(txid)
                    ?? (block.Sources[txid] = OrNull(async () => (await node.Read(txid, CancellationToken.None))?.Bytes.ToArray()));
        }
    }

    /// <summary>Keeps a transaction that gives the payer a coin, because the receipt of a payment with that coin needs it.</summary>
    private void Remember(Transaction transaction)
    {
        if (transaction.Outputs.All(output => output.Address != payer)) return;
        lock (_blocks)
        {
            if (!_sources.TryAdd(transaction.Id, transaction.Bytes.ToArray())) return;
            _oldestSources.Enqueue(transaction.Id);
            _sourceBytes += transaction.Bytes.Length;
            while (_sourceBytes > MostSourceBytes && _sources.Remove(_oldestSources.Dequeue(), out var oldest))
                _sourceBytes -= oldest.Length;
        }
    }

    /// <summary>Returns the tree of a block; null unless the first header of the receipt proves it.</summary>
    private async Task<Tree?> Read(string hash, Receipt sample)
    {
        if (!Hash256.TryParse(hash, out var id) || await node.ReadBlock(id, CancellationToken.None) is not { } block) return null;
        var tree = new Tree(new MerkleTree(block.Transactions.Select(transaction => transaction.Id)), []);
        var header = Convert.ToHexStringLower(block.Bytes.Span[..BlockHeader.Length]);
        if (sample.Headers is not [var first, ..] || first != header || tree.Hashes.Root != block.Header.MerkleRoot) return null;

        foreach (var (index, transaction) in block.Transactions.Index())
        {
            tree.Places.TryAdd(transaction.Id, index);
            Remember(transaction);
        }

        return tree;
    }

    /// <summary>A block for which calls have wanted receipts.</summary>
    private sealed class Wanted
    {
        public int Calls { get; set; }

        /// <summary>The node's receipt for one of its transactions.</summary>
        public Task<Receipt?>? Sample { get; set; }

        public Task<Tree?>? Tree { get; set; }

        /// <summary>The sources that were read from the node. One transaction may have made the coins of many payments.</summary>
        public Dictionary<Hash256, Task<byte[]?>> Sources { get; } = [];
    }

    /// <param name="Hashes">The block's merkle tree.</param>
    /// <param name="Places">The position of each transaction.</param>
    private sealed record Tree(MerkleTree Hashes, Dictionary<Hash256, int> Places);
}
