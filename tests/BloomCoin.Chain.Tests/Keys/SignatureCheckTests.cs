using System.Buffers.Binary;
using BloomCoin.Chain.Rules;
using BloomCoin.Chain.Tests.Vectors;
using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys;

// spec/chain 4.2: an input has the Ed25519 signature of the owner of the output that it spends.
public sealed class SignatureCheckTests
{
    private static readonly List<InputSignature> Signatures = ReadSignatures();

    [Fact]
    public async Task Every_signature_of_the_reference_chain_is_valid()
    {
        Assert.NotEmpty(Signatures);
        Assert.Equal(-1, await SignatureCheck.FindInvalid(Signatures));
        Assert.Equal(-1, await SignatureCheck.FindInvalid([]));
    }

    [Theory, InlineData(0), InlineData(17), InlineData(1000)]
    public async Task The_first_invalid_signature_is_found(int position)
    {
        var signatures = Signatures.ToList();
        signatures[position] = signatures[position] with { Address = Signatures[position].Transaction.Id };
        signatures[^1] = signatures[^1] with { Address = default };

        Assert.Equal(position, await SignatureCheck.FindInvalid(signatures));
        Assert.Equal(0, await SignatureCheck.FindInvalid([signatures[position]]));
    }

    private static List<InputSignature> ReadSignatures()
    {
        var file = File.ReadAllBytes(ChainVectors.PathOf("reference-chain-2500.blocks")).AsMemory();
        var owners = new Dictionary<OutPoint, Hash256>();
        var signatures = new List<InputSignature>();
        while (!file.IsEmpty)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(file.Span);
            Assert.True(Block.TryParse(file.Slice(sizeof(int), length), out var block, out _));
            foreach (var transaction in block.Transactions)
            {
                for (var i = 0; i < transaction.Inputs.Count && !transaction.IsCoinbase; i++)
                    signatures.Add(new InputSignature(transaction, i, owners[transaction.Inputs[i].Spends]));
                for (var i = 0; i < transaction.Outputs.Count; i++)
                    owners[new OutPoint(transaction.Id, (uint)i)] = transaction.Outputs[i].Address;
            }

            file = file[(sizeof(int) + length)..];
        }

        return signatures;
    }
}
