using System.ComponentModel;
using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Phases;
using BloomCoin.Wallet;

namespace BloomCoin.Client.Tests.Packages;

/// <summary>What an editor offers to an application. Make a type of the node internal, or else mark it with EditorBrowsable.</summary>
public sealed class OfferedTypesTests
{
    private static readonly Type[] OneOfEachPackage =
    [
        typeof(IBloomClient), typeof(BloomWallet), typeof(IChainGrain), typeof(Payee), typeof(Hash256), typeof(ApiRecord),
        typeof(Oscillators),
    ];

    [Fact]
    public void The_packages_offer_at_most_250_types()
    {
        var offered = OneOfEachPackage.SelectMany(type => type.Assembly.ExportedTypes)
            .Where(type => !type.IsNested && type.Namespace!.StartsWith("BloomCoin", StringComparison.Ordinal) && IsOffered(type));
        Assert.InRange(offered.Count(), OneOfEachPackage.Length, 250);
    }

    [Fact]
    public void Each_offered_method_of_the_client_returns_offered_types()
    {
        var hidden =
            from part in typeof(IBloomClient).GetProperties()
            from method in part.PropertyType.GetMethods()
            where IsOffered(method)
            from result in method.ReturnType.GenericTypeArguments
            where !IsOffered(result.GetElementType() ?? result)
            select $"{part.Name}.{method.Name}";
        Assert.Empty(hidden);
    }

    private static bool IsOffered(MemberInfo member) =>
        member.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State != EditorBrowsableState.Never;
}
