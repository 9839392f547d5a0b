namespace BloomCoin.Platforms.Tests;

/// <summary>Whole nodes on the system that runs the tests. The workflow runs these on Windows, macOS and Arm.</summary>
[Trait("Needs", "Time")]
public sealed class ThisSystemTests : IAsyncDisposable
{
    private readonly TrialNetwork _network = new();

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task Bloom_runs_a_network_with_the_build_of_the_clone_and_a_payment_becomes_final()
    {
        await _network.Create(Platform.Native, sealers: 1);
        await using var run = Platform.Native.Start(
            _network.Folder, Platform.Bloom, ["network", "run", "shop"], ("BLOOM_NETWORK_OFFSET", "-4000"));

        await _network.Pay(Platform.Native, (await run.Line("bloom --node")).Split(' ')[^1]);
    }

    [Fact]
    public async Task A_private_network_pays_where_the_system_has_TLS_and_is_refused_elsewhere()
    {
        await _network.Create(Platform.Native, sealers: 2, "--private");
        if (!OperatingSystem.IsLinux() && !OperatingSystem.IsWindowsVersionAtLeast(10, 0, build: 20348))
        {
            var refusal = await Platform.Native.Run(_network.Folder, Platform.Node, _network.SettingsOf(0), code: 2);
            Assert.Contains("Run this node on Linux", refusal, StringComparison.Ordinal);
            return;
        }

        await using var first = await _network.Start(Platform.Native, 0);
        await using var second = await _network.Start(Platform.Native, 1);
        await _network.Pay(Platform.Native, _network.AddressOf(1));
    }
}
