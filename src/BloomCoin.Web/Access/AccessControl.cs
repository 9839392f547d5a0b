using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Web.Access;

/// <summary>Registers the authentication and the policies, and watches the requests that they have allowed.</summary>
/// <remarks>
/// A route cannot be forgotten: one that names no right gets <see cref="RightRequirement.Default"/>, which a closed node refuses to
/// strangers. If it belongs to the API and is not a GET, it is for operators.
/// </remarks>
internal sealed partial class AccessControl(WebSettings settings, TimeProvider time, ILogger<AccessControl> log) : IMiddleware
{
    /// <summary>How often a stream of a stranger checks whether the node has been closed.</summary>
    private static readonly TimeSpan StreamCheck = TimeSpan.FromSeconds(1);

    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton<AccessTokens>().AddSingleton<AccessControl>();

        // AddAuthentication would also start data protection, which writes keys into the home folder.
        services.AddAuthenticationCore(options => options.AddScheme<TokenAuthentication>(TokenAuthentication.Scheme, displayName: null));
        services.AddTransient<TokenAuthentication>();

        var policies = services.AddAuthorizationBuilder().SetFallbackPolicy(new AuthorizationPolicy([RightRequirement.Default], []));
        RightRequirement[] all =
            [new(Right.Read, false), new(Right.Pay, false), new(Right.Operate, false), RightRequirement.Default, new(Right.Pay, true)];
        foreach (var requirement in all) policies.AddPolicy(requirement.Policy, policy => policy.AddRequirements(requirement));
    }

    /// <summary>Restricts a route that may change the node to operators, unless it names a right, and describes the refusal.</summary>
    public static void CompleteRoute(EndpointBuilder route)
    {
        var methods = route.Metadata.OfType<IHttpMethodMetadata>().LastOrDefault()?.HttpMethods;
        if (methods is not ["GET"] && !route.Metadata.OfType<RightRequirement>().Any())
        {
            var operate = new RightRequirement(Right.Operate, IsPublic: false);
            route.Metadata.Add(operate);
            route.Metadata.Add(new AuthorizeAttribute(operate.Policy));
        }

        if (route.Metadata.OfType<RightRequirement>().Any(requirement => !requirement.IsPublic))
        {
            var problem = typeof(Microsoft.AspNetCore.Mvc.ProblemDetails);
            route.Metadata.Add(new ProducesResponseTypeMetadata(StatusCodes.Status403Forbidden, problem, ["application/problem+json"]));
        }
    }

    public Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (RightRequirement.Of(context) is var needed && (!needed.IsPublic || (needed.Right != Right.Read && settings.IsClosed())))
            return HttpMethods.IsGet(context.Request.Method) ? next(context) : LogChange(context, next);
        var isStream = context.GetEndpoint()?.Metadata.GetMetadata<DisableRequestTimeoutAttribute>() is not null;
        return isStream && !context.HasToken && !settings.IsClosed() ? EndWhenClosed(context, next) : next(context);
    }

    /// <summary>Logs also a request that has failed, which may have been carried out in part, unless the node was too busy.</summary>
    private async Task LogChange(HttpContext context, RequestDelegate next)
    {
        var outcome = "no answer";
        try
        {
            await next(context);
            outcome = FormattableString.Invariant($"status {context.Response.StatusCode}");
        }
        catch (LimitExceededException)
        {
            outcome = null;
            throw;
        }
        finally
        {
            var caller = context.HasToken ? $"The token {context.User.Identity?.Name}" : "The node's own user";
            var request = $"{context.Request.Method} {context.Request.Path.ToUriComponent()}";
            if (outcome is not null) LogRequested(log, caller, context.Connection.RemoteIpAddress, request, outcome);
        }
    }

    private async Task EndWhenClosed(HttpContext context, RequestDelegate next)
    {
        await using var timer = time.CreateTimer(_ => AbortIfClosed(), null, StreamCheck, StreamCheck);
        await next(context);

        void AbortIfClosed()
        {
            if (settings.IsClosed()) context.Abort();
        }
    }

    [LoggerMessage(4010, LogLevel.Information, "{Caller} at {Address} requested {Request}: {Outcome}")]
    private static partial void LogRequested(ILogger log, string caller, System.Net.IPAddress? address, string request, string outcome);
}
