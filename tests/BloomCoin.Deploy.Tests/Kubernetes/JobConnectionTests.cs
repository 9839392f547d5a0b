using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using Npgsql;

namespace BloomCoin.Deploy.Tests.Kubernetes;

/// <summary>The jobs' script reads a connection string as Npgsql does. A stand-in for psql prints what libpq would get.</summary>
[Trait("Needs", "Kubectl"), Trait("Part", "Shipping")]
public sealed class JobConnectionTests : IDisposable
{
    private readonly RepositoryCopy _folder = new();

    public JobConnectionTests()
    {
        _folder.Write("psql", """
            #!/bin/sh
            printf '%s|' "$PGHOST" "$PGPORT" "$PGDATABASE" "$PGUSER" "${PGPASSWORD-}" "${PGSSLMODE-}"
            """);
        GuidePage.Run("chmod", ["+x", _folder.Path("psql")]);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]   // the jobs of version 0.4.0 name that folder
    public void The_scripts_of_an_operator_render_by_themselves() => Assert.Equal(
        ["backup", "job", "restore"],
        new Manifests(Overlay.Render(RepositoryFile.Path("deploy/postgresql"))).Of<k8s.Models.V1ConfigMap>().Single().Data.Keys);

    [Theory, InlineData("backup"), InlineData("restore"), InlineData("job")]
    public void The_jobs_have_the_same_script_as_an_operator(string name) => Assert.Equal(
        File.ReadAllText(RepositoryFile.Path("deploy/postgresql", name)),
        File.ReadAllText(RepositoryFile.Path("deploy/kubernetes/components/jobs/scripts", name)));

    [Theory]
    [InlineData("Host=db;Database=d;Username=u;Password=\"a;\"\"b\";SSL Mode=VerifyFull;Timeout=5", "db|5432|d|u|a;\"b|verify-full|")]
    [InlineData(" server = a:1, b ,[::1]:3;; User Id=u ; PWD=; port=2;\n", "a,b,::1|1,2,3|u|u|||")]
    [InlineData("Host=::1;DB=d;UID=u;Password=$(false) `x`;sslmode=Require", "::1|5432|d|u|$(false) `x`|require|")]
    public async Task Other_names_and_several_hosts_are_understood(string written, string expected) =>
        Assert.Equal((0, expected), await Read(written));

    [Theory]
    [InlineData(""), InlineData("Password=secret"), InlineData("Host=db;Username=u;Password=\"secret"), InlineData("Host=db;secret")]
    public async Task An_incomplete_string_is_refused_without_its_password(string written)
    {
        var (code, line) = await Read(written);
        Assert.Equal(1, code);
        Assert.StartsWith("job: Bloom__Storage__ConnectionString ", line);
        Assert.DoesNotContain("secret", line);
    }

    [Fact]
    public async Task Whatever_npgsql_writes_is_read_back()
    {
        var random = new Random(1);
        for (var round = 0; round < 100; round++)
        {
            var settings = new NpgsqlConnectionStringBuilder { Password = Text(), Database = Text(), Host = "db", Username = Text() };
            Assert.Equal((0, $"db|5432|{settings.Database}|{settings.Username}|{settings.Password}||"), await Read(settings.ToString()));
        }

        string Text() => random.GetString("ab;;''\"\"= \\$*&é", random.Next(1, 9));
    }

    private async Task<(int Code, string Lines)> Read(string connectionString)
    {
        var script = RepositoryFile.Path("deploy/kubernetes/components/jobs/scripts/job");
        await using var job = ChildProcess.StartCommand("job", [script, "psql"], environment:
        [
            ("PATH", $"{_folder.Root}:{Environment.GetEnvironmentVariable("PATH")}"),
            ("Bloom__Storage__ConnectionString", connectionString),
        ]);
        return await job.ExitAndLines();
    }
}
