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

    [Fact, NeedsLinux("symbolic links without a privilege")]
    public void A_link_to_the_folder_and_a_new_name_of_the_folder_keep_the_permission()
    {
        var inner = Directory.CreateDirectory(Path.Combine(_folder, "new")).FullName;
        FirstStartFile.Create(inner, Genesis);
        Directory.Move(inner, $"{inner}-moved");

        Assert.True(FirstStartFile.TryConsume(Directory.CreateSymbolicLink(inner, $"{inner}-moved").FullName, Genesis, Now));
    }

    [Fact]
    public void An_old_file_permits_nothing() => Assert.False(FirstStartFile.TryConsume(_folder, Genesis, Now + FirstStartFile.Lifetime));
}
