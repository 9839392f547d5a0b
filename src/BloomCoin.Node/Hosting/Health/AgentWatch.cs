using System.Diagnostics.Metrics;
using BloomCoin.Grains.Peers;
using BloomCoin.Keys;
using BloomCoin.Peering;

namespace BloomCoin.Node.Hosting;

/// <summary>Probes the idle agents that hold this silo's keys, and reports a condition while an agent does not sign.</summary>
/// <remarks>
/// Only a probe ends an outage. The chain takes a step every second, so the sealer then votes without waiting for a block.
/// </remarks>
internal sealed class AgentWatch : BackgroundService
{
    /// <summary>The socket of deploy/package/bloomcoin-agent.service.</summary>
    private const string PackagedSocket = "/run/bloomcoin/agent.sock";

    private readonly KeyAgent[] _agents;
    private readonly SiloConditions _conditions;
    private readonly TimeProvider _time;

    public AgentWatch(NodeKey keys, SiloConditions conditions, IMeterFactory meters, TimeProvider time)
    {
        (_conditions, _time) = (conditions, time);
        _agents = [.. new[] { keys.Sealer?.Agent, keys.Key?.Agent }.OfType<KeyAgent>()];
        meters.CreateBloomMeter().CreateObservableGauge("bloom.signer.duration", ReadSeconds, "s",
            "Time that the agent of the silo's key took for the last signature; 0 without a key agent.");
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (_agents.Length == 0) return;
        ThreadPoolWidth.StayWide();   // each signature would block the only worker
        using var timer = new PeriodicTimer(KeyAgent.ProbePeriod, _time);

        // Each check has a thread of its own, because a silent agent would occupy a thread of the pool all the time.
        do await Task.Factory.StartNew(Check, stoppingToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private double ReadSeconds() => _agents.Max(agent => agent.Ssh?.Duration.TotalSeconds) ?? 0;

    private void Check()
    {
        string? text = null;
        foreach (var agent in Array.FindAll(_agents, agent => agent.NeedsProbe))
        {
            // A failure since the last probe counts too. Otherwise nobody would learn of an agent that signs only the probes.
            var earlier = agent.Fault;
            if ((agent.Probe() ?? earlier) is { } fault) text ??= $"the node cannot sign: {fault}. {Advise(agent.Ssh!.Path, fault)}";
        }

        _conditions.Report(ConditionKind.SignerUnavailable, text);
    }

    /// <summary>Returns commands for a shell. A new agent helps in every case, whereas a running agent opens a device only once.</summary>
    private static string Advise(string socket, string fault)
    {
        var add = $"SSH_AUTH_SOCK='{socket}' ssh-add";
        var first = fault.EndsWith(SshAgent.LockedOrEmpty, StringComparison.Ordinal)
            ? $"Unlock the agent with `{add} -X`, or"
            : "Check the device, and";
        var restart = socket == PackagedSocket
            ? "restart the agent as root: `systemctl restart bloomcoin-agent"
            : $"replace the agent: end the old one, and run as the node's user `rm -f '{socket}' && ssh-agent -a '{socket}'";
        return $"{first} {restart} && {add} -s MODULE`, where MODULE is the device's library; the node needs no restart";
    }
}
