using System.ComponentModel;
using System.Text.RegularExpressions;
using BloomCoin.Abstractions;
using BloomCoin.Client;
using BloomCoin.Client.Connection;
using BloomCoin.Keys;
using BloomCoin.Web.Access;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Net.Http.Headers;

namespace BloomCoin.Web.Api;

/// <summary>
/// Converts exceptions to problem details (RFC 9457). Explains invalid requests in the terms of the API, answers 503 if a part of the node is
/// unavailable, and 500 without details for a bug. Also logs 503 and 500, because the framework does not log handled exceptions.
/// </summary>
internal sealed partial class NodeProblems(TimeProvider time, ILogger<NodeProblems> log) : IExceptionHandler
{
    private const string Busy = "the node is busy and has not carried out the request; repeat it";

    private const string TooLong = "the body is too long";

    private const string JsonRequired = "the body must be JSON in UTF-8: Content-Type: application/json";

    /// <summary>The second in which the last 503 was logged. In an outage, thousands of requests fail for the same reason.</summary>
    private long _loggedSecond;

    /// <summary>The minute in which the last refusal of a busy node was logged.</summary>
    private long _loggedMinute;

    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        if (exception is LimitExceededException)
        {
            await RefuseBusy(httpContext, exception.Message);
            return true;
        }

        var (status, detail) = Convert(exception, httpContext.Request);
        if (status == StatusCodes.Status503ServiceUnavailable) detail ??= await ExplainSilence(httpContext);
        var request = Describe(httpContext.Request);
        if (status == StatusCodes.Status500InternalServerError) LogFailed(log, exception, request);
        if (status == StatusCodes.Status503ServiceUnavailable) LogOutage(request, exception);
        await TypedResults.Problem(detail, statusCode: status).ExecuteAsync(httpContext);
        return true;
    }

    /// <summary>
    /// Closes the connection of an answer that meets an outage after it has begun, because nothing else can tell the client then. The
    /// framework would log the outage as an unhandled exception.
    /// </summary>
    public async Task CutBegunAnswer(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (Exception failure) when (context.Response.HasStarted
            && (failure is LimitExceededException || Convert(failure, context.Request).Status == StatusCodes.Status503ServiceUnavailable))
        {
            var hasLeft = failure is OperationCanceledException || context.RequestAborted.IsCancellationRequested;
            if (!hasLeft) LogOutage(Describe(context.Request), failure);
            context.Abort();
        }
    }

    /// <summary>Answers a request that was not carried out, because too many others wait.</summary>
    public Task RefuseBusy(HttpContext context, string reason)
    {
        var minute = time.GetUtcNow().ToUnixTimeSeconds() / 60;
        if (Interlocked.Exchange(ref _loggedMinute, minute) != minute)
            LogUnavailable(log, Describe(context.Request), nameof(LimitExceededException), reason);
        return Problem.Busy(context, Busy).ExecuteAsync(context);
    }

    /// <summary>Explains the errors that the framework answers by itself.</summary>
    public static void AddDetail(ProblemDetailsContext context) => context.ProblemDetails.Detail ??= context.ProblemDetails switch
    {
        HttpValidationProblemDetails { Errors: { Count: > 0 } errors } => string.Join(" ", errors.SelectMany(error => error.Value)).TrimEnd('.'),
        { Status: StatusCodes.Status400BadRequest } => Unreadable(context.HttpContext) is { } parameter ? Mismatch(parameter) : null,
        { Status: StatusCodes.Status404NotFound } => "there is no such path; /openapi/v1.json lists all of the API",
        { Status: StatusCodes.Status405MethodNotAllowed } => $"the path does not accept {context.HttpContext.Request.Method}",
        { Status: StatusCodes.Status413PayloadTooLarge } => TooLong,
        { Status: StatusCodes.Status415UnsupportedMediaType } => JsonRequired,
        _ => null,
    };

    /// <summary>
    /// Rejects a body that is not in UTF-8, the only encoding of JSON (RFC 8259, 8.1). The framework would answer an unknown encoding with 500.
    /// </summary>
    public static Task RefuseForeignCharset(HttpContext context, RequestDelegate next) =>
        MediaTypeHeaderValue.TryParse(context.Request.ContentType, out var type) && type.Charset.HasValue
            && !HeaderUtilities.RemoveQuotes(type.Charset).Equals("utf-8", StringComparison.OrdinalIgnoreCase)
            ? TypedResults.Problem(JsonRequired, statusCode: StatusCodes.Status415UnsupportedMediaType).ExecuteAsync(context)
            : next(context);

    private void LogOutage(string request, Exception failure)
    {
        var second = time.GetUtcNow().ToUnixTimeSeconds();
        if (Interlocked.Exchange(ref _loggedSecond, second) != second)
            LogUnavailable(log, request, failure.GetType().Name, failure.Message);
    }

    private static string Describe(HttpRequest request) => $"{request.Method} {request.Path.ToUriComponent()}";

    private static (int Status, string? Detail) Convert(Exception exception, HttpRequest request) => exception switch
    {
        BadHttpRequestException bad => (bad.StatusCode, Explain(bad, request)),
        StoreUnavailableException => (
            StatusCodes.Status503ServiceUnavailable,
            request.HttpContext.Has(Right.Operate) ? exception.Message : $"{NodeHealth.StoreFails}; repeat the request"),
        ChainReorganisedException => (StatusCodes.Status503ServiceUnavailable, $"{exception.Message}; repeat the request"),
        SignerException => (StatusCodes.Status503ServiceUnavailable, ApprovalReport.AgentDown.Refusal),
        NodeUnreachableException or OrleansException or TimeoutException or OperationCanceledException => (StatusCodes.Status503ServiceUnavailable, null),
        _ => (StatusCodes.Status500InternalServerError, null),
    };

    /// <summary>Returns why a part of the node does not answer: what its own checks have found, if anything.</summary>
    private static async Task<string> ExplainSilence(HttpContext context)
    {
        var health = await context.RequestServices.GetRequiredService<HealthCheckService>().Read(CancellationToken.None);
        return health.Status == nameof(HealthStatus.Unhealthy) ? string.Join("; ", health.Reasons) : "a part of the node did not answer in time";
    }

    /// <summary>Explains why a request is invalid. The exception's own message contains C# types.</summary>
    private static string Explain(BadHttpRequestException bad, HttpRequest request) => bad.StatusCode switch
    {
        StatusCodes.Status408RequestTimeout => "the body has not arrived in time; send less in one request",
        StatusCodes.Status413PayloadTooLarge => TooLong,
        StatusCodes.Status415UnsupportedMediaType => JsonRequired,
        _ when HttpMethods.IsPost(request.Method) => "the body does not match the schema in /openapi/v1.json",
        _ when BoundParameter.Match(bad.Message) is { Success: true } bound => Mismatch(bound.Groups["name"].Value),
        _ => "the request does not match the schema in /openapi/v1.json",
    };

    private static string Mismatch(string parameter) => $"{parameter} is missing or does not match the schema in /openapi/v1.json";

    /// <summary>Returns the optional parameter in the query that has the wrong type. The framework rejects it without an exception.</summary>
    private static string? Unreadable(HttpContext context) => context.GetEndpoint()?.Metadata.GetOrderedMetadata<IParameterBindingMetadata>()
        .FirstOrDefault(parameter => context.Request.Query.TryGetValue(parameter.Name, out var value)
            && !TypeDescriptor.GetConverter(parameter.ParameterInfo.ParameterType).IsValid(value.ToString()))?.Name;

    /// <summary>As in: Failed to bind parameter "Nullable&lt;int&gt; limit" from "x".</summary>
    [GeneratedRegex("""parameter "[^"]* (?<name>\w+)""", RegexOptions.CultureInvariant | RegexOptions.NonBacktracking)]
    private static partial Regex BoundParameter { get; }

    [LoggerMessage(4000, LogLevel.Error, "{Request} failed with an unexpected error")]
    private static partial void LogFailed(ILogger log, Exception exception, string request);

    [LoggerMessage(4001, LogLevel.Warning, "{Request} failed because a part of the node is unavailable: {Kind}: {Reason}")]
    private static partial void LogUnavailable(ILogger log, string request, string kind, string reason);
}

/// <summary>Problem details for errors that a route detects.</summary>
internal static class Problem
{
    public static ProblemHttpResult Malformed(string detail) => TypedResults.Problem(detail, statusCode: StatusCodes.Status400BadRequest);

    public static ProblemHttpResult Missing(string detail) => TypedResults.Problem(detail, statusCode: StatusCodes.Status404NotFound);

    /// <summary>Refuses a request that was not carried out, and that the caller may repeat.</summary>
    public static ProblemHttpResult Busy(HttpContext context, string detail) =>
        TypedResults.Problem(detail, statusCode: StatusCodes.Status503ServiceUnavailable).WithCause(context, RefusalCause.Busy);

    /// <summary>Refuses a position whose block the node lacks, and says whether that proves that the block is gone.</summary>
    public static ProblemHttpResult LacksPosition(HttpContext context, ChainReorganisedException missing)
    {
        var problem = TypedResults.Problem(missing.Message, statusCode: StatusCodes.Status409Conflict);
        return missing.IsProven ? problem.WithCause(context, RefusalCause.PositionGone) : problem;
    }

    /// <summary>Adds a <see cref="RefusalCause"/> to a problem, and to the headers of its answer.</summary>
    public static ProblemHttpResult WithCause(this ProblemHttpResult problem, HttpContext context, string cause)
    {
        problem.ProblemDetails.Extensions[RefusalCause.Field] = cause;
        context.Response.Headers[RefusalCause.Header] = cause;
        return problem;
    }
}
