using BloomCoin.Keys;

namespace BloomCoin.Chain.Tests.Keys;

public sealed class FirstStartFileTests : IDisposable
{
    private static readonly Hash256 Genesis = ChainParameters.Devnet.GenesisHash;

    private readonly string _folder = Directory.CreateTempSubdirectory("bloom-first-start-").FullName;

    public FirstStartFileTests() => FirstStartFile.Create(_folder, Genesis);

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void One_of_many_starts_of_its_network_gets_the_permission()
    {
        Assert.False(FirstStartFile.TryConsume(_folder, ChainParameters.Mainnet.GenesisHash, Now));
        Assert.Equal(1, ParallelEnumerable.Range(0, 16).Count(_ => FirstStartFile.TryConsume(_folder, Genesis, Now)));
        Assert.Empty(Directory.GetFiles(_folder));
    }

    [Fact]
    public void An_old_file_permits_nothing() => Assert.False(FirstStartFile.TryConsume(_folder, Genesis, Now + FirstStartFile.Lifetime));
}
