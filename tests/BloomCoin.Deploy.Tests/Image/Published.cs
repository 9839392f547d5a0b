using System.Runtime.InteropServices;
using BloomCoin.Testing.Processes;

[assembly: AssemblyFixture(typeof(BloomCoin.Deploy.Tests.Image.Published))]
[assembly: BloomCoin.NeedsLinux("the scripts and tools that deploy a node")]
[assembly: Trait("Needs", "Time")]   // plain ./dev test runs none of these tests

namespace BloomCoin.Deploy.Tests.Image;

/// <summary>The image's /app folder, published once for all tests by the command of the Dockerfile and from the files that it copies.</summary>
/// <remarks>Only the compilation ahead of time is left out: it takes two thirds of the time. deploy/verify-image includes it.</remarks>
public sealed class Published : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private readonly Lazy<Task<string>> _folder;
    private readonly DirectoryInfo _work = Directory.CreateTempSubdirectory("bloom-image-");

    public Published() => _folder = new(Publish);

    /// <summary>The folder that the image contains as /app. Tests must not change it.</summary>
    public Task<string> Folder => _folder.Value;

    public ValueTask DisposeAsync()
    {
        _work.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    private async Task<string> Publish()
    {
        var (source, app) = (Path.Combine(_work.FullName, "source"), Path.Combine(_work.FullName, "app"));
        Dockerfile.CopyContext(source);
        var architecture = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "amd64";
        await using var publish = ChildProcess.StartCommand("publish", ["bash", Path.Combine(source, "deploy", "publish"), "into", app, architecture, "-p:PublishReadyToRun=false"]);
        Assert.True(await publish.Exit(Limit) == 0, publish.Everything);

        Confined.MakeReadable(_work);
        return app;
    }
}
