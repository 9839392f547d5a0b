using System.Collections.Frozen;
using System.Globalization;
using BloomCoin.Chain;

namespace BloomCoin.Keys;

/// <summary>Recognises the usual names of currencies and tokens, in any case.</summary>
internal static class Currencies
{
    /// <summary>Codes that are also everyday words or names, such as ALL and BOB, are left out.</summary>
    private static readonly FrozenSet<string> Names = """
        aed ars aud bdt bgn bhd brl cad chf clp cny cop czk dkk egp eur gbp ghs hkd huf idr ils inr isk jod jpy kes krw kwd kzt lkr mxn myr
        ngn nok npr nzd omr php pkr pln qar rmb ron rsd rub sar sek sgd thb try twd tzs uah ugx usd uyu vnd xaf xof zar
        avax bch bnb btc busd dai doge eth eurc ltc matic sats sol trx usdc usdt wbtc weth xbt xlm xmr xrp zec
        bitcoin cents dollar dollars ether euro euros francs pounds yen
        """.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries).ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns whether a text is a code, a name, or a sign such as € or US$. A lone lost letter may be such a sign.</summary>
    public static bool Contains(string text) => Names.Contains(text) || text is [TextFile.LostLetter]
        || (text is [.., var sign] && text.Length <= 3 && char.GetUnicodeCategory(sign) == UnicodeCategory.CurrencySymbol);
}
