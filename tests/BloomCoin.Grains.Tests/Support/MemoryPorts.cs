using Orleans.TestingHost;

namespace BloomCoin.Testing;

/// <summary>Numbers the ports of silos that talk to each other in memory. Orleans' own allocator reads all sockets of the machine for each silo.</summary>
internal sealed class MemoryPorts : ITestClusterPortAllocator
{
    private static int _used;

    public (int, int) AllocateConsecutivePortPairs(int numPorts)
    {
        var first = 1024 + Interlocked.Add(ref _used, 2 * numPorts);
        return (first, first + numPorts);
    }

    public void Dispose()
    {
    }
}
