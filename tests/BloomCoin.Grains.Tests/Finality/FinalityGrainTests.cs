using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Chain.Finality;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Keys;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;

namespace BloomCoin.Grains.Tests.Finality;

/// <summary>Votes with the real grains, on a network whose only sealer is this node.</summary>
public sealed class FinalityGrainTests
{
    [Fact]
    public async Task A_payment_takes_one_block_whose_commits_reach_gateways_readers_of_events_and_clients()
    {
        var network = Owner.NetworkOf(new Owner("miner")).Definition! with { IdleTime = 600 };
        network = network with { Changes = [new SealerChange(21, network.Sealers) { Quorum = 1 }] };
        await using var cluster = await ChainCluster.StartFunded(network: ChainParameters.Sealed(network));

        // The store has got the key's blocks from outside.
        await cluster.PassTime(async () => Assert.True(await cluster.Grains.GetGrain<IFinalityGrain>(0).Resume()), TimeSpan.FromSeconds(1));
        var events = cluster.Grains.GetGrain<IEventLogGrain>(IEventLogGrain.Key);
        var position = (await events.Read(null, 1)).End;

        await cluster.Submit(cluster.Pay(1, fee: 1000));
        await cluster.RunMiners([cluster.Grains.GetGrain<IMinerGrain>(MinerName.Of(0))], async () =>
        {
            Assert.Contains((await events.Read(position, 100)).Events, what => what is TipMoved { FinalHeight: 21, Added: 0, Height: 21 });
            Assert.Contains(cluster.Peers.Votes, news => news.Final is not null);
        });

        var view = await cluster.Grains.GetGrain<IFinalityGrain>(0).GetView();
        var commits = (await cluster.Grains.GetGrain<ILedgerGrain>(0).FindCommits(1))!;
        Assert.Equal((21, 21, true), (view.Scope.FinalHeight, view.Scope.TipHeight, view.IsTipFinal));
        Assert.True(view.Scope.FinalList!.IsCommittedBy(commits));
        Assert.Equal(commits.ToArray(), Assert.Single(view.Greeting).ToArray());
        await Eventually.Passes(() => Assert.Equal(
            [VoteKind.Prepare, VoteKind.Commit], cluster.Peers.Votes.SelectMany(news => news.Votes).Select(votes => votes.Ballot.Kind)));
    }

    [Fact]
    public async Task Votes_and_approvals_count_only_with_valid_signatures_even_from_a_silo()
    {
        using var key = PrivateKey.Generate();
        var definition = Owner.NetworkOf(new Owner("miner")).Definition!;
        definition = definition with { Changes = [new SealerChange(21, [key.Address]) { Quorum = 1 }] };
        var network = ChainParameters.Sealed(definition);
        await using var cluster = await ChainCluster.StartFunded(network: network);
        var (finality, amendments) = (cluster.Grains.GetGrain<IFinalityGrain>(0), cluster.Grains.GetGrain<IAmendmentGrain>(0));
        var ballot = new Ballot(VoteKind.Commit, 21, key.Address, AmendmentRules.FindList(definition)!.Hash);
        var end = (uint)cluster.Time.GetUtcNow().AddHours(1).ToUnixTimeSeconds();
        var amendment = new Amendment(network.GenesisHash, ballot.List, end, new NetworkChange { FeeRate = 2 });
        var (vote, approval) = (key.Vote(ballot, network.GenesisHash), key.Approve(amendment));

        Assert.False(await finality.AddVotes(new VoteSet(ballot, approval), source: null));
        await amendments.AddApprovals(new Proposal(amendment, vote), source: null);
        Assert.Empty((await amendments.GetAmendments()).Open);

        await amendments.AddApprovals(new Proposal(amendment, approval), source: null);
        Assert.Single((await amendments.GetAmendments()).Open);
        Assert.True(await finality.AddVotes(new VoteSet(ballot, vote), source: null));
    }
}
