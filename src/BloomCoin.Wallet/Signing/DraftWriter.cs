using System.Net;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Signing;

/// <summary>Writes the transactions that an id still needs into a draft, with the proofs for a signer who has no node.</summary>
/// <param name="payer">The wallet, which knows its network.</param>
/// <param name="id">The normalised id.</param>
/// <param name="rounds">The loop.</param>
/// <param name="cancellation">Ends the wait.</param>
internal sealed class DraftWriter(Payer payer, string id, Rounds rounds, CancellationToken cancellation)
{
    private readonly Hash256 _address = payer.Key.Address;
    private readonly OrderClaims _claims = new(payer.Claims, id, journaled: null, rounds, cancellation);

    /// <summary>Returns the draft of the parts that are not paid; null if all are.</summary>
    public async Task<OrderDraft?> Pay(WalletOrder order)
    {
        var parts = Marks.Split(id, order, Enumerable.Range(0, order.Payees.Count));
        await Settle();
        foreach (var (number, part) in parts.Index())
        {
            if (_claims[number] is not { } claim) return await Write(order, number, parts[number..]);
            if (!claim.Pays(part, order.PaysAll)) throw await _claims.Taken(claim);
        }

        return null;
    }

    /// <summary>Returns the draft that cancels the first part that can still be paid; null if there is none.</summary>
    public async Task<OrderDraft?> Cancel(PaymentFee? fee)
    {
        await Settle();
        return _claims.Undecided.Take(1).ToList() is [var number]
            ? await Write(DraftContent.OwnOrder(_address) with { Fee = fee }, number, [DraftContent.Cancellation(id, number, _address)])
            : null;
    }

    private static SignersFacts FactsOf(SignerSet signers) => new(signers.Threshold, [.. signers.Keys.Select(key => $"{key}")]);

    /// <summary>Returns when each part of the id has a final claim, or none.</summary>
    private Task<bool> Settle() => rounds.Repeat(async () =>
    {
        await _claims.LookUp();
        if (_claims.Open.FirstOrDefault() is not { } open) return Outcome.Done;
        rounds.Note($"{id} has the transaction {open.Txid}: waiting until a block decides");
        return await _claims.Await(open.Txid);
    }, cancellation);

    private async Task<OrderDraft> Write(WalletOrder order, int first, List<OrderPart> parts)
    {
        OrderDraft? draft = null;
        await rounds.Repeat(
            async () => (draft = await TryWrite(order, first, parts)) is null ? Outcome.Waiting : Outcome.Done, cancellation);
        return draft!;
    }

    /// <summary>Returns null while the coins or the signers wait for a block.</summary>
    private async Task<OrderDraft?> TryWrite(WalletOrder order, int first, List<OrderPart> parts)
    {
        var available =
            (await rounds.AskEach(() => payer.Node.GetFunds(_address, [parts[0].Mark.Name], cancellation), _ => false))[^1].Value;
        if (available is { MustSpend: not null } or { MustWait: true })
            throw new PaymentException(Marks.LacksRule);

        var (cancels, (name, genesis)) = (parts[0].Mark.Digest == Marks.Cancelled, payer.Network!);
        DraftPayee[] payees = cancels || order.NewSigners is not null ? []
            : [.. order.Payees.Select(payee => new DraftPayee($"{payee.Address}", payee.Amount, payee.Reference))];
        var signers = FactsOf(Keyring.ReadSigners(available.Signers, _address));
        var file = new DraftFile(DraftFile.PresentFormat, name, genesis, $"{_address}", signers, id, first, payees, [], [], [])
        {
            Cancels = cancels ? true : null,
            PaysAll = order.PaysAll ? true : null,
            NewSigners = order.NewSigners is { } next ? FactsOf(next) : null,
        };

        var funds = new Funds(available, new Keyring(_address, []), order, payer.Symbol, blockTime: null);
        var steps = funds.Chain(parts, file.ComputeVersion(), out var refusal);
        if (refusal is null && await payer.Node.HasVotes(Math.Max(available.Height, 1), cancellation))
        {
            var chosen = steps[0].Payment.Transaction.Inputs[0].Spends;
            (var coin, var receipt, refusal) =
                await FindProvedCoin(available.Outputs.Select(Funds.Convert).OrderBy(one => one.Output != chosen));
            if (coin is { } other && other.Output != chosen)
            {
                funds.Required = [other];
                steps = funds.Chain(parts, file.ComputeVersion(), out refusal);
            }

            file = file with { Receipt = receipt, Previous = first == 0 ? null : await ReadReceipt(_claims[first - 1]!.Txid) };
        }

        if (refusal is { IsTemporary: false }) throw new PaymentException(refusal.Reason);
        if (refusal is not null)
        {
            rounds.Note($"{refusal.Reason}: waiting for the next block");
            return null;
        }

        if (await funds.CheckFee(steps.MaxBy(step => step.Length)!, payer.Node, cancellation) is { } cheap)
            throw new PaymentException(cheap);
        var transactions = steps.ConvertAll(step => step.Payment.Transaction);
        file = file with { Transactions = transactions.ConvertAll(one => one.Bytes.ToArray()), Sources = await ReadSources(transactions) };

        // The signers will read these bytes, so the author is the first to learn what they would refuse.
        return OrderDraft.TryRead(file.ToBytes(), out var draft, out var fault)
            && (fault = DraftRules.FindFault(draft, available.FeeRate)) is null
                ? draft
                : throw new PaymentException($"this order cannot be written into a draft: {fault}");
    }

    private async Task<List<byte[]>> ReadSources(List<Transaction> transactions)
    {
        var (sources, length) = (new List<byte[]>(), 0);
        var makers = transactions.SelectMany(transaction => transaction.Inputs, (_, input) => input.Spends.TxId);
        foreach (var txid in makers.Except(transactions.Select(transaction => transaction.Id)))
        {
            sources.Add((await Read(txid)).Bytes.ToArray());
            if ((length += 2 * sources[^1].Length) > DraftFile.MaxLength)
                throw new PaymentException("the transactions that have made the coins are too long for a draft: pay in smaller orders");
        }

        return sources;
    }

    private async Task<Transaction> Read(Hash256 txid) =>
        await payer.Node.Read(txid, cancellation) ?? throw NodeException.Lag($"the node lacks transaction {txid}");

    /// <summary>Returns the first coin that proves the network: by its receipt, or because it exists from the start.</summary>
    private async Task<(SpendableCoin? Coin, Receipt? Receipt, FundsRefusal? Refusal)> FindProvedCoin(IEnumerable<SpendableCoin> coins)
    {
        var mayCome = false;
        foreach (var coin in coins.DistinctBy(coin => coin.Output.TxId))
        {
            var txid = coin.Output.TxId;
            if (await FindReceipt(txid, withSource: false) is { } receipt) return (coin, receipt with { Source = null }, null);
            if ((await Read(txid)).IsGenesis) return (coin, null, null);

            // Only a coin from before the first votes stays without a receipt.
            mayCome = mayCome || (await payer.Node.Find(txid, cancellation))?.Block is not { } block || !block.IsFinal()
                || await payer.Node.HasVotes(block.Height, cancellation);
        }

        var advice = mayCome ? "" : ": pay the address one unit, and write the draft again";
        return (null, null, new($"no coin of the address has a receipt{advice}", IsTemporary: mayCome));
    }

    private async Task<Receipt> ReadReceipt(Hash256 txid) =>
        await FindReceipt(txid, withSource: true) ?? throw NodeException.Lag($"the node has no receipt for transaction {txid}");

    private async Task<Receipt?> FindReceipt(Hash256 txid, bool withSource)
    {
        try
        {
            return await payer.Node.GetReceipt(txid, withSource, cancellation);
        }
        catch (NodeException missing) when (missing.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }
}
