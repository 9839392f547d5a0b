using System.Runtime.InteropServices;

namespace BloomCoin.Node.Hosting;

/// <summary>Returns the C library's free memory to Linux.</summary>
/// <remarks>
/// By itself, glibc returns only the end of a heap. SQLite's page cache for one large block would stay with the process for good.
/// </remarks>
internal static unsafe class NativeHeap
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>Returns the timer that trims the heaps; null with another C library.</summary>
    public static ITimer? KeepTrimmed() => NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out var trim)
        ? TimeProvider.System.CreateTimer(_ => ((delegate* unmanaged<nuint, int>)trim)(0), state: null, Period, Period)
        : null;
}
