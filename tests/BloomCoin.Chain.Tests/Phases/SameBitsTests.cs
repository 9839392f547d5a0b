using System.Diagnostics;
using System.Security.Cryptography;
using BloomCoin.Phases;

namespace BloomCoin.Chain.Tests.Phases;

/// <summary>
/// spec/networks 6: no verdict depends on the processor. A block is invalid if r of its phases differs from the claimed value by more than 0.01.
/// </summary>
public sealed class SameBitsTests
{
    [Fact]
    public void The_order_parameter_has_the_same_bits_on_every_machine()
    {
        using var bits = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> values = stackalloc byte[2 * sizeof(double)];
        var state = 1u;
        for (var i = 0; i < 2_000; i++)
        {
            var phases = new float[Oscillators.Count];
            for (var j = 0; j < phases.Length; j++) phases[j] = (state = (state * 1_664_525) + 1_013_904_223) * (3f / uint.MaxValue);
            var order = OrderParameter.Of(phases);
            BitConverter.TryWriteBytes(values, order.R);
            BitConverter.TryWriteBytes(values[sizeof(double)..], order.Psi);
            bits.AppendData(values);
        }

        Assert.Equal("643b78aba555cb3f1b773e35a3a9f4e64c2bffdb", Convert.ToHexStringLower(bits.GetHashAndReset())[..40]);
    }

    // The C library and .NET use other code on such a processor. With Math.SinCos the results had other bits there.
    [Fact, Trait("Needs", "Time")]
    public async Task A_processor_without_wide_vectors_and_fused_multiply_add_gives_the_same_bits()
    {
        var program = Path.Combine(AppContext.BaseDirectory, typeof(SameBitsTests).Assembly.GetName().Name + (OperatingSystem.IsWindows() ? ".exe" : ""));
        var start = new ProcessStartInfo(program, ["-method", "*" + nameof(The_order_parameter_has_the_same_bits_on_every_machine)])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            Environment =
            {
                ["GLIBC_TUNABLES"] = "glibc.cpu.hwcaps=-AVX2_Usable,-FMA_Usable,-AVX2,-FMA,-FMA4",
                ["DOTNET_EnableAVX2"] = "0",
                ["DOTNET_EnableFMA"] = "0",
            },
        };
        using var child = Process.Start(start)!;
        var output = await child.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await child.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.True(child.ExitCode == 0, output);
        Assert.Contains("Total: 1,", output, StringComparison.Ordinal);
    }
}
