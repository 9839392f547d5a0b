namespace BloomCoin.Wallet.Tests;

/// <summary>A journal that ends with the process.</summary>
internal sealed class MemoryJournal : IPaymentJournal
{
    private readonly Dictionary<string, IReadOnlyList<string>> _entries = [];

    public Task<IReadOnlyList<string>> Read(string id, CancellationToken cancellation)
    {
        lock (_entries) return Task.FromResult(_entries.GetValueOrDefault(id, []));
    }

    public Task<bool> TryAppend(string id, int number, string entry, CancellationToken cancellation)
    {
        lock (_entries)
        {
            var entries = _entries.GetValueOrDefault(id, []);
            if (entries.Count == number) _entries[id] = [.. entries, entry];
            return Task.FromResult(entries.Count == number);
        }
    }
}
