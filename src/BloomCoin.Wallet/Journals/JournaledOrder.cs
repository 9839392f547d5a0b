using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;
using BloomCoin.Wallet.Signing;
using static BloomCoin.Wallet.Journals.JournalItem;

namespace BloomCoin.Wallet.Journals;

/// <summary>What a journal has of an id. Its transactions have no marks, so only their bytes can finish them (spec/payments 4).</summary>
/// <remarks>
/// A wallet that signs without marks may use the journal at the same time. Every entry is appended after those that were read, so either
/// that wallet stores a transaction first, or it finds the entry <see cref="Marked"/> and refuses the id.
/// </remarks>
internal sealed class JournaledOrder : IStoredOrder
{
    private readonly IPaymentJournal _journal;
    private readonly string _id;

    /// <summary>What the journal must say if it has a transaction; none if the caller has no order.</summary>
    private readonly Owner[] _expected;

    private readonly int? _payees;
    private readonly Dictionary<string, Owner> _owners = [];
    private readonly StoredParts _stored = new();
    private readonly Dictionary<Hash256, Transaction> _known = [];
    private readonly HashSet<Hash256> _lost = [];

    /// <summary>The version of each stored part that a node has, by the part's first payee.</summary>
    private readonly Dictionary<int, PayoutPart> _found = [];

    private int _entries;
    private bool _isMarked;

    private JournaledOrder(IPaymentJournal journal, string id, Owner[] expected, int? payees) =>
        (_journal, _id, _expected, _payees) = (journal, id, expected, payees);

    public IEnumerable<PayoutPart> Parts =>
        _stored.All.Select(part => _found.GetValueOrDefault(part.First) ?? new PayoutPart(part.Versions[^1], part.First, part.Count));

    /// <summary>The positions of the order's payees that have no stored transaction.</summary>
    public IEnumerable<int> Unpaid =>
        Enumerable.Range(0, _payees ?? 0).Except(_stored.All.SelectMany(part => Enumerable.Range(part.First, part.Count)));

    /// <remarks>Without the order, the hash of its payees shows that.</remarks>
    public bool IsComplete => _stored.All.Count > 0 && (_payees is not null
        ? !Unpaid.Any()
        : _owners["payees"] == PayeesOf(ReadPayees(), paysAll: false) || _owners["payees"] == PayeesOf(ReadPayees(), paysAll: true));

    /// <summary>Whether the node has a stored transaction for every payee.</summary>
    public bool IsSent => IsComplete && _stored.All.All(part => _found.ContainsKey(part.First));

    public Hash256? Undecided => Parts.FirstOrDefault(part => !part.IsFinal)?.Transaction.Id;

    /// <summary>Reads the entries of an id.</summary>
    /// <param name="journal">The journal.</param>
    /// <param name="id">The id as the caller has it.</param>
    /// <param name="order">The order, its key and the genesis hash of its network; null to read whatever order the id has.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="PaymentException">The id has another order.</exception>
    /// <exception cref="InvalidDataException">The journal is damaged.</exception>
    public static async Task<JournaledOrder> Open(
        IPaymentJournal journal, string id, (WalletOrder Order, Hash256 Payer, string Genesis)? order, CancellationToken cancellation)
    {
        Owner[] expected = order is var (wanted, payer, genesis)
            ? [PayeesOf(wanted.Payees, wanted.PaysAll), new("payer", $"{payer}"), new("network", genesis)]
            : [];
        var plain = Marks.Normalise(id);
        foreach (var spelling in Spellings(id, plain).Distinct().Where(spelling => spelling.Length <= Marks.MaxIdLength))
        {
            var stored = new JournaledOrder(journal, spelling, expected, order?.Order.Payees.Count);
            if (await stored.Refresh(cancellation)) return stored;
        }

        return new JournaledOrder(journal, plain, expected, order?.Order.Payees.Count);
    }

    /// <summary>Asks where the stored transactions are, and changes nothing.</summary>
    public async Task LookUp(NodeView view)
    {
        foreach (var part in _stored.All.Where(part => _found.GetValueOrDefault(part.First) is not { IsFinal: true }))
        {
            _found.Remove(part.First);
            foreach (var version in part.Versions)
            {
                var places = await view.AskEach(
                    async () => new NodeAnswer<KnownTransaction?>(await view.Node.Find(version.Id, view.Rounds.Cancellation)),
                    place => place?.Block?.IsFinal() == true);
                if (places.TrueForAll(place => place.Value is not null))
                    _found[part.First] = new PayoutPart(version, part.First, part.Count) { Block = places[^1].Value!.Block };
            }
        }
    }

    /// <summary>Makes one round. It is done when all stored transactions are final, and no other payee can get one.</summary>
    public async Task<Outcome> Finish(Payer payer, NodeView view)
    {
        var (rounds, cancellation) = (view.Rounds, view.Rounds.Cancellation);
        await LookUp(view);
        foreach (var part in _stored.All.Where(part => !_found.ContainsKey(part.First)).ToList())
        {
            if (await view.AskEach(
                    async () => new NodeAnswer<Transaction?>(await Submit(part, payer, cancellation)), version => version is null)
                is [.., { Value: { } accepted }])
            {
                _found[part.First] = new PayoutPart(accepted, part.First, part.Count);
                continue;
            }

            if (_isMarked) throw NodeException.Lag($"the node rejects {part.Versions[^1].Id}, which another node has called final");
            if (await TryAppend(new Discarded(part.First), cancellation)) rounds.Note($"{part.Versions[^1].Id} is lost: paying again");
            return Outcome.Advanced;
        }

        if (Undecided is not null) return Outcome.Waiting;
        return _isMarked || IsComplete || await TryAppend(new Marked(), cancellation) ? Outcome.Done : Outcome.Advanced;
    }

    private static Owner PayeesOf(IEnumerable<Payee> payees, bool paysAll) =>
        new("payees", Convert.ToHexStringLower(Marks.HashOf(payees, paysAll)));

    /// <summary>Journals of version 0.3.0 have ids as they came: as a line of a file, from a name on macOS, or in a code page.</summary>
    private static IEnumerable<string> Spellings(string id, string plain) =>
        from letters in (string[])
            [plain, Accents.Decompose(plain), string.Concat(plain.Select(one => char.IsAscii(one) ? one : Marks.LostLetter))]
        from spelling in (string[])
            [id, letters, $"{letters}\r", $"{letters}\n", $"{Marks.ByteOrderMark}{letters}", $"{Marks.ByteOrderMark}{letters}\r"]
        select spelling;

    /// <summary>Pays a coin of a transaction whose fee is too low to the key itself. Once that is final, the transaction is lost.</summary>
    private static async Task Displace(Transaction cheap, Payer payer, CancellationToken cancellation)
    {
        var (funds, _) = await payer.Node.GetFunds(payer.Key.Address, [UInt128.Zero], cancellation);
        var coins = funds.Outputs.Select(Funds.Convert).ToList();
        var fee = PaymentFee.PerByte(funds.FeeRate ?? Payment.DefaultFeeRate);
        var signers = Keyring.ReadSigners(funds.Signers, payer.Key.Address);
        var own = new PaymentOrder(payer.Key.Address, 1, fee, payer.Key.Address)
        {
            Threshold = signers.Threshold,
            Spends = [.. coins.Where(coin => coin.Output == cheap.Inputs[0].Spends)],
        };
        if (own.Spends.Count > 0 && payer.Key.FindFault(funds.Signers) is null
            && Payment.TryBuild(new Purse(coins).For(payer.Key.Keys), own, out var rival, out _))
        {
            var unsigned = Transaction.Create(rival.Transaction.Inputs, rival.Transaction.Outputs, version: 1);
            await payer.Node.Submit(payer.Key.Sign(unsigned, signers), cancellation);
        }
    }

    private IEnumerable<Payee> ReadPayees() => _stored.All.SelectMany(part => Claim.ReadOutputs(part.Versions[0]).Take(part.Count));

    /// <summary>Returns the version of a part that the node accepts; null if all are lost.</summary>
    /// <exception cref="NodeException">The node refuses a version that is not proved lost.</exception>
    private async Task<Transaction?> Submit(StoredPart part, Payer payer, CancellationToken cancellation)
    {
        NodeException? refused = null;
        foreach (var version in part.Versions.Reverse())
        {
            try
            {
                if (await TrySubmit(version, payer, [], cancellation)) return version;
            }
            catch (NodeException refusal) when (refusal.Outcome is not null)
            {
                refused ??= refusal;
            }
        }

        return refused is null ? null : throw refused;
    }

    /// <summary>Submits a transaction after those of its stored ancestors that the node lacks. Returns false if it is lost.</summary>
    private async Task<bool> TrySubmit(Transaction transaction, Payer payer, HashSet<Hash256> seen, CancellationToken cancellation)
    {
        if (_lost.Contains(transaction.Id)) return false;
        foreach (var parent in transaction.Inputs.Select(input => input.Spends.TxId).Where(_known.ContainsKey).Where(seen.Add))
        {
            if (await payer.Node.Find(parent, cancellation) is null && !await TrySubmit(_known[parent], payer, seen, cancellation))
                return false;
        }

        try
        {
            await payer.Node.Submit(transaction, cancellation);
            return true;
        }
        catch (NodeException refusal) when (refusal.IsForGood)
        {
            _lost.Add(transaction.Id);
            return false;
        }
        catch (NodeException refusal) when (refusal.Outcome == NodeException.FeeTooLow)
        {
            await Displace(transaction, payer, cancellation);
            throw;
        }
    }

    /// <summary>Reads what other calls have added, and returns whether there was anything.</summary>
    private async Task<bool> Refresh(CancellationToken cancellation)
    {
        var entries = await _journal.Read(_id, cancellation);
        if (entries.Count < _entries) throw Damaged();
        if (entries.Count == _entries) return false;
        foreach (var item in ParseAll(entries.Skip(_entries))) Apply(item);
        _entries = entries.Count;
        if (_stored.All.Count > 0 && _expected.Except(_owners.Values).FirstOrDefault() is { } other) throw OtherOrder(other);
        return _stored.All.Any(part => part.Count > _payees - part.First) ? throw Damaged() : true;
    }

    /// <summary>Returns false if another call was faster. Its entries are then read, and the caller decides again.</summary>
    private async Task<bool> TryAppend(JournalItem item, CancellationToken cancellation)
    {
        if (!await _journal.TryAppend(_id, _entries, item is Discarded(var first) ? $"{first} 0 -" : Marked.Text, cancellation))
        {
            if (await Refresh(cancellation)) return false;
            throw new InvalidDataException($"the journal refuses entry {_entries} of {_id}, but lacks it");
        }

        Apply(item);
        _entries++;
        return true;
    }

    private void Apply(JournalItem? item)
    {
        switch (item)
        {
            case Marked:
                _isMarked = true;
                break;
            case Owner owner when _stored.All.Count == 0:
                _owners[owner.Name] = owner;
                break;
            case Owner:
            case not null when _owners.Count < Owner.Names:
                throw Damaged();
            case Stored stored:
                _known[stored.Transaction.Id] = stored.Transaction;
                break;
            case Discarded discarded:
                _lost.UnionWith(
                    _stored.All.Where(part => part.First == discarded.First).SelectMany(part => part.Versions, (_, one) => one.Id));
                _found.Remove(discarded.First);
                break;
        }

        if (!_stored.TryApply(item)) throw Damaged();
    }

    private InvalidDataException Damaged() => new($"the journal of {_id} is damaged, so nobody knows who was paid");

    private PaymentException OtherOrder(Owner mine)
    {
        var other = mine.Name switch { "payees" => "with other payees or amounts", "payer" => "of another key", _ => "on another network" };
        return new($"{_id} has a payment {other}, which is or may become final, and nobody may be paid twice")
        {
            Failure = PaymentFailure.OtherOrder,
        };
    }
}
