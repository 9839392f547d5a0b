using System.Net;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Wallet;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Client;

/// <summary>Runs a wallet's look-up of an id for any payer, in one attempt.</summary>
internal static class OrderLookUp
{
    /// <summary>The most transactions of an order that a node looks up for a caller.</summary>
    public const int MaxParts = 100;

    /// <summary>The most outputs of those transactions. A wallet's part has about 200, but a payer can make one with 2 500.</summary>
    public const int MaxOutputs = 500 * MaxParts;

    /// <exception cref="ArgumentException">The id is blank or too long.</exception>
    /// <exception cref="PaymentException">The id has letters that are not UTF-8.</exception>
    /// <exception cref="NodeException">The node does not answer, or is not current and the id is undecided.</exception>
    public static Task<OrderStatus> Find(IBloomClient node, Hash256 payer, string id, CancellationToken cancellation) =>
        Find(node, payer, Marks.Normalise(id), isBounded: false, cancellation);

    /// <summary>Looks an id up for a caller of the HTTP API. An order beyond the bounds is refused with 422.</summary>
    /// <inheritdoc cref="Find(IBloomClient, Hash256, string, CancellationToken)" path="/exception"/>
    public static async Task<OrderStatusFacts> Describe(IBloomClient node, Hash256 payer, string id, CancellationToken cancellation)
    {
        var plain = Marks.Normalise(id);
        return (await Find(node, payer, plain, isBounded: true, cancellation)).ToFacts(plain);
    }

    private static async Task<OrderStatus> Find(IBloomClient node, Hash256 payer, string id, bool isBounded, CancellationToken cancellation)
    {
        // The node must be current before the claims are read, because its sync may end between the two questions.
        var source = new Source(node, await new OrleansWalletNode(node).FindTrouble(cancellation), isBounded);
        var once = new Rounds(source, TimeProvider.System, new SystemRandom(), write: null, cancellation) { Limit = TimeSpan.Zero };
        return (await OrderSeries.Find(new(new(source, payer, TimeProvider.System), once), id, journaled: null)).Whole;
    }

    /// <summary>Says with each answer whether the node is behind, as the HTTP API does, and counts what the look-up reads.</summary>
    private sealed class Source(IBloomClient node, string? whyBehind, bool isBounded) : OrleansWalletNode(node)
    {
        /// <summary>Beside the parts, a look-up asks for the next rest, and for the next record of a predecessor.</summary>
        private const int MaxNames = MaxParts + 2;

        private readonly Lock _lock = new();
        private readonly HashSet<UInt128> _names = [];
        private int _outputs, _earlierKeys;

        public override async Task<NodeAnswer<IReadOnlyList<ClaimFacts>>> FindClaims(
            Hash256 payer, UInt128[] names, CancellationToken cancellation)
        {
            Count(() => _names.UnionWith(names));
            return await base.FindClaims(payer, names, cancellation) with { WhyBehind = whyBehind };
        }

        /// <remarks>Only the claims of a payer's earlier keys are read this way.</remarks>
        public override Task<NodeAnswer<AvailableFacts>> GetFunds(Hash256 payer, UInt128[] names, CancellationToken cancellation)
        {
            Count(() => _earlierKeys++);
            return base.GetFunds(payer, names, cancellation);
        }

        public override async Task<Transaction?> Read(Hash256 txid, CancellationToken cancellation)
        {
            var transaction = await base.Read(txid, cancellation);
            Count(() => _outputs += transaction?.Outputs.Count ?? 0);
            return transaction;
        }

        private void Count(Action add)
        {
            if (!isBounded) return;
            lock (_lock)
            {
                add();
                if (_names.Count + _earlierKeys <= MaxNames && _outputs <= MaxOutputs) return;
            }

            throw new NodeException(FormattableString.Invariant(
                $"the order has more than {MaxParts} transactions or {MaxOutputs} outputs: look it up with bloom order, or a wallet"))
            { Status = HttpStatusCode.UnprocessableEntity };
        }
    }
}
