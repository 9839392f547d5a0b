using BloomCoin.Chain;

namespace BloomCoin.Ledger.Storage;

/// <summary>Reads the bytes of a block that was accepted before, whether they come from the store or from memory.</summary>
internal static class AcceptedBlock
{
    /// <summary>Parses a block. A missing one has no bytes.</summary>
    /// <exception cref="InvalidDataException">The block is missing or damaged.</exception>
    public static Block Parse(ReadOnlyMemory<byte> bytes) => Block.TryParse(bytes, out var block, out _)
        ? block
        : throw new InvalidDataException("an accepted block is missing or damaged");
}
