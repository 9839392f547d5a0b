using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>Peers that have shown their chains.</summary>
internal static class Connected
{
    public const string Router = "10.0.0.1";

    /// <summary>Returns an ID or a key that repeats one hexadecimal digit.</summary>
    public static Hash256 HashOf(char digit) => Hash256.Parse(new string(digit, 2 * Hash256.Length));

    /// <summary>Returns a peer behind the <see cref="Router"/>.</summary>
    public static ConnectedNode Peer(char? id, Hash256? key = null, string? at = null) =>
        new(key?.ToString() ?? Router, at is null ? [] : [at]) { Id = id is { } c ? HashOf(c) : null, Host = Router, IsExamined = true };

    /// <summary>Returns peers without IDs, which are known by their keys or addresses.</summary>
    public static ConnectedNode[] Named(params string[] names) => [.. names.Select(name => new ConnectedNode(name, []) { IsExamined = true })];
}
