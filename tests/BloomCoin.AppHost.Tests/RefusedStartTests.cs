using System.Net;
using System.Net.Sockets;

namespace BloomCoin.AppHost.Tests;

/// <summary>An app host that cannot start says why in one line.</summary>
[Trait("Needs", "Time")]
public sealed class RefusedStartTests
{
    private readonly int _port = ReservedPorts.Take(24);

    [Theory]
    [InlineData("--ConnectionStrings:postgres=", "install Docker or Podman, or install PostgreSQL")]
    [InlineData("--Demo:Gateways=9", "Demo:Gateways must be from 1 to 8")]
    [InlineData("--Demo:Gatewais=3", "'Gatewais'")]
    public async Task A_missing_database_or_a_wrong_setting_is_named(string setting, string line) =>
        Assert.Contains(line, await Refusal(setting));

    [Fact]
    public async Task A_server_that_is_down_is_named_without_its_password()
    {
        using var closed = new ClosedPort();
        var line = await Refusal($"--ConnectionStrings:postgres=Host=127.0.0.1;Port={closed.Number};Password=secret");
        Assert.Contains($"{closed}", line);
        Assert.DoesNotContain("secret", line);
    }

    [Fact]
    public async Task A_port_that_is_in_use_is_named()
    {
        using var other = new TcpListener(IPAddress.Loopback, _port);
        other.Start();
        Assert.StartsWith($"port {_port} of gateway-1 is in use", await Refusal());
    }

    private async Task<string> Refusal(params string[] settings)
    {
        await using var host = ChildProcess.StartCommand(
            "app host", ["dotnet", BuiltProgram.Of("AppHost", "BloomCoin.AppHost"), $"--Demo:Port={_port}", .. settings],
            environment: [("PATH", "")]);
        Assert.Equal(2, await host.Exit());
        return Assert.Single(host.Errors);
    }
}
