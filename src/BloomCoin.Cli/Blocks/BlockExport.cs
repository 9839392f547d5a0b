using System.Buffers.Binary;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;
using BloomCoin.Wallet.Reading;

namespace BloomCoin.Cli.Blocks;

/// <summary>Exports a node's best chain to a file, or continues an interrupted export. Stops at the tip that the node has at the start.</summary>
public sealed class BlockExport(NodeApi node, IProgress<TransferStep> progress)
{
    private FileChain _written = new(0, 0, default);
    private int _moved;

    /// <summary>Whether to replace the content of the file. It is kept until the first block has arrived.</summary>
    public bool Overwrites { get; init; }

    /// <summary>The number of blocks that this export has written.</summary>
    public int Exported => _moved;

    /// <summary>Exports up to the tip or until cancelled. Either way the file contains only complete blocks.</summary>
    /// <param name="file">A file that is empty or contains the beginning of the chain, or a pipe, which gets the whole chain.</param>
    /// <param name="tip">The height of the last block to export.</param>
    /// <param name="cancellation">Stops the export.</param>
    public async Task<ExportResult> Run(Stream file, int tip, CancellationToken cancellation)
    {
        try
        {
            if (file.CanSeek && !Overwrites && !await SkipWritten(file, tip, cancellation))
                return new ExportResult.Refused("the file does not contain the beginning of the node's best chain; use --overwrite to replace it");

            while (_written.Next <= tip)
            {
                var before = _written.Next;
                if (await Transfer(file, tip, cancellation) is not { } failure) break;

                // The node closes the connection when its chain is reorganised, and when it stops.
                if (!await _written.IsOnBestChain(node, cancellation))
                    return new ExportResult.Refused($"the node's best chain changed below height {_written.Next} during the export; export again with --overwrite");
                if (_written.Next == before) throw new NodeException($"block {before} is missing: {failure.Message}", failure);
                node.OnNote?.Invoke($"{failure.Message}; continuing with block {_written.Next}");
            }

            return new ExportResult.Done(_moved);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return new ExportResult.Stopped(_written.Next);
        }
    }

    /// <summary>Continues after the last complete block of the file. Returns false if the file has anything else than the beginning of the node's best chain.</summary>
    private async Task<bool> SkipWritten(Stream file, int tip, CancellationToken cancellation)
    {
        var reader = new BlockFileReader(file);
        _written = await FileChain.Read(reader, int.MaxValue, cancellation);
        if (_written.Next <= reader.Height || !await _written.IsOnBestChain(node, cancellation) || !await IsTornBlock(file, tip, cancellation)) return false;
        file.SetLength(_written.End);
        file.Position = _written.End;
        return true;
    }

    /// <summary>Writes blocks until the connection ends. Returns why that was before the tip; null if it was not.</summary>
    private async Task<NodeException?> Transfer(Stream file, int tip, CancellationToken cancellation)
    {
        await using var body = await OpenRest(cancellation);
        var reader = new BlockFileReader(body);
        var prefix = new byte[BlockFileReader.PrefixLength];
        while (_written.Next <= tip)
        {
            try
            {
                if (!await reader.Read(cancellation)) return body.Incomplete();
            }
            catch (NodeException lost)
            {
                return lost;
            }

            var block = reader.Current!.Value;
            if (block.Length < BlockHeader.Length || BlockHeader.Read(block.Span).PrevHash != _written.Last)
                return new NodeException($"{node.Address} has sent a block that does not continue the chain");
            if (Overwrites && _moved == 0 && file is { CanSeek: true, Length: > 0 }) file.SetLength(0);
            BinaryPrimitives.WriteInt32LittleEndian(prefix, block.Length);
            await file.WriteAsync(prefix, CancellationToken.None);   // without cancellation, so that the file ends with a complete block
            await file.WriteAsync(block, CancellationToken.None);
            _written = new(_written.Next + 1, _written.End + prefix.Length + block.Length, BlockHeader.HashOf(block.Span));
            _moved++;
            progress.Report(new(_written.Next, _moved, (double)_written.Next / (tip + 1)));
        }

        return null;
    }

    private Task<AnswerBody> OpenRest(CancellationToken cancellation) =>
        node.Reader.Open(new($"blocks/raw?start={_written.Next}", AnswerType.Bytes), cancellation);

    /// <summary>
    /// Returns whether the rest of the file is the beginning of the next block, as an interrupted export leaves it. Only then may it be overwritten.
    /// </summary>
    private async Task<bool> IsTornBlock(Stream file, int tip, CancellationToken cancellation)
    {
        var rest = file.Length - _written.End;
        if (rest == 0) return true;
        if (_written.Next > tip) return false;

        await using var body = await OpenRest(cancellation);
        var reader = new BlockFileReader(body);
        if (!await reader.Read(cancellation)) throw body.Incomplete();
        byte[] expected = [.. BitConverter.GetBytes(reader.Current!.Value.Length), .. reader.Current.Value.Span];
        if (rest > expected.Length) return false;

        var found = new byte[rest];
        file.Position = _written.End;
        await file.ReadExactlyAsync(found, cancellation);
        return expected.AsSpan(0, found.Length).SequenceEqual(found);
    }
}

/// <summary>The result of an export.</summary>
public abstract record ExportResult
{
    private ExportResult()
    {
    }

    /// <summary>The file contains the node's best chain.</summary>
    /// <param name="Exported">The number of blocks written, without those that were already in the file.</param>
    public sealed record Done(int Exported) : ExportResult;

    /// <summary>The file does not contain the beginning of the node's chain, or the chain changed.</summary>
    /// <param name="Reason">The reason in one line.</param>
    public sealed record Refused(string Reason) : ExportResult;

    /// <summary>The user cancelled the export.</summary>
    /// <param name="Next">The height after the last block in the file.</param>
    public sealed record Stopped(int Next) : ExportResult;
}
