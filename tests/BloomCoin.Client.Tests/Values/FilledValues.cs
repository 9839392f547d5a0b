using System.Collections;
using System.Net;
using System.Reflection;
using System.Text.Json.Nodes;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Wallet;

namespace BloomCoin.Client.Tests.Values;

/// <summary>Makes values of any type in which no member has its default.</summary>
internal sealed class FilledValues
{
    private const BindingFlags Fields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly AmendmentProof Proof = AmendmentProof.Read(Convert.FromHexString(
        (string)JsonNode.Parse(File.ReadAllText($"{Repository.Root}/tests/vectors/amendment-vectors.json"))!["proof"]!["bytes"]!));

    private static readonly OrderDraft Draft =
        OrderDraft.TryRead(File.ReadAllBytes($"{Repository.Root}/tests/vectors/draft.json"), out var draft, out var fault)
            ? draft
            : throw new FormatException(fault);

    public static readonly Type[] Public =
        [.. ((Type[])[typeof(IBloomClient), typeof(IChainGrain), typeof(BloomWallet)]).SelectMany(type => type.Assembly.ExportedTypes)];

    private readonly Random _random = new(1);

    public static IEnumerable<Type> OursIn(Type type) =>
        type.IsArray ? OursIn(type.GetElementType()!) : IsOurs(type) ? [type] : type.GenericTypeArguments.SelectMany(OursIn);

    public static bool IsOurs(Type type) => type.Namespace!.StartsWith("BloomCoin", StringComparison.Ordinal);

    public static IEnumerable<Type> KindsOf(Type type) => type.IsAbstract ? Public.Where(kind => kind.IsSubclassOf(type)) : [type];

    /// <summary>Describes all fields, also the private ones that JSON could lose. Records compare their lists only by reference.</summary>
    public static string Dump(object? value) => value switch
    {
        null or string or Enum => $"{value}",
        ReadOnlyMemory<byte> bytes => Convert.ToHexString(bytes.Span),
        IEnumerable list => $"[{string.Join(',', list.Cast<object>().Select(Dump))}]",
        _ when value.GetType() is var type && (IsOurs(type) || type.Name == "KeyValuePair`2") =>
            type.Name + Dump(type.GetFields(Fields).Concat(type.BaseType!.GetFields(Fields)).Select(one => one.GetValue(value))),
        _ => $"{value}",
    };

    public object? Sample(Type type, int depth = 0)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        var number = _random.Next(1, 100);
        if (Array.Find(Leaves(number), type.IsInstanceOfType) is { } leaf) return leaf;
        if (type.IsEnum) return Enum.GetValues(type).GetValue(1);
        if (type.IsPrimitive) return Convert.ChangeType(number, type, null);
        if (type == typeof(MergedPhases) && depth > 4) return null;   // it contains itself
        if (type.IsAssignableTo(typeof(IEnumerable)))
        {
            var list = Array.CreateInstance(type.GetElementType() ?? type.GenericTypeArguments[0], 2);
            for (var i = 0; i < list.Length; i++) list.SetValue(Sample(list.GetType().GetElementType()!, depth + 1), i);
            return list;
        }

        type = KindsOf(type).First();
        var constructor = type.GetConstructors().MaxBy(one => one.GetParameters().Length)!;
        var value = constructor.Invoke([.. constructor.GetParameters().Select(parameter => Sample(parameter.ParameterType, depth + 1))]);
        foreach (var property in type.GetProperties().Where(property => property.GetSetMethod() is not null))
            property.SetValue(value, Sample(property.PropertyType, depth + 1));
        return value;
    }

    /// <summary>Returns values of the types that are not made from their properties.</summary>
    private static object[] Leaves(int number)
    {
        var (hash, endpoint) = (DoubleSha256.Of([(byte)number]), new IPEndPoint(IPAddress.Parse("2001:db8::7"), number));
        var pending = new PaymentNews(PaymentState.Pending, new OutPoint(hash, 1), 5, "INV-1", null, default);
        return
        [
            $"text {number}", hash, endpoint, endpoint.Address, SiloAddress.New(endpoint, number), new Guid(hash.ToArray()[..16]),
            TimeSpan.FromSeconds(number), DateTimeOffset.UnixEpoch.AddDays(number), UInt128.MaxValue, hash.ToArray(),
            new ReadOnlyMemory<byte>(hash.ToArray()), new Dictionary<string, int> { ["Peer"] = number },
            Transaction.CreateCoinbase(number, 5, hash), TestBlocks.Genesis, Draft, Proof, Proof.Proposal, Proof.Amendment, Proof.Commits,
            ChainWork.FromBytes(hash.ToArray()), PaymentFee.PerByte(3), PaymentPosition.Of(new(1, hash), new(2, hash), [pending]),
            new SignerSet(1, [hash]),
            WalletOrder.All(new Payee(hash, 1, "INV-1") { Network = "0123abcd" }) with { Fee = PaymentFee.Fixed(7) },
        ];
    }
}
