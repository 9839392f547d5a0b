using System.Reflection;
using BloomCoin.Abstractions;

namespace BloomCoin.Gateway.Tests.Scripted;

/// <summary>A grain factory for sessions without a silo. It returns the scripted grains.</summary>
public class ScriptedGrains : DispatchProxy
{
    private IMempoolGrain? _mempool;
    private IChainGrain? _chain;
    private ScriptedPhases? _phases;
    private ScriptedPeers? _peers;
    private ScriptedReputation? _reputation;
    private ScriptedAddressBook? _book;
    private ScriptedFinality? _finality;

    internal static IGrainFactory With(
        IMempoolGrain mempool, IChainGrain chain, ScriptedPhases phases, ScriptedPeers peers, ScriptedReputation reputation,
        ScriptedAddressBook book,
        ScriptedFinality finality)
    {
        var grains = Create<IGrainFactory, ScriptedGrains>();
        var scripted = (ScriptedGrains)grains;
        (scripted._mempool, scripted._chain, scripted._phases, scripted._peers) = (mempool, chain, phases, peers);
        (scripted._reputation, scripted._book, scripted._finality) = (reputation, book, finality);
        return grains;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => (targetMethod?.GetGenericArguments()[0], args?[0]) switch
    {
        ({ } type, _) when type == typeof(IMempoolGrain) => _mempool,
        ({ } type, _) when type == typeof(IChainGrain) || type == typeof(ISyncGrain) || type == typeof(IChainSegmentGrain) => _chain,
        ({ } type, _) when type == typeof(IPhaseMergeGrain) => _phases,
        ({ } type, long height) when type == typeof(IPhaseHeightGrain) => _phases!.Height((int)height),
        ({ } type, string key) when type == typeof(IPeerGrain) => _peers!.Peer(key),
        ({ } type, _) when type == typeof(IReputationGrain) => _reputation,
        ({ } type, _) when type == typeof(IAddressBookGrain) => _book,
        ({ } type, _) when type == typeof(IFinalityGrain) || type == typeof(IAmendmentGrain) => _finality,
        _ => throw new NotSupportedException(targetMethod?.Name),
    };
}
