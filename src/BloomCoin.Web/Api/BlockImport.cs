using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Client;

namespace BloomCoin.Web.Api;

/// <summary>Imports a stream of consecutive blocks, each after its length. Skips those at the start that are already on the node's best chain.</summary>
/// <param name="node">The node.</param>
/// <param name="network">The node's network.</param>
/// <param name="stream">The blocks.</param>
/// <param name="start">The height of the first block; null if the client did not say.</param>
/// <remarks>The stream grows the buffer as data arrives, so a wrong length cannot allocate much memory.</remarks>
internal sealed class BlockImport(IBloomClient node, ChainParameters network, Stream stream, int? start)
{
    /// <summary>The size of one call to the chain: large enough that its overhead does not matter, and small enough to limit memory. A larger block is sent alone.</summary>
    private const int MaxBatch = 500, MaxBatchBytes = 4 * 1024 * 1024;

    /// <summary>Blocks do not contain the proofs of amendments, and a node without peers has no other source.</summary>
    private const string UseExport =
        "If the network was amended, give this node the file of bloom network export from a node with the chain, and import again";

    private readonly PipeReader _reader = PipeReader.Create(stream);
    private readonly BlockBatchBuilder _batch = new();

    /// <summary>Headers of the best chain from the height of the next block on; null once a block of the stream is not on the best chain.</summary>
    private HeaderRange? _known = new(-1, default);

    private int _blocks, _new;

    /// <summary>The height of the next block, while all blocks so far are on the best chain; null before the first one.</summary>
    private int? _next;

    /// <summary>Why the stream cannot be read further; null at its end.</summary>
    private string? _fault;

    /// <summary>Imports up to the end of the stream or to the first invalid block.</summary>
    public async Task<IResult> Run(CancellationToken cancellation)
    {
        while (await Read(cancellation) is { } block)
        {
            if (await IsOnBestChain(block, cancellation))
            {
                _blocks++;
                continue;
            }

            var isFull = _batch.Count == MaxBatch || _batch.Length + block.Length > MaxBatchBytes;
            if (isFull && await Append(cancellation) is { } refusal) return refusal;
            _batch.Add(block);
        }

        if (await Append(cancellation) is { } last) return last;
        if (_fault is not null) return Refuse(new BlockRefusal(_next ?? -1, (int)Rule.Structure, _fault, RefusalKind.Invalid, null), $"the next block breaks rule 1: {_fault}");
        var tip = await node.Chain.GetTip(cancellation);
        return TypedResults.Ok(new ImportFacts(_blocks, _new, tip.Height, tip.Hash.ToString()));
    }

    /// <summary>Reads a block. Returns null at the end of the stream and at a fault.</summary>
    private async ValueTask<byte[]?> Read(CancellationToken cancellation)
    {
        var prefix = (await _reader.ReadAtLeastAsync(BlockBatch.PrefixLength, cancellation)).Buffer;
        if (prefix.Length < BlockBatch.PrefixLength)
        {
            _fault = prefix.IsEmpty ? null : "the data end within its length";
            return null;
        }

        var length = BinaryPrimitives.ReadUInt32LittleEndian(prefix.Slice(0, BlockBatch.PrefixLength).ToArray());
        _reader.AdvanceTo(prefix.GetPosition(BlockBatch.PrefixLength));
        if (length > Constants.MaxBlockLength)
        {
            _fault = $"it has {length} bytes; the maximum is {Constants.MaxBlockLength}";
            return null;
        }

        var body = (await _reader.ReadAtLeastAsync((int)length, cancellation)).Buffer;
        if (body.Length < length)
        {
            _fault = $"the data end after {body.Length} of its {length} bytes";
            return null;
        }

        var block = body.Slice(0, length).ToArray();
        _reader.AdvanceTo(body.GetPosition(length));
        return block;
    }

    /// <summary>Compares a block with the best chain, 2000 heights per call, until the first one that differs.</summary>
    private async ValueTask<bool> IsOnBestChain(byte[] block, CancellationToken cancellation)
    {
        if (_known is null || block.Length < BlockHeader.Length) return false;
        var hash = BlockHeader.HashOf(block);
        var height = _next ?? (await node.Chain.FindBlock(hash, cancellation) is { OnBestChain: true } first ? first.Height : -1);
        if (height >= _known.End && height >= 0) _known = await node.Chain.GetHeaders(height, IChainSegmentGrain.Heights, cancellation);
        if (height >= _known.Start && height < _known.End && BlockHeader.HashOf(_known[height - _known.Start]) == hash)
        {
            _next = height + 1;
            return true;
        }

        (_known, _next) = (null, null);
        return false;
    }

    private async Task<IResult?> Append(CancellationToken cancellation)
    {
        if (_batch.Count == 0) return null;
        var blocks = _batch.Build();
        var report = await node.Chain.Append(blocks, cancellation);
        _blocks += report.Accepted;
        _new += report.New;
        if (report.Refusal is not { } refusal) return null;
        if (refusal.Height < 0 && start is not null) refusal = refusal with { Height = start.Value + _blocks };

        var refused = blocks.Split()[report.Accepted];
        if (refused.Length >= BlockHeader.Length && BlockHeader.Read(refused.Span).PrevHash.IsZero)
        {
            var identity = await node.Chain.GetIdentity(cancellation);
            return Refuse(refusal, $"the blocks belong to another network: they begin with the genesis block {refusal.Hash}; the node is on {identity.Network}, genesis {identity.Genesis}");
        }

        var mayBeAmended = network.Definition is not null && network != ChainParameters.Devnet && refusal.Rule >= (int)Rule.Parent;
        return Refuse(refusal, mayBeAmended ? $"{refusal.ToString().TrimEnd('.')}. {UseExport}" : refusal.ToString());
    }

    private static ProblemHttpResult Refuse(BlockRefusal refusal, string reason) => TypedResults.Problem(
        $"{reason.TrimEnd('.')}; the node has all blocks before it",
        statusCode: StatusCodes.Status422UnprocessableEntity,
        title: "A block was rejected",
        extensions: [new("height", refusal.Height < 0 ? null : refusal.Height), new("rule", refusal.Rule)]);
}
