using BloomCoin.Client.Connection;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Connections.Security;

namespace BloomCoin.Client.Tls;

/// <summary>
/// Configures the connections of an Orleans client with <see cref="BloomClientOptions.Tls"/>. The files are read when the client starts.
/// </summary>
internal sealed class ClientTls(IOptions<BloomClientOptions> bloom, IOptions<ConnectionOptions> connections, ConnectDiagnostics diagnostics)
    : IConfigureOptions<ClientConnectionOptions>
{
    public void Configure(ClientConnectionOptions options)
    {
        options.ConfigureConnection(connection => connection.Use(next => context =>
        {
            diagnostics.ConnectionAccepted();
            return next(context);
        }));

        var identity = TlsIdentity.Read(
            bloom.Value.Tls, BloomClientOptions.TlsSection, TlsSide.Client, TimeProvider.System, out var faults);
        if (faults.Count > 0) throw new OptionsValidationException(nameof(BloomClientOptions.Tls), typeof(BloomClientOptions), faults);
        if (identity is null) return;

        var tls = new TlsOptions();
        TlsPolicy.Apply(tls, identity, connections.Value.OpenConnectionTimeout, diagnostics.CertificateRejected);
        options.ConfigureConnection(connection => connection.Use(next =>
        {
            var secured = new ConnectionBuilder(connection.ApplicationServices);
            secured.UseClientTls(tls);
            var handshake = secured.Use(_ => next).Build();

            // The application's own UseTls may have come first, and no node answers TLS within TLS.
            return context => context.Features.Get<ITlsConnectionFeature>() is null ? handshake(context) : next(context);
        }));
    }
}
