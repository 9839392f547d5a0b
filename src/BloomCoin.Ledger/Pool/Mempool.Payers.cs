using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Pool;

// Answers what a payer asks before it signs.
internal sealed partial class Mempool
{
    /// <summary>How long a look-up waits until the pool has followed a new block. That usually takes milliseconds.</summary>
    public static readonly TimeSpan FollowTimeout = TimeSpan.FromSeconds(1);

    public async Task<PendingFunds> GetFunds(Hash256 address, OutPoint[] outputs)
    {
        CheckCount(outputs);
        await _loaded.Task;
        return FundsOf(address, outputs);
    }

    /// <summary>Returns the pending transactions that claim these names for a payer.</summary>
    public async Task<FoundClaim[]> FindClaims(Hash256 payer, UInt128[] names)
    {
        await _loaded.Task;
        return ClaimsOf(payer, names);
    }

    /// <summary>Returns the funds and the claims of payers from one state of the pool; null for a payer with many pending coins.</summary>
    /// <param name="height">The height of the store's tip. A pool that has not reached it follows first.</param>
    /// <param name="questions">The payers.</param>
    public async Task<PendingPayer?[]> LookUp(int height, PayerQuestion[] questions)
    {
        await _loaded.Task;
        if (_poolTip is null || _poolTip.Height < height)
        {
            await InBackground(async () => (await CatchUp()).Height >= height || (await CatchUp(readsStore: true)).Height >= height)
                .WaitAsync(FollowTimeout, _time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        return Array.ConvertAll(questions, one =>
        {
            var funds = one.NeedsOnlyClaims ? new PendingFunds(_poolTip?.Hash, [], [], 0) : FundsOf(one.Payer, one.Outputs);
            return funds.Available.Length <= PayerQuestion.MaxCoins ? new PendingPayer(funds, ClaimsOf(one.Payer, one.Names)) : null;
        });
    }

    public async Task<bool[]> FindSpent(OutPoint[] outputs)
    {
        CheckCount(outputs);
        await _loaded.Task;
        return AreSpent(outputs);
    }

    private static void CheckCount(OutPoint[] outputs)
    {
        if (outputs.Length > MaxBatch)
            throw new ArgumentException($"{outputs.Length} outputs were requested; the limit is {MaxBatch}", nameof(outputs));
    }

    private bool[] AreSpent(OutPoint[] outputs) => Array.ConvertAll(outputs, output => _pool.FindSpender(output) is not null);

    private PendingFunds FundsOf(Hash256 address, OutPoint[] outputs)
    {
        var (unspent, waiting) = _pool.FindUnspent(address);
        AvailableOutput[] available = [.. unspent.Select(one => new AvailableOutput(one.Output, one.Amount, IsPending: true))];
        return new PendingFunds(_poolTip?.Hash, AreSpent(outputs), available, waiting)
        {
            Signers = _pool.FindChanger(address) is { } changer ? SignerRecord.Read(changer.Transaction) : null,
        };
    }

    private FoundClaim[] ClaimsOf(Hash256 payer, UInt128[] names) =>
    [
        .. names.Select(name => _pool.FindClaimant(new PayerClaim(payer, name))).OfType<PooledTransaction>().Select(held =>
            new FoundClaim(held.Claim!.Name, Mark.Of(held.Transaction)!.Value.Digest, held.Id) { Fee = held.Fee }),
    ];
}
