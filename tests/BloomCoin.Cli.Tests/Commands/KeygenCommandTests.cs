using System.Security.Cryptography;
using System.Security.Cryptography.Pkcs;
using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Cli.Tests.Fakes;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Tests.Commands;

public sealed class KeygenCommandTests : IDisposable
{
    private readonly TestApp _app = new(node: null);   // generating a key needs no node

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task A_new_key_is_written_and_its_address_is_printed()
    {
        Assert.Equal(0, await _app.Run("keygen", _app.PathOf("my.key")));
        var (key, fault) = KeyFile.Read(_app.PathOf("my.key"));
        Assert.Null(fault);
        using (key) Assert.Equal((AddressText.Format(key!.Address), _app.PathOf("my.key")), (_app.Fact("address"), _app.Fact("file")));
        Assert.DoesNotContain("seed", _app.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_key_for_another_address_needs_that_address_with_its_check_letters()
    {
        Assert.Equal(2, await _app.Run("keygen", _app.PathOf("my.key"), "--for", $"{TestBlocks.Bob}"));
        Assert.Equal(0, await _app.Run("keygen", _app.PathOf("my.key"), "--for", TestApp.Bob));
        using var key = KeyFile.Read(_app.PathOf("my.key")).Key!;
        Assert.Equal((TestBlocks.Bob, AddressText.Format(key.PublicKey)), (key.Address, _app.Fact("key")));
    }

    [Fact]
    public async Task An_encrypted_key_takes_the_password_from_redirected_input()
    {
        _app.Input = new StringReader("secret\n");
        Assert.Equal(0, await _app.Run("keygen", _app.PathOf("my.key"), "--password"));
        var (key, fault) = KeyFile.Read(_app.PathOf("my.key"), () => "secret");
        Assert.Null(fault);
        using (key) Assert.Equal(AddressText.Format(key!.Address), _app.Fact("address"));

        Assert.Equal(2, await _app.Run("keygen", _app.PathOf("other.key"), "--password"));   // there is no other line
        Assert.Equal($"bloom: the password is empty{Environment.NewLine}", _app.Error);
    }

    [Fact]
    public async Task A_copy_with_another_password_signs_for_the_same_address()
    {
        using PrivateKey plain = PrivateKey.Generate(), key = plain.For(TestBlocks.Bob);
        var (old, copy) = (_app.PathOf("my.key"), _app.PathOf("copy.key"));
        KeyFile.Create(old, key, "old");
        _app.Input = new StringReader("wrong\nold\nnew\n");
        Assert.Equal((2, false), (await _app.Run("keygen", copy, "--from", old, "--password"), File.Exists(copy)));
        Assert.Equal(0, await _app.Run("keygen", copy, "--from", old, "--password"));

        using var read = KeyFile.Read(copy, () => "new").Key;
        Assert.Equal((key.Address, key.PublicKey), (read!.Address, read.PublicKey));
        Assert.Equal((AddressText.Format(key.Address), AddressText.Format(key.PublicKey)), (_app.Fact("address"), _app.Fact("key")));
    }

    [Fact]
    public async Task A_password_that_is_no_text_makes_no_key()
    {
        _app.Input = Password.Open(new MemoryStream([(byte)'a', 0xe4, (byte)'\n']));   // Windows-1252
        Assert.Equal(2, await _app.Run("keygen", _app.PathOf("my.key"), "--password"));
        Assert.StartsWith("bloom: the password has characters that nobody can type", _app.Error, StringComparison.Ordinal);
        Assert.False(File.Exists(_app.PathOf("my.key")));
    }

    [Fact]
    public async Task A_key_file_stands_for_its_address_without_its_password()
    {
        _app.Input = new StringReader("secret\n");
        Assert.Equal(0, await _app.Run("keygen", _app.PathOf("my.key"), "--password", "--json"));
        var made = JsonNode.Parse(_app.Output)!;
        Assert.Equal(_app.PathOf("my.key"), (string?)made["file"]);

        foreach (var command in (string[])["address", "balance", "request"])
        {
            using var app = new TestApp(new FakeNode([.. TestBlocks.Chain(1).Select(block => block.Bytes.ToArray())]));
            Assert.Equal(0, await app.Run(command, _app.PathOf("my.key"), "--json"));
            Assert.Equal((string?)made["address"], (string?)JsonNode.Parse(app.Output)!["address"], ignoreCase: true);
        }
    }

    [Fact]
    public async Task The_address_of_an_encrypted_key_of_OpenSSL_needs_its_password()
    {
        var (seed, path) = (SHA256.HashData("a secret"u8), _app.PathOf("openssl.key"));
        var encrypted = new Pkcs8PrivateKeyInfo(new Oid("1.3.101.112"), null, (byte[])[4, 32, .. seed])
            .Encrypt("secret", new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1));
        await File.WriteAllTextAsync(path, PemEncoding.WriteString("ENCRYPTED PRIVATE KEY", encrypted));
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(path, UnixFileMode.UserRead);

        Assert.Equal(2, await _app.Run("balance", path));
        Assert.Contains($"bloom address {path} asks for its password", _app.Error, StringComparison.Ordinal);
        _app.Input = new StringReader("secret\n");
        Assert.Equal(0, await _app.Run("address", path));
        using var key = PrivateKey.FromSeed(seed);
        Assert.Equal(AddressText.Format(key.Address), _app.Fact("address"));
    }

    [Fact]
    public async Task The_key_of_the_devnet_is_written_on_request()
    {
        Assert.Equal(0, await _app.Run("keygen", _app.PathOf("dev.key"), "--devnet"));
        var (key, _) = KeyFile.Read(_app.PathOf("dev.key"));
        using (key) Assert.Equal(NetworkDefinition.Devnet.Sealers, [key!.Address]);
    }

    [Fact]
    public async Task An_existing_file_is_never_overwritten()
    {
        var path = _app.FileWith([1, 2, 3]);
        Assert.Equal(2, await _app.Run("keygen", path));
        Assert.Equal($"bloom: cannot write {path}: the file exists, and keys are never overwritten{Environment.NewLine}", _app.Error);
        Assert.Equal([1, 2, 3], await File.ReadAllBytesAsync(path));
    }

    [Fact]
    public async Task A_missing_directory_exits_2()
    {
        var path = _app.PathOf("none/my.key");
        Assert.Equal(2, await _app.Run("keygen", path));
        Assert.Equal($"bloom: cannot write {path}: no such file or directory{Environment.NewLine}", _app.Error);
    }
}
