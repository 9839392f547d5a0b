namespace BloomCoin.Node.Tests.Chains;

/// <summary>Checks that the tests read the reference chain correctly.</summary>
public sealed class ReferenceChainTests
{
    [Fact]   // spec/chain 2.2
    public void Every_listed_hash_matches_its_block()
    {
        Assert.Equal(2500, ReferenceChain.TipHeight);
        Assert.Equal(9, ReferenceChain.Stated.Count);
        Assert.All(ReferenceChain.Stated, stated => Assert.Equal(stated.Value, ReferenceChain.Ids[stated.Key]));
    }
}
