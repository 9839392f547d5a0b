using System.Net;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Signing;

/// <summary>Writes the transactions that an id still needs into a draft, with the proofs for a signer who has no node.</summary>
/// <param name="payer">The wallet, which knows its network.</param>
/// <param name="view">The call's view of the node.</param>
/// <param name="id">The normalised id.</param>
internal sealed class DraftWriter(Payer payer, NodeView view, string id)
{
    private readonly Hash256 _address = payer.Key.Address;
    private readonly OrderClaims _claims = new(id);
    private readonly CancellationToken _cancellation = view.Rounds.Cancellation;

    /// <summary>Returns the draft of the parts that are not paid; null if all are.</summary>
    public Task<OrderDraft?> Pay(WalletOrder order)
    {
        var parts = Marks.Split(id, order, Enumerable.Range(0, order.Payees.Count));
        return Write(order, async () =>
        {
            foreach (var (number, part) in parts.Index())
            {
                if (_claims[number] is not { } claim) return (number, parts[number..]);
                if (!claim.Pays(part, order.PaysAll)) throw await OrderSeries.Taken(view, _claims, claim);
            }

            return null;
        });
    }

    /// <summary>Returns the draft that cancels the first part that can still be paid; null if there is none.</summary>
    public Task<OrderDraft?> Cancel(PaymentFee? fee) => Write(
        DraftContent.OwnOrder(_address) with { Fee = fee },
        () => Task.FromResult<(int, List<OrderPart>)?>(
            _claims.Undecided.Take(1).ToList() is [var number] ? (number, [DraftContent.Cancellation(id, number, _address)]) : null));

    private static SignersFacts FactsOf(SignerSet signers) => new(signers.Threshold, [.. signers.Keys.Select(key => $"{key}")]);

    /// <summary>Waits until each part of the id has a final claim or none, and writes the draft.</summary>
    /// <param name="order">The order.</param>
    /// <param name="choose">Returns the parts that the claims leave to the draft, with the number of the first; null for none.</param>
    private async Task<OrderDraft?> Write(WalletOrder order, Func<Task<(int First, List<OrderPart> Parts)?>> choose)
    {
        var (draft, isSettled) = ((OrderDraft?)null, false);
        await view.Rounds.Repeat(async () =>
        {
            if (!isSettled) await view.LookUp(_claims);
            if (_claims.Undecided.Where(number => _claims[number] is not null).Take(1).ToList() is [var open])
            {
                view.Rounds.Note($"{id} has the transaction {_claims[open]!.Txid}: waiting until a block decides");
                return await view.Await(_claims, open);
            }

            if (await choose() is not var (first, parts)) return Outcome.Done;
            var funds = await view.ReadFunds(parts[0].Mark.Name, order);
            isSettled = funds.Claim is null;
            if (!isSettled) return Outcome.Waiting;
            (draft, var lack) = await TryWrite(funds.List, order, first, parts);
            return lack is null ? Outcome.Done : view.Rounds.End(OrderStep.Doubt(funds, lack) ?? throw lack.ToRefusal());
        });
        return draft;
    }

    private async Task<(OrderDraft?, Shortfall?)> TryWrite(CoinList list, WalletOrder order, int first, List<OrderPart> parts)
    {
        var (cancels, (name, genesis)) = (parts[0].Mark.Digest == Marks.Cancelled, payer.Reads.Network!);
        DraftPayee[] payees = cancels || order.NewSigners is not null ? []
            : [.. order.Payees.Select(payee => new DraftPayee($"{payee.Address}", payee.Amount, payee.Reference))];
        var signers = FactsOf(list.Signers);
        var file = new DraftFile(DraftFile.PresentFormat, name, genesis, $"{_address}", signers, id, first, payees, [], [], [])
        {
            Cancels = cancels ? true : null,
            PaysAll = order.PaysAll ? true : null,
            NewSigners = order.NewSigners is { } next ? FactsOf(next) : null,
        };

        var wish = new CoinWish(order, parts, new Keyring(_address, []), file.ComputeVersion()) { IsDraft = true };
        var plan = CoinPlan.Of(list, wish, CoinStock.Idle);
        if (plan.Shortfall is null && await payer.Node.HasVotes(Math.Max(list.Facts.Height, 1), _cancellation))
        {
            var chosen = plan.Steps[0].Payment.Transaction.Inputs[0].Spends;
            var (coin, receipt, shortfall) = await FindProvedCoin(list.Coins.OrderBy(one => one.Output != chosen));
            if (shortfall is not null) return (null, shortfall);
            if (coin?.Output != chosen) plan = CoinPlan.Of(list, wish with { Proof = coin }, CoinStock.Idle);
            file = file with { Receipt = receipt, Previous = first == 0 ? null : await ReadReceipt(_claims[first - 1]!.Txid) };
        }

        if (plan.Shortfall is not null) return (null, plan.Shortfall);
        if (await view.FindFeeFault(list, plan.Cheapest) is { } cheap) return (null, new(cheap));
        var transactions = plan.Steps.Select(step => step.Payment.Transaction).ToList();
        file = file with { Transactions = transactions.ConvertAll(one => one.Bytes.ToArray()), Sources = await ReadSources(transactions) };

        // The signers will read these bytes, so the author is the first to learn what they would refuse.
        return OrderDraft.TryRead(file.ToBytes(), out var draft, out var fault)
            && (fault = DraftRules.FindFault(draft, list.Facts.FeeRate)) is null
                ? (draft, null)
                : throw new PaymentException($"this order cannot be written into a draft: {fault}");
    }

    private async Task<List<byte[]>> ReadSources(List<Transaction> transactions)
    {
        var (sources, length) = (new List<byte[]>(), 0);
        var makers = transactions.SelectMany(transaction => transaction.Inputs, (_, input) => input.Spends.TxId);
        foreach (var txid in makers.Except(transactions.Select(transaction => transaction.Id)))
        {
            sources.Add((await payer.Reads.Read(txid, _cancellation)).Bytes.ToArray());
            if ((length += 2 * sources[^1].Length) > DraftFile.MaxLength)
                throw new PaymentException("the transactions that have made the coins are too long for a draft: pay in smaller orders");
        }

        return sources;
    }

    /// <summary>Returns the first coin that proves the network: by its receipt, or because it exists from the start.</summary>
    private async Task<(SpendableCoin? Coin, Receipt? Receipt, Shortfall? Shortfall)> FindProvedCoin(IEnumerable<SpendableCoin> coins)
    {
        var mayCome = false;
        foreach (var coin in coins.DistinctBy(coin => coin.Output.TxId))
        {
            var txid = coin.Output.TxId;
            if (await FindReceipt(txid, withSource: false) is { } receipt) return (coin, receipt with { Source = null }, null);
            if ((await payer.Reads.Read(txid, _cancellation)).IsGenesis) return (coin, null, null);

            // Only a coin from before the first votes stays without a receipt.
            mayCome = mayCome || (await payer.Node.Find(txid, _cancellation))?.Block is not { } block || !block.IsFinal()
                || await payer.Node.HasVotes(block.Height, _cancellation);
        }

        var advice = mayCome ? "" : ": pay the address one unit, and write the draft again";
        return (null, null, new($"no coin of the address has a receipt{advice}", mayCome ? "no coin has a receipt yet" : null));
    }

    private async Task<Receipt> ReadReceipt(Hash256 txid) =>
        await FindReceipt(txid, withSource: true) ?? throw NodeException.Lag($"the node has no receipt for transaction {txid}");

    private async Task<Receipt?> FindReceipt(Hash256 txid, bool withSource)
    {
        try
        {
            return await payer.Node.GetReceipt(txid, withSource, _cancellation);
        }
        catch (NodeException missing) when (missing.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }
}
