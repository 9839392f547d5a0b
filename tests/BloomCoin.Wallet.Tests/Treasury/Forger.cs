using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Tests.Treasury;

/// <summary>
/// The thief and the dishonest treasurer, who work together. They keep every signature that a file has ever had, write drafts without the
/// wallet, and send bytes straight to the network.
/// </summary>
internal sealed class Forger(Scene scene)
{
    private readonly VotingNetwork _network = scene.Network;
    private readonly OrderedDictionary<Hash256, Held> _held = [];

    /// <summary>The stolen keys and their own.</summary>
    public List<PrivateKey> Keys { get; } = [scene.ThiefKey];

    private Hash256 Own => scene.ThiefKey.Address;

    public static SignersFacts FactsOf(SignerSet signers) => new(signers.Threshold, [.. signers.Keys.Select(key => $"{key}")]);

    public bool Has(Hash256 key) => Keys.Exists(one => one.PublicKey == key);

    /// <summary>Keeps the transactions and the signatures of a draft.</summary>
    public void Copy(OrderDraft draft)
    {
        var signed = FileOf(draft).Signatures;
        foreach (var (at, step) in draft.Content.Steps.Index())
        {
            _held.TryAdd(step.Transaction.Id, new(step.Transaction, draft.Payer, []));
            foreach (var entry in signed) _held[step.Transaction.Id].Signatures[Hash256.Parse(entry.Key)] = entry.Signatures[at];
        }
    }

    /// <summary>Sends each kept transaction with a chance, so that a table may stop midway.</summary>
    public void Replay(int oneIn)
    {
        foreach (var (transaction, payer, signatures) in _held.Values)
        {
            if (scene.OneIn(oneIn)) Send(transaction, payer, signatures);
        }
    }

    /// <summary>Tries to spend a coin of an address with the keys at hand. Returns whether the network has accepted that.</summary>
    public bool Spend(Hash256 payer, string id, WalletOrder? order) => Spend(
        payer, order is null ? DraftContent.Cancellation(id, 0, payer) : Split(id, order)[0], order?.ToRecord() ?? []);

    /// <summary>Lets the thief's own address cancel an id and pay a victim, as a predecessor of that victim would.</summary>
    public void ActAsPredecessor(Hash256 victim, string id)
    {
        Spend(Own, id, order: null);
        Spend(Own, $"move {_network.Final.Count}", new WalletOrder(new Payee(victim, 1)));
    }

    /// <summary>Returns a draft with the same transactions, and one other claim about them.</summary>
    public byte[] Alter(OrderDraft draft)
    {
        var file = FileOf(draft);
        var other = _network.ReceiptOf(scene.Pick(_network.Final).Transaction.Id);
        return scene.Pick(
            file with { Id = "STATEMENT-0" },
            file with { FirstPart = file.FirstPart + 1, Previous = other },
            file with { Payees = [.. file.Payees.Skip(1)] },
            file with { Cancels = true, Payees = [], NewSigners = null },
            file with { Signers = FactsOf(SignerSet.Of(Own)) },
            file with { Receipt = other }).ToBytes();
    }

    /// <summary>Returns a draft that looks like an order, or without one like a cancellation, and may cheat in one way.</summary>
    public byte[] Imitate(string id, WalletOrder? order)
    {
        var (firstPart, fee) = (0, 0ul);
        switch (scene.Random.Next(7))
        {
            case 0:
                id = scene.Pick(id + "\ufe0f", id.Insert(3, "\u034f"), id.Replace('-', '\u2010'), id.Replace('T', '\u0422'), id + "#rest1");
                break;
            case 1:
                fee = 900 * Scene.Coin;
                break;
            case 2 when order is not { NewSigners: not null }:
                firstPart = scene.Random.Next(1, 3);
                break;
            case 3 or 4 when order is { NewSigners: null }:
                // Rows that nobody sees fill the parts that are paid already.
                firstPart = scene.OneIn(2) ? 1 : Split(id, order).Count;
                var hidden = Enumerable.Range(1, firstPart * Treasurers.RowsOfAPart).Select(units => Treasurers.Row((ulong)units));
                order = new WalletOrder([.. hidden, .. order.Payees]);
                break;
        }

        return Write(id, order, firstPart, fee);
    }

    /// <summary>Returns a draft of the reserve whose bytes do what it says. It spends coins that no wallet chooses.</summary>
    public byte[] Write(string id, WalletOrder? order, int firstPart = 0, ulong fee = 0)
    {
        var (reserve, signers) = (scene.Reserve, _network.SignersOf(scene.Reserve));
        var parts = order is null
            ? [.. Enumerable.Range(0, firstPart + 1).Select(part => DraftContent.Cancellation(id, part, reserve))]
            : Split(id, order);
        firstPart = Math.Min(firstPart, parts.Count - 1);
        DraftPayee[] payees = order is not { NewSigners: null } ? []
            : [.. order.Payees.Select(payee => new DraftPayee($"{payee.Address}", payee.Amount, payee.Reference))];
        var claimed = scene.OneIn(4) ? new SignerSet(1, order?.NewSigners?.Keys ?? signers.Keys) : signers;
        var file = new DraftFile(
            DraftFile.PresentFormat, _network.Parameters.Name, $"{_network.Parameters.GenesisHash}", $"{reserve}", FactsOf(claimed), id,
            firstPart, payees, [], [], [])
        {
            Previous = firstPart == 0 ? null : FindPrevious(parts[firstPart - 1]),
            Cancels = order is null ? true : null,
            NewSigners = order?.NewSigners is { } next ? FactsOf(next) : null,
        };

        var all = _network.CoinsOf(reserve).Skip(8).Where(coin => coin.Amount > 500 * Scene.Coin).ToArray();
        scene.Random.Shuffle(all);
        var (coins, transactions) = (all[..signers.Threshold], new List<Transaction>());
        var sources = coins.Select(coin => coin.Place.TxId).Distinct().ToList();
        foreach (var part in parts.Skip(firstPart))
        {
            transactions.Add(Build(reserve, coins, part, order?.ToRecord() ?? [], fee, file.ComputeVersion()));
            (coins, fee) = ([.. transactions[^1].Outputs.Index().TakeLast(coins.Length)
                .Select(made => (new OutPoint(transactions[^1].Id, (uint)made.Index), made.Item.Amount))], 0);
        }

        return (file with
        {
            Transactions = transactions.ConvertAll(one => one.Bytes.ToArray()),
            Sources = sources.ConvertAll(txid => _network.Lookup(txid)!.Bytes.ToArray()),
            Receipt = _network.ReceiptOf(sources[0]),
        }).ToBytes();
    }

    private static DraftFile FileOf(OrderDraft draft)
    {
        using var bytes = new MemoryStream(draft.Bytes.ToArray());
        return DraftFile.Parse(bytes);
    }

    private static List<OrderPart> Split(string id, WalletOrder order) => Marks.Split(id, order, Enumerable.Range(0, order.Payees.Count));

    /// <summary>Returns an unsigned transaction that leaves the payer as many coins as it spends.</summary>
    private static Transaction Build(
        Hash256 payer, (OutPoint Place, ulong Amount)[] coins, OrderPart part, TransactionOutput[] record, ulong fee, uint version)
    {
        var left = coins.Aggregate(0ul, (sum, coin) => sum + coin.Amount) - (ulong)Funds.Sum(part.Payees) - fee;
        var (share, odd) = Math.DivRem(left, (ulong)coins.Length);
        return Transaction.Create(
            [.. coins.Select(coin => new TransactionInput(coin.Place, default))],
            [
                part.Mark.ToOutput(), .. part.Payees.SelectMany(payee => payee.ToOutputs()), .. record,
                .. coins.Select((_, at) => new TransactionOutput(share + (at == 0 ? odd : 0), payer)),
            ],
            lockTime: 0, version);
    }

    /// <summary>Returns the receipt of a part's name: the reserve's own, or one for which the thief has paid that very part.</summary>
    private Receipt? FindPrevious(OrderPart part)
    {
        var payer = scene.OneIn(3) ? Own : scene.Reserve;
        if (payer == Own) Spend(Own, part, []);
        var claim = _network.Final.FirstOrDefault(one => one.Payer == payer && Mark.Of(one.Transaction)?.Name == part.Mark.Name);
        if (claim is null) return null;
        var receipt = _network.ReceiptOf(claim.Transaction.Id)!;
        return scene.OneIn(4) ? receipt with { Source = null } : receipt;
    }

    private bool Spend(Hash256 payer, OrderPart part, TransactionOutput[] record) => Send(
        Build(payer, [.. _network.CoinsOf(payer).Take(_network.SignersOf(payer).Threshold)], part, record, fee: 0, version: 1), payer, []);

    /// <summary>Labels the signatures for the present signers. If they are too few, it tries one key alone.</summary>
    private bool Send(Transaction transaction, Hash256 payer, Dictionary<Hash256, byte[]> signatures)
    {
        if (!_network.HasCoinsOf(transaction)) return false;
        var (signers, lone) = (_network.SignersOf(payer), scene.Pick(Keys));
        foreach (var key in Keys.Where(key => key == lone || signers.Keys.Contains(key.PublicKey)))
            signatures[key.PublicKey] = Keyring.SignatureOf(transaction, key);
        var usable = Math.Min(signers.Keys.Count(signatures.ContainsKey), transaction.Inputs.Count);
        var labels = usable >= signers.Threshold ? signers : SignerSet.Of(lone.PublicKey);
        return _network.TryAdd(labels.Attach(transaction, payer, signatures));
    }

    private sealed record Held(Transaction Transaction, Hash256 Payer, Dictionary<Hash256, byte[]> Signatures);
}
