using System.Diagnostics.CodeAnalysis;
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
/// A draft exists only if its transactions do what its properties say, so a signer needs no node. <see cref="CheckNetwork"/> proves the
/// network and <see cref="FirstPart"/>, and must come before <see cref="Sign"/>. Only <see cref="Signers"/> stays the author's word.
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

    /// <summary>The file, which is JSON. It contains no private key.</summary>
    /// <remarks>
    /// It discloses the whole transactions that made its coins, with the payees, amounts and references of other people. On a private
    /// network, give it only to those who may read the chain.
    /// </remarks>
    public ReadOnlyMemory<byte> Bytes => _file.ToBytes();

    /// <summary>The name of the network, which <see cref="CheckNetwork"/> proves.</summary>
    public string Network => _file.Network;

    /// <summary>The genesis hash of the network, which <see cref="CheckNetwork"/> proves.</summary>
    public Hash256 Genesis => Content.Genesis;

    /// <summary>The owner of all coins that the draft spends.</summary>
    public Hash256 Payer => Content.Payer;

    /// <summary>The signers that the payer had when the draft was written, as the author says.</summary>
    public SignerSet Signers => Content.Signers;

    /// <summary>The id of the order.</summary>
    public string Id => _file.Id;

    /// <summary>How many transactions of the order are final already; 0 for a draft of a whole order.</summary>
    /// <remarks>A false number would let a paid id be paid once more, so <see cref="CheckNetwork"/> proves it.</remarks>
    public int FirstPart => _file.FirstPart;

    /// <summary>Whether the draft cancels its id.</summary>
    public bool Cancels => _file.Cancels == true;

    /// <summary>The signers that the draft gives the payer; null if it leaves them as they are.</summary>
    public SignerSet? NewSigners => Content.NewSigners;

    /// <summary>The number of a change of signers; null for another draft, and for a change that can get no further signature.</summary>
    /// <remarks>Nothing proves offline that it is the next number. Compare it with <c>wallet.FindNextChange()</c>.</remarks>
    public int? ChangeNumber => NewSigners is null ? null : ReservedIds.NumberOf(Id);

    /// <summary>What a signer must be told beside the properties, each in one line, such as a repeated row or a deceptive id.</summary>
    public IReadOnlyList<string> Remarks => [.. DraftRules.ListRemarks(this)];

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
    /// <remarks>Every added key signs too, and the new threshold, so that no typing mistake can lock the address.</remarks>
    public string? Missing
    {
        get
        {
            // A change without a number can get no further signature, so the signatures that sufficed for it still do.
            List<Hash256> added = ChangeNumber is null ? [] : [.. NewSigners!.Keys.Except(Signers.Keys).Except(_signatures.Keys)];
            var (present, next) = (CountMissing(Signers), NewSigners is null ? 0 : CountMissing(NewSigners) - added.Count);
            List<string> wanted = [.. added.Select(key => $"the added key {key}")];
            if (present > 0) wanted.Insert(0, Invariant($"{present} more of the {(NewSigners is null ? "" : "present ")}signers"));
            if (next > 0) wanted.Add(Invariant($"{next} more of the new signers"));
            return wanted.Count == 0 ? null : string.Join(", and ", wanted);
        }
    }

    internal DraftContent Content { get; }

    /// <summary>Reads and verifies a draft that may come from anybody.</summary>
    /// <param name="file">The bytes.</param>
    /// <param name="draft">The draft.</param>
    /// <param name="fault">Why the file is damaged, altered, or no draft.</param>
    public static bool TryRead(ReadOnlySpan<byte> file, [NotNullWhen(true)] out OrderDraft? draft, [NotNullWhen(false)] out string? fault)
    {
        (draft, fault) = (null, DraftFile.TooLong);
        if (file.Length > MaxLength) return false;
        using var copy = new MemoryStream(file.ToArray());
        return TryRead(copy, out draft, out fault);
    }

    /// <summary>Reads and verifies a draft that may come from anybody. Refuses any hostile file within 256 MiB of memory.</summary>
    /// <param name="file">The whole file, which can seek. It stays open.</param>
    /// <param name="draft">The draft.</param>
    /// <param name="fault">Why the file is damaged, altered, or no draft.</param>
    public static bool TryRead(Stream file, [NotNullWhen(true)] out OrderDraft? draft, [NotNullWhen(false)] out string? fault)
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

    /// <summary>Returns why the draft must not be signed for a network; null if it may be.</summary>
    /// <remarks>
    /// It proves that the coins are those of the network, and that the earlier parts of the order are paid. That needs a network with
    /// votes. It also refuses whatever no wallet writes, such as an absurd fee.
    /// </remarks>
    /// <param name="network">The network, from a definition that you trust: see <see cref="NetworkName.Read"/>.</param>
    public string? CheckNetwork(ChainParameters network) => FindFault(network, needsReceipts: true);

    /// <summary>Returns the draft with the signatures of a key, whatever address the key names. Check its properties first.</summary>
    /// <exception cref="ArgumentException">The key is neither among <see cref="Signers"/> nor among <see cref="NewSigners"/>.</exception>
    /// <exception cref="InvalidOperationException">The draft is a change of signers without a number.</exception>
    /// <exception cref="SignerException">The agent of the key has failed.</exception>
    public OrderDraft Sign(PrivateKey key)
    {
        if (!IsAsked(Content, key.PublicKey))
            throw new ArgumentException($"the key {key.PublicKey} is no signer of {Payer}", nameof(key));
        if (_signatures.ContainsKey(key.PublicKey)) return this;
        if (NewSigners is not null && ChangeNumber is null) throw new InvalidOperationException(DraftRules.Unnumbered);
        byte[][] made = [.. Content.Steps.Select(step => Keyring.SignatureOf(step.Transaction, key))];
        var entry = new DraftSignatures($"{key.PublicKey}", made);
        return new(_file with { Signatures = [.. _file.Signatures, entry] }, Content, new(_signatures) { [key.PublicKey] = made });
    }

    static OrderDraft IEncodedValue<OrderDraft>.Read(ReadOnlySpan<byte> bytes) =>
        TryRead(bytes, out var draft, out var fault) ? draft : throw new FormatException(fault);

    /// <summary>Checks as <see cref="CheckNetwork"/> does, but a definition without votes excuses the receipts.</summary>
    internal string? FindFault(ChainParameters network) => FindFault(network, needsReceipts: network.Definition?.HasVotes == true);

    /// <exception cref="FormatException">The file is damaged or altered.</exception>
    internal static OrderDraft Of(DraftFile file)
    {
        var (content, signatures) = (new DraftContent(file), new OrderedDictionary<Hash256, byte[][]>());
        foreach (var entry in file.Signatures)
        {
            var key = ReadHash(entry?.Key, "the key of a signature");
            byte[][] made = [.. entry!.Signatures.Select(signature => signature ?? [])];
            Require(IsAsked(content, key) && signatures.TryAdd(key, made), $"{key} has signed twice, or is no signer");
            Require(
                made.Length == content.Steps.Count
                    && content.Steps.Zip(made).All(
                        one => SignatureCheck.Verifies(key, one.First.Transaction.GetSigningBytes(), one.Second)),
                $"its transactions are not those that {key} has signed");
        }

        return new(file, content, signatures);
    }

    /// <summary>Returns the draft with the further signatures of a copy that has the same transactions.</summary>
    internal OrderDraft WithSignaturesOf(OrderDraft copy) =>
        copy._file.Signatures.Where(entry => !_signatures.ContainsKey(Hash256.Parse(entry.Key))).ToList() is [_, ..] further
            ? Of(_file with { Signatures = [.. _file.Signatures, .. further] })
            : this;

    /// <summary>Returns a transaction with its signatures.</summary>
    internal Transaction Attach(int step) =>
        Signers.Attach(Content.Steps[step].Transaction, Payer, _signatures.ToDictionary(one => one.Key, one => one.Value[step]));

    private string? FindFault(ChainParameters network, bool needsReceipts) =>
        Genesis != network.GenesisHash ? $"it is for the network {Genesis}, and {network.Name} is {network.GenesisHash}"
        : Network != network.Name ? $"it is for the network {network.Name}, but its author has given that network another name"
        : (needsReceipts ? DraftRules.FindUnproved(this, _file, network) : null)
            ?? DraftRules.FindFault(this, network.Definition?.FeeRateAt(int.MaxValue));

    private int CountMissing(SignerSet signers) => Math.Max(0, signers.Threshold - signers.Keys.Count(_signatures.ContainsKey));

    private static bool IsAsked(DraftContent content, Hash256 key) =>
        content.Signers.Keys.Contains(key) || content.NewSigners?.Keys.Contains(key) == true;
}
