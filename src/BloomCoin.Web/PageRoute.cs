using System.Collections.Concurrent;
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
    /// <summary>A page has up to 260 kB, which take longer than the usual limit of a request on a slow link.</summary>
    private static readonly TimeSpan PageTimeout = TimeSpan.FromMinutes(2);

    /// <summary>The URLs of the pages, and the module that shows each.</summary>
    private static readonly (string Path, string Module)[] Pages =
    [
        ("/", "home"), ("/search", "search"), ("/block/{block}", "block"), ("/tx/{txid}", "transaction"),
        ("/address/{address}", "address"), ("/wallet", "wallet"), ("/till", "till"),
        ("/peers", "peers"), ("/peer/{peer}", "peer"), ("/height/{height}", "height"), ("/segment/{segment}", "segment"),
    ];

    public static void MapPage(this IEndpointRouteBuilder application)
    {
        var pages = application.MapGroup("").ExcludeFromDescription().ForCustomers().AsShort();
        foreach (var (path, module) in Pages)
            pages.MapGet(path, context => PageFile.SendPage(context, module)).WithRequestTimeout(PageTimeout);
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
    /// <summary>The element of a page to which all its links are relative.</summary>
    private const string Base = "<base href=\"./\">";

    /// <summary>
    /// The attributes that name the network and the symbol of its coins, and say whether its payments can have receipts, and whether the
    /// devnet's key, which everybody has, owns coins.
    /// </summary>
    private const string Network = "data-network=\"\" data-symbol=\"BLOOM\" data-votes=\"false\" data-gifts=\"false\" data-genesis=\"\"";

    /// <summary>The link that would lead nowhere at the entrance.</summary>
    private const string DashboardLink = "<a class=\"expert\" href=\"dashboard/\">Dashboard</a>";

    private const int TagLength = 8;

    private static readonly FileExtensionContentTypeProvider Types = new();

    private static readonly FrozenDictionary<string, (byte[] Bytes, string Type)> Files = Read().ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>The pages that were requested. Their routes allow each of them two depths of folders.</summary>
    private static readonly ConcurrentDictionary<PageVariant, Answer> Pages = new();

    public static IEnumerable<string> Names => Files.Keys;

    /// <summary>Answers a request with a file.</summary>
    public static Task Send(HttpContext context, string name)
    {
        var (bytes, type) = Files[name];
        if (type.StartsWith("text/html", StringComparison.Ordinal))
            bytes = Encoding.UTF8.GetBytes(TextOf(name).Replace(Base, BaseOf(context), StringComparison.Ordinal));
        return new Answer(bytes, type).Send(context);
    }

    /// <summary>
    /// Answers with a page that contains its styles and scripts. As 30 files, one of them would often fail on a weak link, or come from
    /// another version during an upgrade.
    /// </summary>
    public static Task SendPage(HttpContext context, string module)
    {
        var network = context.RequestServices.GetRequiredService<ChainParameters>();
        var hasVotes = network.Definition?.HasVotes != true ? "false" : "true";
        var attributes = $"data-network=\"{WebUtility.HtmlEncode(network.Name)}\" data-symbol=\"{network.Symbol}\" "
            + $"data-votes=\"{hasVotes}\" data-gifts=\"{(HasGifts(network) ? "true" : "false")}\" data-genesis=\"{network.GenesisHash}\"";
        return Pages.GetOrAdd(new PageVariant(module, BaseOf(context), attributes, Entrance.Admitted(context)), Compose).Send(context);
    }

    private static bool HasGifts(ChainParameters network) => network.Name == NetworkDefinition.Devnet.Name
        || network.Definition?.Allocations?.Any(coins => coins.Address == NetworkDefinition.Devnet.Sealers[0]) == true;

    private static Answer Compose(PageVariant variant)
    {
        var styles = TextOf("style.css") + TextOf("home.css") + TextOf("cluster.css") + TextOf("grains.css");
        var script = PageScript.Join($"{variant.Module}.js", "app.js", TextOf);
        var page = new StringBuilder(TextOf("index.html"))
            .Replace("data-page=\"home\"", $"data-page=\"{variant.Module}\"")
            .Replace(Base, variant.BaseElement)
            .Replace(DashboardLink, variant.IsAtEntrance ? "" : DashboardLink)
            .Replace(Network, variant.Attributes)
            .Replace("<style></style>", $"<style>{styles}</style>")
            .Replace("<script type=\"module\"></script>", $"<script type=\"module\">{script}</script>");
        return new Answer(Encoding.UTF8.GetBytes(page.ToString()), Files["index.html"].Type, script, styles);
    }

    /// <summary>
    /// Returns the base for the URL: a page in a folder, such as /block/5, has to refer to the folder above. Links that start at the root
    /// of the site would not work behind a proxy that serves the node below a path.
    /// </summary>
    private static string BaseOf(HttpContext context)
    {
        var folders = context.Request.Path.Value.AsSpan().Count('/') - 1;
        return folders > 0 ? $"<base href=\"{string.Concat(Enumerable.Repeat("../", folders))}\">" : Base;
    }

    /// <summary>Returns a file with the line breaks that a browser gives it before it checks the hash.</summary>
    private static string TextOf(string name) => Encoding.UTF8.GetString(Files[name].Bytes).Replace("\r\n", "\n", StringComparison.Ordinal);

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

    private sealed record PageVariant(string Module, string BaseElement, string Attributes, bool IsAtEntrance);

    /// <summary>A file with its entity tag, and with a policy that allows exactly the script and the styles inside it.</summary>
    private sealed class Answer(byte[] bytes, string type, string? script = null, string? styles = null)
    {
        private readonly byte[] _bytes = bytes;
        private readonly EntityTagHeaderValue _tag = new($"\"{Convert.ToHexStringLower(SHA256.HashData(bytes), 0, TagLength)}\"");

        private readonly string _policy = $"default-src 'none'; script-src {SourcesOf(script)}; style-src {SourcesOf(styles)}; "
            + "img-src 'self'; connect-src 'self'; base-uri 'self'; form-action 'self'; frame-ancestors 'none'";

        public Task Send(HttpContext context)
        {
            context.Response.Headers.ContentSecurityPolicy = _policy;
            context.Response.Headers.XContentTypeOptions = "nosniff";
            return TypedResults.Bytes(_bytes, type, entityTag: _tag).ExecuteAsync(context);
        }

        private static string SourcesOf(string? inline) =>
            inline is null ? "'self'" : $"'self' 'sha256-{Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(inline)))}'";
    }
}
