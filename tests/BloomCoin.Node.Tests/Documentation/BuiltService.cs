using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>The service of docs/accounts.md, built from the packages.</summary>
public sealed class BuiltService : IAsyncLifetime
{
    private static readonly string[] Libraries = ["Api", "Chain", "Phases", "Keys", "Wallet", "Abstractions", "Client"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-service-");
    private readonly byte[] _secret = RandomNumberGenerator.GetBytes(32);

    /// <summary>The statements that create the service's tables.</summary>
    public static string Tables => File.ReadAllText(RepositoryFile.Path("docs", "samples", "service", "tables.sql"));

    /// <summary>Repeats the service's rule, which must never change.</summary>
    public PrivateKey KeyOf(string account) =>
        PrivateKey.FromSeed(HKDF.DeriveKey(HashAlgorithmName.SHA256, _secret, 32, info: Encoding.UTF8.GetBytes($"account {account}")));

    public Hash256 AddressOf(string account)
    {
        using var key = KeyOf(account);
        return key.Address;
    }

    public ChildProcess Start(params string[] arguments) =>
        ChildProcess.StartCommand("service", ["dotnet", "out/service.dll", "--Secret=accounts.secret", .. arguments], _folder.FullName);

    public ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    /// <summary>Takes the other packages from the cache of this repository's restore, so that nothing is downloaded.</summary>
    public async ValueTask InitializeAsync()
    {
        var configuration = GetType().Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        var projects = Libraries.Select(name => RepositoryFile.Path("src", $"BloomCoin.{name}", $"BloomCoin.{name}.csproj"));
        await File.WriteAllTextAsync(
            $"{_folder}/libraries.slnx", $"<Solution>{string.Concat(projects.Select(path => $"<Project Path=\"{path}\" />"))}</Solution>");
        await DotNet(
            "pack", "libraries.slnx", "-c", configuration, "--no-build", "-o", "packages", $"-p:NuspecOutputPath={_folder}/specifications/",
            "-m:1", "--disable-build-servers");

        await File.WriteAllTextAsync($"{_folder}/accounts.secret", $"{Convert.ToHexString(_secret)}\n");
        var cache = (await DotNet("nuget", "locals", "global-packages", "--list")).Split(':', 2)[1].Trim();
        var project = ConsoleProject.With("""<PackageReference Include="BloomCoin.Client" Version="*" />""");
        var source = _folder.CreateSubdirectory("service");
        await File.WriteAllTextAsync($"{source}/service.csproj", project.Replace("NET.Sdk", "NET.Sdk.Web", StringComparison.Ordinal));
        foreach (var file in Directory.GetFiles(RepositoryFile.Path("docs", "samples", "service"), "*.cs"))
            File.Copy(file, $"{source}/{Path.GetFileName(file)}");
        await DotNet(
            "build", "service", "-o", "out", "--source", $"{_folder}/packages", "--packages", $"{_folder}/restored",
            $"-p:RestoreFallbackFolders={cache}", "-p:UseAppHost=false", "-p:RunAnalyzers=false", "--disable-build-servers");
    }

    private async Task<string> DotNet(params string[] arguments)
    {
        await using var command = ChildProcess.StartCommand("dotnet", ["dotnet", .. arguments], _folder.FullName);
        var (code, lines) = await command.ExitAndLines();
        Assert.True(code == 0, lines);
        return lines;
    }
}
