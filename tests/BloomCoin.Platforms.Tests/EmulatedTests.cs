namespace BloomCoin.Platforms.Tests;

/// <summary>The programs on arm64 under QEMU, and on the runtime for Windows under Wine.</summary>
[Trait("Needs", "Emulators"), Trait("Needs", "Root"), NeedsLinux("QEMU and Wine")]
public sealed class EmulatedTests : IAsyncDisposable
{
    private readonly TrialNetwork _network = new();

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    [Fact]
    public async Task Sealers_on_x64_on_arm64_and_under_Wine_each_seal_blocks_and_their_payments_are_final_on_all()
    {
        Platform[] platforms = [Platform.Qemu, Platform.Wine, Platform.Native];
        await _network.Create(Platform.Native, sealers: 3, "--block-time", "2s", "--idle-time", "5s");
        await using var arm = await _network.Start(platforms[0], 0);
        await using var windows = await _network.Start(platforms[1], 1);
        await using var linux = await _network.Start(platforms[2], 2);

        // Without TLS, the sealer under Wine proves no key, so no other sealer can tell that all have answered.
        await Eventually.Passes(() => _network.Ask(2, "resume", "--yes"));
        var sealers = new HashSet<string>(StringComparer.Ordinal);
        await Eventually.Passes(async () =>
        {
            sealers.UnionWith((await _network.ReadFinalBlocks(2)).Where(block => block.Height > 0).Select(block => block.Sealer!));
            Assert.Equal(platforms.Length, sealers.Count);
        });

        // The sealer on arm64 proves its key inside TLS, which Wine lacks.
        await Eventually.Passes(async () =>
            Assert.Equal([false, true], (await _network.ReadPeers(2)).Select(peer => peer.Key is not null).Distinct().Order()));

        foreach (var (payer, platform) in platforms.Index())
        {
            var txid = await _network.Pay(platform, _network.AddressOf(payer));
            foreach (var node in Enumerable.Range(0, platforms.Length))
                await Eventually.Passes(async () => Assert.Matches("final +yes", await _network.Ask(node, "tx", txid)));
        }
    }

    [Fact]
    public async Task The_golden_vectors_and_the_kernels_hold_on_arm64()
    {
        string[] classes = ["*VectorTests", "*KernelTests", "*SameBitsTests", "*CoherenceCheckTests", "*BatchMergeTests"];

        // Without tiers, the kernels are optimised from their first call on, as those of a node are after a while.
        var lines = await Platform.Qemu.Run(
            _network.Folder, Platform.BuildOf("tests", "BloomCoin.Chain.Tests", "BloomCoin.Chain.Tests.dll"),
            ["-noColor", "-result-xml", "report.xml", .. classes.SelectMany(name => new[] { "-class", name })],
            code: 0, ("DOTNET_TieredCompilation", "0"));

        Assert.Contains("Failed: 0, Skipped: 0", lines, StringComparison.Ordinal);
        var report = await File.ReadAllTextAsync(Path.Combine(_network.Folder, "report.xml"));
        Assert.All(classes, name => Assert.Contains($"{name[1..]}.", report, StringComparison.Ordinal));
    }

    [Fact]   // Wine cannot create the key of the certificate
    public async Task Under_Wine_a_private_network_is_refused_and_bloom_shows_the_reason_from_the_log()
    {
        Assert.Contains("bloom network run shop", await _network.Create(Platform.Wine, sealers: 2, "--private"), StringComparison.Ordinal);

        var lines = await Platform.Wine.Run(
            _network.Folder, Platform.Bloom, ["network", "run", "shop"], code: 1, ("BLOOM_NETWORK_OFFSET", "-3000"));

        Assert.Matches("handshake of this node with itself has failed.* Run this node on Linux", lines);
        Assert.EndsWith("network: no node has started", lines, StringComparison.Ordinal);
    }
}
