using System.Buffers;

namespace BloomCoin.Chain.Rules;

/// <summary>The rules that can be checked on a block alone, without its ancestors.</summary>
internal static class BlockRules
{
    /// <summary>
    /// Checks rules 2 and 3, except for the coinbase's height. Returns null if they hold. Rule 1 holds for every <see cref="Block"/>.
    /// </summary>
    public static RuleViolation? CheckStructure(Block block) =>
        CertificateRules.Check(block.Certificate, block.Header)
        ?? CheckMerkleRoot(block)
        ?? CheckCoinbases(block)
        ?? CheckTransactions(block)
        ?? CheckCost(block);

    /// <summary>
    /// Checks the last part of rule 3, which needs the height from the parent: the coinbase's output_index is the block's height.
    /// </summary>
    public static RuleViolation? CheckCoinbaseHeight(Block block, int height)
    {
        if (block.Transactions.Count == 0)
            return null;
        var stated = block.Transactions[0].Inputs[0].Spends.Index;
        return stated == (uint)height ? null : RuleViolation.Of(Fault.CoinbaseHeight,
            $"the coinbase is for height {stated}, the block is at {height}");
    }

    private static RuleViolation? CheckMerkleRoot(Block block)
    {
        var count = block.Transactions.Count;
        var ids = ArrayPool<Hash256>.Shared.Rent(count);
        for (var i = 0; i < count; i++)
            ids[i] = block.Transactions[i].Id;
        var root = MerkleRoot.Compute(ids.AsSpan(0, count), out var repeatsTail);
        ArrayPool<Hash256>.Shared.Return(ids);

        if (root != block.Header.MerkleRoot)
        {
            return RuleViolation.Of(Fault.MerkleRoot,
                $"the merkle root is {root}, the header says {block.Header.MerkleRoot}");
        }
        return repeatsTail ? RuleViolation.Of(Fault.RepeatedTail, $"the list of {count} transactions repeats its tail") : null;
    }

    private static RuleViolation? CheckCoinbases(Block block)
    {
        for (var i = 0; i < block.Transactions.Count; i++)
        {
            var isCoinbase = block.Transactions[i].IsCoinbase;
            if (isCoinbase == (i == 0))
                continue;
            return isCoinbase
                ? RuleViolation.Of(Fault.ExtraCoinbase, $"transaction {i} is a coinbase")
                : new(Fault.MissingCoinbase, "the first transaction is no coinbase");
        }
        return null;
    }

    private static RuleViolation? CheckTransactions(Block block)
    {
        for (var i = 0; i < block.Transactions.Count; i++)
        {
            if (TransactionRules.Check(block.Transactions[i]) is { } violation)
                return violation;
        }
        return null;
    }

    /// <summary>
    /// Limits the cost of the remaining checks, before anything is read from the store for them (spec/networks 6). It runs last, so that a
    /// block that also breaks another rule is reported for that one.
    /// </summary>
    private static RuleViolation? CheckCost(Block block)
    {
        var signed = 0L;
        for (var i = 0; i < block.Transactions.Count; i++)
        {
            var transaction = block.Transactions[i];
            if (transaction.Bytes.Length > Constants.MaxTransactionLength)
            {
                return RuleViolation.Of(Fault.TransactionTooLarge,
                    $"transaction {i} has {transaction.Bytes.Length} bytes, more than {Constants.MaxTransactionLength}");
            }

            if (i > 0) signed += (long)transaction.Inputs.Count * transaction.SigningLength;   // a coinbase has no signature
        }

        return signed <= Constants.MaxSignedBytes ? null : RuleViolation.Of(Fault.TooManySignedBytes,
            $"its signatures cover {signed} bytes, more than {Constants.MaxSignedBytes}");
    }
}

/// <summary>The part of rule 3 that concerns a single transaction. The mempool checks it too.</summary>
internal static class TransactionRules
{
    /// <summary>Checks that no amount exceeds 21 000 000 BLOOM and that the sum fits in 64 bits. Returns null if both hold.</summary>
    public static RuleViolation? Check(Transaction transaction)
    {
        // Transaction.TryParse has checked that there are inputs and outputs.
        ulong sum = 0;
        for (var i = 0; i < transaction.Outputs.Count; i++)
        {
            var amount = transaction.Outputs[i].Amount;
            if (amount > Constants.MaxAmount)
            {
                return RuleViolation.Of(Fault.AmountTooLarge,
                    $"output {i} of {transaction.Id} has {amount} units, more than {Constants.MaxAmount}");
            }
            if (amount > ulong.MaxValue - sum)
                return RuleViolation.Of(Fault.SumOverflows, $"the outputs of {transaction.Id} sum to more than {ulong.MaxValue} units");
            sum += amount;
        }
        return null;
    }
}
