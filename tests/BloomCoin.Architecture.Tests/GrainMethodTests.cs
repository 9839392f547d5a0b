using System.Reflection;
using System.Text.RegularExpressions;
using BloomCoin.Abstractions;
using BloomCoin.Gateway;
using BloomCoin.Grains;

namespace BloomCoin.Architecture.Tests;

/// <summary>What every method of a grain or grain service must declare.</summary>
public sealed partial class GrainMethodTests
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
        Rule.Check(
            "Each grain method says who may call it.", "Give it either [Needs] or [SilosOnly].",
            from method in Methods
            let isForSilos = method.IsDefined(typeof(SilosOnlyAttribute)) || method.DeclaringType!.IsDefined(typeof(SilosOnlyAttribute))
            where method.IsDefined(typeof(NeedsAttribute)) == isForSilos
            select $"{method.DeclaringType}.{method.Name}");
    }

    [Fact]
    public void The_right_to_read_allows_only_queries() => Rule.Check(
        "A method with Right.Read changes nothing, and its name shows that.",
        "Begin the name of a query with Get, Find, List, Read, Describe or Is. Give any other method a higher right.",
        from method in Methods
        where method.GetCustomAttribute<NeedsAttribute>()?.Right == Right.Read && !Query().IsMatch(method.Name)
        select $"{method.DeclaringType}.{method.Name}");

    [GeneratedRegex("^(Get|Find|List|Read|Describe|Is[A-Z]|Trusts)", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Query();
}
