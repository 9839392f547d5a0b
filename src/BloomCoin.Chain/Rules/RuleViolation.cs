using System.Globalization;

namespace BloomCoin.Chain.Rules;

/// <summary>A consensus rule that a block, header or transaction breaks.</summary>
/// <param name="Fault">The exact fault.</param>
/// <param name="Detail">A description with the found and the expected values.</param>
public sealed record RuleViolation(Fault Fault, string Detail)
{
    /// <summary>The rule to which the fault belongs.</summary>
    public Rule Rule => (Rule)((int)Fault / 100);

    /// <summary>
    /// True if the block's hash covers the fault: no other block with this hash can be valid, and no descendant. Hashes do not cover
    /// certificates and signatures, so a fault in those proves only these bytes invalid.
    /// </summary>
    public bool CondemnsHash => IsOwnLimit || Fault is Fault.InvalidParent
        or Fault.MissingOutput or Fault.AlreadySpent or Fault.ImmatureCoinbase or Fault.Locked
        or Fault.OutputsExceedInputs or Fault.ExcessiveReward or Fault.AlreadyClaimed or Fault.SealedTooSoon
        or Fault.MalformedSigners or Fault.SignersSetTwice;

    /// <summary>
    /// True for rules that the original program does not have (spec/networks 6). Its nodes accept and relay such blocks on mainnet, so the sender
    /// gets no penalty.
    /// </summary>
    public bool IsOwnLimit => Fault is Fault.TransactionTooLarge or Fault.TooManySignedBytes;

    /// <summary>Returns for example "rule 3: the merkle root is ..., the header says ...".</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"rule {(int)Rule}: {Detail}");

    /// <summary>Creates a violation whose detail contains numbers, which are formatted independently of the culture.</summary>
    internal static RuleViolation Of(Fault fault, FormattableString detail) =>
        new(fault, detail.ToString(CultureInfo.InvariantCulture));
}

/// <summary>The rules that a valid block obeys, numbered as in spec/chain 7 and spec/networks 2.</summary>
public enum Rule
{
    /// <summary>The block parses without missing or extra bytes, its floats are finite, and it is not too large.</summary>
    Structure = 1,

    /// <summary>The certificate proves a bloom, and the header matches it.</summary>
    Certificate = 2,

    /// <summary>The merkle root, the coinbase and the amounts are correct.</summary>
    Transactions = 3,

    /// <summary>The parent is known and valid, and the timestamp is later than the parent's and not too far in the future.</summary>
    Parent = 4,

    /// <summary>The difficulty is the expected one.</summary>
    Difficulty = 5,

    /// <summary>The inputs spend existing, unspent outputs of the same branch, with valid signatures.</summary>
    Spending = 6,

    /// <summary>The block is sealed by a key that may seal it (spec/networks 2). Mainnet has no such rule.</summary>
    Seal = 7,
}

/// <summary>The exact way in which a rule is broken. The hundreds digit is the rule's number.</summary>
public enum Fault
{
    /// <summary>The block has more than 32 MiB.</summary>
    TooLarge = 101,
    /// <summary>The data is shorter than its counts and lengths say.</summary>
    Truncated = 102,
    /// <summary>There are extra bytes after the last field.</summary>
    TrailingBytes = 103,
    /// <summary>A float is infinite or not a number.</summary>
    NotFinite = 104,

    /// <summary>The bloom has fewer than 7 rounds.</summary>
    TooFewRounds = 201,
    /// <summary>bloom_end - bloom_start + 1 is not the number of rounds.</summary>
    RoundsMismatch = 202,
    /// <summary>required_rounds is not 7.</summary>
    RequiredRounds = 203,
    /// <summary>The threshold is below z_c.</summary>
    ThresholdTooLow = 204,
    /// <summary>A round's r is below the threshold.</summary>
    RoundBelowThreshold = 205,
    /// <summary>There are fewer than 7 or more than 4096 oscillators.</summary>
    OscillatorCount = 206,
    /// <summary>Certificate and header have different numbers of oscillators.</summary>
    OscillatorCountMismatch = 207,
    /// <summary>The order parameter of the final phases does not match the last round's.</summary>
    FinalPhasesMismatch = 208,
    /// <summary>The header's order parameter is below z_c.</summary>
    OrderParameterTooLow = 209,
    /// <summary>The header's order parameter does not match the last round's.</summary>
    OrderParameterMismatch = 210,
    /// <summary>The order parameter of the header or of a round is above 1, which no mean of unit vectors can be.</summary>
    OrderParameterAboveOne = 211,

    /// <summary>The header's merkle root does not match the transactions.</summary>
    MerkleRoot = 301,
    /// <summary>The list of transactions repeats its tail, which leaves the merkle root unchanged (CVE-2012-2459).</summary>
    RepeatedTail = 302,
    /// <summary>The first transaction is not a coinbase.</summary>
    MissingCoinbase = 303,
    /// <summary>A transaction after the first is a coinbase.</summary>
    ExtraCoinbase = 304,
    /// <summary>The coinbase's output_index is not the block's height.</summary>
    CoinbaseHeight = 305,
    /// <summary>A transaction has no inputs.</summary>
    NoInputs = 306,
    /// <summary>A transaction has no outputs.</summary>
    NoOutputs = 307,
    /// <summary>An amount exceeds 21 000 000 BLOOM.</summary>
    AmountTooLarge = 308,
    /// <summary>The sum of a transaction's outputs does not fit in 64 bits.</summary>
    SumOverflows = 309,
    /// <summary>A transaction has more than 100 000 bytes.</summary>
    TransactionTooLarge = 310,
    /// <summary>The signatures of the block cover more than 64 MiB in total.</summary>
    TooManySignedBytes = 311,

    /// <summary>The header does not follow the expected parent. Its own parent may arrive later.</summary>
    DoesNotLink = 401,
    /// <summary>The parent is invalid.</summary>
    InvalidParent = 402,
    /// <summary>The timestamp is not later than the parent's.</summary>
    TimestampNotLater = 403,
    /// <summary>The timestamp is too far in the future. The block may become valid later.</summary>
    TimestampTooFarAhead = 404,

    /// <summary>The difficulty encodes a negative target.</summary>
    NegativeTarget = 501,
    /// <summary>The difficulty encodes a target of more than 256 bits.</summary>
    TargetOverflows = 502,
    /// <summary>The difficulty encodes the target zero.</summary>
    ZeroTarget = 503,
    /// <summary>The difficulty differs from the parent's or, at a retarget, from the computed one.</summary>
    UnexpectedDifficulty = 504,

    /// <summary>An input spends an output that does not exist on this branch.</summary>
    MissingOutput = 601,
    /// <summary>An input spends an output that is already spent.</summary>
    AlreadySpent = 602,
    /// <summary>An input spends a coinbase output that is younger than 7 blocks.</summary>
    ImmatureCoinbase = 603,
    /// <summary>The locktime of a transaction is above the block's height.</summary>
    Locked = 604,
    /// <summary>The outputs of a transaction exceed its inputs.</summary>
    OutputsExceedInputs = 605,
    /// <summary>A signature is not valid for the owner of the output that its input spends.</summary>
    BadSignature = 606,
    /// <summary>The coinbase takes more than the reward plus the fees.</summary>
    ExcessiveReward = 607,
    /// <summary>An earlier transaction of this branch has the same payer and the same name in its mark.</summary>
    AlreadyClaimed = 608,
    /// <summary>The signatures are not those of enough signers of an owner. They may be at another height, or on another branch.</summary>
    WrongSigners = 609,
    /// <summary>The record of signers is malformed.</summary>
    MalformedSigners = 610,
    /// <summary>An earlier transaction of the same block sets the signers of the same address.</summary>
    SignersSetTwice = 611,

    /// <summary>The certificate does not have exactly 7 rounds and 63 oscillators.</summary>
    CertificateShape = 701,
    /// <summary>The version of the coinbase belongs to another network.</summary>
    OtherNetwork = 702,
    /// <summary>The coinbase does not pay a sealer of the block's height, or is missing.</summary>
    NoSealer = 703,
    /// <summary>The seal is not the sealer's signature of these bytes. Another copy of the block may have the right one.</summary>
    BadSeal = 704,
    /// <summary>The sealer has sealed one of the last blocks, and it is others' turn.</summary>
    SealedTooSoon = 705,
}
