using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace BloomCoin.Client.Tests.Connection;

public sealed class ClientSettingsTests
{
    [Theory]
    [InlineData("a:1", "Gateways=a:1")]
    [InlineData("a:1 [::1]:2", "gateways= a:1 , [::1]:2,")]
    [InlineData("", "Gateways=")]
    [InlineData("c:3", "Gateways:0=a:1", "Gateways:1=b:2", "Gateways=c:3")]
    [InlineData("c:3", "Gateways=a:1,b:2", "Gateways:0=c:3")]
    [InlineData("a:1", "Gateways:0=a:1", "Gateways=")]
    public void The_last_source_that_names_gateways_counts_in_any_form(string expected, params string[] sources)
    {
        var options = Read(["Token=secret", .. sources]);
        Assert.Equal((expected, "secret"), (string.Join(' ', options.Gateways), options.Token));
    }

    [Fact]
    public void Wrong_values_and_keys_are_refused_beside_a_list_in_one_value()
    {
        Assert.Contains("is \"nowhere\"", Assert.Throws<OptionsValidationException>(() => Read("Gateways=a:1,nowhere")).Message);
        Assert.Contains("Tokn", Assert.Throws<InvalidOperationException>(() => Read("Gateways=a:1", "Tokn=secret")).Message);
    }

    private static BloomClientOptions Read(params string[] sources)
    {
        using var configuration = new ConfigurationManager();
        foreach (var source in sources) configuration.AddCommandLine([$"--Bloom:Client:{source}"]);
        using var services = new ServiceCollection().AddBloomCoinBackgroundClient(configuration).BuildServiceProvider();
        return services.GetRequiredService<IOptions<BloomClientOptions>>().Value;
    }
}
