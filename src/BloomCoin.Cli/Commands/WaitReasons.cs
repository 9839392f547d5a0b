using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Commands;

/// <summary>Tells a person who waits for the node why it does not go on: each reason once, until another one replaces it.</summary>
/// <param name="node">The node.</param>
/// <param name="output">Receives a line for each new reason.</param>
public sealed class WaitReasons(NodeApi node, TextWriter output)
{
    private string? _told;

    /// <summary>Asks the node for its health, and writes the reasons if they have changed.</summary>
    public async Task Tell(CancellationToken cancellation)
    {
        var reason = await Read(cancellation);
        if (reason is not null && WithoutNumbers(reason) != _told) output.WriteLine($"bloom: still waiting: {reason}");
        _told = reason is null ? null : WithoutNumbers(reason);
    }

    /// <summary>Returns what makes a reason a new one. A duration in it, for example, grows all the time.</summary>
    private static string WithoutNumbers(string reason) => string.Concat(reason.Where(letter => !char.IsDigit(letter)));

    private async Task<string?> Read(CancellationToken cancellation)
    {
        try
        {
            var status = await node.Get("status", ApiJson.Default.StatusFacts, cancellation);
            return status.Health is { Reasons: [_, ..] reasons } ? string.Join("; ", reasons) : null;
        }
        catch (NodeException failure)
        {
            return failure.Message;
        }
    }
}
