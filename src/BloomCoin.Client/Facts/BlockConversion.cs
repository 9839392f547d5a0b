using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;

namespace BloomCoin.Client.Facts;

/// <summary>Converts blocks.</summary>
public static class BlockConversion
{
    extension(BlockFacts)
    {
        /// <exception cref="InvalidDataException">The node returned an invalid block.</exception>
        public static BlockFacts Of(FoundBlock found)
        {
            var block = found.Parse();
            return BlockFacts.Of(found, block, [.. found.ReadTransactions(block).Select(transaction => TransactionFacts.Of(transaction))]);
        }

        /// <param name="found">The block as the node returned it.</param>
        /// <param name="block">The parsed block.</param>
        /// <param name="transactions">All transactions of the block, or a part of them.</param>
        public static BlockFacts Of(FoundBlock found, Block block, IReadOnlyList<TransactionFacts> transactions) => new(
            HeaderFacts.Of(block.Header, found.Height, found.OnBestChain),
            found.Work.ToString(),
            found.Bytes.Length,
            CertificateFacts.Of(block.Certificate),
            transactions,
            ConfirmationFacts.Of(found.Confirmations),
            found.GenesisTransaction is null ? block.Transactions.Count : 1,
            found.Confirmations is null ? null : block.Sealer.ToString());
    }

    extension(ConfirmationFacts)
    {
        public static ConfirmationFacts? Of(Confirmations? confirmations) =>
            confirmations is null ? null : new(confirmations.Sealers, confirmations.Total, confirmations.Majority);
    }

    extension(BlockPlaceFacts)
    {
        /// <param name="height">The height of the block.</param>
        /// <param name="header">Bytes that begin with its header.</param>
        /// <param name="confirmations">Who has confirmed it.</param>
        public static BlockPlaceFacts Of(int height, ReadOnlySpan<byte> header, Confirmations? confirmations) => new(
            height, BlockHeader.HashOf(header).ToString(), ConfirmationFacts.Of(confirmations),
            UtcTime.Format(BlockHeader.Read(header).Timestamp));
    }

    extension(CertificateFacts)
    {
        public static CertificateFacts Of(Certificate certificate)
        {
            var least = float.PositiveInfinity;
            for (var i = 0; i < certificate.Rounds; i++) least = Math.Min(least, certificate.R(i));
            var hasRounds = certificate.Rounds > 0;
            return new(
                certificate.BloomStart,
                certificate.BloomEnd,
                certificate.Threshold,
                hasRounds ? least : 0,
                hasRounds ? certificate.R(certificate.Rounds - 1) : 0);
        }
    }

    /// <summary>Parses a block that the node returned.</summary>
    /// <exception cref="InvalidDataException">The block is invalid.</exception>
    public static Block Parse(this FoundBlock found) => Block.TryParse(found.Bytes, out var block, out var violation)
        ? block
        : throw new InvalidDataException($"the node returned an invalid block {found.Hash}: {violation}");

    /// <summary>Parses a transaction that the node has found.</summary>
    /// <exception cref="InvalidDataException">The transaction is invalid.</exception>
    public static Transaction Parse(this FoundTransaction found) =>
        Transaction.TryParse(found.Bytes, out var transaction, out var violation)
            ? transaction
            : throw new InvalidDataException($"the node returned an invalid transaction of block {found.Height}: {violation}");

    /// <summary>Returns the transactions of a parsed block as people see them: those of block 0 are not in its bytes (spec/networks 1.6).</summary>
    /// <exception cref="InvalidDataException">The transaction of block 0 is invalid.</exception>
    public static IReadOnlyList<Transaction> ReadTransactions(this FoundBlock found, Block block) =>
        found.GenesisTransaction is null ? block.Transactions
        : Transaction.TryParse(found.GenesisTransaction, out var transaction, out var violation) ? [transaction]
        : throw new InvalidDataException($"the node returned an invalid transaction of block 0: {violation}");
}

/// <summary>Converts and reads lists of blocks.</summary>
internal static class BlockSummaryConversion
{
    /// <summary>The number of payments to read of each block.</summary>
    private const int MaxPayments = 3;

    extension(BlockSummaryFacts)
    {
        public static BlockSummaryFacts Of(BlockSummary block)
        {
            var header = BlockHeader.Read(block.Header);
            return new(
                block.Height,
                BlockHeader.HashOf(block.Header).ToString(),
                UtcTime.Format(header.Timestamp),
                block.Transactions,
                block.Length,
                header.OrderParameter,
                block.Sealer?.ToString(),
                ConfirmationFacts.Of(block.Confirmations));
        }

        /// <summary>
        /// Reads blocks of the best chain with their payments in descending order, from a height on. Returns fewer if the chain became shorter in the meantime.
        /// </summary>
        public static async Task<IReadOnlyList<BlockSummaryFacts>> Read(IBloomClient node, int first, int count, CancellationToken cancellation = default)
        {
            if (count < 1) return [];
            var start = first - count + 1;
            var reading = node.Ledger.ListPayments(start, count, MaxPayments, cancellation);
            var blocks = await node.Chain.ListBlocks(Math.Max(0, start - 1), start == 0 ? count : count + 1, cancellation);   // one more, for the interval of the oldest one
            var payments = (await reading).ToLookup(payment => payment.Height);
            var facts = new List<BlockSummaryFacts>(count);
            for (var i = blocks.Length - 1; i >= 0 && blocks[i].Height >= start; i--)
            {
                var inBlock = payments[blocks[i].Height].Select(payment => PaymentFacts.Of(payment)).ToArray();
                facts.Add(BlockSummaryFacts.Of(blocks[i]) with
                {
                    Interval = i == 0 ? null : (int)((long)TimestampOf(blocks[i]) - TimestampOf(blocks[i - 1])),
                    Payments = inBlock.Length > 0 ? inBlock : null,
                });
            }

            return facts;
        }
    }

    extension(PaymentFacts)
    {
        public static PaymentFacts Of(BlockPayment payment) =>
            new(payment.Txid.ToString(), payment.Address.ToString(), payment.Amount, payment.Height, UtcTime.Format(payment.Timestamp));
    }

    private static uint TimestampOf(BlockSummary block) => BlockHeader.Read(block.Header).Timestamp;
}

/// <summary>Converts headers.</summary>
internal static class HeaderConversion
{
    extension(HeaderFacts)
    {
        public static HeaderFacts Of(in BlockHeader header, int height, bool onBestChain) => new(
            height,
            header.ComputeHash().ToString(),
            onBestChain ? "best" : "side",
            header.Version,
            header.PrevHash.ToString(),
            header.MerkleRoot.ToString(),
            UtcTime.Format(header.Timestamp),
            $"0x{header.Difficulty:x8}",
            header.Nonce,
            header.OrderParameter,
            header.MeanPhase,
            header.OscillatorCount);
    }
}

/// <summary>Reads the tip.</summary>
internal static class TipConversion
{
    extension(TipFacts)
    {
        /// <param name="node">The node.</param>
        /// <param name="withSupply">Whether to read the supply too.</param>
        /// <param name="cancellation">Ends the wait.</param>
        public static async Task<TipFacts> Read(IBloomClient node, bool withSupply = false, CancellationToken cancellation = default)
        {
            var identity = await node.Chain.GetIdentity(cancellation);
            var facts = TipFacts.Of(await node.Chain.GetEnd(cancellation), identity.Network);
            var supply = withSupply ? await node.Ledger.GetSupply(cancellation) : null;
            return supply is null ? facts : facts with { Supply = new(supply.Height, supply.Outputs, supply.Total) };
        }

        /// <summary>Describes the end of a network's chain, without the supply.</summary>
        public static TipFacts Of(ChainEnd end, string network) =>
            new(end.Tip.Height, end.Tip.Hash.ToString(), UtcTime.Format(end.Timestamp), end.Tip.Work.ToString(), network, null)
            {
                FinalBlock = FinalBlockOf(end),
            };
    }

    internal static FinalBlockFacts? FinalBlockOf(ChainEnd end) =>
        end is { FinalHeight: { } height, FinalBlock: { } hash } ? new FinalBlockFacts(height, hash.ToString()) : null;
}

/// <summary>Reads the header of a tip.</summary>
internal static class TipHeader
{
    /// <summary>Reads the header by height, which is cheap, or by hash if the chain has changed since the tip was read.</summary>
    public static async Task<BlockHeader> Read(IBloomClient node, ChainTip tip, CancellationToken cancellation)
    {
        var headers = await node.Chain.GetHeaders(tip.Height, 1, cancellation);
        if (headers.Count > 0 && BlockHeader.HashOf(headers[0]) == tip.Hash) return BlockHeader.Read(headers[0]);

        var block = await node.Chain.FindBlock(tip.Hash, cancellation)
            ?? throw new InvalidDataException($"the node does not have block {tip.Hash}, which it reported as its tip");
        return BlockHeader.Read(block.Bytes);
    }
}

/// <summary>Converts transactions.</summary>
internal static class TransactionConversion
{
    extension(TransactionFacts)
    {
        /// <param name="transaction">The transaction.</param>
        /// <param name="spent">The outputs that it spends, in the order of its inputs; null for an unknown one. Null if they were not read.</param>
        public static TransactionFacts Of(Transaction transaction, IReadOnlyList<TransactionOutput?>? spent = null)
        {
            if (transaction.CreatesCoins)
                return new(transaction.Id.ToString(), transaction.Bytes.Length, transaction.IsCoinbase, [], Convert(transaction.Outputs, payers: []), transaction.LockTime);

            var inputs = new InputFacts[transaction.Inputs.Count];
            var (payers, known) = (new Hash256[inputs.Length], 0);
            UInt128 paid = 0;
            var isComplete = spent is not null;
            for (var i = 0; i < inputs.Length; i++)
            {
                var output = spent?[i];
                inputs[i] = new(transaction.Inputs[i].Spends.ToString(), output?.Amount, output?.Address.ToString());
                isComplete &= output is not null;
                if (output is null) continue;
                payers[known++] = output.Value.Address;
                paid += output.Value.Amount;
            }

            Array.Sort(payers, 0, known);
            var outputs = Convert(transaction.Outputs, payers.AsSpan(0, known));
            UInt128 received = 0;
            foreach (var output in outputs) received += output.Amount;
            return new(
                transaction.Id.ToString(),
                transaction.Bytes.Length,
                false,
                inputs,
                outputs,
                transaction.LockTime,
                isComplete && paid >= received ? (ulong)(paid - received) : null)
            {
                Cancels = Mark.Cancels(transaction) ? true : null,
            };
        }
    }

    /// <param name="outputs">The outputs.</param>
    /// <param name="payers">The addresses whose outputs are change, in ascending order.</param>
    internal static OutputFacts[] Convert(IReadOnlyList<TransactionOutput> outputs, ReadOnlySpan<Hash256> payers)
    {
        var (facts, references) = (new OutputFacts[outputs.Count], PaymentReference.ReadAll(outputs));
        for (var i = 0; i < facts.Length; i++)
        {
            var (amount, address) = outputs[i];
            facts[i] = new(amount, address.ToString(), amount > 0 && payers.BinarySearch(address) >= 0) { Reference = references[i] };
        }

        return facts;
    }
}
