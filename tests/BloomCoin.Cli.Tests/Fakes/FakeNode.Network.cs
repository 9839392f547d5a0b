using BloomCoin.Abstractions;

namespace BloomCoin.Client.Tests.Fakes;

/// <summary>A sealer that gives up every node, and can lose blocks.</summary>
internal sealed partial class FakeNode : ISealerClient
{
    public Task<LostReport> DeclareLost(string node, CancellationToken cancellation = default) => Reply(new LostReport(true, []));

    /// <summary>Returns the next answer about the known nodes.</summary>
    public Func<KnownNodeList> KnownNodes { get; set; } = () => new([], IsFull: false);

    public Task<KnownNodeList> ListKnownNodes(CancellationToken cancellation = default) => Reply(KnownNodes());

    Task<LostReport> ISealerClient.DeclareAllLost(string host, CancellationToken cancellation) => throw new NotSupportedException();

    public Task<ForgetReport> ForgetNodes(string name, CancellationToken cancellation = default) => Reply(new ForgetReport([name], null));

    /// <summary>Forgets all blocks of the best chain but the first ones.</summary>
    public void Rewind(int count)
    {
        foreach (var hash in _best.Skip(count)) _blocks.Remove(hash);
        _best = _best[..count];
    }
}
