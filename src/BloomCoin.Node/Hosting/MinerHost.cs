using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Gateway;
using BloomCoin.Grains;
using BloomCoin.Keys;
using BloomCoin.Ledger.Sealing;
using BloomCoin.Node.Configuration;
using BloomCoin.Peering;
using BloomCoin.Phases.Kuramoto;

namespace BloomCoin.Node.Hosting;

/// <summary>
/// Keeps the cluster's miners running. Repeats the start order every two seconds, so that a miner is started again after its silo failed.
/// </summary>
internal sealed class MinerHost(
    IGrainFactory grains, MiningPlan plan, ChainParameters parameters, SiloConditions conditions, TimeProvider time, ILogger<MinerHost> log)
    : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The retry interval after a failed order. It is shorter, because the miner can start again as soon as its silo is declared dead.
    /// </summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (plan.Miners == 0) return;
        var key = plan.Settings.Key!.Address;
        if (!parameters.Definition!.MaySeal(key))
        {
            log.NoSealer(key, parameters.Name);
            conditions.Report(ConditionKind.SealingDisabled,
                $"The key {key} is no sealer of {parameters.Name}, so this node does not seal. Check Bloom:Mining:KeyFile against bloom "
                + "network show. If the key is to become a sealer, run bloom network propose --add at a sealer. If it is one already, "
                + "take the definition of another node (bloom network export)");
        }

        try
        {
            for (var redefined = parameters.Redefined; !parameters.Definition.MaySeal(key); redefined = parameters.Redefined)
                await redefined.WaitAsync(stoppingToken);
            conditions.Report(ConditionKind.SealingDisabled, null);
            while (true)
            {
                var started = await Task.WhenAll(Enumerable.Range(0, plan.Miners).Select(number => Start(MinerName.Of(number))));
                await Task.Delay(started.All(isStarted => isStarted) ? Interval : RetryInterval, time, stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            log.SupervisionStopped();
        }
    }

    private async Task<bool> Start(string miner)
    {
        try
        {
            await grains.GetGrain<IMinerGrain>(miner).Mine();
            return true;
        }
        catch (Exception exception)
        {
            // The miner may be on a silo with other settings, or of another version. That must not end this one.
            log.MinerStartFailed(exception, miner);
            return false;
        }
    }
}

/// <summary>The miners that this silo starts, and the settings of the miners that it hosts.</summary>
/// <param name="Miners">The number of miners in the cluster; 0 if this silo starts none.</param>
/// <param name="Settings">The sealer's key, the oscillators and their speed.</param>
internal sealed record MiningPlan(int Miners, MinerSettings Settings)
{
    /// <summary>Reads the configuration and the key.</summary>
    /// <exception cref="StartupException">The key file cannot be read.</exception>
    public static MiningPlan From(MiningOptions mining, GossipOptions gossip, SiloRoles roles, ChainParameters parameters)
    {
        var settings = new MinerSettings(null, KuramotoProfile.Standard, mining.RoundsPerSecond, gossip.IntervalOn(parameters));
        var isEnabled = mining.Enabled ?? (parameters == ChainParameters.Devnet || mining.KeyFile is not null);
        if (!isEnabled || parameters.Definition is null || !roles.HasFlag(SiloRoles.Compute)) return new MiningPlan(0, settings);
        var key = KeyFiles.ReadSealerKey(mining) ?? PrivateKey.OfDevnet();
        return new(mining.Miners, settings with { Key = key, Miners = mining.Miners });
    }

    /// <summary>Returns the plan of a sealer that begins a chain only with the network's <see cref="FirstStartFile"/>.</summary>
    /// <param name="node">Names the definition, beside which that file is.</param>
    /// <param name="genesis">The genesis hash.</param>
    public MiningPlan GuardFirstStart(NodeOptions node, Hash256 genesis)
    {
        var folder = Environment.GetEnvironmentVariable(FirstStartFile.FolderVariable);
        return this with { Settings = Settings with { ConsumeFirstStart = Consume } };

        bool Consume() => FirstStartFile.TryConsume(node.Network, folder, genesis, TimeProvider.System.GetUtcNow());
    }
}
