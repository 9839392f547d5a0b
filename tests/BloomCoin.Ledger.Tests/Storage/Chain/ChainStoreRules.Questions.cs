using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

public abstract partial class ChainStoreRules
{
    /// <summary>Counts what the database reads for a question: rows and index entries, or steps of SQLite's program, of which each row needs several.</summary>
    protected abstract Task<long> CountRead(Func<ICoinStore, Task> question);

    [Fact, Trait("Needs", "Time")]
    public async Task No_question_about_an_address_reads_more_than_its_answer()
    {
        const int Blocks = 20, Outputs = 1000, Limit = 1000;
        var chain = TestChain.New(1);
        var owner = new Hash256(Enumerable.Repeat((byte)7, Hash256.Length).ToArray());
        chain.Add(TestChain.Pay(chain[^1], owner));
        for (var block = 0; block < Blocks; block++)
        {
            var outputs = Enumerable.Range(1, Outputs).Select(amount => new TransactionOutput((ulong)amount, owner)).ToList();
            chain.Add(TestChain.Pay(chain[^1], owner, Transaction.Create([new(new OutPoint(chain[^1].Block.Transactions[0].Id, 0), default)], outputs)));
        }

        chain.Add(TestChain.Pay(chain[^1], chain[1].Hash));
        await Fill(chain);
        Assert.Equal((Blocks * Outputs) + 1, (await Coins.ReadBalance(owner)).Outputs);
        var questions = new Dictionary<string, Func<ICoinStore, Task>>(StringComparer.Ordinal)
        {
            ["balance"] = coins => coins.ReadBalance(owner),
            ["history"] = coins => coins.ReadHistory(owner, null, 10),
            ["unspent"] = coins => coins.ReadUnspent(owner, null, 10),
            ["unspent, a later page"] = coins => coins.ReadUnspent(owner, new OutPoint(chain[5].Block.Transactions[1].Id, 995), 10),
            ["largest"] = coins => coins.ReadLargest(owner, null, 10),
            ["supply"] = coins => coins.ReadSupply(),
        };
        foreach (var (name, question) in questions)
        {
            var read = await CountRead(question);
            Assert.True(read is > 0 and < Limit, $"{name} reads {read}");
        }

        await WriteAsOlder(above: -1);   // proves that the count can fail
        Assert.True(await CountRead(questions["balance"]) > Limit);
    }
}
