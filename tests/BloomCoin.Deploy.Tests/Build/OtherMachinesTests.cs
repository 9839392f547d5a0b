using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Deploy.Tests.Build;

/// <summary>Builds a copy of some projects as on machines that have advisories, no audit source, or a later SDK.</summary>
[Trait("Part", "Shipping")]
public sealed class OtherMachinesTests : IDisposable
{
    /// <summary>The strictest build: locked packages, and warnings as errors.</summary>
    private const string InCi = "-p:CI=true";

    private static readonly string[] Projects = ["Phases", "Chain", "Keys", "Api", "Wallet", "Cli"];

    private readonly RepositoryCopy _copy = new();

    public OtherMachinesTests()
    {
        string[] rootFiles = ["global.json", "Directory.Build.props", "Directory.Packages.props", "BannedSymbols.txt", ".editorconfig"];
        string[] folders = ["src", "src/BloomCoin.Phases/Kernels", "src/BloomCoin.Phases/Kuramoto"];   // Phases is built, the others are restored
        var files = Projects.Select(name => $"src/BloomCoin.{name}").Concat(folders)
            .SelectMany(folder => Directory.GetFiles(RepositoryFile.Path(folder)))
            .Select(file => Path.GetRelativePath(RepositoryFile.Path(), file));
        foreach (var file in files.Concat(rootFiles)) _copy.Write(file, File.ReadAllText(RepositoryFile.Path(file)));
        _copy.Write("all.slnx", """<Solution><Project Path="src/BloomCoin.Phases/BloomCoin.Phases.csproj" /></Solution>""");
    }

    public void Dispose() => _copy.Dispose();

    [Fact]
    public async Task An_advisory_stops_only_the_audit()
    {
        using var source = new AuditSource("Meziantou.Analyzer");
        UseAuditSource(source.Address);
        await Expect(0, "warning NU1904", "build", "all.slnx", InCi);
        await Expect(1, "error NU1904", "restore", "all.slnx", "--force", "-p:FailOnAudit=true");
    }

    [Fact]
    public async Task An_audit_source_that_is_down_stops_only_the_audit()
    {
        using var closed = new ClosedPort();
        UseAuditSource($"{closed}");
        await Expect(0, "warning NU1900", "build", "all.slnx", InCi);
        await Expect(1, "error NU1900", "restore", "all.slnx", "--force", "-p:FailOnAudit=true");
    }

    [Theory, InlineData(InCi), InlineData("-p:CI=false")]
    public async Task A_later_patch_of_the_SDK_fits_the_lock_files(string mode)
    {
        _copy.Write("later.targets", """
            <Project><ItemGroup><KnownILLinkPack Update="@(KnownILLinkPack)" ILLinkPackVersion="10.0.99" /></ItemGroup></Project>
            """);
        await Expect(0, "Restored", "restore", "src/BloomCoin.Cli", mode, $"-p:CustomAfterMicrosoftCommonTargets={_copy.Path("later.targets")}");
        Assert.All(Projects.Select(name => $"src/BloomCoin.{name}/packages.lock.json"), file =>
            Assert.Equal(File.ReadAllText(RepositoryFile.Path(file)), File.ReadAllText(_copy.Path(file))));
    }

    [Fact]
    public async Task A_new_warning_stops_only_the_checked_build_which_also_sees_what_was_built_before()
    {
        _copy.Write("src/BloomCoin.Phases/Warned.cs", """
            #warning as from a later compiler
            internal static class Warned { public static DateTime Now => DateTime.UtcNow; }
            """);
        await Expect(0, "warning CS1030", "build", "all.slnx", "-p:CI=false");
        _copy.Replace("src/BloomCoin.Phases/Warned.cs", "#warning", "//");
        await Expect(0, "0 Warning(s)", "build", "all.slnx", "-p:CI=false");
        await Expect(1, "error RS0030", "build", "all.slnx", InCi);
    }

    private void UseAuditSource(string address) => _copy.Write("nuget.config", $"""
        <configuration>
          <auditSources><clear /><add key="audit" value="http://{address}/index.json" allowInsecureConnections="true" /></auditSources>
        </configuration>
        """);

    private async Task Expect(int code, string text, params string[] arguments)
    {
        await using var dotnet = ChildProcess.StartCommand(
            "dotnet", ["dotnet", .. arguments, "--tl:off", "-nodeReuse:false"], _copy.Root,
            [("NUGET_HTTP_CACHE_PATH", _copy.Path("cache")), ("DOTNET_CLI_UI_LANGUAGE", "en"), ("NUGET_ENHANCED_MAX_NETWORK_TRY_COUNT", "1")]);
        Assert.True(await dotnet.Exit(within: TimeSpan.FromMinutes(5)) == code && dotnet.Says(text), dotnet.Everything);
    }
}
