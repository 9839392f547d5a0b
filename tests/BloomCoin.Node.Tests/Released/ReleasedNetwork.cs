using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Released;

/// <summary>A network that the <c>bloom</c> of the last release creates and uses.</summary>
internal sealed class ReleasedNetwork : IDisposable
{
    public const string Payee = "5914D7dd76D26e99bc263BC9fA339dB314EfD7B21DB8913d218bBe78e393F4B4";

    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-released-");

    public string Definition => PathOf("network.json");

    public string PayerKey => PathOf("treasury.key");

    public string PathOf(string file) => Path.Combine(_folder.FullName, "shop", file);

    /// <summary>Creates the network, with a file of the first start for the node of this version that begins the chain.</summary>
    public async Task Create(int sealers = 1)
    {
        await Run(
            node: null, "network", "new", "shop", $"--sealers={sealers}", "--block-time=2s", "--coins=100000", "--min-block-time=200ms");
        Assert.Single(_folder.GetFiles("shop/first-start-*")).Delete();
        FirstStartFile.Create(PathOf(""), NetworkName.Read(Definition).Parameters!.GenesisHash);
    }

    public NodeSettings Settings(NodeStore store, int sealer = 1) => new(store, Definition, RoundsPerSecond: 100)
    {
        More = [$"--Bloom:Mining:KeyFile={PathOf($"sealer-{sealer}.key")}"],
    };

    /// <summary>Returns the command that pays one coin, and waits until the payment is final.</summary>
    public string[] Pay(string id) => ["pay", PayerKey, Payee, "1", $"--reference={id}", $"--id={id}"];

    public static string TxidOf(string payment) =>
        Assert.Single(payment.Split('\n'), line => line.StartsWith("txid ", StringComparison.Ordinal))["txid".Length..].Trim();

    /// <summary>Starts the release's <c>bloom</c>.</summary>
    public async Task<ChildProcess> Launch(TestNode? node, params string[] arguments) => ChildProcess.Start(
        await ReleasedBuild.PathOf("Cli/bloom"), node is null ? arguments : [$"--node={node.Ports.HttpEndpoint}", .. arguments],
        _folder.FullName, environment: [(NodeApi.TokenVariable, NodeProcess.Token)]);

    /// <summary>Runs the release's <c>bloom</c>, which must succeed, and returns its output.</summary>
    public async Task<string> Run(TestNode? node, params string[] arguments)
    {
        await using var bloom = await Launch(node, arguments);
        Assert.True(await bloom.Exit() == 0, $"bloom {string.Join(' ', arguments)}\n{bloom.Everything}");
        return string.Join('\n', bloom.Output);
    }

    /// <summary>Builds an application with the libraries of the release, and starts it as an Orleans client of some silos.</summary>
    /// <param name="statements">What it does with its <c>IBloomClient node</c>, in the folder of the network.</param>
    /// <param name="silos">The silos.</param>
    public async Task<ChildProcess> LaunchApplication(string statements, params IEnumerable<TestNode> silos)
    {
        var libraries = await ReleasedBuild.PathOf("Client.Sample");
        await File.WriteAllTextAsync(PathOf("application.csproj"), ConsoleProject.With($"""
            <Reference Include="{libraries}/*.dll" Exclude="{libraries}/BloomCoin.Client.Sample.dll" />
            <None Include="{libraries}/runtimes/$(NETCoreSdkPortableRuntimeIdentifier)/native/*" CopyToOutputDirectory="Always"
                  Link="%(Filename)%(Extension)" />
            """));
        await File.WriteAllTextAsync(PathOf("Program.cs"), $"""
            using BloomCoin.Client;
            using Microsoft.Extensions.DependencyInjection;
            using Microsoft.Extensions.Hosting;

            [assembly: Orleans.ApplicationPart("BloomCoin.Abstractions"), Orleans.ApplicationPart("BloomCoin.Client")]

            var builder = Host.CreateApplicationBuilder(args);
            builder.Services.AddBloomCoinClient(builder.Configuration);
            using var host = builder.Build();
            await host.StartAsync();
            var node = host.Services.GetRequiredService<IBloomClient>();
            {statements}
            """);
        await using var build = ChildProcess.StartCommand(
            "build", ["dotnet", "build", "--disable-build-servers", "-p:UseAppHost=false", "-o", "out"], PathOf(""));
        Assert.True(await build.Exit() == 0, build.Everything);
        return ChildProcess.Start(PathOf("out/application"), ClientOf(silos), PathOf(""));
    }

    /// <summary>Returns the settings of an Orleans client.</summary>
    public static string[] ClientOf(params IEnumerable<TestNode> silos) =>
    [
        .. silos.Select((silo, index) => $"--Bloom:Client:Gateways:{index}={silo.Ports.ClientAddress}"),
        "--Bloom:Client:ConnectTimeout=00:02:00",
    ];

    public void Dispose() => _folder.Delete(recursive: true);
}
