using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Client.Serialization;
using BloomCoin.Keys;
using BloomCoin.Wallet;
using Orleans.Serialization;
using Orleans.Serialization.Configuration;
using Orleans.Serialization.Serializers;

[assembly: TypeManifestProvider(typeof(LibraryTypes))]

namespace BloomCoin.Client.Serialization;

/// <summary>
/// Lets the results and exceptions of the libraries cross the grain calls of an application. Orleans finds this class by itself.
/// </summary>
/// <remarks>Most of these libraries do not reference Orleans. GrainCallTests finds a type that is missing here.</remarks>
/// <param name="selectors">The types that the application has given to another serializer, such as that for JSON.</param>
internal sealed class LibraryTypes(IEnumerable<ICodecSelector> selectors) : TypeManifestProviderBase
{
    private static readonly Type[] Values =
    [
        typeof(PaymentNews), typeof(PaymentPosition), typeof(SiloView),
        typeof(Payout), typeof(PayoutEstimate), typeof(PayoutPart), typeof(ReceiptProof), typeof(OrderStatus), typeof(WalletOrder),
        typeof(OrderDraft), typeof(Payee), typeof(PaymentFee), typeof(PaymentRequest), typeof(Purse), typeof(SpendableCoin),
        typeof(Block), typeof(BlockHeader), typeof(Transaction), typeof(TransactionInput), typeof(TransactionOutput),
        typeof(Ballot), typeof(Vote), typeof(NetworkChange), typeof(NetworkChangeFacts), typeof(PaymentRow), typeof(TablePosition),
        typeof(HistoryRows),
    ];

    protected override void ConfigureInner(TypeManifestOptions options)
    {
        var types = ((Type[])[typeof(IBloomClient), typeof(BloomWallet), typeof(Payee), typeof(ApiRecord)])
            .SelectMany(type => type.Assembly.GetExportedTypes()).Where(type => !type.IsAbstract).ToList();

        // What the application has chosen for a type stays. Of two converters, Orleans takes the later one.
        var converted = options.Converters.SelectMany(converter => converter.GetInterfaces())
            .Where(contract => contract.IsGenericType && contract.GetGenericTypeDefinition() == typeof(IConverter<,>))
            .Select(contract => contract.GenericTypeArguments[0]).ToHashSet();
        foreach (var type in types.Where(type => type.IsSubclassOf(typeof(ApiRecord))).Concat(Values).Except(converted))
        {
            if (!selectors.Any(selector => selector.IsSupportedType(type)))
                options.Converters.Add(typeof(JsonConversion<>).MakeGenericType(type));
        }

        foreach (var type in types.Where(type => type.IsSubclassOf(typeof(Exception))))
            options.FieldCodecs.Add(typeof(WholeExceptionCodec<>).MakeGenericType(type));
    }
}
