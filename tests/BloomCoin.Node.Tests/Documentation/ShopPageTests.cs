using System.Runtime.Versioning;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Verbs;
using BloomCoin.Node.Tests.Web;

namespace BloomCoin.Node.Tests.Documentation;

/// <summary>Runs the shop in docs/shop.md.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Collection<ApiNode>]
public sealed class ShopPageTests(ApiNode api) : IDisposable
{
    private const string Start = "```python\n", End = "```\n";

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-shop-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_shop_notices_every_payment_once_also_those_that_arrive_while_it_is_closed()
    {
        using PrivateKey customer = PrivateKey.OfDevnet(), owner = PrivateKey.Generate();
        var keyFile = Path.Combine(_folder.FullName, "customer.key");
        KeyFile.Create(keyFile, customer);
        var page = await File.ReadAllTextAsync(RepositoryFile.Path("docs", "shop.md"), TestContext.Current.CancellationToken);
        var program = page.Split("## Over HTTP\n")[1].Split(Start)[1];
        program = program[..program.IndexOf(End, StringComparison.Ordinal)]
            .Replace("127.0.0.1:8080", api.Node.Ports.HttpEndpoint, StringComparison.Ordinal).Replace("ADDRESS", owner.Address.ToString(), StringComparison.Ordinal);
        Assert.InRange(program.Count(letter => letter == '\n'), 10, 30);

        string[] links;
        await using (var shop = Open())
        {
            links = [await shop.Line("reference=INV-1"), await shop.Line("reference=INV-2")];
            await Eventually.True("a reward can be spent", async () => (await Bloom.Run(api.Node, "pay", keyFile, links[0])).Code == 0, TimeSpan.FromMinutes(2));
            await shop.Line("INV-1 final");
            shop.Kill();
        }

        Assert.Equal(0, (await Bloom.Run(api.Node, "pay", keyFile, links[1])).Code);
        await using var again = Open();
        await again.Line("INV-2 final");
        Assert.False(again.Says("INV-1 final"));

        ChildProcess Open() => ChildProcess.StartCommand("shop", ["python3", "-c", program], _folder.FullName);
    }
}
