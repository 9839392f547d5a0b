using System.Collections.Frozen;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using BloomCoin.Chain;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;

namespace BloomCoin.Web;

/// <summary>GET /, the URLs of the explorer and the wallet, and their files.</summary>
internal static class PageRoute
{
    private const string Page = "index.html";

    /// <summary>The URLs that return the same page. Its script shows what belongs to the URL.</summary>
    private static readonly string[] PagePaths = ["/", "/search", "/block/{block}", "/tx/{txid}", "/address/{address}", "/wallet", "/till"];

    public static void MapPage(this IEndpointRouteBuilder application)
    {
        var pages = application.MapGroup("").ExcludeFromDescription().ForCustomers();
        foreach (var path in PagePaths) pages.MapGet(path, context => PageFile.Send(context, Page));
        foreach (var name in PageFile.Names.Where(name => !name.EndsWith(".html", StringComparison.Ordinal)))
            pages.MapGet($"/{name}", context => PageFile.Send(context, name));
    }
}

/// <summary>The files that are embedded in the assembly. Their content security policy prevents requests to other sites.</summary>
/// <remarks>
/// They are sent as ASP.NET's file results, which answer conditional requests. Its static file middleware would make entity tags of file
/// dates, which differ between the silos of a cluster and which reproducible packages keep across versions.
/// </remarks>
internal static class PageFile
{
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "base-uri 'self'; form-action 'self'; frame-ancestors 'none'";

    /// <summary>The element of a page to which all its links are relative.</summary>
    private const string Base = "<base href=\"./\">";

    /// <summary>The attributes that name the network and the symbol of its coins, and say whether its payments can have receipts.</summary>
    private const string Network = "data-network=\"\" data-symbol=\"BLOOM\" data-votes=\"false\"";

    /// <summary>The link that would lead nowhere at the entrance.</summary>
    private const string DashboardLink = "<a class=\"expert\" href=\"dashboard/\">Dashboard</a>";

    private const int TagLength = 8;

    private static readonly FileExtensionContentTypeProvider Types = new();

    private static readonly FrozenDictionary<string, (byte[] Bytes, string Type)> Files = Read().ToFrozenDictionary(StringComparer.Ordinal);

    public static IEnumerable<string> Names => Files.Keys;

    /// <summary>Answers a request with a file.</summary>
    public static Task Send(HttpContext context, string name)
    {
        var (bytes, type) = Files[name];
        if (type.StartsWith("text/html", StringComparison.Ordinal)) bytes = Complete(bytes, context);
        var headers = context.Response.Headers;
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-cache";
        var tag = new EntityTagHeaderValue($"\"{Convert.ToHexStringLower(SHA256.HashData(bytes), 0, TagLength)}\"");
        return TypedResults.Bytes(bytes, type, entityTag: tag).ExecuteAsync(context);
    }

    /// <summary>
    /// Returns a page for the network, and for the URL: one in a folder, such as /block/5, has to refer to the folder above. Links that
    /// start at the root of the site would not work behind a proxy that serves the node below a path.
    /// </summary>
    private static byte[] Complete(byte[] page, HttpContext context)
    {
        var folders = context.Request.Path.Value.AsSpan().Count('/') - 1;
        var network = context.RequestServices.GetRequiredService<ChainParameters>();
        var hasVotes = network.Definition?.HasVotes != true ? "false" : "true";
        var attributes =
            $"data-network=\"{WebUtility.HtmlEncode(network.Name)}\" data-symbol=\"{network.Symbol}\" data-votes=\"{hasVotes}\"";
        return Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(page)
            .Replace(Base, folders > 0 ? $"<base href=\"{string.Concat(Enumerable.Repeat("../", folders))}\">" : Base,
                StringComparison.Ordinal)
            .Replace(DashboardLink, Entrance.Admitted(context) ? "" : DashboardLink, StringComparison.Ordinal)
            .Replace(Network, attributes, StringComparison.Ordinal));
    }

    private static IEnumerable<KeyValuePair<string, (byte[], string)>> Read()
    {
        var assembly = typeof(PageRoute).Assembly;
        foreach (var name in assembly.GetManifestResourceNames())
        {
            if (!Types.TryGetContentType(name, out var type)) continue;
            using var stream = assembly.GetManifestResourceStream(name)!;
            var bytes = new byte[stream.Length];
            stream.ReadExactly(bytes);
            yield return new(name, (bytes, type.StartsWith("text/", StringComparison.Ordinal) ? $"{type}; charset=utf-8" : type));
        }
    }
}
