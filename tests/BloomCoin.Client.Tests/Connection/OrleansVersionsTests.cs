using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.Loader;
using BloomCoin.Client.Connection;

namespace BloomCoin.Client.Tests.Connection;

public sealed class OrleansVersionsTests
{
    private static readonly Assembly Core = typeof(IClusterClient).Assembly;

    [Fact]
    public void A_runtime_that_lacks_a_method_of_the_newer_core_is_refused_with_the_remedy()
    {
        var refusal = Assert.Throws<InvalidOperationException>(() => OrleansVersions.Check(Core, OlderRuntime(typeof(IDisposable))));

        Assert.Matches(
            @"^Orleans.Core ([\d.]+) does not work with Orleans.Runtime 10.0.0\. .* Microsoft.Orleans.Runtime --version \1$", refusal.Message);
    }

    [Fact]
    public void Another_version_whose_types_load_is_accepted() =>
        Assert.Null(Record.Exception(() => OrleansVersions.Check(Core, OlderRuntime())));

    /// <summary>Returns an assembly with a class that implements no method of its interfaces.</summary>
    private static Assembly OlderRuntime(params Type[] interfaces)
    {
        var version = new CustomAttributeBuilder(typeof(AssemblyInformationalVersionAttribute).GetConstructors()[0], ["10.0.0+abc"]);
        var builder = new PersistedAssemblyBuilder(new AssemblyName("Older"), typeof(object).Assembly, [version]);
        var type = builder.DefineDynamicModule("Older").DefineType("Grain", TypeAttributes.Public, typeof(object), interfaces);
        type.CreateType();
        using var bytes = new MemoryStream();
        builder.Save(bytes);
        bytes.Position = 0;
        return new AssemblyLoadContext(name: null).LoadFromStream(bytes);
    }
}
