using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Client;
using BloomCoin.Client.Facts;
using BloomCoin.Client.Reading;
using Microsoft.AspNetCore.Mvc;

namespace BloomCoin.Web.Api;

/// <summary>GET /addresses/{address} with its unspent outputs, its claims and its history</summary>
internal static class AddressRoutes
{
    private const int MaxPage = 1000, DefaultPage = 100;

    /// <summary>How often a page of outputs is read if a new block arrives each time.</summary>
    private const int MaxReads = 3;

    /// <summary>Lets a wallet refuse an order before it signs. A refused submission does not prove that nobody is paid.</summary>
    private const string MayPayHeader = "Bloom-May-Pay";

    private const string NamesText = "1 to 100 names of marks, each of 32 hexadecimal digits, separated by commas.";

    public static void Map(IEndpointRouteBuilder api)
    {
        api.MapGet("/addresses/{address}", GetBalance).WithName("getBalance").WithSummary("Returns the balance of an address").WithTags("Addresses")
            .WithDescription("An address that never received a payment has a balance of zero.").DisableValidation().AsShort();
        api.MapGet("/addresses/{address}/available", GetAvailable).WithName("getAvailable").WithSummary("Returns what an address can pay with now").WithTags("Addresses")
            .WithDescription("A payment can spend all outputs of the answer together, the change of pending payments included. "
                + "With `names`, the answer also has their claims, and says what an order must spend or that it must wait.")
            .ForFunds();
        api.MapGet("/addresses/{address}/claims", FindClaims).WithName("findClaims").WithTags("Addresses")
            .WithSummary("Returns the transactions that claim names for a payer")
            .WithDescription("Finds pending transactions and those on the best chain. A name without a claim has no entry. Wallets use "
                + "this route; to ask whether an id is paid, use `order`.")
            .ForClaims();
        SupportRoutes.Map(api);
        api.MapGet("/addresses/{address}/unspent", ListUnspent).WithName("listUnspent").WithSummary("Lists the unspent outputs of an address").WithTags("Addresses")
            .WithDescription("A payment can spend those that are neither immature nor pending. Pages add up to a balance only if "
                + "they have the same `height`.");
        api.MapGet("/addresses/{address}/history", ListHistory).WithName("listHistory").WithSummary("Lists the transactions that paid an address or were paid by it").WithTags("Addresses")
            .WithDescription("The first page starts with the pending transactions. The others follow, newest first. Long "
                + "transactions shorten a page.");
    }

    private static async Task<Results<Ok<BalanceFacts>, ProblemHttpResult>> GetBalance(
        HttpRequest request, [FromServices] IStoredChain chain,
        [Description("An Ed25519 public key, 64 hexadecimal digits.")] string address, CancellationToken cancellation)
    {
        if (!AddressText.TryParse(address, out var owner, out var fault)) return Problem.Malformed($"{address} {fault}");
        if (request.Query.ContainsKey("at") || request.Query.ContainsKey("height"))
            return Problem.Malformed($"this is the present balance; a past one is at {ApiPath.Prefix}/addresses/{owner}/balance?at=DAY");
        var balance = await chain.ReadBalance(owner, cancellation);
        return TypedResults.Ok(BalanceFacts.Of(owner.ToString(), balance, unspent: null));
    }

    private static async Task<Results<Ok<AvailableFacts>, ProblemHttpResult>> GetAvailable(
        HttpContext http, IBloomClient node, [FromServices] IGatheredLookUps? gathered,
        [Description("An Ed25519 public key, 64 hexadecimal digits.")] string address,
        [Description(NamesText)] string? names, CancellationToken cancellation)
    {
        if (!AddressText.TryParse(address, out var owner, out var fault)) return Problem.Malformed($"{address} {fault}");
        if (http.IsNodeClosed && !http.Has(Right.Pay)) http.Response.Headers[MayPayHeader] = "no";
        if ((names is null ? [] : ParseNames(names)) is not { } wanted) return WrongNames();
        var order = gathered is null ? null : await gathered.TryRead(owner, wanted, cancellation);
        if (order is null) await ReadGate.TakeLongerWay(http);
        return TypedResults.Ok(names is null
            ? AvailableFacts.Of(owner.ToString(), order?.Funds ?? await node.Ledger.GetAvailable(owner, cancellation))
            : AvailableFacts.Of(owner.ToString(), order ?? await node.Ledger.GetOrderFunds(owner, wanted, cancellation)));
    }

    private static async Task<Results<Ok<ClaimsFacts>, ProblemHttpResult>> FindClaims(
        HttpContext http, IBloomClient node, [FromServices] IGatheredLookUps? gathered,
        [Description("An Ed25519 public key, 64 hexadecimal digits.")] string address,
        [Description(NamesText)] string names, CancellationToken cancellation)
    {
        if (!AddressText.TryParse(address, out var owner, out var fault)) return Problem.Malformed($"{address} {fault}");
        if (ParseNames(names) is not { } wanted) return WrongNames();
        var found = gathered is null ? null : await gathered.TryFindClaims(owner, wanted, cancellation);
        if (found is null) await ReadGate.TakeLongerWay(http);
        found ??= await node.Ledger.FindClaims(owner, wanted, cancellation);
        return TypedResults.Ok(new ClaimsFacts(owner.ToString(), [.. found.Select(claim => ClaimFacts.Of(claim))]));
    }

    private static UInt128[]? ParseNames(string text)
    {
        var parts = text.Split(',', Mark.MaxLookedUp);   // further commas make the last part malformed
        var names = new UInt128[parts.Length];
        for (var i = 0; i < names.Length; i++)
        {
            if (!Mark.TryParseHalf(parts[i], out names[i])) return null;
        }

        return names;
    }

    private static ProblemHttpResult WrongNames() => Problem.Malformed($"names must be {NamesText.TrimEnd('.')}");

    private static async Task<Results<Ok<UnspentPage>, ProblemHttpResult>> ListUnspent(
        IBloomClient node,
        [Description("An Ed25519 public key, 64 hexadecimal digits.")] string address,
        [Description("The last output of the previous page, as txid:index.")] string? after,
        [Range(1, MaxPage)] int? limit,
        CancellationToken cancellation)
    {
        if (!AddressText.TryParse(address, out var owner, out var fault)) return Problem.Malformed($"{address} {fault}");
        OutPoint? last = null;
        if (after is not null)
        {
            if (!OutPoint.TryParse(after, out var output)) return Problem.Malformed($"{after} is not an output, such as TXID:0");
            last = output;
        }

        var count = limit ?? DefaultPage;
        int before, reads = 0, tip = (await node.Chain.GetTip(cancellation)).Height;
        Unspent[] page;
        bool[] pending;
        do
        {
            // After a block between these reads, an output that it has spent would count as neither spent nor pending.
            page = await node.Ledger.GetUnspent(owner, last, count, cancellation);
            pending = page.Length == 0 ? [] : await node.Mempool.FindSpent(Array.ConvertAll(page, one => one.Output), cancellation);
            (before, tip) = (tip, (await node.Chain.GetTip(cancellation)).Height);
        }
        while (tip != before && ++reads < MaxReads);

        tip = page.Aggregate(tip, (highest, unspent) => Math.Max(highest, unspent.Height));   // the store has a block a moment earlier
        return TypedResults.Ok(new UnspentPage(
            tip,
            [.. page.Zip(pending, (unspent, isPending) => UnspentFacts.Of(unspent, tip, isPending))],
            page.Length == count ? ApiPath.Of($"/addresses/{owner}/unspent?after={page[^1].Output}&limit={count}") : null));
    }

    private static async Task<Results<Ok<HistoryPage>, ProblemHttpResult>> ListHistory(
        IBloomClient node,
        PendingTransactions mempool,
        [Description("An Ed25519 public key, 64 hexadecimal digits.")] string address,
        [Description("The height and position of the last transaction of the previous page, as in its next path.")] string? before,
        [Range(1, MaxPage)] int? limit,
        [Description("Whether to list only what the address has sent. A page can then be empty, and still have a next one.")] bool? sent,
        CancellationToken cancellation)
    {
        if (!AddressText.TryParse(address, out var owner, out var fault)) return Problem.Malformed($"{address} {fault}");
        TransactionPlace? last = null;
        if (before is not null)
        {
            if (!TransactionPlace.TryParse(before, out var place))
                return Problem.Malformed($"{before} is not the place of a transaction, such as 2500:1");
            last = place;
        }

        var (count, isSentOnly) = (limit ?? DefaultPage, sent == true);
        var waiting = last is null ? await mempool.Read(cancellation) : [];
        var isCut = last is null && mempool.IsCut;
        var page = await AddressHistory.ReadPage(node, owner, last, count, isSentOnly, cancellation);
        var pending = await PendingHistory.Find(node, waiting, owner, page.FirstRead.Transactions, cancellation);
        var filter = isSentOnly ? "&sent=true" : "";
        return TypedResults.Ok(new HistoryPage(
            owner.ToString(), page.FirstRead.IndexedHeight, [.. pending.Where(row => !isSentOnly || row.Sent > 0), .. page.Rows],
            page.Next is { } end ? ApiPath.Of($"/addresses/{owner}/history?before={end}&limit={count}{filter}") : null)
        {
            Incomplete = isCut || page.IsIncomplete ? true : null,
        });
    }
}
