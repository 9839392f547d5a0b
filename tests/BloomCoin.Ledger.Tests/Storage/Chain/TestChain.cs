using System.Buffers.Binary;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

/// <summary>
/// Creates chains for the stores. The stores do not validate blocks, so these obey only rule 6 (without signatures). Each block has work 1.
/// </summary>
internal static class TestChain
{
    public const int HeaderLength = BlockHeader.Length;

    private static readonly Certificate Certificate = Certificate.Create(0, new float[7], new float[7], new float[7]);

    /// <summary>The 2 501 blocks of the reference chain, heights 0 to 2500.</summary>
    public static readonly IReadOnlyList<StoredBlock> Reference = ReadReference();

    /// <summary>Creates a chain that starts with a genesis block.</summary>
    public static List<StoredBlock> New(int count, int seed = 1) => Extend((ChainTip?)null, count, seed);

    public static List<StoredBlock> Extend(StoredBlock parent, int count, int seed) => Extend(Tip(parent), count, seed);

    /// <summary>
    /// Creates blocks of various lengths on top of another block. They spend each other's outputs. Different seeds give different branches.
    /// </summary>
    /// <param name="parent">The block before the first; null for a genesis block.</param>
    /// <param name="count">The number of blocks.</param>
    /// <param name="seed">The seed of their random content.</param>
    /// <param name="coins">Outputs of earlier blocks that they may spend too.</param>
    public static List<StoredBlock> Extend(ChainTip? parent, int count, int seed, IEnumerable<OutPoint>? coins = null)
    {
        var random = new Random(seed);
        var unspent = coins?.ToList() ?? [];
        var blocks = new List<StoredBlock>(count);
        for (; blocks.Count < count; parent = Tip(blocks[^1]))
        {
            var header = new BlockHeader(1, parent?.Hash ?? default, Any(random), 0, 0, (uint)random.Next(), 1, 0, 7);
            blocks.Add(Link(parent, Block.Create(header, Certificate, Transactions((parent?.Height ?? -1) + 1, unspent, random))));
        }

        return blocks;
    }

    /// <summary>
    /// Creates five blocks whose transactions use the whole range of each field, and spend outputs of earlier blocks and of their own.
    /// </summary>
    public static List<StoredBlock> OfEveryShape()
    {
        var (random, chain) = (new Random(1), New(1));
        chain.Add(Pay(chain[^1], Any(random)));
        var many = Spend([(chain[1].Transactions[0], 0)], [.. Enumerable.Range(0, 300).Select(amount => (ulong)amount)]);
        chain.Add(Pay(chain[^1], Any(random), many));
        var joined = Spend([(many, 299), (many, 0), (many, 128)], [Constants.MaxAmount, 0], uint.MaxValue, uint.MaxValue);
        var locked = Spend([(joined, 1)], [1], lockTime: 128);
        var usual = Spend([(many, 7)], [1000, 2000]);
        chain.Add(Pay(chain[^1], Any(random), joined, locked, usual, Spend([(chain[2].Transactions[0], 0)], [5], version: 0)));
        chain.Add(Pay(chain[^1], Any(random), Spend([(usual, 1), (joined, 0), (many, 1)], [3, 3, 3])));
        return chain;

        byte[] Signature() => Hash256.Join([Any(random), Any(random)]);

        Transaction Spend((Transaction Maker, uint Index)[] inputs, ulong[] amounts, uint lockTime = 0, uint version = 1) =>
            Transaction.Create(
                [.. inputs.Select(input => new TransactionInput(new(input.Maker.Id, input.Index), Signature()))],
                [.. amounts.Select(amount => new TransactionOutput(amount, Owner(random)))], lockTime, version);
    }

    /// <summary>Adds a block of 100 payments to <see cref="OfEveryShape"/>.</summary>
    public static List<StoredBlock> WithLargeBlock()
    {
        var chain = OfEveryShape();
        var many = chain[2].Transactions[1];
        var payments = Enumerable.Range(10, 100).Select(index => Transaction.Create(
            [new TransactionInput(new(many.Id, (uint)index), new byte[TransactionInput.SignatureLength])], [many.Outputs[index]]));
        return [.. chain, Pay(chain[^1], many.Id, [.. payments])];
    }

    /// <summary>Creates a block whose coinbase pays an address.</summary>
    public static StoredBlock Pay(StoredBlock parent, Hash256 address, params IReadOnlyList<Transaction> others)
    {
        var header = new BlockHeader(1, parent.Hash, address, 0, 0, (uint)others.Count, 1, 0, 7);
        return Link(Tip(parent), Block.Create(header, Certificate, [Transaction.CreateCoinbase(parent.Height + 1, 100, address), .. others]));
    }

    /// <summary>Creates a block without transactions.</summary>
    public static StoredBlock Empty(StoredBlock parent) =>
        Link(Tip(parent), Block.Create(new BlockHeader(1, parent.Hash, default, 0, 0, 0, 1, 0, 7), Certificate, []));

    public static ChainTip Tip(StoredBlock block) => new(block.Hash, block.Height, block.Work);

    public static Hash256[] Hashes(IEnumerable<StoredBlock> blocks) => [.. blocks.Select(block => block.Hash)];

    public static byte[] Headers(IEnumerable<StoredBlock> blocks) => [.. blocks.SelectMany(block => block.Bytes[..HeaderLength].ToArray())];

    public static Hash256 ParentOf(ReadOnlySpan<byte> header) => BlockHeader.Read(header).PrevHash;

    public static StoredBlock Link(ChainTip? parent, Block block) =>
        new(block, (parent?.Height ?? -1) + 1, new ChainWork(1) + (parent?.Work ?? ChainWork.Zero));

    /// <summary>
    /// Creates a coinbase and up to three transactions, which take their inputs from the list and add their outputs to it. One block in ten
    /// has no transactions.
    /// </summary>
    private static List<Transaction> Transactions(int height, List<OutPoint> unspent, Random random)
    {
        if (height == 0 || random.Next(10) == 0) return [];
        var transactions = new List<Transaction> { Transaction.CreateCoinbase(height, (ulong)random.Next(1, 1000), Owner(random)) };
        for (var spending = random.Next(4); spending > 0 && unspent.Count > 0; spending--)
        {
            var inputs = Enumerable.Range(0, Math.Min(unspent.Count, random.Next(1, 3))).Select(_ => Take(unspent, random));
            var outputs = Enumerable.Range(0, random.Next(1, 4)).Select(_ => new TransactionOutput((ulong)Math.Max(0, random.Next(-50, 500)), Owner(random)));   // 0 as in references
            Add(transactions, Transaction.Create([.. inputs], [.. MarkOf(height + spending), .. outputs]), unspent);
        }

        unspent.Add(new OutPoint(transactions[0].Id, 0));
        return transactions;
    }

    /// <summary>Returns a mark for one number in three. There are few names, so that payers share and repeat them.</summary>
    private static TransactionOutput[] MarkOf(int number) => number % 3 == 0 ? [new Mark((uint)number % 4, (uint)number).ToOutput()] : [];

    private static void Add(List<Transaction> transactions, Transaction transaction, List<OutPoint> unspent)
    {
        transactions.Add(transaction);
        for (var i = 0; i < transaction.Outputs.Count; i++) unspent.Add(new OutPoint(transaction.Id, (uint)i));
    }

    private static TransactionInput Take(List<OutPoint> unspent, Random random)
    {
        var at = random.Next(unspent.Count);
        var output = unspent[at];
        unspent.RemoveAt(at);
        return new TransactionInput(output, default);
    }

    /// <summary>Returns one of ten addresses that receive many payments, or any other one.</summary>
    private static Hash256 Owner(Random random) => random.Next(2) == 0 ? Any(new Random(random.Next(10))) : Any(random);

    private static Hash256 Any(Random random)
    {
        Span<byte> bytes = stackalloc byte[Hash256.Length];
        random.NextBytes(bytes);
        return new Hash256(bytes);
    }

    private static List<StoredBlock> ReadReference()
    {
        var file = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "vectors", "reference-chain-2500.blocks")).AsMemory();
        var blocks = new List<StoredBlock>();
        while (!file.IsEmpty)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(file.Span);
            Assert.True(Block.TryParse(file.Slice(sizeof(int), length), out var block, out _));
            blocks.Add(Link(blocks.Count == 0 ? null : Tip(blocks[^1]), block));
            file = file[(sizeof(int) + length)..];
        }

        return blocks;
    }
}
