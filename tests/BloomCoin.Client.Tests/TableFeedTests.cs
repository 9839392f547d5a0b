using System.Text;
using System.Text.Json.Nodes;
using BloomCoin.Chain;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Testing;
using BloomCoin.Wallet;
using BloomCoin.Wallet.Reading;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Client.Tests;

/// <summary>The feed of all payments at a node that is stale, or newer than its client.</summary>
public sealed class TableFeedTests
{
    private static readonly NetworkDefinition Definition = NetworkDefinition.Devnet with
    {
        Name = "later",
        Quorum = 1,
        Reward = 0,
        Allocations = [new(500, NetworkDefinition.Devnet.Sealers[0])],
    };

    private readonly FakeNode _node = new([ChainParameters.Sealed(Definition).Genesis.Bytes.ToArray()]);

    [Fact]
    public async Task A_node_whose_chain_ends_before_the_position_ends_the_feed_only_when_it_would_have_noticed_a_silent_link()
    {
        var time = new FakeTimeProvider();
        var start = time.GetTimestamp();
        var first = OrleansTableFeed.Read(_node, new(5, DoubleSha256.Of("later"u8)), time, CancellationToken.None).FirstAsync().AsTask();
        await Eventually.True("the feed has ended", TimeSpan.FromMilliseconds(1), () =>
        {
            if (!first.IsCompleted) time.Advance(TimeSpan.FromSeconds(2));
            return Task.FromResult(first.IsCompleted);
        });

        Assert.False((await Assert.ThrowsAsync<ChainReorganisedException>(() => first)).IsProven);
        Assert.True(time.GetElapsedTime(start) >= MissingBlock.LongestDoubt);
    }

    [Fact]
    public async Task Later_fields_of_the_definition_hide_no_known_one_and_are_still_refused_in_a_file()
    {
        var file = JsonNode.Parse(Definition.ToJson())!;
        (file["later"], file["allocations"]![0]!["later"]) = (true, 1);
        file["changes"] = JsonNode.Parse("""[{ "height": 5, "later": {} }, { "height": 7, "later": [], "feeRate": 3 }]""");
        _node.Amendments = new(file.ToJsonString(), [], [], null, null);

        Assert.True(await _node.HasVotes());
        var known = (await _node.FindDefinition(CancellationToken.None))!;
        Assert.Equal((Definition.SignersFrom, 3ul), (known.SignersFrom, known.FeeRateAt(7)));
        Assert.Throws<FormatException>(() => NetworkDefinition.Parse(Encoding.UTF8.GetBytes(file.ToJsonString())));
    }

    [Fact]
    public void The_default_position_is_before_the_first_coins() =>
        Assert.Equal(("-1", "0", new TablePosition(-1, null)), ($"{default(TablePosition)}", $"{new TablePosition(0, null)}", default));
}
