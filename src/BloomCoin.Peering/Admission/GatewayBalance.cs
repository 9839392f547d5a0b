namespace BloomCoin.Peering.Admission;

/// <summary>
/// Decides how many strangers a gateway disconnects so that a new gateway gets its share. They dial the same address again, and the load
/// balancer spreads them over all gateways. Not thread-safe.
/// </summary>
/// <remarks>
/// Only one of as many peers as there are gateways arrives at the new one, so each full gateway must shed about as many as it has, whatever
/// their number. Shedding ends after <see cref="Longest"/>, because it cannot help a gateway that peers do not reach.
/// It also ends when the gateways are even: one that is killed later looks emptier than the others until it is declared dead.
/// </remarks>
public sealed class GatewayBalance(TimeProvider time)
{
    /// <summary>A gateway with at most this many connections sheds none.</summary>
    public const int Few = 100;

    /// <summary>The part of its connections that a gateway sheds in a second.</summary>
    public const double Rate = 0.005;

    /// <summary>A gateway sheds while it has more than this many times the connections of the emptiest one.</summary>
    private const double Tolerance = 1.1;

    /// <summary>How long gateways shed after one has joined.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromMinutes(15);

    /// <summary>The most time that one decision makes up for, so that no burst follows a silence of the directory.</summary>
    private static readonly TimeSpan LongestStep = TimeSpan.FromSeconds(4);

    private int _gateways, _ownBefore = int.MaxValue;
    private long _joined, _decided;
    private double _due;
    private bool _isEven;

    /// <summary>Returns the number of strangers to disconnect now. Call it every few seconds.</summary>
    /// <param name="gateways">The number of gateways, this one included.</param>
    /// <param name="own">The connections of this gateway.</param>
    /// <param name="others">Those of all others together.</param>
    /// <param name="fewest">Those of the emptiest gateway.</param>
    public int CountToShed(int gateways, int own, int others, int fewest)
    {
        var now = time.GetTimestamp();
        if (gateways > _gateways) (_joined, _decided, _isEven) = (now, now, false);
        var step = Math.Min(time.GetElapsedTime(_decided, now).TotalSeconds, LongestStep.TotalSeconds);
        (_gateways, _decided) = (gateways, now);

        // The counts of the others are seconds old. While a crowd arrives at all gateways, each would take itself for the fullest.
        (own, _ownBefore) = (Math.Min(own, _ownBefore), own);
        var isAboveMean = (long)own * gateways > (long)own + others;
        _isEven |= own > Few && own <= fewest * Tolerance;
        if (_isEven || own <= Few || !isAboveMean || time.GetElapsedTime(_joined, now) > Longest) return 0;
        _due += own * Rate * step;
        var count = (int)_due;
        _due -= count;
        return count;
    }
}
