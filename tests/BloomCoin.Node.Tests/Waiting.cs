namespace BloomCoin.Node.Tests;

/// <summary>
/// Two collections for the classes that spend most of their time waiting for a real timeout of the node. They start first, so that they
/// wait while other tests use the processors, and tests/run gives each part two more threads for them. Keep both equally long, and
/// shorter than the part nodes.
/// </summary>
internal static class Waiting
{
    public const string First = "waiting for timeouts, 1", Second = "waiting for timeouts, 2";
}
