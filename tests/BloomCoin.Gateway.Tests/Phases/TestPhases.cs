using System.Runtime.InteropServices;
using BloomCoin.Abstractions;
using BloomCoin.Peering.Protocol;
using BloomCoin.Phases;

namespace BloomCoin.Gateway.Tests.Phases;

/// <summary>63 phases and the coherence that their sender claims.</summary>
internal sealed record TestPhases(float Coherence, byte[] Phases)
{
    /// <summary>
    /// Returns random phases with their true coherence. They lie within <paramref name="spread"/> of a turn: the smaller it is, the more coherent they are.
    /// </summary>
    public static TestPhases Make(int seed, double spread = 0.3)
    {
        var random = new Random(seed);
        var quantized = new ushort[Oscillators.Count];
        foreach (ref var phase in quantized.AsSpan()) phase = unchecked((ushort)(int)(random.NextDouble() * spread * Quantization.StepsPerTurn));
        return new TestPhases((float)OrderParameter.Of(quantized).R, MemoryMarshal.AsBytes<ushort>(quantized).ToArray());
    }

    /// <summary>Reads the phases from the payload of a PHASE.</summary>
    public static ushort[] Of(byte[] payload)
    {
        Assert.True(PhaseMessage.TryRead(payload, out var message, out _));
        var phases = new ushort[Oscillators.Count];
        for (var i = 0; i < phases.Length; i++) phases[i] = message.Phase(i);
        return phases;
    }

    public byte[] Frame(uint height) => Wire.Phase(height, Coherence, Phases);

    /// <summary>Returns the phases as the grain of a height returns its merge.</summary>
    public MergedPhases Merged(int height, int contributors = 2) => new(height, contributors, Coherence, Phases);
}
