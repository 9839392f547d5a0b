using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests.Commands;

/// <summary>Wherever a person names who is to be paid, only the address with its check letters passes.</summary>
public sealed class MistypedAddressTests : IDisposable
{
    private const ulong Bloom = 100_000_000;

    /// <summary>The exit code of an order that is sent and not final.</summary>
    private const int Sent = 4;

    private static readonly Block[] Chain = TestBlocks.Chain(10);
    private static readonly string Lower = $"{TestBlocks.Bob}";

    private readonly FakeNode _node = new([.. Chain.Select(block => block.Bytes.ToArray())]);
    private readonly PrivateKey _key = TestBlocks.VectorKey(0);
    private readonly TestApp _app;

    public MistypedAddressTests()
    {
        _app = new(_node);
        KeyFile.Create(_app.PathOf("my.key"), _key);
        _node.Waiting.Add(TestBlocks.Spend(TestBlocks.Somewhere(1), 500 * Bloom, _key.Address));
    }

    /// <summary>The commands. TO is the address, and TABLE a table with it in the third line.</summary>
    public static TheoryData<string> Entries =>
    [
        "pay KEY TO 1 --no-wait", "pay KEY TO all --no-wait", "pay KEY TO 1 --id a --no-wait", "pay KEY TO 1 --reference INV-1 --no-wait",
        "pay KEY TO 1 --dry-run", "pay KEY bloom:TO?amount=1 --no-wait", "pay KEY https://node.example/wallet#BLOOM:TO 1 --no-wait",
        "pay KEY --file TABLE --id a --yes --no-wait", "pay KEY --file LINKS --id a --yes --no-wait --json",
        "pay KEY --file TABLE --dry-run", "pay KEY TO 1 --id a --draft NEW", "pay KEY --file TABLE --id a --draft NEW",
        "request TO 1", "request bloom:TO --json",
        "network new NEW --sealers 1 --allocate TO=5", "network new NEW --sealers 1 --allocate TABLE",
        "network new NEW --sealers 1 --allocate 1:KEY,TO=5",
    ];

    public void Dispose()
    {
        _key.Dispose();
        _app.Dispose();
    }

    [Theory, MemberData(nameof(Entries))]
    public async Task No_typing_mistake_passes_and_the_refusal_never_shows_valid_letters(string command)
    {
        foreach (var typed in TypingMistakes.Of(TestBlocks.Bob, count: 12, seed: command.Length))
        {
            var before = _app.Error.Length;
            Assert.Equal((typed, 2), (typed, await Run(command, typed)));
            Assert.Contains("from its owner again", _app.Error[before..], StringComparison.Ordinal);
            AssertNoLetters(typed);
        }

        Assert.Equal((0, false), (_node.Submitted.Count, Path.Exists(_app.PathOf("new"))));
        Assert.Contains(await Run(command, TestApp.Bob), (int[])[0, Sent]);
    }

    [Theory, MemberData(nameof(Entries))]
    public async Task Unchecked_admits_one_case_and_echoes_it_but_no_wrong_letters(string command)
    {
        var place = TestApp.Bob.AsSpan().IndexOfAnyInRange('a', 'f');
        var wrong = $"{TestApp.Bob[..place]}{char.ToUpperInvariant(TestApp.Bob[place])}{TestApp.Bob[(place + 1)..]}";
        Assert.Equal(2, await Run($"{command} --unchecked", wrong));

        var upper = Lower.ToUpperInvariant();
        Assert.Contains(await Run($"{command} --unchecked", upper), (int[])[0, Sent]);
        Assert.Contains(upper, _app.Output + _app.Error, StringComparison.Ordinal);
        AssertNoLetters(upper);
    }

    [Theory]
    [InlineData("pay KEY TO 1 --id a --no-wait"), InlineData("pay KEY --file TABLE --id a --yes --no-wait")]
    public async Task An_id_that_has_begun_is_continued_but_not_with_another_address_or_again(string command)
    {
        Assert.Equal((Sent, Sent), (await Run($"{command} --unchecked", Lower), await Run(command, Lower)));
        Mine();
        Assert.Equal(0, await Run(command, Lower));
        Assert.Equal(1, await Run(command, TypingMistakes.Of(TestBlocks.Bob, count: 1, seed: 1).Single()));
        Assert.Equal(2, await Run($"{command} --again 2", Lower));
        Assert.Single(_node.Submitted.DistinctBy(sent => sent.Id));
    }

    [Fact]
    public async Task A_draft_continues_a_table_whose_first_part_is_paid()
    {
        var table = _app.PathOf("long.csv");
        await File.WriteAllLinesAsync(table, Enumerable.Range(0, 201).Select(_ => $"{Lower},0.01"));
        Assert.Equal(Sent, await Run($"pay KEY --file {table} --id a --yes --no-wait --unchecked", Lower));
        _node.Waiting.RemoveAt(2);
        Mine();
        Assert.Equal(2, await Run($"pay KEY --file {table} --id b --draft NEW", Lower));
        Assert.Contains("181 more addresses", _app.Error, StringComparison.Ordinal);
        Assert.Equal(0, await Run($"pay KEY --file {table} --id a --draft NEW", Lower));
        Assert.StartsWith("the order at its transaction 2", _app.Fact("continues"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rest_needs_the_letters_only_of_the_rows_that_it_pays()
    {
        var table = _app.PathOf("wages.csv");
        await File.WriteAllTextAsync(table, $"{TestBlocks.Alice},1\n");
        Assert.Equal(Sent, await Run($"pay KEY --file {table} --id a --yes --no-wait --unchecked", Lower));
        Mine();
        foreach (var (added, code) in ((string, int)[])[(Lower, 2), (TestApp.Bob, Sent)])
        {
            await File.WriteAllTextAsync(table, $"{TestBlocks.Alice},1\n{added},2\n");
            Assert.Equal(code, await Run($"pay KEY --file {table} --id a --rest --yes --no-wait", Lower));
        }

        Assert.Contains($"line 2: {Lower} lacks", _app.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("line 1", _app.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("address KEY"), InlineData("address KEY --json"), InlineData("keygen NEW --from KEY"), InlineData("balance KEY")]
    [InlineData("keygen NEW --from KEY --json"), InlineData("request KEY")]
    public async Task The_address_of_a_key_is_handed_out_with_its_letters_also_into_a_pipe(string command)
    {
        Assert.Equal(0, await Run(command, Lower));
        Assert.Contains(AddressText.Format(_key.Address), _app.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_file_can_get_the_first_coins()
    {
        Assert.Equal(0, await Run("network new NEW --sealers 1 --allocate KEY=5", Lower));
        Assert.Equal($"{_key.Address} 5.00000000 BLOOM", _app.Fact("allocation"));
    }

    [Fact]
    public async Task A_balance_shows_the_address_as_it_was_typed()
    {
        foreach (var typed in (string[])[Lower, Lower.ToUpperInvariant(), TestApp.Bob])
        {
            var before = _app.Output.Length;
            Assert.Equal(0, await Run("balance TO", typed));
            Assert.Contains(typed, _app.Output[before..], StringComparison.Ordinal);
        }
    }

    private void AssertNoLetters(string typed) =>
        Assert.DoesNotContain(AddressText.Format(Hash256.Parse(typed)), _app.Output + _app.Error, StringComparison.Ordinal);

    private void Mine()
    {
        _node.Add(TestBlocks.On(Chain[^1], 1, [.. _node.Waiting]).Bytes.ToArray());
        _node.Waiting.Clear();
        _node.Waiting.Add(TestBlocks.Spend(TestBlocks.Somewhere(2), 500 * Bloom, _key.Address));
    }

    private async Task<int> Run(string command, string to)
    {
        var first = $"address,amount\n{AddressText.Format(TestBlocks.Alice)},1\n";
        await File.WriteAllTextAsync(_app.PathOf("table"), $"{first}{to},2\n");
        await File.WriteAllTextAsync(_app.PathOf("links"), $"{first}bloom:{to}?amount=2,\n");
        return await _app.RunInTime([.. command.Split(' ').Select(word => word switch
        {
            "TABLE" or "LINKS" or "NEW" => _app.PathOf(word.ToLowerInvariant()),
            _ when Path.IsPathRooted(word) => word,
            _ => word.Replace("TO", to, StringComparison.Ordinal).Replace("KEY", _app.PathOf("my.key"), StringComparison.Ordinal),
        })]);
    }
}
