using System.Net;
using BloomCoin.Abstractions;
using BloomCoin.Client;
using BloomCoin.Client.Connection;
using BloomCoin.Client.Sample;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

// Prints the state of a node and then its events, until Ctrl+C or until --blocks=N changes of the tip.
// With --background=true the events go on after an outage of the node, as a service needs it.
// With --peer=ADDRESS:PORT it calls the grains directly instead, and prints what they know about the tip and that peer.
var builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning);
if (builder.Configuration["background"] is "true")
    builder.Services.AddBloomCoinBackgroundClient(builder.Configuration);
else
    builder.Services.AddBloomCoinClient(builder.Configuration);
builder.Services.AddTransient<Overview>().AddTransient<Follower>().AddTransient<GrainTour>();
IPEndPoint? peer = null;
if (builder.Configuration["peer"] is { } text && !PeerAddress.TryParsePeer(text, out peer))
{
    await Console.Error.WriteLineAsync($"--peer={text} is not an address and port, such as 203.0.113.7:8333");
    return 2;
}

using var host = builder.Build();
try
{
    await host.StartAsync();
    var stop = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
    if (peer is null)
    {
        var start = await host.Services.GetRequiredService<Overview>().Show(Console.Out, stop);
        await host.Services.GetRequiredService<Follower>().Follow(start, Tips(builder.Configuration["blocks"]), Console.Out, stop);
    }
    else
    {
        var tip = await host.Services.GetRequiredService<IBloomClient>().Chain.GetTip(stop);
        await host.Services.GetRequiredService<GrainTour>().Show(tip.Height, peer, Console.Out);
    }

    await host.StopAsync();
    return 0;
}
catch (NodeUnreachableException exception)
{
    await Console.Error.WriteLineAsync(exception.Message);
    return 2;
}
catch (OptionsValidationException exception)
{
    await Console.Error.WriteLineAsync(string.Join(Environment.NewLine, exception.Failures));
    return 2;
}

static int Tips(string? text) => int.TryParse(text, out var tips) && tips > 0 ? tips : int.MaxValue;
