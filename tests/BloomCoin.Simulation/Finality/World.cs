using System.Text.RegularExpressions;
using BloomCoin.Chain;
using BloomCoin.Keys;
using static System.FormattableString;

namespace BloomCoin.Simulation.Finality;

/// <summary>What all parts of one schedule share: the time, the random numbers, the story, and the first check that has failed.</summary>
/// <param name="seed">Determines everything random.</param>
/// <param name="tellsStory">Whether to keep the story. It takes time, and changes nothing else.</param>
internal sealed class World(int seed, bool tellsStory)
{
    public static readonly DateTimeOffset Start = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    public VirtualTime Time { get; } = new(Start);

    public Random Random { get; } = new(seed);

    /// <summary>The story; null if nobody reads it.</summary>
    public Story? Story => tellsStory ? field ??= new Story(Time) : null;

    /// <summary>The first check that has failed; null while none has.</summary>
    public string? Fault { get; private set; }

    public void Fail(string fault)
    {
        if (Fault is null) Story?.Tell("FAILED", fault);
        Fault ??= fault;
    }

    public PrivateKey NewKey()
    {
        Span<byte> bytes = stackalloc byte[PrivateKey.SeedLength];
        Random.NextBytes(bytes);
        return PrivateKey.FromSeed(bytes);
    }

    public Hash256 NewHash()
    {
        Span<byte> bytes = stackalloc byte[Hash256.Length];
        Random.NextBytes(bytes);
        return new Hash256(bytes);
    }

    public bool Chance(double probability) => probability > 0 && Random.NextDouble() < probability;

    public T Pick<T>(IReadOnlyList<T> choices) => choices[Random.Next(choices.Count)];

    public TimeSpan Between(double least, double most) => TimeSpan.FromSeconds(least + (Random.NextDouble() * (most - least)));
}

/// <summary>The events of a schedule, one on each line.</summary>
internal sealed class Story(VirtualTime time)
{
    private readonly List<string> _lines = [];
    private readonly List<(string Hex, string Name)> _names = [];

    /// <summary>Lets the story show a name instead of a key or a txid.</summary>
    public void Name(Hash256 hash, string name) => _names.Add((hash.ToString(), name));

    public void Tell(string who, string what) => _lines.Add(Invariant($"{time.Elapsed.TotalSeconds,8:0.000}  {who,-6}  {what}"));

    /// <summary>Returns the lines, with the first six digits of each hash that has no name.</summary>
    public override string ToString()
    {
        var text = _names.Aggregate(string.Join('\n', _lines), (all, one) => all.Replace(one.Hex, one.Name, StringComparison.Ordinal));
        return Regex.Replace(text, "(?<=[0-9a-f]{6})[0-9a-f]{58}", "", RegexOptions.None, TimeSpan.FromMinutes(1));
    }
}
