using BloomCoin.Chain;

namespace BloomCoin.Abstractions;

// The readers of the JSON objects that applications have stored for the values of this package.

public readonly partial record struct EventPosition
{
    static EventPosition ITextValue<EventPosition>.ReadFormer(FormerJson json) =>
        new(json.Read<Guid>(nameof(Epoch)), json.Read<long>(nameof(Sequence)));
}

public readonly partial record struct TransactionPlace
{
    static TransactionPlace ITextValue<TransactionPlace>.ReadFormer(FormerJson json) =>
        new(json.Read<int>(nameof(Height)), json.Read<int>(nameof(Position)));
}
