using System.ComponentModel;

namespace BloomCoin.Chain.Rules;

/// <summary>Rule 6 without the signatures, which are collected so that the caller can verify them in parallel.</summary>
internal static class SpendingRules
{
    /// <summary>Checks a block of a network with the rewards of mainnet.</summary>
    /// <inheritdoc cref="Check(Block, int, CoinView, ICollection{InputSignature}, IRuleSet)"/>
    public static RuleViolation? Check(Block block, int height, CoinView coins, ICollection<InputSignature> signatures) =>
        Check(block, height, coins, signatures, ChainParameters.Mainnet.Rules);

    /// <summary>
    /// Checks a block that obeys rules 1 to 5 and applies its transactions to <paramref name="coins"/>. Returns null if rule 6 holds.
    /// </summary>
    /// <param name="block">The block.</param>
    /// <param name="height">The block's height.</param>
    /// <param name="coins">
    /// The outputs before the block. Pass a new layer and discard it on a violation: the valid transactions before it are applied then.
    /// </param>
    /// <param name="signatures">Receives the signatures to verify.</param>
    /// <param name="rules">The rules of the network, which limit the coinbase.</param>
    public static RuleViolation? Check(Block block, int height, CoinView coins, ICollection<InputSignature> signatures, IRuleSet rules)
    {
        coins.Expect(block.Transactions.Sum(transaction => transaction.Inputs.Count + transaction.Outputs.Count));
        UInt128 fees = 0;
        var hasClaims = rules.HasClaims(height);
        var hasSigners = rules.HasSigners(height);
        HashSet<Hash256>? changed = null;
        var find = coins.Find;
        for (var i = 1; i < block.Transactions.Count; i++)
        {
            var transaction = block.Transactions[i];
            if (Check(transaction, height, coins, signatures, out var fee) is { } violation) return violation;
            if (hasClaims && PayerClaim.Of(transaction, find) is { } claim && coins.IsClaimed(claim)) return Repeated(transaction, claim);
            if (hasSigners && SignerRecord.IsIn(transaction) && CheckRecord(transaction, coins, changed ??= []) is { } wrong) return wrong;
            coins.Apply(transaction, height);
            fees += fee;
        }

        if (block.Transactions.Count == 0) return null;
        var coinbase = block.Transactions[0];
        if ((CheckLockTime(coinbase, height) ?? CheckReward(coinbase, rules.MaxReward(height, fees))) is { } refused) return refused;
        coins.Apply(coinbase, height);
        if (changed is not null) coins.ApplySigners(block, height);
        return null;
    }

    /// <summary>
    /// Checks a transaction that obeys rule 3 and is not a coinbase. Does not change <paramref name="coins"/>. Returns null if rule 6
    /// holds.
    /// </summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="height">The height of the block that contains it; for the mempool, the height of the next block.</param>
    /// <param name="coins">The outputs that it may spend.</param>
    /// <param name="signatures">Receives the signatures to verify, without duplicates.</param>
    /// <param name="fee">The sum of its inputs minus the sum of its outputs, in units.</param>
    public static RuleViolation? Check(
        Transaction transaction, int height, CoinView coins, ICollection<InputSignature> signatures, out ulong fee)
    {
        fee = 0;
        if (CheckLockTime(transaction, height) is { } locked) return locked;

        UInt128 paid = 0;
        var spends = transaction.Inputs.Count > 1 ? new HashSet<OutPoint>(transaction.Inputs.Count) : null;
        var owners = transaction.Inputs.Count > 1 ? new Hash256?[transaction.Inputs.Count] : stackalloc Hash256?[1];
        for (var i = 0; i < transaction.Inputs.Count; i++)
        {
            var output = transaction.Inputs[i].Spends;
            if (spends?.Add(output) == false) return Spent(transaction, i);
            var found = coins.Find(output);
            if (CheckInput(transaction, i, height, found) is { } violation) return violation;
            owners[i] = found.Coin.Address;
            paid += found.Coin.Amount;
        }

        UInt128 made = 0;
        foreach (var output in transaction.Outputs) made += output.Amount;
        if (made > paid)
            return RuleViolation.Of(Fault.OutputsExceedInputs, $"the outputs of {transaction.Id} have {made} units, its inputs {paid}");
        if (SignerRules.Check(transaction, owners, coins.FindSigners, signatures) is { } unsigned) return unsigned;

        // The fee fits in 64 bits, because all amounts come from rewards. checked throws for a view that was made up by a test.
        fee = checked((ulong)(paid - made));
        return null;
    }

    /// <summary>Returns the violation of a transaction whose claim an earlier one has.</summary>
    public static RuleViolation Repeated(Transaction transaction, PayerClaim claim) => RuleViolation.Of(Fault.AlreadyClaimed,
        $"{transaction.Id} claims the name {Mark.ToText(claim.Name)}, which {claim.Payer} has claimed already");

    private static RuleViolation? CheckRecord(Transaction transaction, CoinView coins, HashSet<Hash256> changed)
    {
        var payer = coins.Find(transaction.Inputs[0].Spends).Coin.Address;
        return SignerRules.CheckRecord(transaction) ?? (changed.Add(payer)
            ? null
            : new(Fault.SignersSetTwice, $"{transaction.Id} sets the signers of {payer}, as an earlier transaction of its block does"));
    }

    private static RuleViolation? CheckLockTime(Transaction transaction, int height) => transaction.LockTime <= (uint)height
        ? null
        : RuleViolation.Of(Fault.Locked, $"{transaction.Id} is locked until height {transaction.LockTime}, this is {height}");

    private static RuleViolation? CheckInput(Transaction transaction, int input, int height, in CoinState found)
    {
        var output = transaction.Inputs[input].Spends;
        if (found.Status == CoinStatus.Missing)
        {
            return RuleViolation.Of(Fault.MissingOutput,
                $"input {input} of {transaction.Id} spends output {output.Index} of {output.TxId}, which does not exist");
        }

        if (found.Status == CoinStatus.Spent) return Spent(transaction, input);
        var age = height - found.Coin.Height;
        return found.Coin.IsCoinbase && age < Constants.CoinbaseMaturity
            ? RuleViolation.Of(Fault.ImmatureCoinbase,
                $"input {input} of {transaction.Id} spends a coinbase output after {age} blocks, not {Constants.CoinbaseMaturity}")
            : null;
    }

    private static RuleViolation Spent(Transaction transaction, int input)
    {
        var output = transaction.Inputs[input].Spends;
        return RuleViolation.Of(Fault.AlreadySpent,
            $"input {input} of {transaction.Id} spends output {output.Index} of {output.TxId}, which is spent already");
    }

    private static RuleViolation? CheckReward(Transaction coinbase, UInt128 allowed)
    {
        UInt128 taken = 0;
        foreach (var output in coinbase.Outputs) taken += output.Amount;
        return taken <= allowed ? null : RuleViolation.Of(Fault.ExcessiveReward,
            $"the coinbase takes {taken} units, the reward and the fees are {allowed}");
    }
}

/// <summary>A signature that must still be verified.</summary>
/// <remarks>BloomCoin.Keys verifies it. This takes most of the time of a block, so the caller verifies many in parallel.</remarks>
/// <param name="Transaction">The signed transaction.</param>
/// <param name="Input">The position of the input whose signature it is.</param>
/// <param name="Address">The Ed25519 public key that must have made it: the owner of the input, or one of the owner's signers.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct InputSignature(Transaction Transaction, int Input, Hash256 Address)
{
    /// <summary>Whether the signature names a signer of the owner. Its key then depends on the branch and the height.</summary>
    public bool IsLabelled => SignatureLabel.Read(Transaction.Inputs[Input].Signature.Span) is not null;

    /// <summary>Returns the violation to report if the signature is not valid.</summary>
    public RuleViolation ToViolation() => IsLabelled
        ? RuleViolation.Of(Fault.WrongSigners,
            $"input {Input} of {Transaction.Id} is not signed by {Address}, the present signer that it names")
        : RuleViolation.Of(Fault.BadSignature, $"the signature of input {Input} of {Transaction.Id} does not verify by {Address}");
}
