using System.Net;
using BloomCoin.Chain.Amendments;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Web.Access;

/// <summary>Recognises a request for an approval from the silo's own machine. Registered with Bloom:Cluster:LocalApprovals.</summary>
/// <param name="vouch">Lets the following call of the grain prove that.</param>
public sealed class LocalOperator(Action<Amendment> vouch)
{
    private readonly Action<Amendment> _vouch = vouch;

    /// <remarks>It looks at the silo's end of the connection, because a header of a trusted proxy replaces the other end.</remarks>
    internal static void Vouch(HttpContext context, Amendment amendment)
    {
        if (context.Connection.LocalIpAddress is { } own && IPAddress.IsLoopback(own) && !CallerAccount.IsForwarded(context.Request))
            context.RequestServices.GetService<LocalOperator>()?._vouch(amendment);
    }
}
