using BloomCoin.Node.Tests.Slowness;
using Xunit.MicrosoftTestingPlatform;
using Xunit.Runner.InProc.SystemConsole;

namespace BloomCoin.Node.Tests;

/// <summary>Runs the tests, or the child process whose thread pool one of them changes.</summary>
internal static class Program
{
    public static Task<int> Main(string[] args) => args switch
    {
        [ThreadPoolWidthTests.Argument] => Task.FromResult(ThreadPoolWidthTests.BlockWorkers()),
        _ when args.Any(arg => arg is "--server" or "--internal-msbuild-node") =>
            TestPlatformTestFramework.RunAsync(args, SelfRegisteredExtensions.AddSelfRegisteredExtensions),
        _ => ConsoleRunner.Run(args),
    };
}
