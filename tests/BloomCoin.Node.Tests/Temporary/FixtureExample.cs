using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using BloomCoin.Keys;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Temporary;

// The example of docs/testing.md, line by line.
public sealed class BloomNode : IAsyncLifetime
{
    private readonly Process _node = Process.Start(
        new ProcessStartInfo("bloomcoin", "--temporary --end-with-caller") { UseShellExecute = false, RedirectStandardOutput = true })!;

    public Uri Url { get; private set; } = null!;

    public string Gateway { get; private set; } = null!;

    public string KeyFile { get; private set; } = null!;

    public PrivateKey Funded { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        var facts = JsonNode.Parse(await _node.StandardOutput.ReadLineAsync() ?? throw new IOException("the node did not start"))!;
        Url = new Uri((string)facts["http"]!);
        (Gateway, KeyFile) = ((string)facts["client"]!, (string)facts["keyFile"]!);
        Funded = PrivateKey.FromSeed(Convert.FromHexString((string)facts["key"]!));
    }

    public async ValueTask DisposeAsync()
    {
        _node.Kill();
        await _node.WaitForExitAsync();
        _node.Dispose();
    }
}

public sealed class Refunds(BloomNode bloom) : IClassFixture<BloomNode>
{
    [Fact]
    public async Task A_repeated_refund_is_paid_once()
    {
        using var customer = PrivateKey.Generate();
        using var node = new NodeApi(bloom.Url);
        using var wallet = new BloomWallet(node, bloom.Funded);
        var refund = new Payee(customer.Address, 150_000_000, "Refund of INV-42");
        Assert.False((await wallet.Pay("refund-42", refund, TestContext.Current.CancellationToken)).IsRepeated);
        Assert.True((await wallet.Pay("refund-42", refund, TestContext.Current.CancellationToken)).IsRepeated);
    }
}

internal static class InstalledProgram
{
    /// <summary>Lets the example find the node of this build as <c>bloomcoin</c>.</summary>
    [ModuleInitializer]
    internal static void AddToPath() => Environment.SetEnvironmentVariable(
        "PATH", $"{Path.Combine(AppContext.BaseDirectory, "Temporary")}{Path.PathSeparator}{Environment.GetEnvironmentVariable("PATH")}");
}
