using System.Text;
using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys.Signers;

/// <summary>Keys without a seed, and their files.</summary>
public sealed class ExternalKeyTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-keys-");
    private readonly PrivateKey _seeded = PrivateKey.Generate();

    private string KeyPath => Path.Combine(_folder.FullName, "my.key");

    public void Dispose()
    {
        _seeded.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public void Whatever_a_key_service_does_wrong_is_one_short_line()
    {
        Func<byte[], byte[]>[] services =
        [
            _ => null!, _ => [], _ => new byte[64], _ => throw new HttpRequestException($"two\nlines\e[2J{new string('x', 9_000)}"),
            message =>
            {
                message[0] = 2;
                return _seeded.SignBytes(message);
            },
        ];
        Assert.All(services, service =>
        {
            using var key = PrivateKey.FromSigner(_seeded.Address, service);
            Assert.Matches("^cannot sign 3 bytes: [ -~]{1,400}$", Assert.Throws<SignerException>(() => key.SignBytes([1, 1, 1])).Message);
        });
    }

    [Fact]
    public void A_key_without_a_seed_is_not_written()
    {
        using var key = PrivateKey.FromSigner(_seeded.Address, _ => []);
        Assert.Throws<ArgumentException>(() => KeyFile.Create(KeyPath, key));
        Assert.Throws<ArgumentException>(() => KeyFile.Create(KeyPath, key, "password"));
        Assert.False(File.Exists(KeyPath));
    }

    [Theory, InlineData("utf-8"), InlineData("utf-16")]
    public void A_file_is_read_without_its_agent_however_an_editor_has_saved_it(string encoding)
    {
        using var key = Read("\tagent   /no such/földer/a.sock  # the HSM\r\n", Encoding.GetEncoding(encoding)).Key;
        Assert.Equal((_seeded.Address, "/no such/földer/a.sock"), (key!.Address, key.Agent!.Ssh!.Path));
    }

    [Theory]
    [InlineData("agent /a\nseed 00", "both")]
    [InlineData("agent /a\n-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----", "both")]
    [InlineData("agent a.sock", "absolute")]
    [InlineData("agent ~/a.sock", "absolute")]
    [InlineData("agent /a\e[2J", "only letters")]
    [InlineData("agent /a\nagent /b", "exactly one")]
    [InlineData("agent /a\naddress 00", "no line \"address\"")]
    public void A_wrong_file_is_refused_in_one_line(string lines, string fault) =>
        Assert.Matches($"^[ -~]*{fault}[ -~]*$", Read(lines, Encoding.UTF8).Fault);

    [Fact]
    public void The_length_of_a_socket_counts_in_bytes() =>
        Assert.Contains("at most 103 bytes", Read($"agent /{new string('ö', 52)}", Encoding.UTF8).Fault);

    private (PrivateKey? Key, string? Fault) Read(string lines, Encoding encoding)
    {
        KeyFile.Create(KeyPath, _seeded);   // for its mode
        File.WriteAllText(KeyPath, $"address {_seeded.Address}\n{lines}", encoding);
        return KeyFile.Read(KeyPath);
    }
}
