using System.Reflection;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>A store that can be replaced under its user.</summary>
public class ReplaceableStore : DispatchProxy
{
    public object? Target { get; set; }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(Target, args);
}
