using System.IO.Pipelines;
using System.Net;
using BloomCoin.Abstractions;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization;

namespace BloomCoin.Client.Connection;

/// <summary>Gives Orleans a connection only after it has named the client's network, and tracks it from then on.</summary>
/// <remarks>This comes after all other middleware, so that it also runs inside the application's own TLS.</remarks>
internal sealed class ClientConnections(
    OpenConnections gateways, NetworkGuard guard, ConnectDiagnostics diagnostics, Serializer serializer, IOptions<ConnectionOptions> limits)
    : IPostConfigureOptions<ClientConnectionOptions>
{
    public void PostConfigure(string? name, ClientConnectionOptions options) =>
        options.ConfigureConnection(connections => connections.Use(orleans => connection => Run(connection, orleans)));

    /// <summary>Holds the gateway's preamble back in a pipe, because Orleans sends no call before it has read it.</summary>
    private async Task Run(ConnectionContext connection, ConnectionDelegate orleans)
    {
        var (gateway, toOrleans, fromOrleans) = (connection.Transport, new Pipe(), new Pipe());
        connection.Transport = new Pipes(toOrleans.Reader, fromOrleans.Writer);
        var running = orleans(connection);
        byte[] preamble;
        try
        {
            using var limit = new CancellationTokenSource(limits.Value.OpenConnectionTimeout, TimeProvider.System);
            var own = await NetworkQuestion.ReadPreamble(fromOrleans.Reader, limit.Token);
            await gateway.Output.WriteAsync(own, limit.Token);
            preamble = await NetworkQuestion.ReadPreamble(gateway.Input, limit.Token);
            guard.Admit(AddressOf(connection), await Ask(gateway, own, limit.Token));
        }
        catch (Exception failure)
        {
            await toOrleans.Writer.CompleteAsync(failure);
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
        finally
        {
            connection.Transport = gateway;
        }

        await gateways.Watch(async _ =>
        {
            await toOrleans.Writer.WriteAsync(preamble, CancellationToken.None);
            await running;
        })(connection);
    }

    private async Task<ChainIdentity> Ask(IDuplexPipe gateway, byte[] ownPreamble, CancellationToken limit)
    {
        try
        {
            return await new NetworkQuestion(serializer).Ask(gateway, ownPreamble, limit);
        }
        catch (Exception failure) when (failure is NodeUnreachableException || limit.IsCancellationRequested)
        {
            diagnostics.NetworkUnnamed(failure is NodeUnreachableException ? failure.Message : "its chain has not answered in time");
            throw;
        }
    }

    /// <summary>Returns the address as a list of gateways has it.</summary>
    private static EndPoint AddressOf(ConnectionContext connection) =>
        connection.RemoteEndPoint is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped
            ? new IPEndPoint(mapped.Address.MapToIPv4(), mapped.Port)
            : connection.RemoteEndPoint!;

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
