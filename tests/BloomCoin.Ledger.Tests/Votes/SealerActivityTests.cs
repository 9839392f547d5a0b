using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Keys;
using BloomCoin.Ledger.Votes;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Ledger.Tests.Votes;

/// <summary>The figures of three sealers, of which two are a quorum.</summary>
public sealed class SealerActivityTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly Hash256[] _keys = [.. Enumerable.Range(0, 3).Select(_ => NewAddress()).Order()];
    private readonly SealerActivity _activity;

    public SealerActivityTests() =>
        _activity = new(ChainParameters.Sealed(new NetworkDefinition("shop", 1_700_000_000, 2, _keys, [], []) { Quorum = 2 }), _time);

    [Fact]
    public void A_delay_lasts_from_the_block_to_the_first_vote_and_an_early_vote_has_none()
    {
        Finalise(height: 1, early: 0, late: 1, milliseconds: 300);

        Assert.Equal(600, _activity.TimeUntilFinal?.TotalMilliseconds);
        Assert.Equal([0, 300, null], _activity.ListSealers().Select(sealer => sealer.VoteDelay?.TotalMilliseconds));
        Assert.Equal([0, 0, 1], _activity.ListSealers().Select(sealer => sealer.Missed));
        Assert.Equal([1, null, null], _activity.ListSealers().Select(sealer => sealer.LastHeight));
    }

    [Fact]
    public void Only_the_last_blocks_count()
    {
        for (var height = 1; height <= 50; height++) Finalise(height, early: 0, late: 1, milliseconds: 10);
        for (var height = 51; height <= 65; height++) Finalise(height, early: 2, late: 1, milliseconds: 900);

        Assert.Equal(1800, _activity.TimeUntilFinal?.TotalMilliseconds);
        Assert.Equal([0.75, 0, 0.25], _activity.ListSealers().Select(sealer => sealer.Missed));
        Assert.Equal([50, null, 65], _activity.ListSealers().Select(sealer => sealer.LastHeight));
    }

    private static Hash256 NewAddress()
    {
        using var key = PrivateKey.Generate();
        return key.Address;
    }

    /// <summary>Lets a vote, its block, another vote and both commits arrive, with the same pause between them.</summary>
    private void Finalise(int height, int early, int late, int milliseconds)
    {
        var (block, pause) = (DoubleSha256.Of(BitConverter.GetBytes(height)), TimeSpan.FromMilliseconds(milliseconds));
        _activity.NoteVotes(Votes(VoteKind.Prepare, early));
        _time.Advance(pause);
        _activity.NoteBlock(height, block, _keys[early], timestamp: 0);
        _time.Advance(pause);
        _activity.NoteVotes(Votes(VoteKind.Prepare, late));
        _time.Advance(pause);
        _activity.NoteFinal(Votes(VoteKind.Commit, early, late));

        VoteSet Votes(VoteKind kind, params int[] sealers) => new(
            new Ballot(kind, height, block, default), [.. sealers.Select(one => new Vote(_keys[one], new byte[Vote.SignatureLength]))]);
    }
}
