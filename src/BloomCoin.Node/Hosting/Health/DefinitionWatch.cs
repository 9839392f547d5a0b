using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Rules;
using BloomCoin.Ledger.Storage;
using BloomCoin.Ledger.Votes;
using BloomCoin.Peering;

namespace BloomCoin.Node.Hosting;

/// <summary>Reads the definition file of the network every few seconds, so that new sealers and seeds need no restart (spec/networks 1.5).</summary>
/// <remarks>It compares contents, because Kubernetes replaces a file by exchanging a link to its folder.</remarks>
internal sealed class DefinitionWatch(
    string path, ChainParameters parameters, IChainStore store, IVoteStore votes, IGrainFactory grains, SiloConditions conditions,
    TimeProvider time, ILogger<DefinitionWatch> log)
    : BackgroundService
{
    /// <summary>The time between two readings.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>The number of bans that one call reads.</summary>
    private const int Page = 1000;

    private string? _fault;

    /// <summary>Why the definition in the file is not followed, although it is valid.</summary>
    private string? _refusal;

    /// <summary>The last definition that allowed the stored blocks.</summary>
    private NetworkDefinition? _fitting;

    /// <summary>What amendments override in the file, and the definition for which that was found.</summary>
    private (NetworkDefinition? Definition, string? Fields) _overridden;

    /// <summary>The number of proofs when the node started, or when the bans were last lifted for one.</summary>
    private int _proofs = parameters.Proofs.Count;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        parameters.File = path;
        using var timer = new PeriodicTimer(Interval, time);
        do
        {
            try
            {
                await FollowFile(stoppingToken);
                await FollowAmendments(stoppingToken);
                await CheckSealers(parameters.Definition!, stoppingToken);
            }
            catch (Exception exception) when (!stoppingToken.IsCancellationRequested)
            {
                log.DefinitionNotCompared(exception);
            }

            conditions.Report(ConditionKind.DefinitionRefused, Describe());
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private async Task FollowFile(CancellationToken cancellation)
    {
        if (Read() is not { } definition || parameters.FileDefinition is not { } before) return;
        var isNew = definition.ToJson() != before.ToJson();
        var refusal = isNew ? await DefinitionCheck.FindFault(votes, definition, parameters, cancellation) : null;
        if (refusal is not null && refusal != _refusal) log.DefinitionRefused(path, refusal);
        _refusal = refusal;
        if (!isNew || refusal is not null) return;
        parameters.Redefine(definition);
        log.DefinitionChanged(path, Compare(before, definition));
        await CheckReward(before, definition, cancellation);
        await LiftBans();
    }

    private async Task FollowAmendments(CancellationToken cancellation)
    {
        var (definition, proofs) = (parameters.Definition, parameters.Proofs.Count);
        if (!ReferenceEquals(definition, _overridden.Definition))
            _overridden = (definition, await DefinitionCheck.FindOverridden(votes, parameters, cancellation));
        if (proofs != _proofs) await LiftBans();
        _proofs = proofs;
    }

    /// <summary>Says why the node does not follow its file, or a part of it; null if it does.</summary>
    private string? Describe()
    {
        if (_fault is not null) return $"The node keeps its earlier definition, and could not start with {path}: {_fault}";
        if (_refusal is not null)
        {
            return $"The node keeps its earlier definition and refuses {path}, because {_refusal}. Put the earlier file back, "
                + "and propose changes with bloom network propose";
        }

        return _overridden.Fields is not { } fields ? null
            : $"An amendment overrides a part of {path}, which has no effect: {fields}. Replace the file by the output of "
                + "bloom network export, and propose changes with bloom network propose";
    }

    /// <summary>Returns the definition in the file; null while there is none of this network, which is logged once.</summary>
    private NetworkDefinition? Read()
    {
        if (new FileInfo(path) is not { Exists: true, Length: > 0 }) return null;   // it is being replaced, or was a pipe
        var (read, fault) = NetworkName.Read(path);
        if (read is not null && read.GenesisHash != parameters.GenesisHash)
            fault = $"it defines another network, with the genesis hash {read.GenesisHash} instead of {parameters.GenesisHash}";
        if (fault is not null && fault != _fault) log.DefinitionRefused(path, fault);
        _fault = fault;
        return fault is null ? read?.Definition : null;
    }

    /// <summary>Returns the fields that differ, with their new values.</summary>
    private static string Compare(NetworkDefinition before, NetworkDefinition after)
    {
        using JsonDocument old = JsonDocument.Parse(before.ToJson()), changed = JsonDocument.Parse(after.ToJson());
        var names = old.RootElement.EnumerateObject().Concat(changed.RootElement.EnumerateObject()).Select(field => field.Name).Distinct(StringComparer.Ordinal);
        return string.Join(", ", names.Select(name => (Name: name, Old: ValueOf(old, name), New: ValueOf(changed, name)))
            .Where(field => field.Old != field.New).Select(field => $"{field.Name} = {field.New}"));

        static string ValueOf(JsonDocument definition, string name) =>
            definition.RootElement.TryGetProperty(name, out var value) ? JsonSerializer.Serialize(value) : "none";
    }

    /// <summary>Warns if stored blocks have a higher reward than the new definition allows.</summary>
    private async Task CheckReward(NetworkDefinition before, NetworkDefinition after, CancellationToken cancellation)
    {
        var tip = (await store.ReadTip(cancellation))!.Height;
        var cut = before.Changes.Concat(after.Changes).Select(change => change.Height).Where(height => height <= tip).Order().Cast<int?>()
            .FirstOrDefault(height => (after.RewardAt(height!.Value) ?? Rewards.At(height.Value)) < (before.RewardAt(height.Value) ?? Rewards.At(height.Value)));
        if (cut is not null) log.RewardTooLate(path, cut.Value, tip);
    }

    /// <summary>
    /// Reports a stored block whose sealer the definition does not allow there, until the definition or the chain changes. The block stays, because this node has
    /// built on it.
    /// </summary>
    private async Task CheckSealers(NetworkDefinition definition, CancellationToken cancellation)
    {
        if (ReferenceEquals(definition, _fitting)) return;
        var tip = (await store.ReadTip(cancellation))!.Height;
        var refused = await FindRefused(definition, tip, cancellation);
        if (!ReferenceEquals(definition, parameters.Definition)) return;   // the blocks may be those of a newer amendment
        if (refused is null) _fitting = definition;
        conditions.Report(ConditionKind.DefinitionTooLate, refused is not var (height, sealer) ? null
            : $"The definition came too late for block {height}, whose sealer {sealer} it does not allow there. Nodes that had it in time refuse this chain. "
                + (definition.QuorumAt(height) is null ? "Move the change to a height above the tips of all nodes (bloom tip)"
                    : "Stop the payments, because the repair undoes those that become final during it. Then name the highest final block "
                        + "of all nodes (bloom tip) with bloom network change --parent, which moves the change")
                + ", and give that file to all of them");
    }

    /// <summary>Reads the blocks after each change and before the tip. Sealers take turns, so one that must not seal appears among them.</summary>
    private async Task<(int Height, Hash256 Sealer)?> FindRefused(NetworkDefinition definition, int tip, CancellationToken cancellation)
    {
        foreach (var around in definition.Changes.Select(change => change.Height).Where(height => height < tip).Append(tip))
        {
            var (height, before) = (Math.Max(1, around - SealerHistory.Length), new SealerHistory());
            foreach (var block in await store.ReadOutlines(height, 2 * SealerHistory.Length, cancellation))
            {
                var sealers = definition.SealersAt(height);
                if (!sealers.Contains(block.Sealer) || before.BlocksSince(block.Sealer) < SealedRules.OthersBetween(sealers.Count)) return (height, block.Sealer);
                before.Add(block.Sealer);
                height++;
            }
        }

        return null;
    }

    /// <summary>Lifts the automatic bans. They may have hit peers whose blocks or votes are valid by the new definition.</summary>
    /// <remarks>A score does not say which faults have lowered it. A peer that still breaks rules is soon banned again.</remarks>
    private async Task LiftBans()
    {
        var (list, bans) = (grains.GetGrain<IBanListGrain>(IBanListGrain.Key), new List<AddressBan>());
        while (await list.List(bans.Count, Page) is { Length: > 0 } page) bans.AddRange(page);
        foreach (var ban in bans.Where(ban => !ban.IsManual))
            await grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(ban.Address)).Unban();
    }
}
