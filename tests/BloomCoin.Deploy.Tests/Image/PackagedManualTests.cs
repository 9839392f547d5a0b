using System.Text.RegularExpressions;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Deploy.Tests.Image;

/// <summary>The manual in the Debian package and the archive.</summary>
[Trait("Needs", "Time"), Trait("Part", "Shipping")]
public sealed partial class PackagedManualTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-manual-");

    [GeneratedRegex(@"\]\((?<path>[^):#]+)[#)]", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Link { get; }

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact, NeedsLinux("dpkg-deb")]
    public async Task Every_link_leads_to_a_file_of_the_package()
    {
        if (!File.Exists("/usr/bin/dpkg-deb")) Assert.Skip(MissingTool.SkipReason("dpkg-deb is not installed"));
        const string Script = """
            mkdir programs && touch programs/{BloomCoin.Node,bloom,createdump}
            BLOOM_PACKAGE_LEVEL=1 "$0" programs x64 . && tar --extract --file bloomcoin-*.tar.gz
            """;
        await using var build = ChildProcess.StartCommand(
            "build", ["bash", "-c", Script, RepositoryFile.Path("deploy", "package", "build")], _folder.FullName);
        Assert.True(await build.Exit() == 0, build.Everything);

        var targets = _folder.GetFiles("*.md", SearchOption.AllDirectories).SelectMany(page => Link.Matches(File.ReadAllText(page.FullName))
            .Select(link => Path.Combine(page.DirectoryName!, link.Groups["path"].Value))).ToList();
        Assert.NotEmpty(targets);
        Assert.All(targets, target => Assert.True(Path.Exists(target), target));
    }
}
