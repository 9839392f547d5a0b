namespace BloomCoin.AppHost.Tests;

internal static class BuiltProgram
{
    /// <summary>Returns the path of a program under src, as it was built together with these tests.</summary>
    public static string Of(string project, string assembly)
    {
        var own = new DirectoryInfo(AppContext.BaseDirectory);
        return RepositoryFile.Path("src", $"BloomCoin.{project}", "bin", own.Parent!.Name, own.Name, $"{assembly}.dll");
    }
}
