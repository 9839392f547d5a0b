using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Paying;

/// <summary>Why parts cannot be paid now. <see cref="OrderStep.Doubt"/> decides whether that is a refusal.</summary>
/// <param name="Reason">The reason in one line.</param>
/// <param name="Obstacle">What a payment waits for if the money is there; null if waiting does not help.</param>
internal sealed record Shortfall(string Reason, string? Obstacle = null)
{
    public static readonly Shortfall Taken = Passing("the node lacks an earlier payment of the key"),
        Unlinked = Passing("a part of the order needs the one before it to be final"),
        Joining = Passing("small coins are being joined"),
        SignersChange = Passing(Keyring.SignersChange),
        Preceded = Passing("a larger order of the key comes first");

    public bool LacksSigners { get; init; }

    /// <inheritdoc cref="PaymentException.MissingAmount"/>
    public UInt128? Missing { get; init; }

    public PaymentException ToRefusal() => new(Reason) { LacksSigners = LacksSigners, MissingAmount = Missing };

    private static Shortfall Passing(string reason) => new(reason, reason);
}
