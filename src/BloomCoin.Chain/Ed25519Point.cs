using System.Numerics;

namespace BloomCoin.Chain;

/// <summary>Tells public keys from other numbers. Half of all typing errors in a key give a number that belongs to no point of the curve.</summary>
internal static class Ed25519Point
{
    /// <summary>The prime 2^255 - 19, and the constant d of the curve -x² + y² = 1 + d x² y² (RFC 8032, 5.1).</summary>
    private static readonly BigInteger Prime = BigInteger.Pow(2, 255) - 19, D = Mod(-121_665 * BigInteger.ModPow(121_666, Prime - 2, Prime));

    /// <summary>The order of the subgroup to which all keys belong: an eighth of the curve's points.</summary>
    private static readonly BigInteger Order = BigInteger.Pow(2, 252) + BigInteger.Parse("27742317777372353535851937790883648493", null);

    /// <summary>A square root of -1.</summary>
    private static readonly BigInteger RootOfMinus1 = BigInteger.ModPow(2, (Prime - 1) / 4, Prime);

    /// <summary>The y of a point of order 8.</summary>
    private static readonly BigInteger OfOrder8 = BigInteger.Parse("2707385501144840649318225287225658788936804267575313519463743609750303402022", null);

    /// <summary>The y of the points whose order divides 8. Everybody can sign for them, and signature checks refuse them.</summary>
    private static readonly BigInteger[] OfSmallOrder = [0, 1, Prime - 1, OfOrder8, Prime - OfOrder8];

    /// <summary>Returns whether a number encodes a point of the curve that can be a key. Takes a millisecond.</summary>
    public static bool IsKey(Hash256 key) => ReadY(key) is var y && !OfSmallOrder.Contains(y) && FindX(y) is not null;

    /// <summary>Returns why no key generator makes a number; null if it can be the key of somebody. Takes a millisecond.</summary>
    public static string? FindFault(Hash256 key)
    {
        var y = ReadY(key);
        if (OfSmallOrder.Contains(y)) return "a point of small order";
        if (FindX(y) is not { } x) return "no point of the curve";
        return IsInSubgroup(x, y) ? null : "a point outside the prime-order subgroup";
    }

    private static BigInteger ReadY(Hash256 key)
    {
        var bytes = key.ToArray();
        bytes[^1] &= 0x7f;   // the highest bit is the sign of x
        return new BigInteger(bytes, isUnsigned: true);
    }

    /// <summary>Returns one of the two x of the points with a y; null if there is none.</summary>
    private static BigInteger? FindX(BigInteger y)
    {
        if (y >= Prime) return null;

        // x² = u / v. The power is a root of x² or of -x² (RFC 8032, 5.1.3).
        var (u, v) = (Mod(y * y - 1), Mod(D * y * y + 1));
        var square = Mod(u * BigInteger.ModPow(v, Prime - 2, Prime));
        var root = BigInteger.ModPow(square, (Prime + 3) / 8, Prime);
        if (Mod(root * root) != square) root = Mod(root * RootOfMinus1);
        return Mod(root * root) == square ? root : null;
    }

    /// <summary>Returns whether <see cref="Order"/> times the point is the neutral point. The sign of x does not matter.</summary>
    private static bool IsInSubgroup(BigInteger x, BigInteger y)
    {
        var point = (X: Element.From(x), Y: Element.From(y), Z: Element.From(1), T: Element.From(Mod(x * y)));
        var (sum, twiceD) = (point, Element.From(Mod(2 * D)));
        for (var bit = (int)Order.GetBitLength() - 2; bit >= 0; bit--)
        {
            sum = Add(sum, sum);
            if (!(Order >> bit).IsEven) sum = Add(sum, point);
        }

        return Mod(sum.X.ToInteger()).IsZero && Mod(sum.Y.ToInteger() - sum.Z.ToInteger()).IsZero;

        // In extended coordinates (RFC 8032, 5.1.4).
        (Element X, Element Y, Element Z, Element T) Add(in (Element X, Element Y, Element Z, Element T) p, in (Element X, Element Y, Element Z, Element T) q)
        {
            var (a, b) = ((p.Y - p.X) * (q.Y - q.X), (p.Y + p.X) * (q.Y + q.X));
            var (c, d) = (p.T * twiceD * q.T, (p.Z + p.Z) * q.Z);
            var (e, f, g, h) = (b - a, d - c, d + c, b + a);
            return (e * f, g * h, f * g, e * h);
        }
    }

    private static BigInteger Mod(BigInteger number) => (number % Prime + Prime) % Prime;

    /// <summary>A number modulo <see cref="Prime"/> in four limbs, not fully reduced: ten times as fast as <see cref="BigInteger"/>.</summary>
    private readonly record struct Element(ulong A, ulong B, ulong C, ulong D)
    {
        /// <summary>What 2^256 is modulo the prime.</summary>
        private const ulong Excess = 38;

        /// <summary>-37. The inverted limbs of y are 2^256 - 1 - y, which is 37 - y.</summary>
        private static readonly Element Minus37 = new(ulong.MaxValue - 74, ulong.MaxValue, ulong.MaxValue, ulong.MaxValue);

        public static Element From(BigInteger number) => new(Limb(number), Limb(number >> 64), Limb(number >> 128), Limb(number >> 192));

        public BigInteger ToInteger() => A + ((BigInteger)B << 64) + ((BigInteger)C << 128) + ((BigInteger)D << 192);

        public static Element operator +(Element x, Element y)
        {
            Span<ulong> sum = [x.A, x.B, x.C, x.D];
            return Add(sum, [y.A, y.B, y.C, y.D], factor: 1);
        }

        public static Element operator -(Element x, Element y) => x + new Element(~y.A, ~y.B, ~y.C, ~y.D) + Minus37;

        public static Element operator *(Element x, Element y)
        {
            ReadOnlySpan<ulong> left = [x.A, x.B, x.C, x.D], right = [y.A, y.B, y.C, y.D];
            Span<ulong> product = [0, 0, 0, 0, 0, 0, 0, 0];
            for (var i = 0; i < left.Length; i++)
            {
                UInt128 carry = 0;
                for (var j = 0; j < right.Length; j++, carry >>= 64)
                {
                    carry += Math.BigMul(left[i], right[j]) + product[i + j];
                    product[i + j] = (ulong)carry;
                }

                product[i + right.Length] = (ulong)carry;
            }

            return Add(product[..4], product[4..], Excess);
        }

        /// <summary>Returns sum + factor * other.</summary>
        private static Element Add(Span<ulong> sum, ReadOnlySpan<ulong> other, ulong factor)
        {
            UInt128 carry = 0;
            for (var i = 0; i < sum.Length; i++, carry >>= 64)
            {
                carry += Math.BigMul(other[i], factor) + sum[i];
                sum[i] = (ulong)carry;
            }

            while (carry > 0)
            {
                carry *= Excess;
                for (var i = 0; i < sum.Length; i++, carry >>= 64)
                {
                    carry += sum[i];
                    sum[i] = (ulong)carry;
                }
            }

            return new Element(sum[0], sum[1], sum[2], sum[3]);
        }

        private static ulong Limb(BigInteger number) => (ulong)(number & ulong.MaxValue);
    }
}
