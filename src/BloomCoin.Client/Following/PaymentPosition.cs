using System.Buffers.Text;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json.Serialization;
using BloomCoin.Chain;

namespace BloomCoin.Client;

/// <summary>
/// A position in the payments of an address. It refers to the chain, so every node of the network can continue at it, at any later time.
/// Store its text, which has up to 2200 characters.
/// </summary>
/// <remarks>
/// The text also names the last final block, and lists the payments that were reported and are not final. A node that has never seen
/// their block or transaction can then report them as undone.
/// </remarks>
/// <param name="Final">Final payments are reported up to this height.</param>
/// <param name="Height">Payments in blocks are reported up to this height.</param>
/// <param name="Block">The hash of the block at <paramref name="Height"/>; null for a position that is only a height.</param>
[JsonConverter(typeof(TextJsonConverter<PaymentPosition>)), TypeConverter(typeof(TextTypeConverter<PaymentPosition>))]
public readonly record struct PaymentPosition(int Final, int Height, Hash256? Block) : ITextValue<PaymentPosition>
{
    /// <summary>The size of the details: about 28 payments. Web servers and proxies accept 8 KB for a URL or a header.</summary>
    internal const int MaxDetailBytes = 1500;

    /// <summary>The hash of the block at <see cref="Final"/> and the unsettled payments, in base64url; null if neither is needed.</summary>
    private string? Details { get; init; }

    /// <summary>Returns the position after a height; <c>At(0)</c> begins with the first payment of all.</summary>
    public static PaymentPosition At(int height) => new(height, height, null);

    /// <summary>Returns the position after the last final block, from which on payments are not final yet.</summary>
    /// <remarks>Waits until the node is current. Payments that the network makes during that wait come after the position.</remarks>
    public static Task<PaymentPosition> Latest(IBloomClient node, CancellationToken cancellation = default) =>
        FindLatest(node, TimeProvider.System, cancellation);

    /// <inheritdoc cref="Latest"/>
    internal static async Task<PaymentPosition> FindLatest(IBloomClient node, TimeProvider time, CancellationToken cancellation)
    {
        var asked = time.GetUtcNow().ToUnixTimeSeconds();
        var catchUp = CatchUp.Of(node, time);
        var hasWaited = await catchUp.Wait(reached: null, cancellation);
        var latest = await catchUp.FindFinal(cancellation);
        return hasWaited ? await Turns.Of(node).Run(FindEarlier, cancellation) : new(latest.Height, latest.Height, latest.Hash);

        async Task<PaymentPosition> FindEarlier()
        {
            var final = await node.Chain.FindLastBefore(asked, latest.Height, cancellation);
            return new(final, final, await node.Chain.FindHashAt(final, cancellation));
        }
    }

    /// <summary>Reads the text of a position, or a height.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out PaymentPosition position)
    {
        position = default;
        var parts = text?.Split('-', 4) ?? [];
        if (parts.Length is 0 or 2 || !TryRead(parts[0], out var final)) return false;
        position = At(final);
        if (parts.Length == 1) return true;
        if (!TryRead(parts[1], out var height) || !Hash256.TryParse(parts[2], out var block)) return false;
        position = new(final, height, block) { Details = parts.ElementAtOrDefault(3) };
        return position.TryReadDetails(out _, out _);

        static bool TryRead(string part, out int number) => int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out number);
    }

    /// <summary>Returns a text that can be the id of a server-sent event.</summary>
    public override string ToString() => Block is { } block
        ? string.Create(CultureInfo.InvariantCulture, $"{Final}-{Height}-{block}{(Details is null ? "" : "-")}{Details}")
        : Final.ToString(CultureInfo.InvariantCulture);

    /// <summary>Creates a position that lists as many of the unsettled payments as fit, in their order.</summary>
    internal static PaymentPosition Of(NamedBlock final, NamedBlock last, IEnumerable<PaymentNews> unsettled)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(final.Hash.ToArray());
        var length = (int)bytes.Length;
        foreach (var payment in unsettled)
        {
            writer.Write(payment.State == PaymentState.InBlock);
            writer.Write(payment.Output.TxId.ToArray());
            writer.Write7BitEncodedInt((int)payment.Output.Index);
            writer.Write7BitEncodedInt64((long)payment.Amount);
            writer.Write(payment.Reference ?? "");
            if (bytes.Length > MaxDetailBytes) break;
            length = (int)bytes.Length;
        }

        return new(final.Height, last.Height, last.Hash)
        {
            Details = final == last && length == Hash256.Length ? null : Base64Url.EncodeToString(bytes.GetBuffer().AsSpan(0, length)),
        };
    }

    /// <summary>Reads the hash of the block at <see cref="Final"/>, if the position has it, and the unsettled payments.</summary>
    internal bool TryReadDetails(out Hash256? finalBlock, out List<PaymentNews> unsettled)
    {
        (finalBlock, unsettled) = (null, []);
        if (Details is null) return true;
        if (!Base64Url.IsValid(Details, out var length) || length > MaxDetailBytes) return false;
        using var reader = new BinaryReader(new MemoryStream(Base64Url.DecodeFromChars(Details)));
        try
        {
            finalBlock = ReadHash(reader);
            while (reader.BaseStream.Position < length)
            {
                var state = reader.ReadBoolean() ? PaymentState.InBlock : PaymentState.Pending;
                var output = new OutPoint(ReadHash(reader), (uint)reader.Read7BitEncodedInt());
                var (amount, reference) = ((ulong)reader.Read7BitEncodedInt64(), reader.ReadString());
                if (reference != "" && !PaymentReference.TryWrite(reference, out _, out _)) return false;
                unsettled.Add(new PaymentNews(state, output, amount, reference == "" ? null : reference, null, this));
            }

            return true;
        }
        catch (Exception failure) when (failure is IOException or FormatException)
        {
            return false;
        }
    }

    private static Hash256 ReadHash(BinaryReader reader)
    {
        Span<byte> bytes = stackalloc byte[Hash256.Length];
        reader.BaseStream.ReadExactly(bytes);
        return new Hash256(bytes);
    }

    static string ITextValue<PaymentPosition>.Form => "the position of a payment, or a height";

    static bool IParsable<PaymentPosition>.TryParse(string? s, IFormatProvider? provider, out PaymentPosition result) =>
        TryParse(s, out result);

    static PaymentPosition ITextValue<PaymentPosition>.ReadFormer(FormerJson json)
    {
        // If the JSON has lost the hash, the final height still misses no payment.
        var final = json.Read<int>(nameof(Final));
        var height = json.Read<int>(nameof(Height));
        return json.HasHash(nameof(Block)) ? new(final, height, json.ReadValue<Hash256>(nameof(Block))) : At(final);
    }
}

/// <summary>A block by height and hash.</summary>
internal readonly record struct NamedBlock(int Height, Hash256 Hash);

/// <summary>Reads the hashes of the best chain.</summary>
internal static class BlockHashes
{
    /// <summary>Returns the hash at a height; null above the tip. Reads the store, as histories do: cached headers can be older.</summary>
    public static async Task<Hash256?> FindHashAt(this IChainClient chain, int height, CancellationToken cancellation) =>
        await chain.ListBlocks(height, 1, cancellation) is [var block] ? BlockHeader.HashOf(block.Header) : null;

    /// <summary>Returns the refusal of a position whose final block the node lacks.</summary>
    public static async Task<ChainReorganisedException> DescribeMissing(
        this IChainClient chain, int height, Hash256? block, CancellationToken cancellation)
    {
        var other = (await chain.ListBlocks(height, 1, cancellation)).FirstOrDefault();
        var tip = (await chain.GetTip(cancellation)).Height;

        // Without sealers, a node that is cut off can have a block that the others have dropped.
        var isProven = block is not null && other is { Height: 0 } or { Confirmations.IsFinal: true }
            && BlockHeader.HashOf(other.Header) != block;
        var reason = isProven ? "this node has another block there: it is on another network, or final blocks were lost in a restore"
            : tip < height ? FormattableString.Invariant($"this node's chain ends at block {tip}: it is behind, or it was restored")
            : "this node has no such final block: it is behind, it was restored, or it is on another network";
        return new(string.Create(CultureInfo.InvariantCulture, $"the position is after the final block {height}, and {reason}"))
        {
            IsProven = isProven,
        };
    }

    /// <summary>Returns the blocks at ascending heights, without those above the tip. Heights that are close share a call.</summary>
    public static async Task<List<NamedBlock>> FindBlocksAt(this IChainClient chain, List<int> heights, CancellationToken cancellation)
    {
        const int WidestGap = 30, MaxPage = 1000;   // a call costs as much as the summaries of about 30 blocks
        var blocks = new List<NamedBlock>(heights.Count);
        for (var (first, next) = (0, 1); first < heights.Count; first = next++)
        {
            var start = heights[first];
            while (next < heights.Count && heights[next] - heights[next - 1] <= WidestGap && heights[next] - start < MaxPage) next++;
            var listed = await chain.ListBlocks(start, heights[next - 1] + 1 - start, cancellation);
            blocks.AddRange(heights[first..next].Where(height => height - start < listed.Length)
                .Select(height => new NamedBlock(height, BlockHeader.HashOf(listed[height - start].Header))));
        }

        return blocks;
    }

    /// <summary>Returns the last height up to a limit whose block is older than a time in Unix seconds; 0 if there is none.</summary>
    public static async Task<int> FindLastBefore(this IChainClient chain, long time, int limit, CancellationToken cancellation)
    {
        var (older, last) = (0, limit);
        while (older < last)
        {
            var middle = last - ((last - older) / 2);
            var blocks = await chain.ListBlocks(middle, 1, cancellation);
            if (blocks is [var block] && BlockHeader.Read(block.Header).Timestamp < time) older = middle;
            else last = middle - 1;
        }

        return older;
    }
}
