using BloomCoin.Chain;

namespace BloomCoin.Keys;

// The readers of the JSON objects that applications have stored for the values of this package.

public readonly partial record struct PaymentFee
{
    static PaymentFee ITextValue<PaymentFee>.ReadFormer(FormerJson json) => json.Lost<PaymentFee>(member: null);
}
