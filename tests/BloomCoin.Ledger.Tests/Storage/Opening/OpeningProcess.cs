using BloomCoin.Ledger.Tests.Storage.Crash;

namespace BloomCoin.Ledger.Tests.Storage.Opening;

/// <summary>A child process that opens the storage, prints the result and exits.</summary>
internal static class OpeningProcess
{
    public const string Argument = "opening-process";

    public static async Task<int> Run(string provider, string location)
    {
        try
        {
            await using var storage = await CrashingWriter.Open(provider, location);
            Console.WriteLine("open");
            return 0;
        }
        catch (StorageException e)
        {
            Console.WriteLine(e.Message);
            return 1;
        }
    }
}
