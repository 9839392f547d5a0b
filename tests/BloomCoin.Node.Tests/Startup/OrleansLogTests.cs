using BloomCoin.Node.Hosting;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace BloomCoin.Node.Tests.Startup;

/// <summary>What a gateway logs while it waits for the first compute silo.</summary>
public sealed class OrleansLogTests
{
    [Theory]
    [InlineData(100071, true, false), InlineData(100071, false, true), InlineData(100072, true, true)]
    public void Only_the_error_about_a_call_that_no_silo_can_take_is_hidden(int id, bool isOfOrleans, bool isLogged)
    {
        using var lines = new NodeLines();
        var services = new ServiceCollection().AddLogging(logging => logging.SetMinimumLevel(LogLevel.Information));
        lines.AddTo(services);
        OrleansLog.AddTo(services);
        using var provider = services.BuildServiceProvider();

        provider.GetRequiredService<ILoggerFactory>().CreateLogger("Orleans.Messaging")
            .Log(LogLevel.Error, id, "not addressed", isOfOrleans ? new OrleansException() : new InvalidDataException(), (text, _) => text);

        Assert.Equal(isLogged, lines.Says("not addressed"));
    }
}
