using System.Diagnostics;
using System.Security.Cryptography;
using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys;

/// <summary>Keys in the form of <c>openssl pkey</c>, compared with openssl itself.</summary>
[NeedsLinux("OpenSSL's command line")]
[Trait("Needs", "OpenSSL")]
public sealed class EncryptedKeyTests : IDisposable
{
    private const string Password = "sécret", Advice = "write it again with openssl pkcs8 -topk8 -iter 600000 -in OLD -out NEW";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-keys-");
    private readonly PrivateKey _key = PrivateKey.FromSeed(SHA256.HashData("a secret"u8));

    private string FilePath => Path.Combine(_folder.FullName, "my.key");

    public void Dispose()
    {
        _key.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public void An_encrypted_key_can_be_read_with_its_password_only()
    {
        KeyFile.Create(FilePath, _key, Password);
        Assert.Equal(_key.Address.ToString(), AddressOf(Password));
        Assert.Equal("the password is wrong", AddressOf("secret"));
        Assert.Equal("it is encrypted, and its password is missing", KeyFile.Read(FilePath).Fault);
        var text = File.ReadAllText(FilePath);
        Assert.Contains($"address {_key.Address}\n-----BEGIN ENCRYPTED PRIVATE KEY-----\n", text, StringComparison.Ordinal);   // the address without the password

        File.WriteAllText(FilePath, text.Replace(_key.Address.ToString(), new string('a', 64), StringComparison.Ordinal));
        Assert.Equal("its key does not belong to its address: one of them was changed", AddressOf(Password));
    }

    [Fact]
    public void OpenSSL_reads_an_encrypted_key()
    {
        KeyFile.Create(FilePath, _key, Password);
        var key = Run("pkey", "-in", FilePath, "-passin", $"pass:{Password}", "-pubout", "-outform", "DER");
        Assert.Equal(_key.Address.ToArray(), key[^Hash256.Length..]);
    }

    [Theory]
    [InlineData]
    [InlineData("-aes256")]
    [InlineData("-aes128")]
    [InlineData("-aes-192-cbc")]
    public void A_key_that_OpenSSL_made_is_read(params string[] cipher)
    {
        Run(["genpkey", "-algorithm", "ed25519", "-out", FilePath, .. cipher, .. cipher.Length > 0 ? new[] { "-pass", $"pass:{Password}" } : []]);
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(FilePath, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        var expected = Run("pkey", "-in", FilePath, "-passin", $"pass:{Password}", "-pubout", "-outform", "DER");
        Assert.Equal(Convert.ToHexStringLower(expected[^Hash256.Length..]), AddressOf(Password));
    }

    [Theory]
    [InlineData("its key is not an Ed25519 key, as openssl genpkey -algorithm ed25519 makes it", "genpkey", "-algorithm", "x25519")]
    [InlineData(
        $"it is encrypted with an unusual key derivation: {Advice}",
        "pkcs8", "-topk8", "-scrypt", "-in", "OWN", "-passin", $"pass:{Password}", "-passout", "pass:x")]
    [InlineData($"it is encrypted with an unusual cipher: {Advice}", "genpkey", "-algorithm", "ed25519", "-des3", "-pass", "pass:x")]
    [InlineData("it has a PUBLIC KEY, and needs a PRIVATE KEY as openssl pkey writes it", "pkey", "-in", "OWN", "-passin", $"pass:{Password}", "-pubout")]
    public void Another_file_of_OpenSSL_is_refused_with_the_reason(string expected, params string[] arguments)
    {
        var own = Path.Combine(_folder.FullName, "own.key");
        Run("genpkey", "-algorithm", "ed25519", "-aes256", "-pass", $"pass:{Password}", "-out", own);
        Run([.. arguments.Select(argument => argument == "OWN" ? own : argument), "-out", FilePath]);
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(FilePath, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        Assert.Equal(expected, AddressOf(Password));
    }

    [Fact]
    public void The_password_is_the_first_line_of_its_file()
    {
        File.WriteAllText(FilePath, $"{Password}\r\nnote");
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(FilePath, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        Assert.Equal((Password, null), KeyFile.ReadPassword(FilePath));
        if (OperatingSystem.IsWindows()) return;
        File.SetUnixFileMode(FilePath, UnixFileMode.UserRead | UnixFileMode.OtherRead);
        Assert.StartsWith("others may read or write it", KeyFile.ReadPassword(FilePath).Fault, StringComparison.Ordinal);
    }

    private string AddressOf(string password)
    {
        var (key, fault) = KeyFile.Read(FilePath, () => password);
        using (key) return key?.Address.ToString() ?? fault!;
    }

    private static byte[] Run(params string[] arguments)
    {
        using var openssl = Process.Start(new ProcessStartInfo("openssl", arguments) { RedirectStandardOutput = true, UseShellExecute = false })!;
        using var output = new MemoryStream();
        openssl.StandardOutput.BaseStream.CopyTo(output);
        openssl.WaitForExit();
        Assert.Equal(0, openssl.ExitCode);
        return output.ToArray();
    }
}
