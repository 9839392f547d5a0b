using System.Globalization;

namespace BloomCoin.Web.Api;

/// <summary>The paths of the API.</summary>
internal static class ApiPath
{
    /// <summary>The version of the API, and the name of its OpenAPI document.</summary>
    public const string Version = "v1";

    public const string Prefix = "/api/" + Version;

    /// <summary>Returns the path of an answer, for links.</summary>
    public static string Of(FormattableString path) => Prefix + path.ToString(CultureInfo.InvariantCulture);
}

/// <summary>Marks the routes that require the node's token.</summary>
internal sealed class NeedsToken
{
    private const string Refusal = "this needs the node's token, as in Authorization: Bearer TOKEN; a node without a token allows it only to programs of its own user and machine, and to no proxy";

    public static readonly NeedsToken Mark = new();

    /// <summary>Rejects requests without the token or, if the node has none, from other machines.</summary>
    public static ValueTask<object?> Check(EndpointFilterInvocationContext call, EndpointFilterDelegate next) => Caller.Of(call.HttpContext).IsOperator
        ? next(call)
        : ValueTask.FromResult<object?>(TypedResults.Problem(Refusal, statusCode: StatusCodes.Status403Forbidden));
}

/// <summary>Restricts routes.</summary>
internal static class RestrictedRoutes
{
    public static RouteHandlerBuilder ForOperators(this RouteHandlerBuilder route) =>
        route.AddEndpointFilter(NeedsToken.Check).WithMetadata(NeedsToken.Mark).ProducesProblem(StatusCodes.Status403Forbidden);
}
