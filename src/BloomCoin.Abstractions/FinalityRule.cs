using System.ComponentModel;

namespace BloomCoin.Abstractions;

/// <summary>Says which blocks of the best chain count as final.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FinalityRule
{
    /// <summary>A block without confirmations has no sealer, and counts as final as soon as it is on the best chain.</summary>
    public static bool CountsAsFinal(this Confirmations? confirmations) => confirmations?.IsFinal != false;

    /// <inheritdoc cref="CountsAsFinal(Confirmations)"/>
    public static bool CountsAsFinal(this BlockSummary block) => block.Confirmations.CountsAsFinal();
}
