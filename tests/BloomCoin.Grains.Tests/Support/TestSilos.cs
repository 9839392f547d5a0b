using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Serialization.Configuration;
using Orleans.TestingHost;

namespace BloomCoin.Testing;

/// <summary>Starts silos inside the test process, which talk to each other in memory.</summary>
internal static class TestSilos
{
    /// <param name="count">The number of silos.</param>
    /// <param name="configure">Runs once for each silo.</param>
    /// <param name="hasClient">False saves a quarter of the start. Calls must then come from a silo, and are not serialized.</param>
    /// <param name="checksSerializers">Whether Orleans looks for a serializer for each parameter of each grain. One test is enough for that.</param>
    public static Task<InProcessTestCluster> Start(
        int count, Action<ISiloBuilder> configure, bool hasClient = true, bool checksSerializers = false) =>
        Prepare(count, configure, hasClient, checksSerializers).Start();

    /// <summary>Returns the builder of such silos, for a test that configures the client too.</summary>
    public static InProcessTestClusterBuilder Prepare(
        int count, Action<ISiloBuilder> configure, bool hasClient = true, bool checksSerializers = false)
    {
        var builder = new InProcessTestClusterBuilder((short)count) { Options = { ConfigureFileLogging = false, InitializeClientOnDeploy = hasClient } };
        builder.ConfigureHost(host => host.Services
            .AddSerializer()
            .ShareTypeNames()
            .Configure<TypeManifestOptions>(options => options.EnableConfigurationAnalysis = checksSerializers));
        builder.ConfigureSilo((_, silo) =>
        {
            configure(silo);

            // However busy the machine is, a silo is dead only when the test kills it.
            silo.Services.PostConfigure<ClusterMembershipOptions>(options => options.NumMissedProbesLimit = 1000);
        });
        return builder;
    }

    /// <summary>Lets a call time out only when it hangs, and not after Orleans' 30 s.</summary>
    public static InProcessTestClusterBuilder WithPatientCalls(this InProcessTestClusterBuilder builder) => builder.ConfigureHost(
        host => host.Services
            .Configure<SiloMessagingOptions>(MakePatient)
            .Configure<ClientMessagingOptions>(options => options.ResponseTimeout = Eventually.Limit));

    /// <summary>Lets a silo's calls time out only when they hang.</summary>
    /// <remarks>
    /// Orleans times its placements with the clock of the grains. On a fake clock, a delayed retry would never come, and a jump would end
    /// the placement.
    /// </remarks>
    public static void MakePatient(SiloMessagingOptions options)
    {
        options.ResponseTimeout = Eventually.Limit;
        options.PlacementRetryBaseDelay = TimeSpan.Zero;
        options.PlacementTimeout = TimeSpan.FromDays(1);   // the most that Orleans accepts
    }

    public static async Task<InProcessTestCluster> Start(this InProcessTestClusterBuilder builder)
    {
        var silos = new InProcessTestCluster(builder.Options, new MemoryPorts());
        await silos.DeployAsync();
        return silos;
    }

    /// <summary>Kills a silo without a shutdown, and declares it dead. When the task completes, the other silos know that.</summary>
    public static async Task Kill(this InProcessTestCluster silos, SiloAddress victim)
    {
        await silos.KillSiloAsync(silos.Silos.Single(silo => silo.SiloAddress.Equals(victim)));
        foreach (var survivor in silos.Silos.Where(silo => silo.IsActive))
        {
            var membership = survivor.ServiceProvider.GetRequiredService<IClusterMembershipService>();
            await Eventually.True($"{survivor.Name} knows that {victim} is dead", async () =>
            {
                await membership.TryKill(victim);
                return membership.CurrentSnapshot.GetSiloStatus(victim) == SiloStatus.Dead;
            });
        }
    }

    /// <summary>Numbers the ports. Orleans' own allocator reads all sockets of the machine for each silo.</summary>
    private sealed class MemoryPorts : ITestClusterPortAllocator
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
}
