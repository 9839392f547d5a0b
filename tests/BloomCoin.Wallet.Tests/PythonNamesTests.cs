using System.Diagnostics;
using System.Text;
using System.Text.Json;
using BloomCoin.Chain;
using BloomCoin.Testing;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Tests;

/// <summary>Compares the names that docs/samples/pay.py gives ids with those of this library.</summary>
[Trait("Needs", "Python"), Trait("Part", "Shipping")]
public sealed class PythonNamesTests
{
    private const string Compare = """
        import ast, hashlib, json, re, sys, unicodedata
        sample = open(sys.argv[1], encoding="utf-8").read()
        for part in ast.parse(sample).body:
            if (text := ast.unparse(part)).startswith(("def normalise", "def name_of", "nfc", "(nfc", "blanks", "joined")): exec(text)
        print(sum(print(ascii(id), file=sys.stderr) is None for id, name in json.load(sys.stdin) if name_of(normalise(id)) != name))
        """;

    [Fact]
    public async Task Both_agree_on_every_character_after_a_letter_before_an_accent_and_at_the_ends_of_an_id()
    {
        var all = Enumerable.Range(1, 0x10ffff).Where(code => Rune.IsValid(code) && code != 0xfffd).Select(char.ConvertFromUtf32).ToList();
        var letters = all.Where(one => one[0] is < '\u0500' or (>= '\u1100' and < '\u1200') or (>= '\u1e00' and < '\u2130')
            or (>= '\u3040' and < '\u3100') or (>= '\uac00' and < '\uac40'));
        var accents = all.FindAll(one => one[0] is (>= '\u0300' and < '\u0346') or (>= '\u3099' and <= '\u309a') or '\u1161' or '\u11a8');
        var ids = all.Select(one => $"e{one}\u0301").Concat(letters.SelectMany(_ => accents, (letter, accent) => letter + accent)).Chunk(40)
            .Select(pieces => string.Concat(pieces))
            .Concat(all.Take(0x3100).Append("\ufeff").Select(one => $"{one}\ufeff{one}x{one}"));

        using var python = Process.Start(new ProcessStartInfo("python3", ["-c", Compare, RepositoryFile.Path("docs", "samples", "pay.py")])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        await JsonSerializer.SerializeAsync(
            python.StandardInput.BaseStream, ids.Select(id => (string[])[id, Mark.ToText(Marks.NameOf(Marks.Normalise(id), 0))]));
        python.StandardInput.Close();
        Assert.Equal("0", (await python.StandardOutput.ReadToEndAsync()).Trim());
    }
}
