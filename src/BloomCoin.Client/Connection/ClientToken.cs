using System.Diagnostics;
using BloomCoin.Abstractions;
using Microsoft.Extensions.Options;

namespace BloomCoin.Client.Connection;

/// <summary>Sends <see cref="BloomClientOptions.Token"/> with each call, and the trace that the application records.</summary>
internal sealed class ClientToken(IOptions<BloomClientOptions> options) : IOutgoingGrainCallFilter
{
    public async Task Invoke(IOutgoingGrainCallContext context)
    {
        // The value ends with this method, so the application's own request context never has the secret.
        if (options.Value.Token?.Trim() is { Length: > 0 } token) RequestContext.Set(NeedsAttribute.TokenKey, token);
        if (Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C, Id: { } span }) RequestContext.Set("traceparent", span);
        await context.Invoke();
    }
}
