using System.Text.Json;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Storage;

namespace BloomCoin.Node.Hosting;

/// <summary>Reads the definition file of the network every few seconds, so that new sealers and seeds need no restart (spec/networks 1.5).</summary>
/// <remarks>It compares contents, because Kubernetes replaces a file by exchanging a link to its folder.</remarks>
internal sealed class DefinitionWatch(
    string path, ChainParameters parameters, IChainStore store, IGrainFactory grains, TimeProvider time, ILogger<DefinitionWatch> log) : BackgroundService
{
    /// <summary>The time between two readings.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>The number of blocks or bans that one call reads.</summary>
    private const int Page = 1000;

    private string? _fault;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        parameters.File = path;
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            if (Read() is not { } definition || parameters.Definition is not { } before || definition.ToJson() == before.ToJson()) continue;
            parameters.Redefine(definition);
            log.DefinitionChanged(path, Compare(before, definition));
            try
            {
                await CheckBlocks(before, definition, stoppingToken);
                await LiftBans();
            }
            catch (Exception exception) when (!stoppingToken.IsCancellationRequested)
            {
                log.DefinitionNotCompared(exception);
            }
        }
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

    /// <summary>
    /// Warns if a stored block has a reward or a sealer that the new definition does not allow. The block stays, because this node and its peers have built on it,
    /// but a node that syncs from the start refuses it.
    /// </summary>
    private async Task CheckBlocks(NetworkDefinition before, NetworkDefinition after, CancellationToken cancellation)
    {
        var tip = (await store.ReadTip(cancellation))!.Height;
        var cut = before.Changes.Concat(after.Changes).Select(change => change.Height).Where(height => height <= tip).Order().Cast<int?>()
            .FirstOrDefault(height => (after.RewardAt(height!.Value) ?? Rewards.At(height.Value)) < (before.RewardAt(height.Value) ?? Rewards.At(height.Value)));
        if (cut is not null) log.RewardTooLate(path, cut.Value, tip);

        var changed = before.Changes.Concat(after.Changes).Select(change => change.Height).Order().Cast<int?>()
            .FirstOrDefault(height => !before.SealersAt(height!.Value).ToHashSet().SetEquals(after.SealersAt(height.Value)));
        if (changed is not { } height) return;
        while (await store.ReadOutlines(height, Page, cancellation) is { Count: > 0 } blocks)
        {
            foreach (var block in blocks)
            {
                if (!after.SealersAt(height).Contains(block.Sealer))
                {
                    log.DefinitionTooLate(path, height, block.Sealer, tip);
                    return;
                }

                height++;
            }
        }
    }

    /// <summary>Lifts the bans for invalid blocks and headers. They may have hit peers whose blocks are valid by the new definition.</summary>
    private async Task LiftBans()
    {
        var (list, bans) = (grains.GetGrain<IBanListGrain>(IBanListGrain.Key), new List<AddressBan>());
        while (await list.List(bans.Count, Page) is { Length: > 0 } page) bans.AddRange(page);
        foreach (var ban in bans.Where(ban => !ban.IsManual && (ban.Reason.EndsWith(nameof(PeerEvent.InvalidBlock), StringComparison.Ordinal)
            || ban.Reason.EndsWith(nameof(PeerEvent.InvalidHeader), StringComparison.Ordinal))))
            await grains.GetGrain<IReputationGrain>(PeerAddress.ReputationKeyOf(ban.Address)).Unban();
    }
}
