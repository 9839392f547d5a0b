using BloomCoin.Abstractions;

namespace BloomCoin.Ledger.Sealing;

/// <summary>A miner's one open call for work, and its newest answer.</summary>
internal sealed class WorkReader(IMinerHost host)
{
    private MiningWork? _work;
    private Task<MiningWork>? _next;

    /// <summary>Completes when <see cref="Read"/> has a newer answer, or a failure.</summary>
    public Task Changed => _next ?? Task.CompletedTask;

    /// <summary>Returns the newest answer. Waits only if there is none.</summary>
    public async ValueTask<MiningWork> Read()
    {
        if (_work is not null && _next is { IsCompleted: false }) return _work;
        var answer = _next ?? host.WaitForWork(null);
        Forget();
        _work = await answer;
        _next = host.WaitForWork(_work);
        return _work;
    }

    /// <summary>Drops the newest answer, because the caller knows that it is outdated.</summary>
    public void Forget() => (_work, _next) = (null, null);
}
