using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace BloomCoin.Ledger;

/// <summary>
/// Checks what only a fault of this program can break. It runs in every build: a call that fails is better than a wrong write.
/// </summary>
internal static class Invariant
{
    /// <exception cref="InvalidOperationException">The condition does not hold.</exception>
    public static void Assert([DoesNotReturnIf(false)] bool holds, [CallerArgumentExpression(nameof(holds))] string condition = "")
    {
        if (!holds) throw new InvalidOperationException($"an invariant of the ledger does not hold: {condition}");
    }
}
