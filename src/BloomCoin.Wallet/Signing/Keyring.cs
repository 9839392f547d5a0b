using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Signing;

/// <summary>An address, and the keys that a wallet has for it. Without enough of them, the wallet only writes and submits drafts.</summary>
internal sealed class Keyring(Hash256 address, IReadOnlyList<PrivateKey> keys)
{
    public const string LacksRule =
        "this network does not let an address change its signers: its sealers run bloom network propose --signers";

    public const string SignersChange = "a change of the address's signers is pending";

    public Hash256 Address => address;

    public IReadOnlyList<PrivateKey> Keys => keys;

    /// <summary>Returns the signers that a node has named for an address.</summary>
    public static SignerSet ReadSigners(SignersFacts? facts, Hash256 address) =>
        facts is null ? SignerSet.Of(address) : Parse(facts) ?? throw new NodeException($"the node returned invalid signers of {address}");

    /// <summary>Returns null if the facts are no signers.</summary>
    public static SignerSet? Parse(SignersFacts facts) =>
        facts.Keys.Count <= SignerSet.MaxKeys && facts.Keys.All(key => Hash256.TryParse(key, out _))
        && SignerSet.TryCreate(facts.Threshold, [.. facts.Keys.Select(key => Hash256.Parse(key))], out var signers, out _) ? signers : null;

    /// <summary>Returns signers whose keys can exist. The chain would accept any number as a key.</summary>
    public static SignerSet Validate(SignerSet signers) => signers.Keys
        .Select(key => AddressText.TryParsePayee($"{key}", out _, out var fault) ? null : $"the signer {key} {fault}")
        .FirstOrDefault(fault => fault is not null) is { } first ? throw new ArgumentException(first, nameof(signers)) : signers;

    /// <summary>Shows that these keys include every added one, and can sign for an address with the new signers.</summary>
    /// <exception cref="SignerException">The agent of a key has failed.</exception>
    public void Prove(SignerSet signers, SignerSet present)
    {
        var given = keys.Where(key => signers.Keys.Contains(key.PublicKey)).ToList();
        given.ForEach(key => key.Probe());
        if (Choose(signers).Count < signers.Threshold || signers.Keys.Except(present.Keys).Except(given.Select(key => key.PublicKey)).Any())
            throw new ArgumentException($"every added key must be given, and at least {signers}", nameof(signers));
    }

    /// <summary>Returns why these keys cannot sign for the address; null if they can.</summary>
    public string? FindFault(SignersFacts? facts)
    {
        var signers = ReadSigners(facts, address);
        var since = facts?.Height is > 0 and var height ? FormattableString.Invariant($" since block {height}") : "";
        return Choose(signers).Count >= signers.Threshold ? null
            : keys is [var only] && !signers.Keys.Contains(only.PublicKey)
                ? $"the key {only.PublicKey} does not sign for {address}, whose "
                    + (signers.Keys is [var present] ? $"key is {present}{since}" : $"signers are {signers}{since}")
                    + ": use a key that bloom balance lists as its signer"
            : $"{address} needs the signatures of {signers}{since}: write a file with --draft, and pass it on for bloom sign";
    }

    /// <summary>Signs a transaction with as many keys as the threshold asks for.</summary>
    public Transaction Sign(Transaction transaction, SignerSet signers) => signers.Keys is [var own] && own == address
        ? Choose(signers)[0].Sign(transaction)
        : signers.Attach(transaction, address, Choose(signers).ToDictionary(key => key.PublicKey, key => SignatureOf(transaction, key)));

    /// <summary>Returns a key's plain signature of a transaction.</summary>
    public static byte[] SignatureOf(Transaction transaction, PrivateKey key) => key.Sign(transaction).Inputs[0].Signature.ToArray();

    private List<PrivateKey> Choose(SignerSet signers) =>
        [.. keys.Where(key => signers.Keys.Contains(key.PublicKey)).DistinctBy(key => key.PublicKey).Take(signers.Threshold)];
}
