using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Grains.Health;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering;
using Microsoft.Extensions.DependencyInjection;
using static BloomCoin.Node.Tests.Released.Recording;

namespace BloomCoin.Node.Tests.Released;

/// <summary>The sealers of a recording after an upgrade in place, and what their users do next.</summary>
internal sealed class ResumedNetwork(Recording recording, List<HostedNode> sealers)
{
    public HostedNode Node => sealers[1];

    /// <summary>Starts the sealers. Asserts that they wait only if they did before, and that they have kept their node IDs.</summary>
    public static async Task<ResumedNetwork> Start(Recording recording)
    {
        var (notes, sealers) = (recording.Notes, new List<HostedNode>());
        foreach (var (number, source) in notes.Sealers)
        {
            var sealer = await recording.StartSealer(number, await recording.LoadInPlace(source), sealers.FirstOrDefault());
            sealers.Add(sealer);
            if (!notes.Waits) Assert.False(await EndWait(sealer), $"sealer {number} waits, although its store has not moved");
            else if (number == 1) await AwaitWait(sealer);   // it cannot end before the other sealer runs
            if (number == 1 && notes.Ids is not null) await AwaitKnown(sealer, notes.Ids[2], isConnected: false);
        }

        foreach (var (number, id) in notes.Ids ?? []) await AwaitKnown(sealers[2 - number], id, isConnected: true);
        return new(recording, sealers);
    }

    public static Task AwaitWait(HostedNode sealer) => Eventually.True("the sealer waits", () =>
        sealer.Services.GetRequiredService<NodeConditions>().Active.Any(one => one.Kind == ConditionKind.SealerWaits));

    /// <summary>Waits until the payments that were pending are final on all nodes.</summary>
    public async Task AwaitPending()
    {
        foreach (var pending in recording.Notes.Answers[Data]["mempool"]!["transactions"]!.AsArray())
        {
            await AwaitAnswers(new()
            {
                [$"transactions/{pending!["txid"]}"] = JsonNode.Parse("""{"block":{"confirmations":{"final":true}}}"""),
            });
        }
    }

    /// <summary>Runs the recorded commands with the recorded keys, journals and drafts, and checks what they have paid.</summary>
    public async Task RunCommands()
    {
        foreach (var (words, expected, password) in recording.Notes.Commands)
        {
            string[] arguments = [.. words.Select(word => File.Exists(recording.PathOf(word)) ? recording.PathOf(word) : word)];
            if (words.Contains("--rest")) arguments = [.. arguments, "--unchecked"];   // a new payment, and the table has lower case
            var (code, lines) = await (password is null
                ? Bloom.Run(Node, arguments)
                : Bloom.RunAndType(Node, (await File.ReadAllLinesAsync(recording.PathOf(password)))[0], arguments));
            Assert.True(code == expected, $"bloom {string.Join(' ', words)} ends with {code} instead of {expected}: {lines}");
        }

        await AwaitAnswers(recording.Notes.Afterwards);
    }

    /// <summary>Approves a proposal of the first sealer at the second one, and waits until all nodes have adopted it.</summary>
    public async Task Adopt(string id)
    {
        await Eventually.Passes(() => Ask(Node, $"proposals/{id}"));
        await Succeed(Node, "network", "approve", id);
        foreach (var node in sealers) await Eventually.Passes(async () => Assert.NotNull((await Ask(node, $"proposals/{id}"))["height"]));
    }

    /// <summary>Lets a network that does not remember ids adopt the rule of signers, as docs/upgrading.md says.</summary>
    public async Task RememberIds()
    {
        if ((await Ask(Node, "network"))["claims_from"] is not null) return;
        if (NetworkDefinition.Parse(await File.ReadAllBytesAsync(recording.Definition)).HasVotes)
        {
            await Succeed(sealers[0], "network", "propose", "--signers");
            await Adopt((string)Assert.Single((await Ask(sealers[0], "proposals"))["proposals"]!.AsArray())!["id"]!);
        }
        else
        {
            await Succeed(Node, "network", "change", recording.Definition, "--signers", "--after=10s");
        }

        var funds = $"addresses/{ReleasedNetwork.Payee}/available?names={Mark.ToText(1)}";
        await Eventually.Passes(async () => Assert.Null((await Ask(Node, funds))["must_wait"]));
    }

    public Task PayAnew() => Succeed(Node, "pay", recording.PathOf(recording.Notes.Payer), ReleasedNetwork.Payee, "1", "--id", "new");

    /// <summary>Ends the wait of a sealer, and returns whether there was one.</summary>
    private static async Task<bool> EndWait(TestNode sealer) => (bool)(await Ask(sealer, "resume", HttpMethod.Post))["resumed"]!;

    private static Task AwaitKnown(TestNode node, string id, bool isConnected) => Eventually.Passes(async () => Assert.Contains(
        (await Ask(node, "nodes"))["nodes"]!.AsArray(), known => (string?)known!["id"] == id && (bool)known["connected"]! == isConnected));

    private static async Task Succeed(TestNode node, params string[] arguments)
    {
        var (code, lines) = await Bloom.Run(node, arguments);
        Assert.True(code == 0, $"bloom {string.Join(' ', arguments)} ends with {code}: {lines}");
    }

    private Task AwaitAnswers(JsonObject answers) => Eventually.Passes(async () =>
    {
        foreach (var node in sealers) await AssertAnswers(node, answers);
    });
}
