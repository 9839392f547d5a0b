using System.Reflection;
using BloomCoin.Abstractions;

namespace BloomCoin.Architecture.Tests;

/// <summary>
/// Silos of two versions exchange messages during an upgrade, so every type and method has an alias that stays the same when its name in the source changes.
/// </summary>
public sealed class AliasTests
{
    private const string NeedsAlias = "What silos send each other has an alias, which survives a new name.";
    private const string AddAlias = "Give the type an [Alias] that ends in .v1.";
    private const string ChangeNewer = "Change the alias of the newer one. A released alias never changes.";

    private static readonly Type[] Types = [.. typeof(IChainGrain).Assembly.GetTypes().Where(type => type.Namespace?.StartsWith("BloomCoin", StringComparison.Ordinal) == true)];

    private static readonly Type[] Interfaces = [.. Types.Where(type => type.IsInterface && typeof(IAddressable).IsAssignableFrom(type))];

    private static readonly Type[] Serialized = [.. Types.Where(type => type.GetCustomAttribute<GenerateSerializerAttribute>() is not null)];

    [Fact]
    public void Every_grain_interface_has_an_alias()
    {
        Assert.NotEmpty(Interfaces);
        Rule.Check(NeedsAlias, AddAlias, Interfaces.Where(type => AliasOf(type) is null));
    }

    [Fact]
    public void Every_method_of_a_grain_interface_has_an_alias_that_no_other_has() => Assert.All(Interfaces, type =>
    {
        var methods = type.GetMethods(BindingFlags.Instance | BindingFlags.Public | BindingFlags.DeclaredOnly);
        Rule.Check(NeedsAlias, "Add an [Alias] to the method.", methods.Where(method => AliasOf(method) is null));
        Rule.Check($"No two methods of {type.Name} share an alias.", ChangeNewer, Rule.Repeated(methods.Select(AliasOf)));
    });

    [Fact]
    public void Every_serialized_type_has_an_alias()
    {
        Assert.NotEmpty(Serialized);
        Rule.Check(NeedsAlias, AddAlias, Serialized.Where(type => AliasOf(type) is null));
    }

    [Fact]
    public void No_two_types_share_an_alias() =>
        Rule.Check("No two types share an alias.", ChangeNewer, Rule.Repeated(Interfaces.Concat(Serialized).Select(AliasOf)));

    [Fact]
    public void An_alias_of_a_type_ends_in_its_version() => Rule.Check(
        "The alias of a type ends in its version.", AddAlias,
        Interfaces.Concat(Serialized).Where(type => AliasOf(type)?.Split('.') is not [_, .., ['v', _, ..] version]
            || !version[1..].All(char.IsAsciiDigit)));

    // Orleans addresses a grain service by the hash of its interface's full name and ignores the alias.
    [Fact]
    public void The_grain_service_keeps_the_full_name_that_earlier_versions_know() => Assert.Equal(
        "BloomCoin.Abstractions.Gateways.IGatewayService",
        Assert.Single(Interfaces, type => typeof(Orleans.Services.IGrainService).IsAssignableFrom(type)).FullName);

    private static string? AliasOf(MemberInfo member) => member.GetCustomAttribute<AliasAttribute>(inherit: false)?.Alias;
}
