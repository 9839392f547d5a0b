using BloomCoin.Chain;

namespace BloomCoin.Client;

// The readers of the JSON objects that applications have stored for the values of this package.

public readonly partial record struct PaymentPosition
{
    static PaymentPosition ITextValue<PaymentPosition>.ReadFormer(FormerJson json)
    {
        // If the JSON has lost the hash, the final height still misses no payment.
        var final = json.Read<int>(nameof(Final));
        var height = json.Read<int>(nameof(Height));
        return json.HasHash(nameof(Block)) ? new(final, height, json.ReadValue<Hash256>(nameof(Block))) : At(final);
    }
}

public readonly partial record struct BlockName
{
    static BlockName ITextValue<BlockName>.ReadFormer(FormerJson json) =>
        json.Has(nameof(Height)) ? new(json.Read<int>(nameof(Height)), default) : new(null, json.ReadValue<Hash256>(nameof(Hash)));
}
