using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json.Serialization;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;
using BloomCoin.Wallet.Signing;
using static System.FormattableString;
using static BloomCoin.Wallet.Signing.DraftContent;

namespace BloomCoin.Wallet;

/// <summary>An order, a cancellation or a change of signers that goes from signer to signer (spec/payments 8). Immutable.</summary>
/// <remarks>
/// A draft exists only if its transactions do what its properties say, so a signer needs no node and need not trust its author. The
/// exceptions are <see cref="FirstPart"/>, <see cref="Signers"/>, and the network, which <see cref="CheckNetwork"/> proves.
/// </remarks>
[JsonConverter(typeof(HexJsonConverter<OrderDraft>))]
public sealed class OrderDraft : IEncodedValue<OrderDraft>
{
    /// <summary>The most bytes of a draft.</summary>
    public const int MaxLength = DraftFile.MaxLength;

    private readonly DraftFile _file;

    /// <summary>The verified signatures of each key, one for each transaction.</summary>
    private readonly OrderedDictionary<Hash256, byte[][]> _signatures;

    private OrderDraft(DraftFile file, DraftContent content, OrderedDictionary<Hash256, byte[][]> signatures) =>
        (_file, Content, _signatures) = (file, content, signatures);

    /// <summary>The file, which is JSON and contains no secret.</summary>
    public ReadOnlyMemory<byte> Bytes => _file.ToBytes();

    /// <summary>The name of the network, as the author says.</summary>
    public string Network => _file.Network;

    /// <summary>The genesis hash of the network, as the author says.</summary>
    public Hash256 Genesis => Content.Genesis;

    /// <summary>The owner of all coins that the draft spends.</summary>
    public Hash256 Payer => Content.Payer;

    /// <summary>The signers that the payer had when the draft was written, as the author says.</summary>
    public SignerSet Signers => Content.Signers;

    /// <summary>The id of the order.</summary>
    public string Id => _file.Id;

    /// <summary>How many transactions of the order are final already, as the author says; 0 for a draft of a whole order.</summary>
    /// <remarks>Only a node can confirm another number. A false one would let an id that is paid be paid once more.</remarks>
    public int FirstPart => _file.FirstPart;

    /// <summary>Whether the draft cancels its id.</summary>
    public bool Cancels => _file.Cancels == true;

    /// <summary>The signers that the draft gives the payer; null if it leaves them as they are.</summary>
    public SignerSet? NewSigners => Content.NewSigners;

    /// <summary>Whom the draft pays. A draft that continues an order has only the payees that were left.</summary>
    public IReadOnlyList<Payee> Payees => Content.Payees.AsReadOnly();

    /// <summary>What the payees get, in units.</summary>
    public UInt128 Amount => Funds.Sum(Payees);

    /// <summary>The fees of all transactions, in units.</summary>
    public UInt128 Fee => Content.Fee;

    /// <summary>What the payer has left of the spent coins, in units.</summary>
    public UInt128 Change => Content.Change;

    /// <summary>The ids of the transactions, in their order.</summary>
    public IReadOnlyList<Hash256> Transactions => Content.Steps.ConvertAll(step => step.Transaction.Id);

    /// <summary>The public keys that have signed.</summary>
    public IReadOnlyList<Hash256> SignedBy => [.. _signatures.Keys];

    /// <summary>Whose signatures the draft still needs, in one line; null if it can be submitted.</summary>
    /// <remarks>New signers sign too, so that no typing mistake can lock the address.</remarks>
    public string? Missing => (CountMissing(Signers), NewSigners is null ? 0 : CountMissing(NewSigners)) switch
    {
        (0, 0) => null,
        (var present, 0) => Invariant($"{present} more of the signers"),
        (0, var next) => Invariant($"{next} more of the new signers"),
        var (present, next) => Invariant($"{present} more of the present signers, and {next} more of the new ones"),
    };

    internal DraftContent Content { get; }

    /// <summary>Reads and verifies a draft that may come from anybody.</summary>
    /// <param name="file">The bytes.</param>
    /// <param name="draft">The draft.</param>
    /// <param name="fault">Why the file is damaged, altered, or no draft.</param>
    public static bool TryRead(ReadOnlySpan<byte> file, [NotNullWhen(true)] out OrderDraft? draft, [NotNullWhen(false)] out string? fault)
    {
        try
        {
            (draft, fault) = (Of(DraftFile.Parse(file)), null);
            return true;
        }
        catch (FormatException wrong)
        {
            (draft, fault) = (null, wrong.Message);
            return false;
        }
    }

    /// <summary>Returns why the draft is not proved to spend coins of a network; null if it is.</summary>
    /// <param name="network">The network, from a definition that you trust: see <see cref="NetworkName.Read"/>.</param>
    public string? CheckNetwork(ChainParameters network)
    {
        // Each transaction spends an output of the one before it, so the very first coin decides for all.
        var first = Content.Steps[0].Transaction.Inputs[0].Spends.TxId;
        return Genesis != network.GenesisHash ? $"it is for the network {Genesis}, and {network.Name} is {network.GenesisHash}"
            : network.Definition?.CreateGenesisTransaction()?.Id == first ? null
            : _file.Receipt is not { } json ? "it has no receipt for its first coin: write it anew when that coin is final"
            : !Receipts.TryRead(Encoding.UTF8.GetBytes(json.GetRawText()), out var receipt, out var fault)
                || !receipt.TryVerify(network, out var proof, out fault) ? $"the receipt for its first coin proves nothing: {fault}"
            : proof.Transaction.Id != first ? "its receipt is not that of its first coin"
            : null;
    }

    /// <summary>Returns the draft with the signatures of a key, whatever address the key names. Check its properties first.</summary>
    /// <exception cref="ArgumentException">The key is neither among <see cref="Signers"/> nor among <see cref="NewSigners"/>.</exception>
    /// <exception cref="SignerException">The external signer of the key has failed.</exception>
    public OrderDraft Sign(PrivateKey key)
    {
        if (!IsAsked(Content, key.PublicKey))
            throw new ArgumentException($"the key {key.PublicKey} is no signer of {Payer}", nameof(key));
        if (_signatures.ContainsKey(key.PublicKey)) return this;
        byte[][] made = [.. Content.Steps.Select(step => Keyring.SignatureOf(step.Transaction, key))];
        var entry = new DraftSignatures($"{key.PublicKey}", Array.ConvertAll(made, Convert.ToHexStringLower));
        return new(_file with { Signatures = [.. _file.Signatures, entry] }, Content, new(_signatures) { [key.PublicKey] = made });
    }

    static OrderDraft IEncodedValue<OrderDraft>.Read(ReadOnlySpan<byte> bytes) => Of(DraftFile.Parse(bytes));

    /// <exception cref="FormatException">The file is damaged or altered.</exception>
    internal static OrderDraft Of(DraftFile file)
    {
        var (content, signatures) = (new DraftContent(file), new OrderedDictionary<Hash256, byte[][]>());
        foreach (var entry in file.Signatures)
        {
            var key = ReadHash(entry?.Key, "the key of a signature");
            byte[][] made = [.. entry!.Signatures.Select(hex => ReadBytes(hex, "a signature"))];
            Require(IsAsked(content, key) && signatures.TryAdd(key, made), $"{key} has signed twice, or is no signer");
            Require(
                made.Length == content.Steps.Count
                    && content.Steps.Zip(made).All(
                        one => SignatureCheck.Verifies(key, one.First.Transaction.GetSigningBytes(), one.Second)),
                $"its transactions are not those that {key} has signed");
        }

        return new(file, content, signatures);
    }

    /// <summary>Returns a transaction with its signatures.</summary>
    internal Transaction Attach(int step) =>
        Signers.Attach(Content.Steps[step].Transaction, Payer, _signatures.ToDictionary(one => one.Key, one => one.Value[step]));

    private int CountMissing(SignerSet signers) => Math.Max(0, signers.Threshold - signers.Keys.Count(_signatures.ContainsKey));

    private static bool IsAsked(DraftContent content, Hash256 key) =>
        content.Signers.Keys.Contains(key) || content.NewSigners?.Keys.Contains(key) == true;
}
