using System.Reflection;

namespace BloomCoin.Client.Connection;

/// <summary>Names the remedy if an application has raised only some of Orleans' packages.</summary>
/// <remarks>
/// Orleans' packages for TLS and for ADO.NET bring Orleans.Runtime, whose types every client loads. Those types implement interfaces of
/// Orleans.Core, and even a patch of Orleans can add a method to these. NuGet gives no warning.
/// </remarks>
internal static class OrleansVersions
{
    public static void Check() => Check(typeof(IClusterClient).Assembly, typeof(Silo).Assembly);

    /// <exception cref="InvalidOperationException">The versions differ, and the types of the runtime cannot be loaded.</exception>
    internal static void Check(Assembly core, Assembly runtime)
    {
        if (VersionOf(core) == VersionOf(runtime)) return;
        try
        {
            runtime.GetTypes();
        }
        catch (ReflectionTypeLoadException mismatch)
        {
            throw new InvalidOperationException(
                $"Orleans.Core {VersionOf(core)} does not work with Orleans.Runtime {VersionOf(runtime)}. Give both one version: "
                + $"dotnet add package Microsoft.Orleans.Runtime --version {VersionOf(core)}",
                mismatch);
        }
    }

    private static string? VersionOf(Assembly assembly) =>
        assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split([". ", "+"], StringSplitOptions.None)[0];
}
