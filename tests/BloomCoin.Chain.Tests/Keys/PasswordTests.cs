using System.Security.Cryptography;
using System.Security.Cryptography.Pkcs;
using System.Text;
using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys;

/// <summary>A password is what a person types, whichever program has saved it.</summary>
public sealed class PasswordTests : IDisposable
{
    private const string Typed = "gr\u00fcn 7";

    private static readonly byte[] Seed = SHA256.HashData("a secret"u8);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-password-");

    public static TheoryData<byte[]> Texts =>
    [
        Encoding.UTF8.GetBytes(Typed), Encoding.UTF8.GetBytes($"\ufeff{Typed}\r\nnote"), Encoding.Unicode.GetBytes($"\ufeff{Typed}\r\n"),
        Encoding.BigEndianUnicode.GetBytes($"\ufeff{Typed}\n"), Encoding.BigEndianUnicode.GetBytes($"\ufeff{Typed}"),
    ];

    public static TheoryData<byte[]> NoTexts =>
        [Encoding.Latin1.GetBytes($"{Typed}\r\n"), Encoding.Unicode.GetBytes("green\n"), "\a\b"u8.ToArray()];

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory, MemberData(nameof(Texts))]
    public void A_file_has_the_typed_password(byte[] file)
    {
        Assert.Equal((Typed, null), KeyFile.ReadPassword(Write(file)));
        Assert.Null(Password.FindFault(Typed));
    }

    [Theory, MemberData(nameof(NoTexts))]
    public void Bytes_that_are_no_text_are_no_password_for_a_new_key(byte[] file) =>
        Assert.NotNull(Password.FindFault(KeyFile.ReadPassword(Write(file)).Password!));

    [Theory, MemberData(nameof(Texts)), MemberData(nameof(NoTexts))]
    public void A_key_that_an_earlier_version_made_with_a_file_opens_with_that_file(byte[] file) =>
        Assert.True(Opens(Encoding.UTF8.GetString(file).Split('\r', '\n')[0], KeyFile.ReadPassword(Write(file)).Password!));

    [Theory]
    [InlineData("gr\u00fcn", "gru\u0308n")]
    [InlineData("Vi\u1ec7t", "Vie\u0323\u0302t")]
    [InlineData("\u0451\u0436 \u03ac", "\u0435\u0308\u0436 \u03b1\u0301")]
    [InlineData("\u30d1\u30b9", "\u30cf\u309a\u30b9")]
    [InlineData("\ud55c\uae00 \uac00", "\u1112\u1161\u11ab\u1100\u1173\u11af \u1100\u1161")]
    public void An_accent_may_be_one_character_or_two(string composed, string decomposed) =>
        Assert.True(Opens(composed, decomposed) && Opens(decomposed, composed));

    [Theory, InlineData("gr\u00fcn", "grun"), InlineData("gr\u00fcn", "gr\u00e4n")]
    [InlineData("??", "\u65e5\u672c"), InlineData("green", "Green")]
    public void Another_password_stays_wrong(string right, string wrong) => Assert.False(Opens(right, wrong));

    [Fact]
    public void A_tab_opens_an_existing_key_and_is_refused_for_a_new_one()
    {
        Assert.True(Opens("green\ttea", "green\ttea"));
        Assert.Contains("has a tab", Password.FindFault("green\ttea"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_blank_at_the_end_of_a_file_locks_nobody_out()
    {
        Assert.True(Opens("green", "green  ") && Opens("green ", "green"));
        Assert.Equal("the password ends with a blank, which nobody sees: remove it", Password.FindFault("green "));
    }

    [Fact]
    public void A_line_without_end_is_not_read_to_its_end()
    {
        using var text = new StringReader(new string('x', 100_000));
        Assert.Null(Password.ReadLine(text));
        Assert.NotEqual(-1, text.Peek());
    }

    /// <summary>Returns whether a key that is encrypted with one password opens with another. One iteration keeps the test fast.</summary>
    private bool Opens(string made, string given)
    {
        var encrypted = new Pkcs8PrivateKeyInfo(new Oid("1.3.101.112"), null, (byte[])[4, 32, .. Seed])
            .Encrypt(Encoding.UTF8.GetBytes(made), new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1));
        var path = Write(Encoding.ASCII.GetBytes(PemEncoding.WriteString("ENCRYPTED PRIVATE KEY", encrypted)));
        using var key = KeyFile.Read(path, () => given).Key;
        return key is not null;
    }

    private string Write(byte[] content)
    {
        var path = Path.Combine(_folder.FullName, Path.GetRandomFileName());
        File.WriteAllBytes(path, content);
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(path, UnixFileMode.UserRead);
        return path;
    }
}
