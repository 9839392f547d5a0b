using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Cli;
using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Terminal;
using BloomCoin.Client;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Processes;

/// <summary>Runs <c>bloom</c> as a process or inside the test process, or connects a client application.</summary>
internal static class Bloom
{
    /// <summary>What an only sealer says when it has the chains of all nodes that it knows, and has given others time to connect.</summary>
    public const string AllHaveAnswered = "No node that it knows is missing";

    private const string Program = "cli/bloom", MayBeOutdated = "so its answers may be out of date", MayBeWrong = "so these figures may be wrong";

    private static readonly string[] PassingWarnings = [MayBeOutdated, MayBeWrong, "so its answers are out of date", "; trying again"];

    public static ChildProcess Launch(TestNode node, params string[] arguments) =>
        ChildProcess.Start(Program, At(node.Ports.HttpEndpoint, arguments), environment: [(NodeApi.TokenVariable, NodeProcess.Token)]);

    /// <summary>Runs a command as a process. Returns the exit code and the output or error.</summary>
    public static async Task<(int Code, string Line)> RunProcess(TestNode node, params string[] arguments)
    {
        await using var bloom = Launch(node, arguments);
        return WithoutLag(await bloom.ExitAndLines());
    }

    /// <summary>Removes the warnings about a starting, syncing, busy or cut-off node, so that a test can parse the output.</summary>
    /// <remarks>The figures of such a node count as a success, because tests read balances of chains that they have stopped.</remarks>
    public static (int Code, string Line) WithoutLag((int Code, string Line) result) => (
        result.Line.Contains(MayBeWrong, StringComparison.Ordinal) ? ExitCode.Done : result.Code,
        string.Join('\n', result.Line.Split('\n').Where(line => !PassingWarnings.Any(line.Contains))));

    /// <summary>Runs a command inside the test process, and keeps what it says about a node that is not current.</summary>
    public static Task<(int Code, string Line)> RunWithLag(TestNode node, params string[] arguments) =>
        Run(node.Ports.HttpEndpoint, NodeProcess.Token, typed: null, arguments);

    /// <summary>Runs a command inside the test process, and returns whether it warns that the node may not be current.</summary>
    public static Task<bool> WarnsOfLag(TestNode node, params string[] arguments) => Warns(node, MayBeOutdated, arguments);

    /// <summary>Runs a command inside the test process, and returns whether it prints a warning.</summary>
    public static async Task<bool> Warns(TestNode node, string warning, params string[] arguments) =>
        (await Run(node.Ports.HttpEndpoint, NodeProcess.Token, typed: null, arguments)).Line.Contains(warning, StringComparison.Ordinal);

    /// <summary>Runs a command inside the test process, which is faster. For tests that do not depend on the process itself.</summary>
    public static Task<(int Code, string Line)> Run(TestNode node, params string[] arguments) => RunAt(node.Ports.HttpEndpoint, NodeProcess.Token, arguments);

    /// <summary>Runs a command inside the test process with the node at an address.</summary>
    public static async Task<(int Code, string Line)> RunAt(string address, string? token, params string[] arguments) =>
        WithoutLag(await Run(address, token, typed: null, arguments));

    /// <summary>Runs <c>bloom resume</c> at an only sealer, once its status says what can be lost, and has a text.</summary>
    public static async Task Resume(TestNode node, string once = "it is the only sealer")
    {
        await Eventually.Passes(async () => Assert.Contains(once, (await Run(node, "status")).Line, StringComparison.Ordinal));
        var (code, line) = await Run(node, "resume", "--yes");
        Assert.True(code == 0 && line.Contains("the sealer seals and votes again", StringComparison.Ordinal), line);
    }

    /// <summary>Expects a refusal of <c>bloom resume</c> for one silent node, and runs the command that the refusal names.</summary>
    public static async Task GiveUpSilentNode(TestNode node)
    {
        var (code, refusal) = await Run(node, "resume", "--yes");
        Assert.True(code == 1 && refusal.Contains("nothing has changed", StringComparison.Ordinal), refusal);
        Assert.Equal(0, (await Run(node, "lost", refusal.Split("run bloom lost ")[^1].Split(',')[0], "--yes")).Code);
    }

    /// <summary>Runs a command that needs no node inside the test process.</summary>
    public static Task<(int Code, string Line)> RunWithoutNode(params string[] arguments) =>
        Run(address: null, token: null, typed: null, arguments);

    /// <summary>Runs a command inside the test process for a person who types an answer.</summary>
    public static async Task<(int Code, string Line)> RunAndType(TestNode node, string typed, params string[] arguments) =>
        WithoutLag(await Run(node.Ports.HttpEndpoint, NodeProcess.Token, typed, arguments));

    /// <summary>Runs a command inside the test process for a person who types an answer, without a token.</summary>
    public static async Task<(int Code, string Line)> RunAndType(string address, string typed, params string[] arguments) =>
        WithoutLag(await Run(address, token: null, typed, arguments));

    private static async Task<(int Code, string Line)> Run(string? address, string? token, string? typed, string[] arguments)
    {
        using StringWriter results = new(), failures = new();
        var (output, error) = (TextWriter.Synchronized(results), TextWriter.Synchronized(failures));
        var context = new CommandContext(new LineView(output, TimeProvider.System), output, error) { Variable = name => name == NodeApi.TokenVariable ? token : null };
        if (typed is not null) context = context with { Input = new StringReader(typed), ReadHidden = () => typed };
        var code = await new BloomApp(context).Run(At(address, arguments)).WaitAsync(Eventually.Limit);
        return (code, $"{results}{failures}".TrimEnd('\n'));
    }

    private static string[] At(string? address, string[] arguments) =>
        address is null ? WithLetters(arguments) : ["--node", address, .. WithLetters(arguments)];

    /// <summary>Gives the payee of a command its check letters, as its owner would hand it out.</summary>
    private static string[] WithLetters(string[] arguments) =>
        arguments is ["pay", var payer, var payee, .. var rest] && Hash256.TryParse(payee, out var to) && payee == $"{to}"
            ? ["pay", payer, AddressText.Format(to), .. rest]
            : arguments;

    /// <summary>Connects a client application with all rights to one or several silos of a node.</summary>
    public static Task<ConnectedClient> Connect(params TestNode[] silos) => ConnectedClient.With(
        ("Bloom:Client:Gateways", string.Join(',', silos.Select(silo => silo.Ports.ClientAddress))),
        ("Bloom:Client:Token", NodeSettings.ClientToken));

    /// <summary>Gives the blocks of a .blocks file to a node through a client application.</summary>
    public static async Task Import(IBloomClient client, byte[] file)
    {
        var batch = new BlockBatchBuilder();
        ReadOnlyMemory<byte> rest = file;
        Assert.True(BlockBatch.TryTake(ref rest, out _));   // the node has the genesis block
        while (BlockBatch.TryTake(ref rest, out var block))
        {
            batch.Add(block.Span);
            if (batch.Count == 500 || rest.IsEmpty) Assert.Null((await client.Chain.Append(batch.Build())).Refusal);
        }
    }

    /// <summary>Waits until a block is the node's tip.</summary>
    public static async Task ReachTip(TestNode node, Hash256 tip)
    {
        await using var connection = await Connect(node);
        await Eventually.True($"the tip is {tip}", async () =>
            (await connection.Node.Chain.GetTip(CancellationToken.None)).Hash == tip);
    }
}
