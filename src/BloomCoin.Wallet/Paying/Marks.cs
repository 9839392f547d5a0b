using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using BloomCoin.Chain;
using BloomCoin.Keys;

namespace BloomCoin.Wallet.Paying;

/// <summary>Derives ids, and the parts and marks of an order (spec/payments 4). Every wallet must compute the same bytes.</summary>
internal static partial class Marks
{
    /// <summary>The most characters of an id.</summary>
    public const int MaxIdLength = 200;

    /// <summary>The start of the ids that records of succession have. No new order may use one.</summary>
    public const string ReservedPrefix = "bloom:";

    public const string LacksRule = "this network does not remember ids, so an order could be paid twice: its sealers run bloom network "
        + "propose --signers, or bloom network change --signers where there are no votes (mainnet cannot adopt the rule)";

    /// <summary>The digest of a cancellation.</summary>
    public static readonly UInt128 Cancelled = UInt128.Zero;

    /// <summary>A byte order mark, and what .NET puts in place of bytes that are not UTF-8.</summary>
    public const char ByteOrderMark = '\ufeff', LostLetter = '\ufffd';

    /// <summary>The most outputs for the payees of a part. An SSH agent can sign them together with 52 inputs.</summary>
    private const int PartOutputs = 200;

    /// <summary>The most parts of an order. A digest has two bytes for their number.</summary>
    private const int MaxParts = ushort.MaxValue;

    /// <summary>Returns an id without what files and shells add, and what no person sees.</summary>
    /// <exception cref="ArgumentException">The id is blank or too long.</exception>
    public static string Normalise(string id)
    {
        ArgumentNullException.ThrowIfNull(id);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(id.Length, MaxIdLength, nameof(id));
        var plain = Accents.Compose(id.Trim().Trim(ByteOrderMark).Trim());
        ArgumentException.ThrowIfNullOrEmpty(plain, nameof(id));
        return plain;
    }

    /// <exception cref="PaymentException">The id has letters that could not be decoded, so that different ids look the same.</exception>
    public static UInt128 NameOf(string id, int part) => id.EnumerateRunes().Any(letter => letter.Value == LostLetter)
        ? throw new PaymentException($"the id {id} has letters that are not UTF-8, so it cannot be told from others: nothing was sent")
        : Mark.ReadHalf(SHA256.HashData(Encoding.UTF8.GetBytes(FormattableString.Invariant($"bloom order {part} {id}"))));

    /// <summary>Returns the id of a refund, which its reference names; null for any other order.</summary>
    public static string? IdOfRefund(WalletOrder order) =>
        order.Payees is [{ Reference: { } reference }] && RefundReference().IsMatch(reference) ? reference : null;

    /// <summary>
    /// Returns the id of a refund, or else one from the payees in any sequence. That one cannot tell a repeat from a new order.
    /// </summary>
    public static string DeriveId(WalletOrder order) =>
        IdOfRefund(order) ?? $"order-{Convert.ToHexStringLower(HashOf(Sort(order.Payees), order.PaysAll), 0, Mark.HalfLength)}";

    /// <summary>Sorts payees by the bytes of their lines.</summary>
    public static IEnumerable<Payee> Sort(IEnumerable<Payee> payees) =>
        payees.OrderBy(payee => LineOf(payee, paysAll: false), Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b)));

    /// <summary>Identifies payments, so that a table may be saved again in another format.</summary>
    public static byte[] HashOf(IEnumerable<Payee> payees, bool paysAll)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var payee in payees) hash.AppendData(LineOf(payee, paysAll));
        return hash.GetHashAndReset();
    }

    /// <summary>Returns the number of parts that a digest names; 0 for a cancellation.</summary>
    public static int CountParts(UInt128 digest) => (int)(digest & ushort.MaxValue);

    /// <summary>Returns the transactions that some payees of an order need.</summary>
    /// <param name="id">The normalised id.</param>
    /// <param name="order">The order.</param>
    /// <param name="positions">The payees, in ascending order: all, except those that a journal has paid.</param>
    public static List<OrderPart> Split(string id, WalletOrder order, IEnumerable<int> positions)
    {
        var (parts, outputs) = (new List<(int First, List<Payee> Payees)>(), 0);
        foreach (var at in positions)
        {
            var needed = order.Payees[at].ToOutputs().Length;
            var fits = parts is [.., var last] && last.First + last.Payees.Count == at && outputs + needed <= PartOutputs;
            if (!fits) parts.Add((at, []));
            outputs = (fits ? outputs : 0) + needed;
            parts[^1].Payees.Add(order.Payees[at]);
        }

        if (parts.Count > MaxParts) throw new PaymentException($"the order needs more than {MaxParts} transactions");
        var hash = Mark.ReadHalf(HashOf(parts.SelectMany(part => part.Payees), order.PaysAll));
        var digest = (hash & ~(UInt128)ushort.MaxValue) | (uint)parts.Count;
        return [.. parts.Select((part, number) => new OrderPart(new Mark(NameOf(id, number), digest), part.First, part.Payees))];
    }

    private static byte[] LineOf(Payee payee, bool paysAll) => Encoding.UTF8.GetBytes(
        $"{payee.Address} {(paysAll ? "all" : payee.Amount.ToString(CultureInfo.InvariantCulture))} {payee.Reference}\n");

    [GeneratedRegex(@"\ARefund [0-9a-f]{12}:[0-9]+\z", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex RefundReference();
}

/// <summary>The successive payees of an order that one transaction pays.</summary>
/// <param name="Mark">The mark of that transaction.</param>
/// <param name="First">The position of the first payee in the order.</param>
/// <param name="Payees">The payees.</param>
internal sealed record OrderPart(Mark Mark, int First, IReadOnlyList<Payee> Payees);
