using System.Runtime.Versioning;
using BloomCoin.Node.Tests.Processes;

namespace BloomCoin.Node.Tests.Finality;

[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time"), Trait("Part", "Shipping")]
public sealed class BannedSealerTests
{
    [Fact]
    public async Task The_ban_of_a_sealers_address_warns_and_the_status_names_it_even_after_a_restart()
    {
        await using var network = new RelayedNetwork(nodes: 2, all => all with { MinBlockTimeMs = 200 }) { Trust = "Trusted=" };
        await network.Start(network.All);
        await network.Pay(network.All);
        Assert.Matches(@"(?m)height as of\n.*\dZ$", (await Bloom.Run(network[0], "peers")).Line);
        Assert.Contains(
            $"the sealer {network.Files.Definition.Sealers[1].ToString()[..12]}", (await Bloom.Run(network[0], "ban", "127.0.0.1")).Line,
            StringComparison.Ordinal);

        await network.Stop(0);
        await network.Start(0);
        var payment = network.Rivals().X;
        await Eventually.True("the payment is accepted", () => network.Submit(0, payment));
        await Eventually.Passes(async () =>
            Assert.Contains("an operator has banned 127.0.0.1", (await Bloom.Run(network[0], "status")).Line, StringComparison.Ordinal));

        await Bloom.Run(network[0], "unban", "127.0.0.1");
        await network.AwaitFinal(network.All, payment);
    }
}
