using System.Net.Http.Json;
using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Grains.Health;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Peering;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>
/// Real nodes of a network with votes. Each pair is connected through a <see cref="Link"/>, and a <see cref="FinalityJudge"/> watches all.
/// Of several sealers, the first to start seals block 1. All other blocks come only with payments, so a test decides who seals what.
/// </summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
internal sealed class RelayedNetwork : IAsyncDisposable
{
    private const int Coins = 500;
    private const ulong Coin = 1_000_000, Fee = 1_000;

    private static readonly HttpClient Http = new() { Timeout = Eventually.Limit };

    private readonly Dictionary<(int From, int To), Link> _links = [];
    private readonly TestNode?[] _nodes;
    private readonly Transaction _genesis;
    private int _spent;
    private bool _haveFoundersMet;

    /// <param name="nodes">The number of nodes, each with a key of its own.</param>
    /// <param name="change">Changes the definition, in which all keys are sealers with the smallest quorum.</param>
    public RelayedNetwork(int nodes, Func<NetworkDefinition, NetworkDefinition>? change = null)
    {
        Files = new OwnNetwork(nodes, change: plain => (change ?? (same => same))(plain with
        {
            Quorum = NetworkDefinition.SmallestQuorum(nodes),
            IdleTime = NetworkDefinition.MaxIdleTime,
            Reward = 0,
            Allocations = [.. Enumerable.Repeat(new TransactionOutput(Coin, plain.Sealers[0]), Coins)],
        }));
        (_nodes, _genesis) = (new TestNode?[nodes], Files.Definition.CreateGenesisTransaction()!);
        Stores = [.. All.Select(_ => NodeStore.Sqlite())];
        foreach (var from in All)
        {
            foreach (var to in Enumerable.Range(0, from)) _links[(from, to)] = new Link(() => _nodes[to]?.Ports.Gateway);
        }

        Judge = new FinalityJudge(nodes, number => _nodes[number]);
    }

    public OwnNetwork Files { get; }

    public IReadOnlyList<NodeStore> Stores { get; }

    public FinalityJudge Judge { get; }

    public int[] All => [.. Enumerable.Range(0, _nodes.Length)];

    public IEnumerable<Link> Links => _links.Values;

    /// <summary>The setting of trusted addresses. With "Trusted=", nodes trust each other only for their keys.</summary>
    public string Trust { get; init; } = "Trusted=127.0.0.0/8";

    /// <summary>The sealers of block 1, if each of them needs the answers of all others at its first start.</summary>
    private int[] WaitingFounders => SealerList.At(Files.Definition, 1) is { MayLie: 0, Sealers.Count: > 1 } list
        ? Array.FindAll(All, node => list.Contains(Files.Keys[node].Address))
        : [];

    /// <summary>A node that runs. The network stops it in the end.</summary>
    public TestNode this[int number]
    {
        get => _nodes[number] ?? throw new InvalidOperationException($"node {number} does not run");
        set => _nodes[number] = value;
    }

    /// <summary>
    /// Returns the settings of a node: it trusts its peers, dials those before it through their links, and finds no other way.
    /// </summary>
    public NodeSettings SettingsOf(int number, NodeStore? store = null)
    {
        var sealer = Files.Sealer(number, store ?? Stores[number], roundsPerSecond: 400);
        var links = Enumerable.Range(0, number).Select(to => $"--Bloom:Gateway:Connect:{to}={_links[(number, to)].Address}");
        return sealer with
        {
            Trust = Trust,
            More = [.. sealer.More, "--Bloom:Gateway:AllowPrivateAddresses=false", .. links],
        };
    }

    /// <summary>Starts nodes inside the test process.</summary>
    public async Task Start(params int[] numbers)
    {
        foreach (var number in numbers) this[number] = await HostedNode.Start(SettingsOf(number));
    }

    /// <summary>Starts the first nodes of several sealers, and waits until each of them has block 1.</summary>
    /// <remarks>Where a key would wait for the absent sealers, a file of the first start saves the 18 s of <c>bloom resume</c>.</remarks>
    public async Task Begin(params int[] numbers)
    {
        var needsFiles = WaitingFounders.Except(numbers).Any();
        foreach (var number in numbers)
        {
            if (needsFiles && number != numbers[0]) Files.PermitFirstStart();
            await Start(number);
            if (needsFiles) await AwaitFirstBlock(number);
        }

        foreach (var number in numbers) await AwaitFirstBlock(number);
    }

    public Task AwaitFirstBlock(int node) => Eventually.True($"node {node} has block 1", async () => (await TipOf(node)).Height > 0);

    public bool IsRunning(int number) => _nodes[number] is not null;

    public async Task Stop(int number)
    {
        var node = this[number];
        _nodes[number] = null;
        await node.DisposeAsync();
    }

    /// <summary>Delays all messages from and to one node.</summary>
    public void MoveAway(int node, TimeSpan delay)
    {
        foreach (var (_, link) in _links.Where(one => one.Key.From == node || one.Key.To == node)) link.Delay = delay;
    }

    /// <summary>Leaves only the links within the groups up. A node that is in no group is alone.</summary>
    public void Divide(params int[][] groups)
    {
        foreach (var ((from, to), link) in _links) link.Set(Array.Exists(groups, group => group.Contains(from) && group.Contains(to)));
    }

    /// <summary>Returns two payments of the next coin, of which only one can be in the chain.</summary>
    public (Transaction X, Transaction Y) Rivals()
    {
        var coin = new OutPoint(_genesis.Id, (uint)Interlocked.Increment(ref _spent) - 1);
        return (To(Files.Keys[0]), To(Files.Keys[^1]));

        Transaction To(PrivateKey payee) => Files.Keys[0].Sign(Transaction.Create([new(coin, default)], [new(Coin - Fee, payee.Address)]));
    }

    /// <summary>Submits a payment, and returns whether the node has accepted it.</summary>
    public async Task<bool> Submit(int node, Transaction payment)
    {
        var route = new Uri($"http://{this[node].Ports.HttpEndpoint}/api/v1/transactions");
        using var answer = await Http.PostAsJsonAsync(route, new { hex = Convert.ToHexString(payment.Bytes.Span) });
        return answer.IsSuccessStatusCode;
    }

    /// <summary>Submits a payment that the node must accept, and returns its block when the node has one.</summary>
    public async Task<BlockPlaceFacts> Seal(int node, Transaction payment)
    {
        await Eventually.True($"node {node} accepts the payment", () => Submit(node, payment));
        return await AwaitBlock(node, payment);
    }

    public async Task<BlockPlaceFacts> AwaitBlock(int node, Transaction payment)
    {
        BlockPlaceFacts? block = null;
        await Eventually.True($"node {node} has the payment in a block", async () => (block = await BlockOf(node, payment)) is not null);
        return block!;
    }

    /// <summary>Returns the block in which a node has a payment; null if it has none.</summary>
    public async Task<BlockPlaceFacts?> BlockOf(int node, Transaction payment)
    {
        var block = (await FinalityJudge.Ask(this[node], $"transactions/{payment.Id}", ApiJson.Default.FoundTransactionFacts))?.Block;
        if (block?.Confirmations?.Final == true) Judge.Record(node, block.Height, block.Hash);
        return block;
    }

    public async Task<bool> IsFinal(int node, Transaction payment) => (await BlockOf(node, payment))?.Confirmations?.Final == true;

    /// <summary>Waits until each of the nodes calls one of the payments final.</summary>
    public async Task AwaitFinal(int[] nodes, params Transaction[] payments)
    {
        foreach (var node in nodes)
        {
            await Eventually.True($"a payment is final at node {node}", async () =>
                (await Task.WhenAll(payments.Select(payment => IsFinal(node, payment)))).Contains(true));
        }

        // A quorum can be quicker than the last founder, which would wait for a node that the test stops next.
        if (_haveFoundersMet || WaitingFounders.Except(nodes).Any()) return;
        _haveFoundersMet = true;
        foreach (var node in WaitingFounders)
        {
            await Eventually.Passes(async () =>
                Assert.DoesNotContain("sealer waits for", (await Bloom.RunWithLag(this[node], "tip")).Line, StringComparison.Ordinal));
        }
    }

    /// <summary>Makes a new payment final on some nodes, which must be connected.</summary>
    public async Task Pay(params int[] nodes)
    {
        var (payment, _) = Rivals();
        await Eventually.True($"node {nodes[0]} accepts the payment", () => Submit(nodes[0], payment));
        await AwaitFinal(nodes, payment);
    }

    /// <summary>Pays at node 0, with a block for each payment. Fails when the coins are used up.</summary>
    public async Task PayUntil(Func<Task<bool>> isDone)
    {
        while (!await isDone()) await Pay(0);
    }

    /// <inheritdoc cref="PayUntil(Func{Task{bool}})"/>
    public Task PayUntil(Func<bool> isDone) => PayUntil(() => Task.FromResult(isDone()));

    /// <summary>Returns a node's newest block.</summary>
    public async Task<BlockSummaryFacts> TipOf(int node)
    {
        BlockPage? page = null;
        await Eventually.True($"node {node} answers", async () =>
            (page = await FinalityJudge.Ask(this[node], "blocks?limit=1", ApiJson.Default.BlockPage)) is not null);
        return page!.Blocks[0];
    }

    /// <summary>Returns the node that has sealed the tip of all. It may not seal the next block.</summary>
    public async Task<int> LastSealer()
    {
        BlockSummaryFacts[] tips = [];
        await Eventually.True("all nodes have the same final tip", async () =>
            (tips = await Task.WhenAll(All.Select(TipOf))).All(tip => tip.Hash == tips[0].Hash && tip.Confirmations?.Final == true));
        return Array.Find(All, node => Files.Keys[node].Address.ToString() == tips[0].Sealer);
    }

    /// <summary>Waits until the status of a node has a reason that contains a text.</summary>
    public Task AwaitReason(int node, string text) => Eventually.True($"node {node} says \"{text}\"", async () =>
        (await FinalityJudge.Ask(this[node], "status", ApiJson.Default.StatusFacts))?.Health?.Reasons
            .Any(reason => reason.Contains(text, StringComparison.Ordinal)) == true);

    /// <summary>Gives a node a payment, and expects that its sealer holds the payment back for a reason that matches a pattern.</summary>
    /// <remarks>The node reports that blocks are missing only after more time than any start of a sealer takes.</remarks>
    public async Task AwaitWaitBeside(int node, Transaction payment, string pattern)
    {
        await Eventually.True($"node {node} accepts the payment", () => Submit(node, payment));
        await AwaitReason(node, "No block since");
        await Eventually.Passes(async () => Assert.Matches(pattern, (await Bloom.Run(this[node], "status")).Line));
        Assert.Null(await BlockOf(node, payment));
    }

    /// <summary>Returns the conditions that a node inside the test process knows.</summary>
    public IEnumerable<ConditionKind> ConditionsOf(int node) =>
        ((HostedNode)this[node]).Services.GetRequiredService<NodeConditions>().Active.Select(condition => condition.Kind);

    /// <summary>Returns whether the sealer of a node inside the test process must not seal.</summary>
    public async Task<bool> IsSealingHeld(int node) =>
        (await ((HostedNode)this[node]).Services.GetRequiredService<IGrainFactory>().GetGrain<IChainGrain>(0).GetEnd()).IsSealingHeld;

    /// <summary>Returns how many other nodes the database of a node inside the test process records.</summary>
    public async Task<int> CountKnownNodes(int node)
    {
        var stored = await ((HostedNode)this[node]).Services.GetRequiredService<IVoteStore>().ReadState();
        return JsonNode.Parse(stored.State ?? "{}")!["KnownNodes"]?.AsArray().Count ?? 0;
    }

    /// <summary>Mends all links. Finality must return, and every node must have everything that any node has called final.</summary>
    public async Task HealAndVerify()
    {
        Divide(All);
        await Pay(All);
        foreach (var node in All) await Judge.Verify(this[node]);
    }

    public async ValueTask DisposeAsync()
    {
        await Judge.DisposeAsync();
        foreach (var link in Links) await link.DisposeAsync();
        await Task.WhenAll(All.Where(node => _nodes[node] is not null).Select(Stop));
        foreach (var store in Stores) store.Dispose();
        Files.Dispose();
    }
}
