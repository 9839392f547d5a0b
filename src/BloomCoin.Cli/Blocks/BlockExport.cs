using System.Buffers.Binary;
using BloomCoin.Chain;
using BloomCoin.Cli.Http;

namespace BloomCoin.Cli.Blocks;

/// <summary>Exports a node's best chain to a file, or continues an interrupted export. Stops at the tip that the node has at the start.</summary>
public sealed class BlockExport(NodeApi node, IProgress<TransferStep> progress)
{
    private FileChain _written = new(0, 0, default);
    private int _moved;

    /// <summary>Exports up to the tip or until cancelled. Either way the file contains only complete blocks.</summary>
    /// <param name="file">A file that is empty or contains the beginning of the chain, or a pipe, which gets the whole chain.</param>
    /// <param name="tip">The height of the last block to export.</param>
    /// <param name="cancellation">Stops the export.</param>
    public async Task<ExportResult> Run(Stream file, int tip, CancellationToken cancellation)
    {
        try
        {
            if (file.CanSeek && !await SkipWritten(file, tip, cancellation))
                return new ExportResult.Refused("the file does not contain the beginning of the node's best chain; use --overwrite to replace it");

            while (_written.Next <= tip)
            {
                var before = _written.Next;
                await Transfer(file, tip, cancellation);
                if (_written.Next > tip) break;

                // The node closes the connection when its chain is reorganised, and when it stops.
                if (!await _written.IsOnBestChain(node, cancellation))
                    return new ExportResult.Refused($"the node's best chain changed below height {_written.Next} during the export; export again with --overwrite");
                if (_written.Next == before) throw new NodeException($"the node did not return block {before}");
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

    /// <summary>Writes blocks until the connection ends.</summary>
    private async Task Transfer(Stream file, int tip, CancellationToken cancellation)
    {
        await using var body = await node.Open($"blocks/raw?start={_written.Next}", cancellation);
        var reader = new BlockFileReader(body);
        var prefix = new byte[BlockFileReader.PrefixLength];
        while (_written.Next <= tip && await Moves(reader, cancellation))
        {
            var block = reader.Current!.Value;
            if (block.Length < BlockHeader.Length || BlockHeader.Read(block.Span).PrevHash != _written.Last) return;
            BinaryPrimitives.WriteInt32LittleEndian(prefix, block.Length);
            await file.WriteAsync(prefix, CancellationToken.None);   // without cancellation, so that the file ends with a complete block
            await file.WriteAsync(block, CancellationToken.None);
            _written = new(_written.Next + 1, _written.End + prefix.Length + block.Length, BlockHeader.HashOf(block.Span));
            _moved++;
            progress.Report(new(_written.Next, _moved, (double)_written.Next / (tip + 1)));
        }
    }

    private static async Task<bool> Moves(BlockFileReader reader, CancellationToken cancellation)
    {
        try
        {
            return await reader.Read(cancellation);
        }
        catch (Exception lost) when (lost is IOException or HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>
    /// Returns whether the rest of the file is the beginning of the next block, as an interrupted export leaves it. Only then may it be overwritten.
    /// </summary>
    private async Task<bool> IsTornBlock(Stream file, int tip, CancellationToken cancellation)
    {
        var rest = file.Length - _written.End;
        if (rest == 0) return true;
        if (_written.Next > tip) return false;

        await using var body = await node.Open($"blocks/raw?start={_written.Next}", cancellation);
        var reader = new BlockFileReader(body);
        if (!await Moves(reader, cancellation)) return false;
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
