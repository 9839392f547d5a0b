using System.Data.Common;
using BloomCoin.Chain;
using BloomCoin.Ledger.Pool;

namespace BloomCoin.Ledger.Tests.Storage.Chain;

/// <summary>
/// The tests that every implementation of the stores must pass. Each implementation has a class that inherits them; each test gets an empty
/// store.
/// </summary>
public abstract partial class ChainStoreRules : IAsyncLifetime
{
    private ChainStorage _storage = null!;

    protected IChainStore Store => _storage.Chain;

    protected ICoinStore Coins => _storage.Coins;

    protected IMempoolStore Mempool => _storage.Mempool;

    protected IReputationStore Reputation => _storage.Reputation;

    protected IAddressStore Addresses => _storage.Addresses;

    protected IWriterStore Writers => _storage.Writers;

    /// <summary>Creates an empty database for the next <see cref="Open"/>.</summary>
    protected abstract Task CreateEmpty();

    protected abstract Task<ChainStorage> Open();

    /// <summary>Opens the same database with separate connections, like another process.</summary>
    protected abstract (IChainStore Store, IAsyncDisposable Connections) OpenBeside();

    /// <summary>Runs a statement on the database without the store.</summary>
    protected async Task Execute(string sql)
    {
        var (_, connections) = OpenBeside();
        await using var _ = connections;
        await using var command = ((DbDataSource)connections).CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }

    public async ValueTask InitializeAsync()
    {
        await CreateEmpty();
        _storage = await Open();
    }

    public virtual async ValueTask DisposeAsync()
    {
        await _storage.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected async Task Reopen()
    {
        await _storage.DisposeAsync();
        _storage = await Open();
    }

    /// <summary>Appends blocks to an empty store, 500 at a time.</summary>
    private protected async Task Fill(IReadOnlyList<StoredBlock> blocks)
    {
        ChainTip? tip = null;
        foreach (var batch in blocks.Chunk(500))
        {
            Assert.True(await Store.Append(tip, batch));
            tip = TestChain.Tip(batch[^1]);
        }
    }
}
