using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands;

/// <summary>What an address can pay with now, and the rest.</summary>
/// <param name="Available">The outputs that a payment can spend now, those of pending transactions included.</param>
/// <param name="Immature">The sum of the coinbase outputs that are less than 7 blocks old (rule 6), in units.</param>
/// <param name="Waiting">The sum that can be spent after the next block, in units.</param>
/// <param name="Height">The height of the tip.</param>
internal sealed record Holdings(Purse Available, ulong Immature, ulong Waiting, int Height)
{
    public static async Task<Holdings> Read(NodeApi node, Hash256 address, CancellationToken cancellation)
    {
        var funds = await node.Get($"addresses/{address}/available", ApiJson.Default.AvailableFacts, cancellation);
        return new(new Purse(funds.Outputs.Select(Convert), funds.Available), funds.Immature, funds.Waiting, funds.Height);
    }

    private static SpendableCoin Convert(AvailableOutputFacts facts) => OutPoint.TryParse(facts.Output, out var output)
        ? new SpendableCoin(output, facts.Amount) { IsPending = facts.Pending }
        : throw new NodeException($"the node returned an invalid output: {facts.Output}");
}
