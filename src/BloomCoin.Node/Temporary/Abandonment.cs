using System.Runtime.InteropServices;

namespace BloomCoin.Node.Temporary;

/// <summary>Notices that the test that has started this process is gone.</summary>
/// <remarks>
/// Either sign alone would end nodes that are still needed. The shell of a build step ends and leaves its node, with the output in a file,
/// to the next step; and a script may close the pipe after the first line.
/// </remarks>
internal sealed partial class Abandonment
{
    private const int StandardOutput = 1;

    /// <summary>POLLERR and POLLHUP of poll.h.</summary>
    private const short HasNoReader = 8 | 16;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly int _parent = OperatingSystem.IsWindows() ? 0 : GetParent();

    private volatile bool _isAnnounced;

    /// <summary>Records that the node prints its ports. A reader that goes earlier has no use for it, whoever the parent is.</summary>
    public void OnAnnounced() => _isAnnounced = true;

    /// <summary>Calls <paramref name="stop"/> when the output has no reader and the parent has ended. Does nothing on Windows.</summary>
    /// <returns>The timer, which ends the watch when it is disposed of.</returns>
    public ITimer? Watch(Action stop) => OperatingSystem.IsWindows() ? null : TimeProvider.System.CreateTimer(
        _ =>
        {
            if (IsUnread() && (!_isAnnounced || GetParent() != _parent)) stop();
        },
        state: null, Interval, Interval);

    private static bool IsUnread()
    {
        var output = new PolledFile { File = StandardOutput, Events = HasNoReader };   // macOS reports only what is asked for
        return Poll(ref output, count: 1, milliseconds: 0) > 0 && (output.Occurred & HasNoReader) != 0;
    }

    [LibraryImport("libc", EntryPoint = "getppid")]
    private static partial int GetParent();

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PolledFile files, nuint count, int milliseconds);

    [StructLayout(LayoutKind.Sequential)]
    private struct PolledFile
    {
        public int File;
        public short Events;
        public short Occurred;
    }
}
