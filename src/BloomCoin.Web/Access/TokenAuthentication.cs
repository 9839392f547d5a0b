using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;

namespace BloomCoin.Web.Access;

/// <summary>
/// Identifies the caller by its token, with a role for each of its rights, and answers the requests that a policy refuses.
/// </summary>
internal sealed class TokenAuthentication(AccessTokens tokens) : IAuthenticationHandler
{
    public const string Scheme = "token";

    private const string HowToSend = "as a bearer token or as the password of any user";

    private HttpContext _context = null!;

    public Task InitializeAsync(AuthenticationScheme scheme, HttpContext context)
    {
        _context = context;
        return Task.CompletedTask;
    }

    public Task<AuthenticateResult> AuthenticateAsync()
    {
        if (tokens.Find(_context.Request) is not { } token || Rights.HighestRightOf(_context.Request) is not { } highest)
            return Task.FromResult(AuthenticateResult.NoResult());

        var rights = Enum.GetValues<Right>().Where(right => right <= token.Right && right <= highest);
        Claim[] claims = [new(ClaimTypes.Name, token.Name), .. rights.Select(right => new Claim(ClaimTypes.Role, right.Name))];
        var caller = new ClaimsPrincipal(new ClaimsIdentity(claims, Scheme));
        return Task.FromResult(AuthenticateResult.Success(new AuthenticationTicket(caller, Scheme)));
    }

    /// <summary>Refuses a caller without a valid token. The API of an open node answers 403, which clients expect.</summary>
    public Task ChallengeAsync(AuthenticationProperties? properties)
    {
        if (IsDashboard) return RefuseDashboard();
        if (!_context.IsNodeClosed)
        {
            return Refuse(
                $"this needs a token with the right to {RightRequirement.Of(_context).Right.Name}, as in Authorization: Bearer TOKEN; "
                + "on Linux, a node without Bloom:Http:Token also allows it to programs of its own user and machine, and to no proxy");
        }

        return tokens.AnyHas(Right.Read)
            ? Refuse($"this node belongs to a private network: send one of its tokens, {HowToSend}", AskForPassword("BloomCoin"))
            : Refuse("this node belongs to a private network and has no token, so it answers only programs of its own user and machine, "
                + "and those only on Linux: set Bloom:Http:Token");
    }

    /// <summary>Refuses a caller whose token lacks the right.</summary>
    public Task ForbidAsync(AuthenticationProperties? properties)
    {
        if (IsDashboard) return RefuseDashboard();
        var right = RightRequirement.Of(_context).Right.Name;
        return TypedResults.Problem(
            $"the token {_context.User.Identity?.Name} lacks the right to {right}",
            statusCode: StatusCodes.Status403Forbidden,
            extensions: [new("right", right)]).ExecuteAsync(_context);
    }

    private bool IsDashboard => _context.Request.Path.StartsWithSegments(Dashboard.Path, StringComparison.OrdinalIgnoreCase);

    /// <summary>Asks in a realm of its own, because the browser may remember a token that only reads for the other pages.</summary>
    private Task RefuseDashboard()
    {
        var hasToken = tokens.AnyHas(Right.Operate);
        var status = hasToken ? AskForPassword("BloomCoin dashboard") : StatusCodes.Status403Forbidden;
        if (!_context.IsNodeClosed && _context.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase))
        {
            _context.Response.StatusCode = status;
            return PageFile.Send(_context, Dashboard.Refusal);
        }

        var detail = hasToken
            ? $"the dashboard requires a token with the right to operate, {HowToSend}"
            : "the dashboard is not available: Bloom:Http:Token is not set, and the request did not come from a program of the node's own "
                + "user and machine";
        return Refuse(detail, status);
    }

    /// <summary>Makes a browser ask its user for the token, and returns the status for that.</summary>
    private int AskForPassword(string realm)
    {
        _context.Response.Headers.WWWAuthenticate = $"Basic realm=\"{realm}\", charset=\"UTF-8\"";
        return StatusCodes.Status401Unauthorized;
    }

    private Task Refuse(string detail, int status = StatusCodes.Status403Forbidden) =>
        TypedResults.Problem(detail, statusCode: status).ExecuteAsync(_context);
}
