using BloomCoin.Grains.Health;
using Orleans.Core;

namespace BloomCoin.Grains.Tests.Health;

/// <summary>Grain storage in memory.</summary>
internal sealed class IncidentStorage : IStorage<ChainIncidents>
{
    private ChainIncidents _stored = new();

    public ChainIncidents State { get; set; } = new();

    string? IStorage.Etag => null;

    bool IStorage.RecordExists => true;

    Task IStorage.ReadStateAsync()
    {
        State = _stored;
        return Task.CompletedTask;
    }

    Task IStorage.WriteStateAsync()
    {
        _stored = State;
        return Task.CompletedTask;
    }

    Task IStorage.ClearStateAsync() => throw new NotSupportedException();
}
