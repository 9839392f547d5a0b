using System.Security.Cryptography;
using System.Text;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Ledger.Tests.Support;

/// <summary>The owner of a key, who signs transactions that spend the outputs of its address.</summary>
internal sealed class Owner(string name)
{
    public PrivateKey Key { get; } = PrivateKey.FromSeed(SHA256.HashData(Encoding.ASCII.GetBytes(name)));

    public Hash256 Address => Key.Address;

    /// <summary>Returns a signed transaction that pays everything but the fee back to the owner.</summary>
    /// <param name="available">The sum of the spent outputs, in units.</param>
    /// <param name="fee">Units.</param>
    /// <param name="spends">The outputs that it spends.</param>
    /// <param name="outputs">The number of outputs.</param>
    /// <param name="lockTime">The lock time: the lowest height of a block that can contain it.</param>
    public Transaction Pay(ulong available, ulong fee, IReadOnlyList<OutPoint> spends, int outputs = 1, uint lockTime = 0)
    {
        var part = (available - fee) / (ulong)outputs;
        var made = Enumerable.Repeat(new TransactionOutput(part, Address), outputs - 1)
            .Append(new TransactionOutput(available - fee - (part * (ulong)(outputs - 1)), Address)).ToList();
        return Key.Sign(Transaction.Create([.. spends.Select(output => new TransactionInput(output, default))], made, lockTime));
    }

    public Transaction Pay(Transaction maker, ulong fee, int output = 0, int outputs = 1) =>
        Pay(maker.Outputs[output].Amount, fee, [new OutPoint(maker.Id, (uint)output)], outputs);

    /// <summary>Returns a payment like the other ones, with a mark. Its amount is in output 1.</summary>
    public Transaction Claim(Transaction maker, UInt128 name, ulong fee = 1000, int output = 0) => Key.Sign(Transaction.Create(
        [new(new OutPoint(maker.Id, (uint)output), default)],
        [new Mark(name, Digest: fee).ToOutput(), new(maker.Outputs[output].Amount - fee, Address)]));

    /// <summary>Returns a network with a block every two seconds, which owners seal.</summary>
    public static ChainParameters NetworkOf(params IEnumerable<Owner> sealers) => ChainParameters.Sealed(
        new NetworkDefinition("sealed", GenesisTime: 1_735_689_600, BlockTime: 2, [.. sealers.Select(sealer => sealer.Address)], Changes: [], Seeds: []));

    /// <summary>Returns a transaction with the same txid and invalid signatures.</summary>
    public static Transaction Forge(Transaction transaction) => Transaction.Create(
        [.. transaction.Inputs.Select(input => input with { Signature = new byte[TransactionInput.SignatureLength] })],
        transaction.Outputs, transaction.LockTime);
}
