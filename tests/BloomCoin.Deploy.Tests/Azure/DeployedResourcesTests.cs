using System.Globalization;
using System.Text;
using Npgsql;

namespace BloomCoin.Deploy.Tests.Azure;

/// <summary>What Azure and the silos need of the predicted resources, and the linter cannot know. The snapshot pins the rest.</summary>
[Trait("Part", "Shipping")]
public sealed class DeployedResourcesTests
{
    [Fact]
    public void The_database_can_archive_its_log() => Assert.Contains(
        "Microsoft.Storage",
        Snapshot.Of("Microsoft.Network/virtualNetworks/subnets").Single(subnet => subnet.Name() == "bloomcoin/database")
            .At("properties.serviceEndpoints"));

    [Fact]   // landing zones deny any other
    public void Each_subnet_has_a_security_group() => Assert.All(Snapshot.Of("Microsoft.Network/virtualNetworks/subnets"),
        subnet => Assert.Contains("/networkSecurityGroups/", subnet.At("properties.networkSecurityGroup.id")));

    [Fact]
    public void The_registry_names_the_mode_in_which_its_roles_count() => Assert.Equal(
        "\"LegacyRegistryPermissions\"",
        Snapshot.Of("Microsoft.ContainerRegistry/registries").Single().At("properties.roleAssignmentMode"));

    [Fact]   // its scanner takes the second word of FROM for the image, and its builder sets no variables for platforms
    public void The_dockerfile_needs_nothing_that_az_acr_build_lacks() => Assert.All(
        File.ReadLines(Path.Combine(Bicep.Folder, "..", "..", "Dockerfile")).Where(line => !line.StartsWith('#')),
        line => Assert.DoesNotMatch("^FROM --|^RUN deploy/|--mount|--link|--chmod|<<|(TARGET|BUILD)(ARCH|PLATFORM)", line));

    [Fact]
    public void Secrets_come_from_parameters_and_the_database_must_show_its_certificate()
    {
        var secrets = Snapshot.Of("Microsoft.KeyVault/vaults/secrets")
            .ToDictionary(secret => secret.Name().Split('/')[1], secret => secret.At("properties.value"));
        Assert.Equal("\"[parameters('dashboardToken')]\"", secrets["dashboard-token"]);
        Assert.Contains("parameters('postgresPassword')", secrets["postgres-connection-string"]);
        Assert.Contains("SSL Mode=VerifyFull", secrets["postgres-connection-string"]);
        Assert.Equal(2, secrets.Count);
    }

    [Fact]
    public void The_connection_string_preserves_special_characters_in_the_password()
    {
        var secret = Assert.Single(Snapshot.Of("Microsoft.KeyVault/vaults/secrets"),
            secret => secret.Name().EndsWith("/postgres-connection-string", StringComparison.Ordinal));
        var expression = secret.GetProperty("properties").GetProperty("value").GetString()!;
        Assert.StartsWith("[format('Host=", expression);
        Assert.Contains("replace(parameters('postgresPassword'), '\"', '\"\"')", expression);
        var format = CompositeFormat.Parse(expression.Split('\'')[1]);
        const string Password = "a;b=\"c\" 'd'";
        var written = Password.Replace("\"", "\"\"", StringComparison.Ordinal);

        var settings = new NpgsqlConnectionStringBuilder(
            string.Format(CultureInfo.InvariantCulture, format, "host", "database", "login", written, 50));

        Assert.Equal(("host", "database", "login"), (settings.Host, settings.Database, settings.Username));
        Assert.Equal(Password, settings.Password);
        Assert.Equal((SslMode.VerifyFull, 50), (settings.SslMode, settings.MaxPoolSize));
    }

    [Fact]   // the channel patch would keep it on a version whose support ends
    public void The_cluster_follows_the_supported_versions_of_kubernetes() => Assert.Equal(
        "\"stable\"", Snapshot.Only("Microsoft.ContainerService/managedClusters").At("properties.autoUpgradeProfile.upgradeChannel"));

    [Fact]   // AKS has refused pools without a count
    public void Each_pool_starts_with_its_minimum() => Assert.All(Snapshot.Of("Microsoft.ContainerService/managedClusters/agentPools"),
        pool => Assert.Equal(pool.At("properties.minCount"), pool.At("properties.count")));

    [Fact]
    public void No_group_exceeds_azures_limit_of_twenty_alerts() =>
        Assert.All(Snapshot.Of("Microsoft.AlertsManagement/prometheusRuleGroups"),
            group => Assert.InRange(group.GetProperty("properties").GetProperty("rules").GetArrayLength(), 1, 20));
}
