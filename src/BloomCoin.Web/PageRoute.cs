using System.Collections.Frozen;
using System.Globalization;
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
    private static readonly string[] PagePaths = ["/", "/search", "/block/{block}", "/tx/{txid}", "/address/{address}", "/wallet"];

    public static void MapPage(this IEndpointRouteBuilder application)
    {
        foreach (var path in PagePaths) application.MapGet(path, context => PageFile.Send(context, Page)).ExcludeFromDescription();
        foreach (var name in PageFile.Names.Where(name => !name.EndsWith(".html", StringComparison.Ordinal)))
            application.MapGet($"/{name}", context => PageFile.Send(context, name)).ExcludeFromDescription();
    }
}

/// <summary>A file that is embedded in the assembly. The content security policy prevents requests to other sites.</summary>
/// <param name="Bytes">The content in UTF-8.</param>
/// <param name="Type">The content type.</param>
/// <param name="Hash">The start of the content's hash in hexadecimal digits, for the entity tag.</param>
internal sealed record PageFile(byte[] Bytes, string Type, string Hash)
{
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'self'; form-action 'self'; frame-ancestors 'none'";

    /// <summary>The element of a page to which all its links are relative.</summary>
    private const string Base = "<base href=\"./\">";

    /// <summary>The element that names the symbol of the network's coins.</summary>
    private const string Symbol = "data-symbol=\"BLOOM\"";

    /// <summary>The length of <see cref="Hash"/>.</summary>
    private const int HashDigits = 16;

    private static readonly FileExtensionContentTypeProvider Types = new();

    private static readonly FrozenDictionary<string, PageFile> Files = Read().ToFrozenDictionary(StringComparer.Ordinal);

    public static IEnumerable<string> Names => Files.Keys;

    /// <summary>Answers a request with a file.</summary>
    public static Task Send(HttpContext context, string name)
    {
        var file = Files[name];
        var isPage = file.Type.StartsWith("text/html", StringComparison.Ordinal);
        var folders = isPage ? context.Request.Path.Value.AsSpan().Count('/') - 1 : 0;
        var symbol = isPage ? context.RequestServices.GetRequiredService<ChainParameters>().Symbol : NetworkDefinition.DefaultSymbol;
        var isChanged = folders > 0 || symbol != NetworkDefinition.DefaultSymbol;
        var headers = context.Response.Headers;
        var tag = isChanged ? string.Create(CultureInfo.InvariantCulture, $"\"{file.Hash}-{folders}-{symbol}\"") : $"\"{file.Hash}\"";
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers[HeaderNames.CacheControl] = "no-cache";
        headers[HeaderNames.ETag] = tag;
        if (context.Request.Headers.IfNoneMatch == tag)
        {
            context.Response.StatusCode = StatusCodes.Status304NotModified;
            return Task.CompletedTask;
        }

        context.Response.ContentType = file.Type;
        var bytes = isChanged ? file.For(folders, symbol) : file.Bytes;
        context.Response.ContentLength = bytes.Length;
        return context.Response.Body.WriteAsync(bytes, context.RequestAborted).AsTask();
    }

    /// <summary>
    /// Returns the page for a network, and for a URL in a folder, such as /block/5, which has to refer to the folder above. Links that start at the root of the
    /// site would not work behind a proxy that serves the node below a path.
    /// </summary>
    private byte[] For(int folders, string symbol) => Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(Bytes)
        .Replace(Base, folders > 0 ? $"<base href=\"{string.Concat(Enumerable.Repeat("../", folders))}\">" : Base, StringComparison.Ordinal)
        .Replace(Symbol, Symbol.Replace(NetworkDefinition.DefaultSymbol, symbol, StringComparison.Ordinal), StringComparison.Ordinal));

    private static IEnumerable<KeyValuePair<string, PageFile>> Read()
    {
        var assembly = typeof(PageRoute).Assembly;
        foreach (var name in assembly.GetManifestResourceNames())
        {
            if (!Types.TryGetContentType(name, out var type)) continue;
            using var stream = assembly.GetManifestResourceStream(name)!;
            var bytes = new byte[stream.Length];
            stream.ReadExactly(bytes);
            yield return KeyValuePair.Create(name, new PageFile(
                bytes, type.StartsWith("text/", StringComparison.Ordinal) ? $"{type}; charset=utf-8" : type, Convert.ToHexStringLower(SHA256.HashData(bytes))[..HashDigits]));
        }
    }
}
