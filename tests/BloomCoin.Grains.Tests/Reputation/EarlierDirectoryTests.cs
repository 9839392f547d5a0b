using BloomCoin.Abstractions;
using BloomCoin.Grains.Tests.Support;

namespace BloomCoin.Grains.Tests.Reputation;

/// <summary>During an upgrade, the directory of gateways can be on a silo of an earlier build, which does not know whom they trust.</summary>
public sealed class EarlierDirectoryTests
{
    private volatile bool _isEarlier = true;

    [Fact]
    public async Task An_address_is_banned_for_its_next_fault_after_the_directory_has_moved_to_a_new_silo()
    {
        await using var cluster = await ChainCluster.Start(onCall: call =>
        {
            if (_isEarlier && call.InterfaceMethod.Name == nameof(IGatewayDirectoryGrain.Trusts)) throw new TypeLoadException();
        });
        var address = cluster.Grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf("203.0.113.7"));
        await address.Note(PeerEvent.InvalidBlock, 2);
        await Reach(reputation => reputation is { Ban: null, Score: >= 0.1 and < 0.2 });

        _isEarlier = false;
        await address.Note(PeerEvent.InvalidBlock, 1);
        await Reach(reputation => reputation.Ban is not null);

        Task Reach(Func<AddressReputation, bool> isReached) =>
            ChainCluster.Await(async () => isReached(await address.GetReputation()), async () => $"{await address.GetReputation()}");
    }
}
