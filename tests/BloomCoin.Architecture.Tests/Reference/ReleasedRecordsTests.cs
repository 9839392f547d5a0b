using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Client;
using BloomCoin.Testing;
using BloomCoin.Web.Tests;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace BloomCoin.Architecture.Tests.Reference;

/// <summary>A released record keeps its equality, text and JSON, also when a newer node sends more with it.</summary>
public sealed class ReleasedRecordsTests
{
    private static readonly PeerView Peer = new("203.0.113.5:8333", false, "/test/", 1, 1, 0, null, null, 0, 0, TimeSpan.Zero, "one", 1);
    private static readonly PhaseRound Round = new(MergedPhases.None(1), 0, [new("miner:0", 0, 0, 1, TimeSpan.Zero)]) { Silo = "two" };
    private static readonly PeerView NewPeer = Peer with { Rank = "sealer" };
    private static readonly PhaseRound NewRound = Round with { Blob = new byte[PhaseContribution.Size] };

    [Fact]
    public void No_released_record_has_a_new_public_property() => Rule.Check(
        "A released record keeps its equality, text and JSON.", "Use Uncompared in a grain's record, and AddedFields in an HTTP answer.",
        from file in Repository.Root.GetDirectories("src").Single().GetDirectories().SelectMany(one => one.GetFiles("*.Shipped.txt"))
        let released = File.ReadAllText(file.FullName)
        from line in File.ReadLines(Path.Combine(file.DirectoryName!, "PublicAPI.Unshipped.txt"))
        where line.Contains(".get -> ", StringComparison.Ordinal)
        let property = line.Split(".get -> ")[0]
        where released.Contains($"override {property[..property.LastIndexOf('.')]}.GetHashCode()", StringComparison.Ordinal)
        select property);

    [Fact]
    public void A_silo_sends_ranks_and_phases_which_change_no_record()
    {
        using var services = new ServiceCollection().AddSerializer(all => all.AddAssembly(typeof(PeerView).Assembly))
            .BuildServiceProvider();
        var serializer = services.GetRequiredService<Serializer>();
        var peer = serializer.Deserialize<PeerView>(serializer.SerializeToArray(NewPeer))!;
        var round = serializer.Deserialize<PhaseRound>(serializer.SerializeToArray(NewRound))!;

        Assert.Equal(("sealer", 63), (peer.GetRank(), round.PhasesOf(round.Contributors[0]).Length));
        AssertAlike(Peer, peer);
        AssertAlike(new PhaseRound(round.Merged, round.MeanPhase, round.Contributors) { Silo = round.Silo }, round);
    }

    [Fact]
    public async Task An_answer_has_further_described_fields_which_change_no_record()
    {
        var node = SilentNode.Make();
        (node.Peers, node.Phases) = (new NewNode(), new NewNode());
        using var server = await NodeServer.Start(node.Client, token: new string('t', 48));
        using var http = new HttpClient { BaseAddress = new Uri(server.Address) };
        var (peer, merge) = ((await Get("/api/v1/peers"))["peers"]![0]!, await Get("/api/v1/phases?details=true"));
        var (contribution, schemas) = (merge["contributions"]![0]!, (await Get("/openapi/v1.json"))["components"]!["schemas"]!);

        Assert.Equal(("sealer", "two", 63), ($"{peer["rank"]}", $"{merge["silo"]}", contribution["phases"]!.AsArray().Count));
        Assert.False((await Get("/api/v1/phases")).AsObject().ContainsKey("silo"));
        AssertAdded<PeerFacts>(peer, "rank", facts => facts);
        AssertAdded<ContributionFacts>(contribution, "phases", facts => facts);
        AssertAdded<PhasesFacts>(merge, "silo", facts => facts with { Contributions = [], Phases = [] });   // lists compare by reference

        async Task<JsonNode> Get(string path) =>
            JsonNode.Parse(await http.GetStringAsync(new Uri(path, UriKind.Relative), TestContext.Current.CancellationToken))!;

        void AssertAdded<T>(JsonNode answer, string field, Func<T, object> comparable)
        {
            Assert.NotNull(schemas[typeof(T).Name]!["properties"]![field]);
            var released = answer.DeepClone().AsObject();
            released.Remove(field);
            AssertAlike(comparable(released.Deserialize<T>()!), comparable(answer.Deserialize<T>()!));
        }
    }

    private static void AssertAlike(object released, object received)
    {
        Assert.True(released.Equals(received), $"{received} differs from the released value");
        Assert.Equal(released.GetHashCode(), received.GetHashCode());
        Assert.Equal(released.ToString(), received.ToString());
        Assert.Equal(JsonSerializer.Serialize(released), JsonSerializer.Serialize(received));
    }

    private sealed class NewNode : IPeersClient, IPhasesClient
    {
        public Task<PeerList> List(PeerOrder order, bool descending, int count, CancellationToken cancellation = default) =>
            Task.FromResult(new PeerList([NewPeer], 1, 0));

        public Task<PhaseRound?> GetRound(int? height = null, CancellationToken cancellation = default) =>
            Task.FromResult<PhaseRound?>(NewRound);

        public Task<MergedPhases?> GetMerged(CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<PeerState?> GetState(IPEndPoint peer, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<string> Connect(string host, int port, CancellationToken cancellation = default) => throw new NotSupportedException();

        public Task<int> Disconnect(string address, CancellationToken cancellation = default) => throw new NotSupportedException();
    }
}
