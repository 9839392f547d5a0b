using BloomCoin.Chain;
using BloomCoin.Chain.Finality;
using BloomCoin.Ledger.Votes;

namespace BloomCoin.Ledger.Tests.Votes;

public sealed class TurnoutTests
{
    private static readonly Hash256 A = DoubleSha256.Of("a"u8), B = DoubleSha256.Of("b"u8), C = DoubleSha256.Of("c"u8);

    private readonly Turnout _turnout = new();
    private int _height;

    [Fact]
    public void A_sealer_that_returns_to_the_list_is_silent_only_after_two_further_rounds_of_turns()
    {
        var (three, two) = (new SealerList(2, [A, B, C]), new SealerList(2, [A, B]));
        Assert.Empty(FindSilentAfter(blocks: 1, three, A, B, C));
        Assert.Empty(FindSilentAfter(blocks: 10, two, A, B));

        Assert.Empty(FindSilentAfter(blocks: 1, three, A, B));
        Assert.Empty(FindSilentAfter(blocks: 5, three, A, B));
        Assert.Equal([C], FindSilentAfter(blocks: 1, three, A, B));
    }

    private IReadOnlyList<Hash256> FindSilentAfter(int blocks, SealerList list, params Hash256[] voters)
    {
        var votes = Array.ConvertAll(voters, key => new Vote(key, new byte[64]));
        for (var block = 0; block < blocks; block++)
        {
            var ballot = new Ballot(VoteKind.Prepare, ++_height, default, list.Hash);
            _turnout.Add(new VoteSet(ballot, votes));
            _turnout.CountFinal(new VoteSet(ballot with { Kind = VoteKind.Commit }, votes));
        }

        return _turnout.FindSilent(list);
    }
}
