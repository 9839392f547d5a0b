using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Client.Connection;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Client.Tls;
using BloomCoin.Node.Tests.Tls;
using BloomCoin.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using Orleans.Runtime.Membership;

namespace BloomCoin.Client.Tests.Silo;

/// <summary>Each member of the options takes effect, however and whenever the application sets it.</summary>
[Collection(TestSilo.Alone), Trait("Needs", "Time"), NeedsLinux("TLS with keys in PEM files")]
public sealed class EveryOptionTests : IDisposable
{
    private static readonly string[] Ways = ["file", "environment", "code"];

    private readonly TestAuthority _authority = new("cluster CA");

    public static MatrixTheoryData<string, bool, Registration> Cases => new(Ways, [true, false], Enum.GetValues<Registration>());

    public void Dispose() => _authority.Dispose();

    [Theory, MemberData(nameof(Cases))]
    public async Task Every_member_takes_effect(string way, bool isSetFirst, Registration registration)
    {
        var (files, node, tokens) = (_authority.Issue("all"), new FakeNode(LinkedBlocks.Build(2)), new ConcurrentBag<object?>());
        await using var silo = await TestSilo.Start(node, adjust: silo => silo.UseTls(tls => SetUp.Secure(tls, files))
            .AddIncomingGrainCallFilter(call =>
            {
                tokens.Add(RequestContext.Get(NeedsAttribute.TokenKey));
                return call.Invoke();
            }));
        var right = new Dictionary<string, string>
        {
            ["Gateways:0"] = $"127.0.0.1:{silo.ClientPort}",
            ["Token"] = "secret",
            ["ConnectTimeout"] = "00:03:00",
            ["ResponseTimeout"] = "00:02:00",
            ["Tls:Certificate"] = files.Certificate!,
            ["Tls:Key"] = files.Key!,
            ["Tls:Authority"] = files.Authority!,
        };
        var wrongNetwork = new Dictionary<string, string>(right) { ["Network"] = "0123abcd" };
        var database = new Dictionary<string, string> { ["ConnectionString"] = "Host=127.0.0.1;Database=bloom" };
        Assert.Equal(KeysOf(typeof(BloomClientOptions)).Order(), wrongNetwork.Keys.Concat(database.Keys).Order());

        await using (var application = Build(right))
        {
            await application.Start();
            await Eventually.Passes(async () => Assert.Equal(node.Best[^1], (await application.Node.Chain.GetTip()).Hash));
            Assert.Contains("secret", tokens);
            var orleans = registration == Registration.Shared ? application.Services : Ours(application);
            Assert.Equal(TimeSpan.FromMinutes(12), orleans.GetRequiredService<IOptions<ClientMessagingOptions>>().Value.ResponseTimeout);
            Assert.Equal(TimeSpan.FromSeconds(5), orleans.GetRequiredService<IOptions<ConnectionOptions>>().Value.OpenConnectionTimeout);
        }

        await using (var application = Build(wrongNetwork))
        {
            if (registration == Registration.Background) await application.Start();
            else await Assert.ThrowsAsync<NodeUnreachableException>(application.Start);
            if (registration == Registration.Background)
                await Eventually.Passes(async () => Assert.Contains("0123abcd", (await application.CheckHealth()).Description));
        }

        await using (var application = Build(database))
        {
            var list = Assert.IsType<AdoNetGatewayListProvider>(Ours(application).GetRequiredService<IGatewayListProvider>());
            Assert.Equal(TimeSpan.FromSeconds(10), list.MaxStaleness);
        }

        Application Build(Dictionary<string, string> settings)
        {
            var builder = Host.CreateEmptyApplicationBuilder(new());
            if (registration == Registration.Shared) builder.UseOrleansClient(own => own.UseLocalhostClustering(silo.ClientPort));
            if (isSetFirst) Set(builder, way, settings);
            if (registration == Registration.Background) builder.Services.AddBloomCoinBackgroundClient(builder.Configuration);
            else builder.Services.AddBloomCoinClient(builder.Configuration);
            if (!isSetFirst) Set(builder, way, settings);
            builder.Services.AddHealthChecks().AddBloomCoinNode();
            return new(builder.Build());
        }
    }

    private static IServiceProvider Ours(Application application) =>
        application.Services.GetService<SeparateConnection>()?.Services ?? application.Services;

    private static IEnumerable<string> KeysOf(Type options) => options.GetProperties().SelectMany(KeysOf);

    private static IEnumerable<string> KeysOf(PropertyInfo member) =>
        member.PropertyType == typeof(TlsFiles) ? KeysOf(member.PropertyType).Select(key => $"{member.Name}:{key}")
        : [member.CanWrite ? member.Name : $"{member.Name}:0"];

    private void Set(HostApplicationBuilder builder, string way, Dictionary<string, string> settings)
    {
        var keys = settings.ToDictionary(setting => $"{BloomClientOptions.Section}:{setting.Key}", string? (setting) => setting.Value);
        if (way == "code")
        {
            var values = new ConfigurationBuilder().AddInMemoryCollection(keys).Build().GetSection(BloomClientOptions.Section);
            builder.Services.Configure<BloomClientOptions>(options => values.Bind(options));
        }
        else if (way == "file")
        {
            _authority.Write("settings.json", JsonSerializer.Serialize(keys));
            builder.Configuration.AddJsonFile(Path.Combine(_authority.Directory, "settings.json"));
        }
        else
        {
            // The prefix keeps the variables from other tests. The configuration reads them at once.
            var prefix = $"{Guid.NewGuid():N}_";
            foreach (var (key, value) in keys) Environment.SetEnvironmentVariable(prefix + key.Replace(":", "__"), value);
            builder.Configuration.AddEnvironmentVariables(prefix);
        }
    }
}
