using System.Security.Cryptography;
using System.Text;
using BloomCoin.Client.Tls;

namespace BloomCoin.Node.Tests.Tls;

/// <summary>Reading and checking the TLS files, with one line for each fault.</summary>
public sealed class TlsFilesTests : IDisposable
{
    private const string Section = "Bloom:Cluster:Tls";

    private readonly TestAuthority _authority = new("CA");

    public void Dispose() => _authority.Dispose();

    [Fact]
    public void Without_files_there_is_no_TLS_and_no_fault()
    {
        Assert.Null(TlsIdentity.Read(new TlsFiles(), Section, TlsSide.Silo, TimeProvider.System, out var faults));
        Assert.Empty(faults);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Valid_files_are_read_with_intermediate_certificates(bool isThroughIntermediate)
    {
        var files = _authority.Issue("silo", isThroughIntermediate: isThroughIntermediate);
        var identity = TlsIdentity.Read(files, Section, TlsSide.Silo, TimeProvider.System, out var faults);
        Assert.Empty(faults);
        Assert.True(identity!.Certificate.HasPrivateKey);
        Assert.Equal("CN=silo", identity.Certificate.Subject);
        Assert.Equal(isThroughIntermediate ? 1 : 0, identity.Intermediates.Count);
        Assert.Single(identity.Authority);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Certificate_and_key_may_be_in_one_file(bool keyFirst)
    {
        var files = _authority.Issue("silo");
        var (certificate, key) = (File.ReadAllText(files.Certificate!), File.ReadAllText(files.Key!));
        files.Certificate = files.Key = _authority.Write("both.pem", keyFirst ? key + "\n" + certificate : certificate + "\n" + key);
        Assert.Empty(Faults(files));
    }

    [Theory]
    [InlineData("utf-8"), InlineData("utf-16"), InlineData("utf-16BE")]
    public void How_an_editor_saves_a_file_does_not_matter(string encoding)
    {
        var files = _authority.Issue("silo");
        foreach (var file in (string[])[files.Certificate!, files.Key!, files.Authority!])
            File.WriteAllText(file, $"Bag Attributes\r\n{File.ReadAllText(file).ReplaceLineEndings("\r\n")}\r\n", Encoding.GetEncoding(encoding));
        Assert.Empty(Faults(files));
    }

    [Fact]
    public void All_three_files_are_required() => Assert.Equal(
        ["Bloom:Cluster:Tls:Certificate is not set; TLS requires it together with Key", "Bloom:Cluster:Tls:Authority is not set; TLS requires it together with Certificate"],
        Faults(new TlsFiles { Key = _authority.Issue("silo").Key }));

    [Fact]
    public void A_missing_or_unreadable_file_is_reported()
    {
        var files = _authority.Issue("silo");
        (files.Certificate, files.Key, files.Authority) = ("/nowhere/tls.crt", _authority.Directory, "");
        Assert.Equal(
            [
                "Bloom:Cluster:Tls:Certificate = \"/nowhere/tls.crt\": the file does not exist",
                $"Bloom:Cluster:Tls:Key = \"{_authority.Directory}\": the file cannot be read",
                "Bloom:Cluster:Tls:Authority = \"\": the file does not exist",
            ],
            Faults(files));
    }

    [Fact]   // an environment variable is easily given the secret itself
    public void A_key_in_place_of_its_files_path_is_not_shown()
    {
        var files = _authority.Issue("silo");
        files.Key = File.ReadAllText(files.Key!);
        Assert.Equal(["Bloom:Cluster:Tls:Key is the content of a file; accepted: the file's path"], Faults(files));
    }

    [Fact]
    public void A_file_without_a_certificate_is_reported()
    {
        var files = _authority.Issue("silo");
        files.Certificate = files.Key!;
        files.Authority = _authority.Write("broken.crt", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----");
        Assert.Equal(
            [
                $"Bloom:Cluster:Tls:Certificate = \"{files.Certificate}\": it has no certificate in PEM format",
                $"Bloom:Cluster:Tls:Authority = \"{files.Authority}\": it has no certificate in PEM format",
            ],
            Faults(files));
    }

    [Theory]
    [InlineData(-5, -1, "the certificate expired at ")]
    [InlineData(1, 2, "the certificate is not valid before ")]
    public void A_certificate_outside_its_validity_period_is_reported(int from, int until, string fault) =>
        Assert.Contains($"\": {fault}", OneFault(_authority.Issue("silo", from, until), "Certificate"), StringComparison.Ordinal);

    [Fact]
    public void A_silo_needs_both_extended_key_usages_and_a_client_needs_one()
    {
        var client = _authority.Issue("bloom", usage: TestAuthority.ClientAuthentication);
        var server = _authority.Issue("bloom", usage: TestAuthority.ServerAuthentication);
        Assert.EndsWith("the certificate's extended key usage lacks serverAuth", OneFault(client, "Certificate"), StringComparison.Ordinal);
        Assert.EndsWith("the certificate's extended key usage lacks clientAuth", OneFault(server, "Certificate"), StringComparison.Ordinal);
        Assert.Empty(Faults(client, TlsSide.Client));
        Assert.Single(Faults(server, TlsSide.Client));
    }

    [Fact]
    public void The_key_of_another_certificate_is_rejected() => Refused(_authority.Issue("another").Key!, "the private key does not belong to the certificate");

    [Fact]
    public void A_key_of_another_algorithm_is_rejected()
    {
        using var rsa = RSA.Create(2048);
        Refused(_authority.Write("rsa.key", rsa.ExportRSAPrivateKeyPem()), "the private key does not belong to the certificate");
    }

    [Fact]
    public void An_encrypted_key_is_rejected()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var text = key.ExportEncryptedPkcs8PrivateKeyPem("password", new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1));
        Refused(_authority.Write("encrypted.key", text), "it is encrypted; encrypted keys are not supported");
    }

    [Fact]
    public void A_file_without_a_key_is_rejected() => Refused(_authority.File, "it has no private key in PEM format");

    [Fact]   // the other silos accept the same CAs and would reject it
    public void A_certificate_of_another_CA_is_rejected_for_a_silo_but_not_for_a_client()
    {
        using var other = new TestAuthority("another CA");
        var files = _authority.Issue("silo");
        files.Authority = other.File;
        Assert.EndsWith("the certificate was not issued by a CA in Bloom:Cluster:Tls:Authority", OneFault(files, "Certificate"), StringComparison.Ordinal);
        Assert.Empty(Faults(files, TlsSide.Client));
    }

    [Fact]
    public void An_expired_CA_is_reported()
    {
        using var old = new TestAuthority("old CA", until: -1);
        var files = _authority.Issue("silo");
        files.Authority = old.File;
        Assert.EndsWith("all its certificates have expired", OneFault(files, "Authority"), StringComparison.Ordinal);
    }

    [Fact]   // to replace a CA, all silos first accept both, then get new certificates, and then accept only the new one
    public void A_certificate_of_any_accepted_CA_is_valid()
    {
        using var next = new TestAuthority("next CA");
        var files = _authority.Issue("silo");
        files.Authority = _authority.Write("both.crt", File.ReadAllText(_authority.File) + "\n" + File.ReadAllText(next.File));
        Assert.Empty(Faults(files));
    }

    private void Refused(string keyFile, string fault)
    {
        var files = _authority.Issue("silo");
        files.Key = keyFile;
        Assert.Equal($"{Section}:Key = \"{keyFile}\": {fault}", OneFault(files, "Key"));
    }

    /// <summary>Returns the only fault. It must contain the key and no content of the file.</summary>
    private static string OneFault(TlsFiles files, string key)
    {
        var fault = Assert.Single(Faults(files));
        Assert.StartsWith($"{Section}:{key} = \"", fault, StringComparison.Ordinal);
        Assert.All(File.ReadLines(files.Key!), line => Assert.DoesNotContain(line, fault, StringComparison.Ordinal));
        return fault;
    }

    private static IReadOnlyList<string> Faults(TlsFiles files, TlsSide side = TlsSide.Silo)
    {
        TlsIdentity.Read(files, Section, side, TimeProvider.System, out var faults);
        return faults;
    }
}
