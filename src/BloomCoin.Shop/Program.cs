// A shop that sells vouchers. It sends each customer to the node's checkout, and shows the voucher when the payment is final.
using System.Net;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Shop;
using BloomCoin.Wallet;

const ulong Price = 10 * Constants.UnitsPerBloom;

var builder = WebApplication.CreateSlimBuilder(args);
builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);
var settings = builder.Configuration.GetSection("Shop");
var (keyFile, folder) = (settings["Key"] ?? "shop.key", settings["Folder"] ?? "orders");
var (key, fault) = File.Exists(keyFile) ? KeyFile.Read(keyFile, () => settings["Password"]) : (null, "make it with bloom keygen");
if (key is null)
{
    Console.Error.WriteLine($"cannot use {keyFile}: {fault}");
    return 2;
}

var orders = new Orders(folder);
using var node = new NodeApi(new Uri(settings["Node"] ?? "http://127.0.0.1:8080/"));
using var wallet = new BloomWallet(node, key, new FileJournal(Path.Combine(folder, "refunds.journal"))) { OnNote = Console.WriteLine };

await using var app = builder.Build();
app.MapGet("/", () => Page("""<form method="post" action="orders"><button>Buy a voucher</button></form>"""));
app.MapPost("/orders", () => Results.Redirect($"orders/{orders.Create(Price)}"));
app.MapGet("/orders/{secret}", (string secret) =>
{
    if (orders.Find(Orders.ReferenceOf(secret)) is not { } order) return Results.NotFound();
    if (orders.FindVoucher(order) is { } voucher) return Page($"<p>Your voucher: <b>{voucher}</b></p>");
    var request = new PaymentRequest(key.Address) { Amount = order.Price, Reference = order.Reference };
    return Page($"""
        <meta http-equiv="refresh" content="2">
        <p><a href="{WebUtility.HtmlEncode($"{node.Address}wallet#{request}")}" target="_blank">Pay</a>, and come back to this page.</p>
        """);
});

await app.StartAsync();
await new Cashier(wallet, orders).Run(app.Lifetime.ApplicationStopping);
await app.StopAsync();
return 0;

static IResult Page(string body) => Results.Content($"<!doctype html><title>Shop</title>{body}", "text/html");
