using Microsoft.AspNetCore.Http.Features;

namespace BloomCoin.Web.Limits;

/// <summary>Makes the rest of a request a long read with a <see cref="BufferedAnswer"/>. Does nothing until it has begun.</summary>
internal sealed class LongRequest(HttpContext context, ReadLimiter limiter, object caller, bool isForPayment) : IAsyncDisposable
{
    private readonly IHttpResponseBodyFeature _server = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
    private LongRead? _read;
    private BufferedAnswer? _answer;

    /// <summary>Waits for admission, unless the read has it. Returns false if the read is refused.</summary>
    public async Task<bool> TryAdmit()
    {
        if (_read is not null) return true;
        _read = await limiter.Admit(caller, isForPayment, context.Abort, context.RequestAborted);
        if (_read is null) return false;
        context.Features.Set<IHttpResponseBodyFeature>(_answer = new BufferedAnswer(context, _server, _read));
        return true;
    }

    /// <summary>Waits for admission and for a permit. Returns false if the read is refused.</summary>
    public async Task<bool> TryBegin()
    {
        if (!await TryAdmit()) return false;
        await _read!.Run(context.RequestAborted);
        return true;
    }

    /// <inheritdoc cref="BufferedAnswer.Send"/>
    public Task Send() => _answer?.Send() ?? Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_answer is not null)
        {
            context.Features.Set(_server);
            await _answer.DisposeAsync();
        }

        _read?.Dispose();
    }
}
