using BloomCoin.Abstractions;
using BloomCoin.Chain;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>A peer that serves a branch and misbehaves as the test requires.</summary>
internal sealed class ScriptedPeer(string key, TestBranch branch)
{
    public string Key { get; } = key;

    public Guid Connection { get; } = Guid.NewGuid();

    /// <summary>Completes when this node ends the connection.</summary>
    public TaskCompletionSource<(PeerFault Fault, string Detail)> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The requests for headers: (start, count).</summary>
    public List<(int Start, int Count)> HeadersAsked { get; } = [];

    /// <summary>The number of blocks delivered.</summary>
    public int Delivered { get; private set; }

    /// <summary>Modifies an answer with headers before it is sent.</summary>
    public Func<HeaderRange, HeaderRange> ChangeHeaders { get; init; } = answer => answer;

    /// <summary>Modifies or drops (null) a block before it is sent.</summary>
    public Func<Block, byte[]?> ChangeBlock { get; init; } = block => block.Bytes.ToArray();

    /// <summary>Runs before each answer with blocks.</summary>
    public Func<BlockRequest, Task> BeforeBlocks { get; init; } = _ => Task.CompletedTask;

    public Task<HeaderRange> Headers(int start, int count)
    {
        HeadersAsked.Add((start, count));
        return Task.FromResult(ChangeHeaders(branch.Headers(start, count)));
    }

    public async Task<BlockBatch> Blocks(BlockRequest request)
    {
        await BeforeBlocks(request);
        var byHash = branch.Blocks.ToDictionary(block => block.Hash);
        var answer = new BlockBatchBuilder();
        for (var i = 0; i < request.Count; i++)
        {
            if (!byHash.TryGetValue(request[i], out var block) || ChangeBlock(block) is not { } bytes) continue;
            answer.Add(bytes);
            Delivered++;
        }

        return answer.Build();
    }
}
