using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Gateway;
using BloomCoin.Grains;

namespace BloomCoin.Architecture.Tests;

/// <summary>What every method of a grain or grain service must declare.</summary>
public sealed class GrainMethodTests
{
    private static readonly Type[] Addressable =
    [
        .. new[] { typeof(IChainGrain), typeof(GrainsServices), typeof(GatewayOptions) }.SelectMany(type => type.Assembly.GetTypes())
            .Where(type => type.IsAssignableTo(typeof(IAddressable)) && !type.IsAssignableTo(typeof(GrainReference))),
    ];

    private static readonly MethodInfo[] Methods =
        [.. Addressable.Where(type => type.IsInterface).SelectMany(type => type.GetMethods()).Where(method => !method.IsStatic)];

    [Fact]
    public void Every_method_has_a_right_or_is_for_silos_only()
    {
        Assert.NotEmpty(Methods);
        Assert.All(Methods, method => Assert.True(
            method.IsDefined(typeof(NeedsAttribute))
                != (method.IsDefined(typeof(SilosOnlyAttribute)) || method.DeclaringType!.IsDefined(typeof(SilosOnlyAttribute))),
            $"{method.DeclaringType}.{method.Name} needs either [Needs] or [SilosOnly]"));
    }

    [Fact]
    public void The_right_to_read_allows_only_queries() => Assert.All(
        Methods.Where(method => method.GetCustomAttribute<NeedsAttribute>()?.Right == Right.Read),
        method => Assert.Matches("^(Get|Find|List|Read|Describe|Is[A-Z]|Trusts)", method.Name));
}
