using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Text;
using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys;

// A lost key file loses coins, and so does one that other users can read.
public sealed class KeyFileTests : IDisposable
{
    private static readonly byte[] Seed = SHA256.HashData("a secret"u8);
    private static readonly string SeedHex = Convert.ToHexStringLower(Seed);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-keys-");
    private readonly PrivateKey _key = PrivateKey.FromSeed(Seed);

    private string FilePath => Path.Combine(_folder.FullName, "my.key");

    public void Dispose()
    {
        _key.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public void A_written_key_can_be_read_back()
    {
        KeyFile.Create(FilePath, _key);
        var (key, fault) = KeyFile.Read(FilePath);
        Assert.Null(fault);
        using (key) Assert.Equal(_key.Address, key!.Address);
        Assert.Equal(
            ["# BloomCoin key: anyone who has the seed can spend what the address owns", $"address {_key.Address}", $"seed {SeedHex}"],
            File.ReadAllLines(FilePath));
    }

    [Theory, InlineData("seed"), InlineData("utf-16"), InlineData("password"), InlineData("agent")]
    public void A_file_of_any_kind_can_name_the_address_for_which_it_signs(string kind)
    {
        if (kind == "agent") KeyFile.CreateForAgent(FilePath, _key.Address, "/run/agent.sock");
        else if (kind == "password") KeyFile.Create(FilePath, _key, "a password");
        else KeyFile.Create(FilePath, _key);
        if (kind == "utf-16") File.WriteAllText(FilePath, File.ReadAllText(FilePath).ReplaceLineEndings("\r\n"), Encoding.Unicode);

        foreach (var address in (Hash256[])[DoubleSha256.Of("treasury"u8), _key.Address])
        {
            using var named = _key.For(address);
            KeyFile.SetAddress(FilePath, named);
            using var read = KeyFile.Read(FilePath, () => "a password").Key!;
            Assert.Equal((address, _key.Address, kind == "agent"), (read.Address, read.PublicKey, read.Agent is not null));
            Assert.Equal(address, KeyFile.ReadAddress(FilePath, () => null).Address);
        }
    }

    [Fact]
    public void A_key_for_another_address_is_written_with_both_names_and_refused_if_one_is_damaged()
    {
        var address = DoubleSha256.Of("treasury"u8);
        using var named = _key.For(address);
        KeyFile.Create(FilePath, named);
        var (first, second, seed) = ($"address {address}", $"key {_key.Address}", $"seed {SeedHex}");
        Assert.Equal([first, second, seed], File.ReadAllLines(FilePath)[1..]);

        string[][] damaged =
            [[first, seed], [second, seed], [first, second[..^1], seed], [first, second, second, seed], [first, $"key {address}", seed]];
        Assert.All(damaged, lines =>
        {
            File.WriteAllLines(FilePath, lines);
            Assert.Null(KeyFile.Read(FilePath).Key);
        });
    }

    [Fact]
    public void An_existing_file_is_never_overwritten()
    {
        File.WriteAllText(FilePath, "something else");
        Assert.Throws<IOException>(() => KeyFile.Create(FilePath, _key));
        Assert.Equal("something else", File.ReadAllText(FilePath));
    }

    [Fact]
    [NeedsLinux("file modes"), UnsupportedOSPlatform("windows")]
    public void Only_the_owner_can_access_the_file()
    {
        KeyFile.Create(FilePath, _key);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(FilePath));
    }

    [Theory]
    [InlineData(UnixFileMode.GroupRead), InlineData(UnixFileMode.OtherRead)]
    [InlineData(UnixFileMode.GroupWrite)]
    [InlineData(UnixFileMode.OtherWrite)]
    [NeedsLinux("file modes"), UnsupportedOSPlatform("windows")]
    public void A_file_that_other_users_can_access_is_rejected(UnixFileMode others)
    {
        KeyFile.Create(FilePath, _key);
        File.SetUnixFileMode(FilePath, File.GetUnixFileMode(FilePath) | others);
        Assert.Equal($"others may read or write it; make it yours alone with: chmod 600 {FilePath}", Fault());
    }

    [Fact, NeedsLinux("file modes"), UnsupportedOSPlatform("windows")]
    public void A_public_file_that_is_no_key_is_not_blamed_for_its_mode()
    {
        Write("""{ "name": "shop", "seeds": [] }""");
        File.SetUnixFileMode(FilePath, File.GetUnixFileMode(FilePath) | UnixFileMode.OtherRead);
        Assert.StartsWith("it is not a key file", Fault(), StringComparison.Ordinal);
    }

    [Fact]
    public void Lines_may_have_any_order_and_comments_between_them()
    {
        Write($"# savings\r\n\r\nseed {SeedHex.ToUpperInvariant()}\r\naddress   {_key.Address}  \r\nnote: mine");
        var (key, fault) = KeyFile.Read(FilePath);
        Assert.Null(fault);
        key!.Dispose();
    }

    public static TheoryData<string, string> Editors => new()
    {
        { "utf-8", "\r\n" }, { "utf-8", "\r" }, { "utf-16", "\r\n" }, { "utf-16BE", "\n" },
    };

    [Theory, MemberData(nameof(Editors))]
    public void How_an_editor_saves_a_file_does_not_matter(string encoding, string lineEnd)
    {
        Write($"address\t{_key.Address}{lineEnd}  seed {SeedHex} # savings{lineEnd}", Encoding.GetEncoding(encoding));
        var (key, fault) = KeyFile.Read(FilePath);
        Assert.Null(fault);
        key!.Dispose();
    }

    [Theory]
    [InlineData("", "line \"seed\"")]
    [InlineData("address ADDRESS\n", "line \"seed\"")]
    [InlineData("seed SEED\n", "line \"address\"")]
    [InlineData("seed SEED0\naddress ADDRESS\n", "line \"seed\"")]
    [InlineData("seed zSEED\naddress ADDRESS\n", "line \"seed\"")]
    [InlineData("seed SEED\nseed SEED\naddress ADDRESS\n", "line \"seed\"")]
    [InlineData("seed ADDRESS\naddress ADDRESS\n", "does not belong to its address")]
    [InlineData("seed ADDRESS\naddress SEED\n", "does not belong to its address")]
    public void Error_messages_do_not_contain_the_seed(string content, string expected)
    {
        Write(content
            .Replace("SEED", SeedHex, StringComparison.Ordinal)
            .Replace("ADDRESS", _key.Address.ToString(), StringComparison.Ordinal));
        var fault = Fault();
        Assert.Contains(expected, fault, StringComparison.Ordinal);
        Assert.DoesNotContain(SeedHex[..8], fault, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_too_long_for_a_key_is_not_read_to_its_end()
    {
        Write(new string('#', 5000));
        Assert.Equal("it is not a key file: it has more than 4096 bytes", Fault());
    }

    [Fact]
    public void A_missing_folder_is_an_error() =>
        Assert.ThrowsAny<IOException>(() => KeyFile.Create(Path.Combine(_folder.FullName, "none", "my.key"), _key));

    private void Write(string content, Encoding? encoding = null)
    {
        File.WriteAllText(FilePath, content, encoding ?? Encoding.Default);
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(FilePath, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    private string Fault()
    {
        var (key, fault) = KeyFile.Read(FilePath);
        Assert.Null(key);
        return fault!;
    }
}
