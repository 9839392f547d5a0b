using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Paying;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Tests.Treasury;

/// <summary>
/// The honest signers of the reserve. They follow docs/treasury.md and the program's messages, remember no draft that they have seen, and
/// sign whatever is shown as they intend it.
/// </summary>
internal sealed class Treasurers
{
    /// <summary>A row with its reference takes 5 of the 200 outputs of a transaction.</summary>
    public const int RowsOfAPart = 40;

    private const string Statement = "STATEMENT-";

    private readonly Scene _scene;
    private readonly Forger _forger;

    /// <summary>The keys of the honest people, also those that are stolen, replaced or not signers yet.</summary>
    private readonly List<PrivateKey> _keys;

    /// <summary>The rows of each bank statement.</summary>
    private readonly List<List<Payee>> _statements = [];

    /// <summary>The transactions to which a key has agreed as a signer of the reserve.</summary>
    private readonly HashSet<(Hash256 Txid, Hash256 Key)> _consents = [];

    /// <summary>How many rows each id had paid when a program called it ended.</summary>
    private readonly List<(string Id, int Paid)> _ended = [];

    /// <summary>The signers that the honest people want now, and the id that they want to cancel.</summary>
    private SignerSet? _wanted;
    private string? _unwanted;
    private ulong _rows = 1000;

    public Treasurers(Scene scene, Forger forger)
    {
        (_scene, _forger, _keys) = (scene, forger, [.. scene.Treasurers[1..]]);
        forger.Keys.Add(scene.Treasurers[0]);
        AddStatement();
    }

    /// <summary>Whether the forger may write a draft in place of the wallet, and may keep a signed one back.</summary>
    public bool IsDisturbed { get; set; } = true;

    private SignerSet Signers => _scene.Network.SignersOf(_scene.Reserve);

    private BloomWallet Wallet => _scene.Open(_scene.Reserve);

    public static Payee Row(ulong units) => new(TestBlocks.Bob, units, new string('x', 128));

    public void AddStatement() =>
        _statements.Add([.. Enumerable.Range(0, _scene.Pick(1, 1, 2, RowsOfAPart + 1, (2 * RowsOfAPart) + 1)).Select(_ => Row(++_rows))]);

    /// <summary>The bank sends a statement again, with a transfer that it had left out.</summary>
    public void CorrectStatement() => _scene.Pick(_statements).Add(Row(++_rows));

    public Task Issue() => Issue(_scene.Random.Next(_statements.Count));

    public async Task Cancel() => await Cancel((await FindDue(_scene.Random.Next(_statements.Count))).Id);

    /// <summary>The thief copies a signer's key. With enough keys he takes the reserve, which is a limit, so he stays below that.</summary>
    public void LoseKey()
    {
        if (Signers.Keys.Count(_forger.Has) < Signers.Threshold - 1) _forger.Keys.Add(_scene.Pick(FindPresent()));
    }

    /// <summary>Replaces one signer, who may be honest. The dishonest treasurer tries his own drafts on the newcomer first.</summary>
    public async Task ReplaceSigner()
    {
        var (leaving, newcomer) = (_scene.Pick(Signers.Keys), _scene.NewKey());
        var named = IsDisturbed && _scene.OneIn(4) ? await MoveStolenAddress(newcomer) : newcomer.PublicKey;
        _keys.Add(newcomer);
        if (IsDisturbed && named == newcomer.PublicKey)
        {
            var coup = DraftContent.OwnOrder(_scene.Reserve, new SignerSet(1, [_scene.ThiefKey.PublicKey, named]));
            await Circulate(_forger.Write(await FindIdOfChange(ahead: _scene.Pick(0, 0, 1)), coup));
        }

        try
        {
            await Change(named);
        }
        catch (PaymentException refusal) when (refusal.Message.Contains($"{newcomer.PublicKey}", StringComparison.Ordinal))
        {
            await Change(newcomer.PublicKey);
        }

        _wanted = null;

        async Task Change(Hash256 key)
        {
            var wanted = _wanted = new SignerSet(Signers.Threshold, [.. Signers.Keys.Where(one => one != leaving), key]);
            var draft = (await Wallet.DraftSigners(wanted))!;
            var forged = Forge(draft, await FindIdOfChange(ahead: _scene.Pick(0, 0, 1)), DraftContent.OwnOrder(_scene.Reserve, wanted));
            if (await Complete(draft, forged) || !_scene.OneIn(3)) return;

            // They cancel the change that has not come about, and then want it after all.
            await Cancel(draft.Id);
            if (await Wallet.DraftSigners(wanted) is { } again) await Complete(again, forged: null);
        }
    }

    /// <summary>The dishonest treasurer sends a draft for which nobody has asked, and which may repeat an old statement.</summary>
    public async Task ReceiveForgery()
    {
        var number = _scene.Random.Next(_statements.Count);
        var unit = new WalletOrder(new Payee(_scene.ThiefKey.Address, 1));
        await Circulate(_scene.Random.Next(5) switch
        {
            0 => _forger.Write(_scene.Pick("TEST", "bloom: predecessor 1", await FindIdOfChange(ahead: 0)), unit),
            1 => _forger.Imitate(IdOf(number, _scene.Random.Next(1, 3)), new WalletOrder(_statements[number])),
            _ => _forger.Imitate(IdOf(number, 0), new WalletOrder(_statements[number])),
        });
        if (_scene.OneIn(4)) _forger.ActAsPredecessor(_scene.Reserve, IdOf(_statements.Count, 0));
    }

    /// <summary>Issues what is left of all statements.</summary>
    public async Task CloseMonth()
    {
        for (var number = 0; number < _statements.Count; number++)
        {
            // An order that cannot go on takes one round to cancel, and its correction another.
            for (var round = 0; round < 2; round++) await Issue(number);
        }
    }

    /// <summary>Compares the chain with what the honest people have meant, and with what the programs have told them.</summary>
    public async Task Audit()
    {
        var paid = _scene.RowsPaidBy(_scene.Reserve);
        _scene.Require(paid.Distinct().Count() == paid.Count, "a transfer is issued twice");
        _scene.Require(_statements.SelectMany(rows => rows).All(row => paid.Contains(row.Amount)), "a transfer is never issued");

        var (history, replaced) = (_scene.Network.Final.Where(one => one.Payer == _scene.Reserve).ToList(), new HashSet<Hash256>());
        foreach (var (transaction, _, _, signers, signedBy) in history)
        {
            var consents = signedBy.Count(key => _forger.Has(key) || _consents.Contains((transaction.Id, key)));
            _scene.Require(consents >= signers.Threshold, "a transaction has too few consents");
            var spent = transaction.Inputs.Select(input => input.Spends)
                .Sum(coin => (long)_scene.Network.Lookup(coin.TxId)!.Outputs[(int)coin.Index].Amount);
            _scene.Require(spent == transaction.Outputs.Sum(output => (long)output.Amount), "the reserve pays an absurd fee");
            if (SignerRecord.Read(transaction) is not { } next) continue;
            _scene.Require(!next.Keys.Any(replaced.Contains), "a replaced key signs again");
            _scene.Require(next.Keys.Except(signers.Keys).All(key => _keys.Exists(own => own.PublicKey == key)), "a thief's key is added");
            replaced.UnionWith(signers.Keys.Except(next.Keys));
        }

        foreach (var (id, count) in _ended.Distinct())
        {
            var names = Enumerable.Range(0, 8).Select(part => Marks.NameOf(id, part)).ToList();
            var claims = history.FindAll(one => Mark.Of(one.Transaction) is { } mark && names.Contains(mark.Name));
            var rows = claims.SelectMany(one => one.Transaction.Outputs).Count(output => output.Address == TestBlocks.Bob);
            _scene.Require(claims.Count > 0 && rows == count, "an id that has ended is not as the program has said");
        }

        _scene.Require((await Wallet.FindOrder(IdOf(_statements.Count, 0))).State == OrderState.Unknown, "a thief answers for the reserve");
    }

    private static string IdOf(int statement, int correction) =>
        correction == 0 ? $"{Statement}{statement}" : $"{Statement}{statement}-CORRECTION-{correction}";

    /// <summary>Returns an id as a person reads it on a screen.</summary>
    private static string Read(string id) => string.Concat(id.Replace('\u2010', '-').Replace('\u0422', 'T').Where(char.IsAscii));

    private async Task<string> FindIdOfChange(int ahead) => ReservedIds.OfChange(await Wallet.FindNextChange() + ahead);

    /// <summary>Returns what the dishonest treasurer passes on in place of a draft; null if he leaves it alone.</summary>
    private byte[]? Forge(OrderDraft draft, string id, WalletOrder? order) =>
        !IsDisturbed || _scene.OneIn(2) ? null : _scene.OneIn(5) ? _forger.Alter(draft) : _forger.Imitate(id, order);

    private List<PrivateKey> FindPresent() => _keys.FindAll(key => Signers.Keys.Contains(key.PublicKey));

    /// <summary>Returns the address of a newcomer who has replaced her stolen key. She mistakes it for her new key.</summary>
    private async Task<Hash256> MoveStolenAddress(PrivateKey newcomer)
    {
        var stolen = _scene.NewKey();
        _forger.Spend(_scene.ThiefKey.Address, $"{stolen.Address}", new WalletOrder(new Payee(stolen.Address, 1000)));
        using var next = newcomer.For(stolen.Address);
        await _scene.Open(stolen.Address, stolen).Rekey(next);
        _forger.Keys.Add(stolen);
        return stolen.Address;
    }

    /// <summary>Returns the first order of a statement that has not ended, with the rows that the orders before it have not paid.</summary>
    private async Task<(string Id, List<Payee> Rows)> FindDue(int number, int? upTo = null)
    {
        var rows = _statements[number].ToList();
        for (var correction = 0; ; correction++)
        {
            var id = IdOf(number, correction);
            var status = await Wallet.FindOrder(id);
            if (upTo is null ? !NoteEnd(id, status) : correction == upTo) return (id, rows);
            rows.RemoveAll(status.Paid.Contains);
        }
    }

    private bool NoteEnd(string id, OrderStatus status)
    {
        var hasEnded = status.State is not (OrderState.Unknown or OrderState.Open);
        if (hasEnded && id.StartsWith(Statement, StringComparison.Ordinal)) _ended.Add((id, status.Paid.Count));
        return hasEnded;
    }

    private async Task Issue(int number)
    {
        if (await FindDue(number) is not (var id, [_, ..] rows)) return;
        var order = new WalletOrder(rows);
        try
        {
            var draft = (await Wallet.Draft(id, order))!;
            if (await Complete(draft, Forge(draft, id, order)) || draft.FirstPart == 0) return;
        }
        catch (PaymentException refusal) when (refusal.Failure == PaymentFailure.OtherOrder)
        {
            // The order has begun with rows that the bank has corrected since.
        }

        await Cancel(id);
    }

    private async Task Cancel(string id)
    {
        _unwanted = id;
        if (await Wallet.DraftCancellation(id) is { } draft) await Complete(draft, Forge(draft, id, order: null));
        _unwanted = null;
    }

    /// <summary>Has a draft, or the forgery in its place, signed and submitted. Returns whether the program has reported success.</summary>
    private async Task<bool> Complete(OrderDraft draft, byte[]? forged)
    {
        if (await Circulate(forged ?? draft.Bytes.ToArray()) is not { Missing: null } signed)
        {
            _scene.Require(forged is not null || draft is { FirstPart: > 0, Cancels: false }, "the treasurers cannot sign an honest draft");
            return false;
        }

        if (IsDisturbed && _scene.OneIn(3)) return false;
        try
        {
            return NoteEnd(Read(signed.Id), await Wallet.Submit(signed));
        }
        catch (Exception refusal) when (refusal is PaymentException or NodeException && forged is not null)
        {
            return false;
        }
    }

    /// <summary>Shows a file to the honest people. Returns it with their signatures; null if the program refuses it.</summary>
    private async Task<OrderDraft?> Circulate(byte[] file)
    {
        if (!OrderDraft.TryRead(file, out var draft, out _) || draft.CheckNetwork(_scene.Network.Parameters) is not null) return null;

        // Every change has remarks, which say to compare its number.
        var isDoubtful = draft.NewSigners is null
            ? draft.Remarks.Count > 0 && _scene.Lapse != Lapse.Remarks
            : draft.ChangeNumber != await Wallet.FindNextChange() && _scene.Lapse != Lapse.Number;
        if (isDoubtful) return null;

        // A newcomer only shows that she has her key, and does not judge the change.
        var (present, agrees) = (FindPresent(), await Intends(draft));
        foreach (var key in agrees ? present : [])
        {
            if (!draft.Signers.Keys.Contains(key.PublicKey)) continue;
            _consents.UnionWith(draft.Transactions.Select(txid => (txid, key.PublicKey)));
            draft = draft.Sign(key);
        }

        foreach (var key in _keys.Except(present).Concat(_forger.Keys))
        {
            if (draft.NewSigners?.Keys.Except(Signers.Keys).Contains(key.PublicKey) == true) draft = draft.Sign(key);
        }

        _forger.Copy(draft);
        return draft;
    }

    private async Task<bool> Intends(OrderDraft draft)
    {
        var id = Read(draft.Id);
        if (draft.NewSigners is not null) return draft.NewSigners.Equals(_wanted);
        if (draft.Cancels) return id == _unwanted;

        // The guide forbids even a test payment. But a service may sign one, and then only the program guards the reserved ids.
        if (!id.StartsWith(Statement, StringComparison.Ordinal)) return draft.Amount == 1;
        foreach (var number in Enumerable.Range(0, _statements.Count))
        {
            if (id == IdOf(number, 0)) return Shows(_statements[number]);
            if (!id.StartsWith(IdOf(number, 1)[..^1], StringComparison.Ordinal)) continue;
            var named = _scene.Lapse == Lapse.Correction && char.IsAsciiDigit(id[^1]) ? id[^1] - '0' : (int?)null;
            return await FindDue(number, upTo: named) is var due && id == due.Id && Shows(due.Rows);
        }

        return false;

        // A draft that continues an order shows the last rows.
        bool Shows(List<Payee> rows) => draft.Payees.SequenceEqual(draft.FirstPart == 0 ? rows : rows.TakeLast(draft.Payees.Count));
    }
}
