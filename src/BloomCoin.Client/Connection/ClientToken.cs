using BloomCoin.Abstractions;
using Microsoft.Extensions.Options;

namespace BloomCoin.Client.Connection;

/// <summary>Sends <see cref="BloomClientOptions.Token"/> with each call.</summary>
internal sealed class ClientToken(IOptions<BloomClientOptions> options) : IOutgoingGrainCallFilter
{
    public async Task Invoke(IOutgoingGrainCallContext context)
    {
        // The value ends with this method, so the application's own request context never has the secret.
        if (options.Value.Token?.Trim() is { Length: > 0 } token) RequestContext.Set(NeedsAttribute.TokenKey, token);
        await context.Invoke();
    }
}
