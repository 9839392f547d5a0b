using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;

namespace BloomCoin.Web.Api;

/// <summary>Receives the whole body of a request before its route runs, and ends a request whose upload breaks off.</summary>
/// <remarks>
/// <para>
/// Kestrel does not apply the limit of a route. It would close the connection unread, which a proxy that is still writing counts as a
/// failure of the node. Without a limit, it discards the rest of a refused body, for at most 5 s.
/// </para>
/// <para>
/// The limit counts the content, so whether a body passes does not depend on a proxy's chunks. Their framing takes no memory, and ends with
/// the request's time limit. A route without a limit reads its body as a stream.
/// </para>
/// </remarks>
internal static class RequestBodies
{
    private static readonly PipeOptions WithoutPause = new(pauseWriterThreshold: 0, useSynchronizationContext: false);

    /// <summary>Lifts Kestrel's limit for a request that was refused before <see cref="Receive"/>, or whose route takes no body.</summary>
    public static Task DiscardUnread(HttpContext context, RequestDelegate next)
    {
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: true })
            context.Response.OnCompleted(LiftLimit, context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>());
        return next(context);

        static Task LiftLimit(object state)
        {
            if (state is IHttpMaxRequestBodySizeFeature { IsReadOnly: false } server) server.MaxRequestBodySize = null;
            return Task.CompletedTask;
        }
    }

    /// <summary>Must come after the authorization, so that only a caller with the route's right can fill memory.</summary>
    public static Task Receive(HttpContext context, RequestDelegate next) =>
        context.GetEndpoint()?.Metadata.GetMetadata<IAcceptsMetadata>() is null ? next(context) : ReceiveAndRun(context, next);

    /// <summary>Returns the length of the body that <see cref="Receive"/> has read.</summary>
    public static long LengthOf(HttpContext context) => (context.Features.Get<IRequestBodyPipeFeature>() as WholeBody)?.Length ?? 0;

    private static async Task ReceiveAndRun(HttpContext context, RequestDelegate next)
    {
        var server = context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>();
        Pipe? copy = null;
        try
        {
            if (server.MaxRequestBodySize is { } limit)
            {
                server.MaxRequestBodySize = null;
                if (context.Request.ContentLength > limit) throw TooLong();
                copy = new Pipe(WithoutPause);
                var length = await Copy(context.Request.BodyReader, copy.Writer, limit, context.RequestAborted);
                context.Request.Body = copy.Reader.AsStream();
                context.Features.Set<IRequestBodyPipeFeature>(new WholeBody(copy.Reader, length));
            }

            await next(context);
        }
        catch (ConnectionResetException)
        {
            context.Abort();   // or the server would try to read the rest, and log its failure
        }
        finally
        {
            if (copy is not null) await copy.Reader.CompleteAsync();
        }
    }

    /// <remarks>Kestrel cannot end a request cleanly after a read that a token has cancelled, or that has left bytes unconsumed.</remarks>
    private static async ValueTask<long> Copy(PipeReader body, PipeWriter copy, long limit, CancellationToken cancellation)
    {
        await using var cancel = cancellation.UnsafeRegister(static reader => ((PipeReader)reader!).CancelPendingRead(), body);
        try
        {
            for (var length = 0L; ;)
            {
                var read = await body.ReadAsync(CancellationToken.None);
                length += read.Buffer.Length;
                if (length <= limit)
                {
                    foreach (var segment in read.Buffer) copy.Write(segment.Span);
                }

                body.AdvanceTo(read.Buffer.End);
                if (length > limit) throw TooLong();
                if (read.IsCompleted) return length;

                // The caller is slow or gone, and no part of the node is at fault.
                if (cancellation.IsCancellationRequested) throw new BadHttpRequestException("late", StatusCodes.Status408RequestTimeout);
            }
        }
        finally
        {
            await copy.CompleteAsync();
        }
    }

    private static BadHttpRequestException TooLong() => new("the body is too long", StatusCodes.Status413PayloadTooLarge);

    private sealed record WholeBody(PipeReader Reader, long Length) : IRequestBodyPipeFeature;
}
