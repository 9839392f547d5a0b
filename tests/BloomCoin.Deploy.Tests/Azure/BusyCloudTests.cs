using System.Text.RegularExpressions;
using static BloomCoin.Deploy.Tests.Azure.StandInCloud;

namespace BloomCoin.Deploy.Tests.Azure;

/// <summary>While Azure is busy, up repeats a call or says to run it again. Only a refusal leads to another region.</summary>
[Trait("Needs", "Jq"), Trait("Needs", "OpenSSL"), Trait("Needs", "Kubectl"), Trait("Part", "Shipping")]
public sealed class BusyCloudTests : IDisposable
{
    private const string Up = "up --yes", OtherRegion = "--location", Deployment = "az deployment group create --name bloomcoin ";

    /// <summary>More failures than any call is repeated.</summary>
    private const int Lasting = 99;

    private static readonly string[] PassingErrors =
    [
        "(ServerIsBusy) the server is processing another operation", "(GatewayTimeout) the provider has not answered",
        "(OperationNotAllowed) there is an in-progress PutExtensionAddonHandler operation",
        "(TooManyRequests) the quota of requests is used up", "('Connection aborted.', ConnectionResetError(104))",
    ];

    private static readonly string[] Secrets =
        ["token", "postgres-password", "tls/ca.key", "tls/silo.key", "network/sealer-1.key", "network/treasury.key"];

    private readonly StandInCloud _cloud = new();

    public void Dispose() => _cloud.Dispose();

    [Theory, InlineData(0), InlineData(1)]
    public async Task One_run_is_enough_if_every_call_fails_once(int error)
    {
        _cloud["busy"] = $"0 1 {PassingErrors[error]}\n";

        Assert.DoesNotContain("run this again", await _cloud.Succeed(Up), StringComparison.Ordinal);

        Assert.Equal(2, _cloud.Calls.Count(call => call.StartsWith(Deployment, StringComparison.Ordinal)));
        Assert.Equal("checkpoint_timeout 1800\n", _cloud["setting"]);
        _cloud["setting"] = "the operator's own";
        await _cloud.Succeed(Up);
        Assert.Equal("the operator's own", _cloud["setting"]);
    }

    [Fact]   // BLOOM_TEST_SEED selects other calls
    public Task After_a_lasting_failure_of_every_fifth_call_a_second_run_finishes_with_the_same_keys_and_passwords() =>
        FailInTurn(first: 1 + (int.TryParse(Environment.GetEnvironmentVariable("BLOOM_TEST_SEED"), out var seed) ? seed % 5 : 0), step: 5);

    [Fact, Trait("Part", "Sweeps")]
    public Task After_a_lasting_failure_of_each_call_in_turn_a_second_run_finishes_with_the_same_keys_and_passwords() =>
        FailInTurn(first: 1, step: 1);

    [Theory]
    [InlineData("(ServerIsBusy) try later", 6, false), InlineData("(AuthorizationFailed) no right", 1, false)]
    [InlineData("(OperationNotAllowed) it results in exceeding approved Total Regional Cores quota", 1, true)]
    [InlineData("(ManagedClusterCountExceedsQuotaLimit) too many clusters", 1, true)]
    [InlineData("(BadRequest) The VM size of Standard_D4as_v5 is not allowed in your subscription in location 'x'", 1, true, true)]
    [InlineData("(AvailabilityZoneNotSupported) zone 3", 1, true, true), InlineData("(SomethingNew) not here", 1, true, true)]
    [InlineData("""{"message":"see details","details":[{"code":"New","message":"not here"}]}""", 1, true, true, "not here")]
    public async Task Only_a_busy_deployment_is_repeated_and_a_refused_one_ends_with_the_ways_on(
        string error, int attempts, bool isFull, bool namesSizes = false, string? words = null)
    {
        _cloud["no-capacity"] = "";
        await _cloud.Run(Up);
        var number = CallsOfAz(_cloud).Count;   // the deployment was the last call
        using var cloud = new StandInCloud();
        cloud["busy"] = $"{number} {Lasting} {error}\n";

        var (code, lines) = await cloud.Run(Up);

        Assert.Equal((1, attempts), (code, cloud.Calls.Count(call => call.StartsWith(Deployment, StringComparison.Ordinal))));
        Assert.Contains("run this again", lines, StringComparison.Ordinal);
        Assert.Equal(isFull, lines.Contains(OtherRegion, StringComparison.Ordinal));
        Assert.Equal(namesSizes, lines.Contains("To try other sizes", StringComparison.Ordinal));
        if (attempts == 1) Assert.Matches($"Azure has said: [^\n]*{Regex.Escape(words ?? error)}", lines);
    }

    [Theory]
    [InlineData("SSLError(SSLCertVerificationError(1, '[SSL: CERTIFICATE_VERIFY_FAILED] self-signed certificate'))", true)]
    [InlineData("NewConnectionError('Failed to establish a new connection')", false)]
    public async Task A_wrong_certificate_is_not_taken_for_a_busy_Azure(string cause, bool isWrong)
    {
        _cloud["busy"] = $"2 {Lasting} Max retries exceeded with url: /subscriptions (Caused by {cause})\n";

        var (code, lines) = await _cloud.Run(Up);

        Assert.Equal((1, !isWrong), (code, lines.Contains("Azure is busy", StringComparison.Ordinal)));
        Assert.Equal(isWrong, lines.Contains("REQUESTS_CA_BUNDLE", StringComparison.Ordinal));
    }

    private static async Task AssertSecondRunFinishes(StandInCloud cloud)
    {
        var secrets = Secrets.Where(file => cloud.Has(Kept(file)))
            .ToDictionary(file => file, file => cloud[Kept(file)], StringComparer.Ordinal);
        if (cloud.Has("group")) secrets["choices"] = cloud[Kept("choices")];   // until then, the names of the resources may change
        File.Delete(cloud.PathOf("busy"));
        await cloud.Succeed(Up);
        Assert.All(secrets, secret => Assert.Equal(secret.Value, cloud[Kept(secret.Key)]));
        Assert.DoesNotContain(cloud.Calls, call => call.StartsWith("az group delete", StringComparison.Ordinal));
    }

    /// <summary>Returns the calls of the last run without the questions of a long wait, which depend on the time.</summary>
    private static List<string> CallsOfAz(StandInCloud cloud) => [.. cloud.Calls.Where(call =>
        call.StartsWith("az ", StringComparison.Ordinal) && !call.Contains("=='Running'", StringComparison.Ordinal))];

    private async Task FailInTurn(int first, int step)
    {
        await _cloud.Succeed(Up);
        var calls = CallsOfAz(_cloud);
        Assert.InRange(calls.Count, 35, 70);
        for (var number = first; number <= calls.Count; number += step)
        {
            using var cloud = new StandInCloud();
            cloud["busy"] = $"{number} {Lasting} {PassingErrors[number / step % PassingErrors.Length]}\n";

            var (code, lines) = await cloud.Run(Up);

            var story = $"{cloud["failing"]}{lines}";
            Assert.False(lines.Contains(OtherRegion, StringComparison.Ordinal), story);
            Assert.True(code == 0 || lines.Contains("run this again", StringComparison.Ordinal), story);
            if (code != 0 || !cloud.Has("setting")) await AssertSecondRunFinishes(cloud);
            Assert.Equal(cloud[Kept("network/sealer-1.key")], cloud["vault/sealer-key"]);
            Assert.Equal(cloud[Kept("postgres-password")].Trim(), cloud.Parameter("postgresPassword"));
            Assert.True(cloud.Has("setting"), story);
        }
    }
}
