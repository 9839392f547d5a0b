using BloomCoin.Chain;
using BloomCoin.Chain.Rules;

namespace BloomCoin.Ledger.Tests.Sealing;

/// <summary>The line of sealers, of which a random third is absent or lies (spec/networks 2.9).</summary>
public sealed class TurnTests
{
    public static TheoryData<int> Sizes => [4, 7, 16, 31, 100];

    [Theory, MemberData(nameof(Sizes))]
    public void No_block_waits_for_absent_sealers(int count)
    {
        var line = new Line(count);
        for (var block = 0; block < 3 * count; block++)
        {
            Assert.Equal(TimeSpan.Zero, line.WaitOf(line.Oldest, absent: line.Faulty));
            Assert.All(line.Honest.Except([line.Oldest]).Take(4), key => Assert.NotEqual(TimeSpan.Zero, line.WaitOf(key, line.Faulty)));
            line.Seal(line.Oldest);
        }
    }

    [Theory, MemberData(nameof(Sizes))]
    public void Liars_that_seal_as_often_as_they_may_push_no_honest_sealer_out_of_the_line(int count)
    {
        var line = new Line(count);
        for (var block = 0; block < 6 * count; block++)
        {
            var oldest = line.Oldest;
            Assert.NotEqual(TimeSpan.Zero, line.WaitOf(line.Honest.Except([oldest]).MaxBy(line.AgeOf), absent: line.Faulty));
            line.Seal(line.Faulty.FirstOrDefault(key => line.AgeOf(key) >= SealedRules.OthersBetween(count), oldest));
        }
    }

    [Theory, MemberData(nameof(Sizes))]
    public void Sealers_that_have_lost_their_turns_make_no_rivals_and_each_is_first_once_in_four_rounds(int count)
    {
        var line = new Line(count);
        for (var block = 0; block < 2 * count; block++) line.Seal(line.Oldest);
        var (offered, waits) = (new List<Hash256>(), TimeSpan.Zero);
        for (var block = 0; block < 4 * count; block++)
        {
            Hash256[] asked = [line.Oldest, .. line.Faulty];
            var first = Assert.Single(asked, key => line.WaitOf(key, []) == TimeSpan.Zero);
            if (first != line.Oldest) offered.Add(first);
            waits += line.WaitOf(line.Oldest, [])!.Value;
            line.Seal(line.Oldest);
        }

        Assert.Equal(line.Faulty.Order(), offered.Order());
        Assert.Equal(TimeSpan.FromSeconds(line.Faulty.Length), waits);
    }

    [Theory, MemberData(nameof(Sizes))]
    public void Sealers_that_have_lost_their_turns_take_over_without_a_wait_when_another_third_leaves(int count)
    {
        var line = new Line(count);
        for (var block = 0; block < 2 * count; block++) line.Seal(line.Oldest);
        var absent = line.Honest[..line.Faulty.Length];
        Hash256[] present = [.. line.Faulty, .. line.Honest.Except(absent)];
        for (var block = 0; block < count; block++) line.Seal(Assert.Single(present, key => line.WaitOf(key, absent) == TimeSpan.Zero));
    }

    /// <summary>A chain on which every sealer has had one turn.</summary>
    private sealed class Line
    {
        private readonly SealerHistory _history = new();
        private readonly Dictionary<Hash256, int> _last = [];
        private readonly SealedRules _rules;
        private int _height;

        public Line(int count)
        {
            var random = new Random(count);
            Hash256[] keys = [.. Enumerable.Range(0, count).Select(_ => new Hash256(random.GetItems<byte>([0, 1, 128, 255], 32)))];
            _rules = new SealedRules(new NetworkDefinition("line", 0, 5, [.. keys], [], []), default);
            foreach (var key in keys) Seal(key);
            random.Shuffle(keys);
            (Faulty, Honest) = (keys[..((count - 1) / 3)], keys[((count - 1) / 3)..]);
        }

        public Hash256[] Faulty { get; }

        public Hash256[] Honest { get; }

        public Hash256 Oldest => Honest.MaxBy(AgeOf);

        public int AgeOf(Hash256 key) => _height - _last[key];

        public TimeSpan? WaitOf(Hash256 key, Hash256[] absent) =>
            new SealingOrder(_rules.Network, _height + 1, _history).GetWait(key, Presence.Judged(absent));

        public void Seal(Hash256 key)
        {
            _history.Add(key);
            _last[key] = ++_height;
        }
    }
}
