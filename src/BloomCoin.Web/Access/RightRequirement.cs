using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Web.Access;

/// <summary>The right that a route needs (spec/members 5). Each policy of the node is one of these.</summary>
/// <param name="Right">The right.</param>
/// <param name="IsPublic">Whether the right is needed only while the node is closed. An open node then answers everybody.</param>
internal sealed record RightRequirement(Right Right, bool IsPublic) : IAuthorizationRequirement, IAuthorizationHandler
{
    /// <summary>The requirement of every route that names none, and of paths without a route.</summary>
    public static readonly RightRequirement Default = new(Right.Read, IsPublic: true);

    /// <summary>The name of the policy: read, pay or operate, or public-read and public-pay.</summary>
    public string Policy => IsPublic ? $"public-{Right.Name}" : Right.Name;

    /// <summary>Returns the requirement of the route of a request.</summary>
    public static RightRequirement Of(HttpContext context) => context.GetEndpoint()?.Metadata.GetMetadata<RightRequirement>() ?? Default;

    public Task HandleAsync(AuthorizationHandlerContext context)
    {
        if (context.Resource is HttpContext http && IsMetBy(http)) context.Succeed(this);
        return Task.CompletedTask;
    }

    private bool IsMetBy(HttpContext http) => (IsPublic && !http.IsNodeClosed)
        || (DashboardLogin.Admits(http) && Rights.HighestRightOf(http.Request) >= Right) || http.Has(Right);
}

/// <summary>Tells what the caller of a request may do, and lets routes say what they need.</summary>
internal static class Rights
{
    extension(Right right)
    {
        /// <summary>The name in settings, policies and messages.</summary>
        public string Name => right switch { Right.Read => "read", Right.Pay => "pay", _ => "operate" };
    }

    extension(HttpContext context)
    {
        /// <summary>Whether the node answers only callers with a right, because its network is private.</summary>
        public bool IsNodeClosed => context.RequestServices.GetRequiredService<WebSettings>().IsClosed();

        /// <summary>Whether the request has one of the node's tokens.</summary>
        public bool HasToken => context.User.Identity is { IsAuthenticated: true };

        /// <summary>
        /// Returns whether the caller has a right: by its token or, on a node without <c>Bloom:Http:Token</c> that listens on loopback, as
        /// a program of the node's own user. The second is not a claim, because to find it out takes up to 0.1 s and few requests need it.
        /// </summary>
        public bool Has(Right right)
        {
            if (context.HasToken) return context.User.HasClaim(ClaimTypes.Role, right.Name);
            return context.RequestServices.GetRequiredService<WebSettings>() is { Token: null } settings
                && CallerAccount.Of(context).IsLocal && HighestRightOf(context.Request) >= right && settings.IsFromOwnUser(context);
        }
    }

    extension<TRoute>(TRoute route) where TRoute : IEndpointConventionBuilder
    {
        /// <summary>Restricts a route to callers with a right.</summary>
        public TRoute Requires(Right right) => route.Require(new RightRequirement(right, IsPublic: false));

        /// <summary>Opens a route to everybody, and to callers with a right while the node is closed.</summary>
        public TRoute ForEverybody(Right whenClosed) => route.Require(new RightRequirement(whenClosed, IsPublic: true));

        private TRoute Require(RightRequirement requirement) => route.RequireAuthorization(requirement.Policy).WithMetadata(requirement);
    }

    /// <summary>
    /// Returns the highest right that a request can have, given its port and the page that sent it; null for none. A page of another site
    /// cannot read the answer, but its request would still change the node: the browser runs on the operator's machine, or remembers a
    /// token as a password. A link from another site may open a page.
    /// </summary>
    public static Right? HighestRightOf(HttpRequest request)
    {
        if (!IsFromOtherSite(request)) return Entrance.Admitted(request.HttpContext) ? Entrance.HighestRight : Right.Operate;
        return HttpMethods.IsGet(request.Method) && request.Headers["Sec-Fetch-Dest"] == "document" ? Right.Read : null;
    }

    private static bool IsFromOtherSite(HttpRequest request)
    {
        if (request.Headers["Sec-Fetch-Site"].FirstOrDefault() is { } site) return site is not ("same-origin" or "none");
        var origin = request.Headers.Origin.FirstOrDefault();   // browsers that send no Sec-Fetch-Site
        return origin is not null && !AccessTokens.IsBearer(request)
            && !(Uri.TryCreate(origin, UriKind.Absolute, out var url) && url.Authority == request.Host.Value);
    }
}
