using Xunit;

namespace BloomCoin.Testing;

/// <summary>Checks the trait Needs, from which <c>./dev test</c> knows what to install and which tests need only the SDK.</summary>
public static class Needs
{
    /// <summary>Fails a test that uses a tool without saying so, even if the tool is there. Does nothing outside a test.</summary>
    /// <param name="tool">The value of the trait, such as PostgreSQL.</param>
    public static void RequireTrait(string tool)
    {
        var traits = TestContext.Current.Test?.Traits ?? TestContext.Current.TestClass?.Traits;
        if (traits is not null && traits.GetValueOrDefault("Needs")?.Contains(tool, StringComparer.Ordinal) != true)
            throw new InvalidOperationException($"this test uses {tool}, so it needs [Trait(\"Needs\", \"{tool}\")]");
    }
}
