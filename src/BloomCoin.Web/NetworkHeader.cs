using System.Security.Cryptography;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using Microsoft.Extensions.Primitives;

namespace BloomCoin.Web;

/// <summary>Names the node's network and process in every answer, and refuses a request that is meant for another network.</summary>
internal sealed class NetworkHeader(ChainParameters network, WebSettings settings) : IMiddleware
{
    private const string Header = "Bloom-Network", NameHeader = "Bloom-Network-Name", ProcessHeader = "Bloom-Process";

    /// <summary>As many digits as a payment link has.</summary>
    private const int FewestDigits = 8;

    private readonly string _genesis = network.GenesisHash.ToString();

    /// <summary>Shows a wallet whether a balancer gives its requests to several processes.</summary>
    private readonly string _process = RandomNumberGenerator.GetHexString(16, lowercase: true);

    /// <summary>Must come before all that can answer. It writes late, because the handler of exceptions clears the headers.</summary>
    public Task Add(HttpContext context, RequestDelegate next)
    {
        context.Response.OnStarting(() => Write(context));
        return next(context);
    }

    /// <summary>Must come before the authorization, because another network's token is wrong too, which would hide the cause.</summary>
    public Task InvokeAsync(HttpContext context, RequestDelegate next) =>
        context.Request.Headers.TryGetValue(Header, out var wanted) && FindRefusal(wanted) is { } refusal
            ? refusal.ExecuteAsync(context)
            : next(context);

    /// <remarks>A closed node tells the name of its network only to callers with a token.</remarks>
    private Task Write(HttpContext context)
    {
        context.Response.Headers[Header] = _genesis;
        if (context.HasToken || !settings.IsClosed()) context.Response.Headers[NameHeader] = network.Name;
        if (!settings.IsClosed() || (context.HasToken && context.Has(Right.Read))) context.Response.Headers[ProcessHeader] = _process;
        return Task.CompletedTask;
    }

    private ProblemHttpResult? FindRefusal(StringValues values)
    {
        var wanted = values.ToString();
        if (wanted.Length < FewestDigits || wanted.Length > _genesis.Length || !wanted.All(char.IsAsciiHexDigit))
            return Api.Problem.Malformed($"{Header} must be a genesis hash, or at least its first {FewestDigits} hexadecimal digits");
        return _genesis.StartsWith(wanted, StringComparison.OrdinalIgnoreCase) ? null : TypedResults.Problem(
            $"the request is for the network {wanted}, and this node is on {_genesis}",
            statusCode: StatusCodes.Status421MisdirectedRequest);
    }
}
