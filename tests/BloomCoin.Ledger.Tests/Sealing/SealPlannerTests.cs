using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Ledger.Tests.Support;

namespace BloomCoin.Ledger.Tests.Sealing;

/// <summary>
/// When a sealer seals. Each row changes one case in which it seals now: the tip is final and 10 s old, a payment waits, the sealer has a
/// bloom and the first turn. The block time is 5 s, and the idle time 60 s. Times are in seconds.
/// </summary>
public sealed class SealPlannerTests
{
    private const uint TipDate = 1_800_000_000;

    private static readonly Case Due = new();
    private static readonly Case Fast = Due with { Network = Due.Network with { MinBlockTimeMs = 200 }, SinceTip = 0 };
    private static readonly Case Second = Due with { Turn = 1 };
    private static readonly Case Open = Due with { End = Due.End with { FinalHeight = 6 }, SinceVotes = 1 };
    private static readonly Case Searching = Due with { HasBloom = false, SinceTip = 9.9 };

    private static readonly Dictionary<string, (Case When, SealWait? WaitsFor, double? Delay)> Waits = new()
    {
        ["nothing holds it"] = (Due, null, null),
        ["it catches up"] = (Due with { End = Due.End with { IsSealingHeld = true, Hold = SealWait.Sync } }, SealWait.Sync, null),
        ["an older silo holds it"] = (Due with { End = Due.End with { IsSealingHeld = true } }, SealWait.Recovery, null),
        ["no payment"] = (Due with { Demand = default }, SealWait.Payments, 50),
        ["no payment, and not its turn"] = (Due with { Demand = default, Turn = null }, SealWait.Payments, 50),
        ["the idle time is over"] = (Due with { Demand = default, TipAge = 60 }, null, null),
        ["not its turn"] = (Due with { Turn = null }, SealWait.Turn, null),
        ["three blocks are open"] = (Open, SealWait.Votes, 2),
        ["their pause is over"] = (Open with { SinceVotes = 3 }, null, null),
        ["the votes are past the block"] = (Open with { End = Open.End with { Round = 101 } }, null, null),
        ["an outage"] = (Open with { End = Open.End with { Tip = new(default, 99, default) } }, SealWait.Votes, 59),
        ["a quorum then"] = (Open with { End = Open.End with { Tip = new(default, 99, default), RoundNumber = 3 } }, SealWait.Votes, 2),
        ["a fast block"] = (Fast with { SinceTip = 0.05 }, SealWait.Spacing, 0.15),
        ["its parent took 60 ms to store"] = (Fast with { Storing = 0.06 }, SealWait.Spacing, 0.14),
        ["its parent took a second"] = (Fast with { Storing = 1 }, SealWait.Spacing, 0.1),
        ["its own last block took 15 ms"] = (Fast with { Storing = 0.06, Sealing = 0.015 }, SealWait.Spacing, 0.125),
        ["its own last block took a second"] = (Fast with { Sealing = 1 }, SealWait.Spacing, 0.18),
        ["both blocks took a second"] = (Fast with { Storing = 1, Sealing = 1 }, SealWait.Spacing, 0.1),
        ["an empty fast block"] = (Fast with { Demand = default, TipAge = 60 }, SealWait.Spacing, 5),
        ["no bloom"] = (Searching, SealWait.Bloom, null),
        ["one sealer comes first"] = (Second with { SinceReady = 0.25 }, SealWait.OlderSealer, 0.75),
        ["that sealer is late"] = (Second with { SinceReady = 1 }, null, null),
        ["a long block"] = (Second with { Demand = new(true, 1_000_000, TimeSpan.FromMilliseconds(5)) }, SealWait.OlderSealer, 11),
        ["a slow pool too"] = (Second with { Demand = new(true, 1_000_000, TimeSpan.FromMilliseconds(200)) }, SealWait.OlderSealer, 14),
        ["the most waits"] = (Second with { Demand = new(true, 8_000_000, TimeSpan.FromSeconds(2)) }, SealWait.OlderSealer, 16),
        ["the parent is 14 s ahead"] = (Due with { TipAge = -14 }, null, null),
        ["the parent is 15 s ahead"] = (Due with { TipAge = -15 }, SealWait.ParentDate, 1),
    };

    private static readonly Dictionary<string, (Case When, BloomPace Pace)> Paces = new()
    {
        ["within two block times"] = (Searching, BloomPace.Usual),
        ["after two block times"] = (Searching with { SinceTip = 10 }, BloomPace.Late),
        ["not its turn"] = (Searching with { SinceTip = 10, Turn = null }, BloomPace.Usual),
        ["no block is due"] = (Searching with { SinceTip = 30, Demand = default }, BloomPace.Usual),
        ["an empty block within three"] = (Searching with { SinceTip = 14, Demand = default, TipAge = 60 }, BloomPace.Usual),
        ["an empty block after three"] = (Searching with { SinceTip = 15, Demand = default, TipAge = 60 }, BloomPace.Late),
        ["a round waits for the block"] = (Searching with { SinceTip = 0, End = Due.End with { Round = 10 } }, BloomPace.Late),
        ["a fast block"] = (Fast with { HasBloom = false }, BloomPace.FullSpeed),
        ["an idle fast network"] = (Fast with { HasBloom = false, Demand = default }, BloomPace.Usual),
    };

    public static TheoryData<string> WaitRows => [.. Waits.Keys];

    public static TheoryData<string> PaceRows => [.. Paces.Keys];

    [Theory, MemberData(nameof(WaitRows))]
    public void The_plan_says_what_the_block_waits_for_and_how_long(string row)
    {
        var (when, waitsFor, delay) = Waits[row];
        var plan = when.Plan();
        Assert.Equal((waitsFor, delay), (plan.WaitsFor, plan.Delay is { } time ? Math.Round(time.TotalSeconds, 3) : (double?)null));
    }

    [Theory, MemberData(nameof(PaceRows))]
    public void The_plan_says_how_the_oscillators_run(string row) => Assert.Equal(Paces[row].Pace, Paces[row].When.Plan().Pace);

    [Theory, InlineData(true, 1), InlineData(false, 0)]   // spec/networks 2.9
    public void A_sealer_that_has_lost_its_turn_is_awaited_once_in_four_rounds_if_it_is_connected(bool isConnected, int waits)
    {
        var keys = Due.Network.Sealers;
        var history = new SealerHistory(Enumerable.Range(0, 40).Select(height => keys[height % 2]));
        Hash256[] connected = isConnected ? [keys[1], keys[2]] : [keys[1]];
        var orders = Enumerable.Range(100, 4 * keys.Count).Select(height => new SealingOrder(Due.Network, height, history)).ToList();

        Assert.Equal(waits, orders.Sum(order => order.GetWait(keys[0], Presence.Racing(connected))!.Value.TotalSeconds));
        Assert.All(orders, order => Assert.Equal(TimeSpan.Zero, order.GetWait(keys[2], Presence.Racing([.. keys]))));
    }

    private sealed record Case
    {
        public NetworkDefinition Network { get; init; } =
            Owner.NetworkOf(new Owner("a"), new Owner("b"), new Owner("c")).Definition! with { BlockTime = 5, IdleTime = 60, Quorum = 2 };

        public ChainEnd End { get; init; } = new(new(default, 9, default), TipDate, Constants.EasiestDifficulty, []) { FinalHeight = 9 };

        public double? Turn { get; init; } = 0;

        public Demand Demand { get; init; } = new(HasPayments: true);

        public bool HasBloom { get; init; } = true;

        /// <summary>The time since the tip's date.</summary>
        public double TipAge { get; init; } = 10;

        public double Storing { get; init; }

        public double Sealing { get; init; }

        public double SinceTip { get; init; } = 10;

        public double SinceVotes { get; init; }

        public double SinceReady { get; init; }

        public SealPlan Plan() => SealPlanner.Plan(
            new SealedRules(Network, default), End, Turn is { } turn ? Time(turn) : null, Demand,
            new(Time(Storing), Time(Sealing), Time(SinceTip), Time(SinceVotes), Time(SinceReady)), HasBloom,
            DateTimeOffset.FromUnixTimeSeconds(TipDate).AddSeconds(TipAge));

        private static TimeSpan Time(double seconds) => TimeSpan.FromSeconds(seconds);
    }
}
