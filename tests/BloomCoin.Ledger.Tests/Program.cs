using BloomCoin.Ledger.Tests.Storage.Crash;
using BloomCoin.Ledger.Tests.Storage.Opening;
using Xunit.MicrosoftTestingPlatform;
using Xunit.Runner.InProc.SystemConsole;

namespace BloomCoin.Ledger.Tests;

/// <summary>Runs the tests, or one of the child processes that they start.</summary>
internal static class Program
{
    public static Task<int> Main(string[] args) => args switch
    {
        [CrashingWriter.Argument, var provider, var location] => CrashingWriter.Run(provider, location),
        [OpeningProcess.Argument, var provider, var location] => OpeningProcess.Run(provider, location),
        _ when args.Any(arg => arg is "--server" or "--internal-msbuild-node") =>
            TestPlatformTestFramework.RunAsync(args, SelfRegisteredExtensions.AddSelfRegisteredExtensions),
        _ => ConsoleRunner.Run(args),
    };
}
