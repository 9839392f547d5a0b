using System.Data.Common;
using BloomCoin.Ledger.Storage;

namespace BloomCoin.Ledger.Restore;

/// <summary>Tells the operator, in lines of text, what the first start on a restored store will drop or refuse. Changes nothing.</summary>
public static class RestorePreview
{
    public static Task<IReadOnlyList<string>> Read(ChainStorage storage, CancellationToken cancellation) =>
        storage.DataDirectory is { } folder ? Read(folder, cancellation) : Describe(RestoredSchema.Preview(storage.Orleans, cancellation));

    public static Task<IReadOnlyList<string>> Read(string folder, CancellationToken cancellation) =>
        Describe(RestoredFile.Preview(folder, cancellation));

    /// <summary>A failure must not keep a store from being marked, because its sealer would then not wait.</summary>
    private static async Task<IReadOnlyList<string>> Describe(Task<IReadOnlyList<string>> preview)
    {
        try
        {
            return await preview;
        }
        catch (Exception failure) when (failure is DbException or StorageException or IOException or InvalidOperationException)
        {
            return [$"the next start may refuse the database: {failure.Message.ReplaceLineEndings(" ")}"];
        }
    }
}
