using static BloomCoin.Deploy.Tests.Azure.StandInCloud;

namespace BloomCoin.Deploy.Tests.Azure;

/// <summary>Later runs of up bring new keys and certificates to the pods, and never old ones.</summary>
[Trait("Needs", "Jq"), Trait("Needs", "OpenSSL"), Trait("Needs", "Kubectl"), Trait("Part", "Shipping")]
public sealed class ChangingSecretsTests : IAsyncLifetime
{
    private readonly StandInCloud _cloud = new();

    public async ValueTask InitializeAsync() => await _cloud.Succeed("up --yes");

    public ValueTask DisposeAsync()
    {
        _cloud.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task A_new_key_in_the_vault_stays_whatever_the_folder_has_and_each_run_makes_a_new_payment()
    {
        (_cloud["sealer"], _cloud["vault/sealer-key"]) = ("new", "new");
        Assert.Contains("the key in the vault is unknown", await _cloud.Succeed("up"), StringComparison.Ordinal);
        _cloud.Change(Kept("network/network.json"), """.changes = [{ sealers: ["new"] }]""");
        Assert.Contains("that key is retired", await _cloud.Succeed("up"), StringComparison.Ordinal);
        foreach (var key in (string[])["network/sealer-1.key", "network/treasury.key", "tls/ca.key"])
            File.Delete(_cloud.PathOf(Kept(key)));
        await _cloud.Succeed("up");

        Assert.Equal("new", _cloud["vault/sealer-key"]);
        Assert.Equal(1 + 4, File.ReadLines(_cloud.PathOf("payments")).Distinct(StringComparer.Ordinal).Count());
    }

    [Fact]
    public async Task Up_fails_while_the_pods_have_a_retired_key()
    {
        _cloud["sealer"] = "new";
        var (code, lines) = await _cloud.Run("up");
        Assert.True(code == 1 && lines.Contains("no new payment has become final", StringComparison.Ordinal), lines);
    }

    [Theory, InlineData("silo", 100, "rollout restart"), InlineData("ca", 400, "rollout restart"), InlineData("silo", 0, "delete pods")]
    public async Task A_certificate_is_renewed_long_before_its_end_or_afterwards(string name, int days, string restart)
    {
        _cloud[Kept($"tls/{name}.crt")] = OpenSsl("x509", "-in", $"{name}.crt", "-days", $"{days}", "-key", $"{name}.key");
        _cloud["former-ca"] = _cloud["pods/cluster-ca"];

        await _cloud.Succeed("up");

        Assert.Contains(restart, _cloud["calls"], StringComparison.Ordinal);
        Assert.Equal((_cloud[Kept("tls/silo.crt")], _cloud[Kept("tls/ca.crt")]), (_cloud["pods/silo-crt"], _cloud["pods/cluster-ca"]));
        OpenSsl("x509", "-in", $"{name}.crt", "-checkend", $"{(days + 200) * 86_400}");
        foreach (var authority in (string[])["ca.crt", _cloud.PathOf("former-ca")]) OpenSsl("verify", "-CAfile", authority, "silo.crt");
    }

    [Fact]
    public async Task Certificates_of_the_operator_stay_and_deleted_secrets_are_replaced()
    {
        Assert.DoesNotContain("silo", _cloud["client-secret"], StringComparison.Ordinal);
        Assert.Contains("SSL server : No", OpenSsl("x509", "-in", "app.crt", "-purpose"), StringComparison.Ordinal);
        _cloud["vault/silo-key"] = "the operator's";
        await _cloud.Succeed("up");
        Assert.Equal("the operator's", _cloud["pods/silo-key"]);

        var stolen = ((string[])["pods/silo-key", "pods/cluster-ca", "pods/dashboard-token"]).ToDictionary(one => one, one => _cloud[one]);
        GuidePage.Run("rm", ["-r", "tls", "token", "postgres-password"], _cloud.PathOf(Kept()));
        await _cloud.Succeed("up");

        Assert.Contains("delete pods", _cloud["calls"], StringComparison.Ordinal);
        Assert.All(stolen, secret => Assert.NotEqual(secret.Value, _cloud[secret.Key]));
    }

    private string OpenSsl(params string[] arguments) => GuidePage.Run("openssl", arguments, _cloud.PathOf(Kept("tls")));
}
