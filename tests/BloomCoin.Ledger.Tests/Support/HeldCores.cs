using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Blocks;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>Cores whose next work can be held up.</summary>
internal sealed class HeldCores : Cores
{
    private Task? _next, _nextSignatures;

    /// <summary>Whether the verification that <see cref="HoldNextSignatures"/> holds up has begun.</summary>
    public bool HaveSignaturesBegun => Volatile.Read(ref _nextSignatures) is null;

    /// <summary>Held work counts as long, whatever its length is.</summary>
    protected override int ShortLength => Volatile.Read(ref _next) is null ? base.ShortLength : 0;

    public void HoldNext(Task until) => _next = until;

    public void HoldNextSignatures(Task until) => _nextSignatures = until;

    public override async Task<T> Run<T>(Func<T> work)
    {
        await (Interlocked.Exchange(ref _next, null) ?? Task.CompletedTask);
        return await base.Run(work);
    }

    public override async Task<int> FindInvalid(IReadOnlyList<InputSignature> signatures)
    {
        await (Interlocked.Exchange(ref _nextSignatures, null) ?? Task.CompletedTask);
        return await base.FindInvalid(signatures);
    }
}
