using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet.Signing;

namespace BloomCoin.Wallet.Tests.Treasury;

/// <summary>The honest owner of an address with one key, which a thief copies from time to time.</summary>
internal sealed class Company(Scene scene, Forger forger)
{
    private readonly Hash256 _address = scene.CompanyKey.Address;
    private readonly List<Payee> _owed = [];
    private readonly List<PrivateKey> _earlier = [];
    private PrivateKey _key = scene.CompanyKey;
    private int _orders;

    /// <summary>Whether the thief has had no key since the start, or since the wallet has reported a new key.</summary>
    private bool _isSafe = true;

    private BloomWallet Wallet => scene.Open(_address, _key);

    private bool IsLockedOut => !scene.Network.SignersOf(_address).Keys.Contains(_key.PublicKey);

    public void LoseKey()
    {
        forger.Keys.Add(_key);
        _isSafe = false;
    }

    /// <summary>The thief takes a little, prepares his return, or locks the owner out. He foresees ids only when he has no key.</summary>
    public void SufferThief()
    {
        var (thief, id) = (scene.ThiefKey.PublicKey, $"theft {scene.Network.Final.Count}");
        var unit = new WalletOrder(new Payee(thief, 1));
        var isAccepted = scene.Random.Next(12) switch
        {
            0 => forger.Spend(_address, id, DraftContent.OwnOrder(_address, SignerSet.Of(thief))),
            < 5 when !IsLockedOut => forger.Spend(_address, id, DraftContent.OwnOrder(_address, new SignerSet(1, [thief, _key.PublicKey]))),
            < 9 => forger.Spend(_address, "bloom: predecessor 1", unit),
            _ => forger.Spend(_address, id, unit),
        };
        scene.Require(!(isAccepted && _isSafe), "the thief signs after the remedy");
        if (_isSafe) forger.ActAsPredecessor(_address, IdOf(_orders + 1));
    }

    public async Task Rekey()
    {
        // By mistake, the owner may name the file of an earlier key.
        var isOld = _earlier.Count > 0 && scene.OneIn(4);
        var next = isOld ? scene.Pick(_earlier) : scene.NewKey();
        using var named = next.For(_address);
        try
        {
            await Wallet.Rekey(named);
            _earlier.Add(_key);
            (_key, _isSafe) = (next, true);
        }
        catch (PaymentException)
        {
            scene.Require(isOld || IsLockedOut, "the owner cannot replace a key that still signs");
        }
    }

    /// <summary>Pays a table, then added rows, and at last what is still owed under a new id, as the messages advise.</summary>
    public async Task Pay()
    {
        if (IsLockedOut) return;
        var (id, rows) = (IdOf(++_orders), new List<Payee>());
        try
        {
            await Wallet.Pay(id, AddRow());
            for (var added = scene.Random.Next(3); added > 0; added--) await PayRest(id, AddRow());

            var (table, status) = (AddRow(), await Wallet.FindOrder(id));
            if (status.NextRest is { } next) await Wallet.Cancel(next);
            await Wallet.Pay($"{id} again", new WalletOrder(rows.Except(status.Paid)));
            _owed.AddRange(rows);

            // A forgotten job still repeats --rest. The audit shows whether it has paid.
            await Record.ExceptionAsync(() => PayRest(id, table));
        }
        catch (PaymentException)
        {
            scene.Faults.Add("the thief has stopped an order without a key");
        }

        WalletOrder AddRow()
        {
            rows.Add(new Payee(TestBlocks.Bob, (ulong)((1000 * _orders) + rows.Count)));
            return new WalletOrder(rows);
        }
    }

    public void Audit()
    {
        var paid = scene.RowsPaidBy(_address);
        scene.Require(paid.Distinct().Count() == paid.Count, "the company pays a row twice");
        scene.Require(_owed.TrueForAll(row => paid.Contains(row.Amount)), "the company does not pay a row");
    }

    private static string IdOf(int order) => $"wages {order}";

    private async Task PayRest(string id, WalletOrder table)
    {
        if (await Wallet.FindRest(id, table, default) is (var name, { } rest)) await Wallet.Pay(name, rest);
    }
}
