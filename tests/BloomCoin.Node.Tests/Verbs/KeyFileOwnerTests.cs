using BloomCoin.Keys;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary>Which key files <c>bloom</c> accepts when it runs as another user than root, as in a container.</summary>
[Trait("Needs", "Root")]
public sealed class KeyFileOwnerTests : IDisposable
{
    private const string User = "1654";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-owner-");

    public void Dispose() => _folder.Delete(recursive: true);

    /// <summary>Kubernetes gives the files of a Secret to root and to the group of the pod, with mode 440, whatever mode the manifest asks for.</summary>
    [Theory]
    [InlineData("0:" + User, "440", true)]
    [InlineData(User + ":" + User, "400", true)]
    [InlineData(User + ":" + User, "440", false)]
    [InlineData("0:" + User, "460", false)]
    [InlineData("0:" + User, "444", false)]
    public async Task Only_root_may_let_a_group_read_a_key(string owner, string mode, bool isAccepted)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "running a program as another user requires root on Linux");
        var file = Path.Combine(_folder.FullName, "sealer.key");
        using (var key = PrivateKey.Generate()) KeyFile.Create(file, key);
        await Command("chown", owner, file);
        await Command("chmod", mode, file);
        await Command("chmod", "755", _folder.FullName);

        // The clone may be in a home folder that other users cannot enter.
        await Command("cp", "--recursive", "--no-preserve=mode", Path.Combine(AppContext.BaseDirectory, "cli"), _folder.FullName);
        await Command("chmod", "--recursive", "a+rX", Path.Combine(_folder.FullName, "cli"));

        using var nobody = new ClosedPort();
        await using var pay = ChildProcess.Start(
            Path.Combine(_folder.FullName, "cli", "bloom"),
            ["--node", $"{nobody}", "pay", file, "712c8d5Eac95A29dCFf0c000690d37bA7457f2e71b5e9f496a15131de618292b", "1"],
            under: ["setpriv", $"--reuid={User}", $"--regid={User}", "--clear-groups"]);

        // With an accepted key, the command fails later, when it connects.
        var (_, lines) = await pay.ExitAndLines();
        Assert.Contains(isAccepted ? $"{nobody}" : "others may read or write it", lines, StringComparison.Ordinal);
    }

    [Fact]   // after chmod 600 the service could not read its key
    public async Task Root_may_use_the_key_of_a_service_and_is_not_advised_to_take_it_away()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "giving a file to a group requires root on Linux");
        var file = Path.Combine(_folder.FullName, "sealer.key");
        using (var key = PrivateKey.Generate()) KeyFile.Create(file, key);
        await Command("chown", "0:" + User, file);
        await Command("chmod", "644", file);
        Assert.EndsWith($"chmod 640 {file}", KeyFile.Read(file).Fault, StringComparison.Ordinal);

        await Command("chmod", "640", file);
        using var read = KeyFile.Read(file).Key;
        Assert.NotNull(read);
    }

    private static async Task Command(params string[] command)
    {
        await using var process = ChildProcess.StartCommand(command[0], command);
        Assert.Equal(0, await process.Exit());
    }
}
