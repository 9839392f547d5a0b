using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Web.Tests;

/// <summary>What the wallet asks the node about payees. The rules are those of BloomCoin.Keys, whose tests have all cases.</summary>
public sealed class PayeeRoutesTests
{
    private const string Payee = "48ec2c9c2c2ccec5d115c7842466104a1106c96a583dbbf0250c9d31f53e0812";

    private static readonly string Network = PaymentRequest.NetworkOf(ChainParameters.Devnet.GenesisHash),
    Link = $"bloom:{AddressText.Format(Hash256.Parse(Payee))}?reference=INV-42&network={Network}&amount=12.5";

    [Fact]
    public async Task A_link_is_made_read_and_turned_into_outputs()
    {
        using var web = await WebServer.Start();
        var made = await Read(web, $"to={AddressText.Format(Hash256.Parse(Payee))}&amount=12.50&reference=INV-42");
        Assert.Equal(Link, made["link"]!.GetValue<string>());
        foreach (var link in (string[])[Link, $"https://coins.example.org/wallet#{Link}"])
        {
            var read = await Read(web, $"to={Uri.EscapeDataString(link)}&amount=&reference=");
            Assert.Equal(made.ToJsonString(), read.ToJsonString());
        }

        Assert.Equal((Payee, 1_250_000_000ul), (made["address"]!.GetValue<string>(), made["outputs"]![0]!["amount"]!.GetValue<ulong>()));
        Assert.True(PaymentReference.TryWrite("INV-42", out var text, out _));
        Assert.Equal(text[0].Address.ToString(), made["outputs"]![1]!["address"]!.GetValue<string>());
        Assert.Null((await Read(web, $"to={Payee}"))["outputs"]);   // the payer chooses the amount
    }

    [Fact]
    public async Task Only_an_address_with_its_letters_counts_as_checked_and_no_other_gets_letters()
    {
        using var web = await WebServer.Start();
        var right = AddressText.Format(Hash256.Parse(Payee));
        var inOneCase = TypingMistakes.Of(Hash256.Parse(Payee), count: 30, seed: 1)
            .Where(typed => AddressText.TryParse(typed, out _, out _));
        foreach (var typed in inOneCase.Append(Payee).Append(right))
        {
            foreach (var text in (string[])[typed, $"bloom:{typed}"])
            {
                var (request, row) = (await Read(web, $"to={text}"), (await Post(web, $"{text},1"))["payees"]![0]!);
                Assert.Equal((typed == right, typed == right), ((bool)request["checked"]!, (bool)row["checked"]!));
                Assert.Equal($"bloom:{typed}?network={Network}", (string?)request["link"]);
                Assert.Equal(typed == right, PaymentRequest.TryParseChecked(text, out _, out _));
            }
        }
    }

    [Theory]
    [InlineData($"to=48EC2c9c2c2ccec5d115c7842466104a1106c96a583dbbf0250c9d31f53e0812", "is mistyped: its upper and lower case letters do not belong to its digits")]
    [InlineData($"to={Payee}&amount=1,5", "1,5 is not an amount in coins with up to 8 decimals, as in 1.5")]
    [InlineData($"to={Payee}&amount=0", "the amount is zero")]
    [InlineData($"to=bloom:{Payee}%3Famount=1%26network=00000000", "the payment link is for the network 00000000, and this node is on devnet, ")]
    [InlineData($"to=bloom:{Payee}%3Famount=1&amount=2", "the link asks for 1.00000000 coins, not for 2.00000000")]
    public async Task What_the_payer_cannot_mean_is_refused_as_on_the_command_line(string query, string expected)
    {
        using var web = await WebServer.Start();
        var answer = await web.Get($"/api/v1/payment-request?{query}");
        Assert.Equal(400, (int)answer.StatusCode);
        Assert.Contains(expected, (await Json(answer))["detail"]!.GetValue<string>(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_table_is_read_like_a_file_of_the_command_line()
    {
        using var web = await WebServer.Start();
        var table = $"address\tamount\treference\n{Payee}\t1.5\tINV-1\n{Payee}\t2\t\n{Payee}\t2\t";
        var read = await Post(web, table);
        Assert.Equal((3, 550_000_000ul, 4), (read["count"]!.GetValue<int>(), read["amount"]!.GetValue<ulong>(), read["outputs"]!.AsArray().Count));
        Assert.Equal("line 4 repeats line 3", read["repeated"]![0]!.GetValue<string>());

        table = $"address;amount\nabc;1\n{Payee};x";
        read = await Post(web, table);
        Assert.Equal(PayeeFile.Read(Encoding.UTF8.GetBytes(table)).Faults, read["faults"]!.AsArray().Select(fault => fault!.GetValue<string>()));
        Assert.Equal((2, 0), (read["faults"]!.AsArray().Count, read["outputs"]!.AsArray().Count));
    }

    [Fact]
    public async Task The_answer_says_what_was_understood_and_what_was_ignored()
    {
        using var web = await WebServer.Start();
        var read = await Post(web, $"Wages\nrecipient\tamount\treference\tmemo\n{Payee}\t1,50 BLOOM\tINV-1\tthanks");
        Assert.Equal(
            $$"""[{"address":"{{Payee}}","amount":150000000,"reference":"INV-1","note":"thanks","checked":false}]""",
            read["payees"]!.ToJsonString());
        Assert.StartsWith("addresses from the column \"recipient\"", read["columns"]!.GetValue<string>(), StringComparison.Ordinal);
        Assert.Equal(["line 1: Wages", "the column \"memo\""], read["ignored"]!.AsArray().Select(part => part!.GetValue<string>()));
    }

    [Fact]
    public async Task An_ambiguous_table_has_no_outputs_until_its_columns_are_named()
    {
        using var web = await WebServer.Start();
        var table = $"wallet\tto\tamount\tnet\tpaid\n{Payee}\t{new string('a', 64)}\t3\t2\tyes";
        var read = await Post(web, table);
        Assert.Equal((3, 0), (read["faults"]!.AsArray().Count, read["outputs"]!.AsArray().Count));

        var request = new JsonObject
        {
            ["table"] = table,
            ["address_column"] = "wallet",
            ["amount_column"] = "net",
            ["ignored_columns"] = new JsonArray("paid"),
        };
        read = await Json(await web.Post("/api/v1/payees", "application/json", request.ToJsonString()));
        Assert.Equal(200_000_000ul, Assert.Single(read["outputs"]!.AsArray())!["amount"]!.GetValue<ulong>());
    }

    [Fact]
    public async Task The_code_of_a_link_is_an_image_and_nothing_else_is_drawn()
    {
        using var web = await WebServer.Start();
        var answer = await web.Get($"/api/v1/payment-request/qr?link={Uri.EscapeDataString($"http://127.0.0.1:8080/wallet#{Link}")}");
        Assert.Equal("image/svg+xml", answer.Content.Headers.ContentType?.MediaType);
        Assert.Equal(400, (int)(await web.Get("/api/v1/payment-request/qr?link=https://elsewhere.example.org")).StatusCode);
    }

    private static async Task<JsonNode> Read(WebServer web, string query) => await Json((await web.Get($"/api/v1/payment-request?{query}")).EnsureSuccessStatusCode());

    private static async Task<JsonNode> Post(WebServer web, string table) =>
        await Json((await web.Post("/api/v1/payees", "application/json", new JsonObject { ["table"] = table }.ToJsonString())).EnsureSuccessStatusCode());

    private static async Task<JsonNode> Json(HttpResponseMessage answer) => (await answer.Content.ReadFromJsonAsync<JsonNode>(TestContext.Current.CancellationToken))!;
}
