using System.IO.Compression;
using System.IO.Pipelines;
using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands;

/// <summary>Opens the file of a command, or returns the error message. A file may be a pipe, and - stands for standard input or output.</summary>
public static class BlockFile
{
    private const int Buffer = 1 << 20;

    /// <summary>The names of standard output. Other output would mix with the blocks.</summary>
    private static readonly string[] Outputs = ["-", "/dev/stdout", "/dev/fd/1", "/proc/self/fd/1"];

    public static bool IsOutput(string path) => Outputs.Contains(path);

    /// <summary>Opens a file for sequential reading.</summary>
    public static (Stream? File, string? Fault) OpenRead(string path) => path == "-"
        ? (Console.OpenStandardInput(), null)
        : Open("read", path, () => new FileStream(path, new FileStreamOptions { Share = FileShare.ReadWrite, BufferSize = Buffer, Options = FileOptions.SequentialScan }));

    /// <summary>Opens a file for writing, and keeps its content. Only its owner can read a new one. A pipe cannot seek.</summary>
    public static (Stream? File, string? Fault) OpenWrite(string path) => IsOutput(path)
        ? (new BufferedStream(Console.OpenStandardOutput(), Buffer), null)
        : Open("write", path, () =>
        {
            var pipe = OpenFor(FileAccess.Write);   // a pipe that is also open for reading never ends
            if (!pipe.CanSeek) return pipe;
            pipe.Dispose();
            return OpenFor(FileAccess.ReadWrite);

            FileStream OpenFor(FileAccess access) =>
                DurableFile.OpenPrivate(path, new() { Mode = FileMode.OpenOrCreate, Access = access, BufferSize = Buffer });
        });

    /// <summary>Returns the content of a file, which may be compressed with gzip.</summary>
    public static async Task<Stream> Decompress(Stream file, CancellationToken cancellation)
    {
        var reader = PipeReader.Create(file, new StreamPipeReaderOptions(bufferSize: Buffer, leaveOpen: true));
        var start = await reader.ReadAtLeastAsync(2, cancellation);
        var isCompressed = start.Buffer.Length >= 2 && start.Buffer.FirstSpan is [0x1f, 0x8b, ..];
        reader.AdvanceTo(start.Buffer.Start);
        if (isCompressed) return new GZipStream(reader.AsStream(), CompressionMode.Decompress);
        if (!file.CanSeek) return reader.AsStream();
        file.Position = 0;
        return file;
    }

    /// <summary>Formats an error message, such as "cannot write chain.blocks: No space left on device".</summary>
    public static string Describe(string verb, string path, Exception failure)
    {
        var reason = failure switch
        {
            FileNotFoundException or DirectoryNotFoundException => "no such file or directory",
            UnauthorizedAccessException when Directory.Exists(path) => "it is a directory",
            _ => failure.Message.ReplaceLineEndings(" "),
        };
        return $"cannot {verb} {path}: {reason}";
    }

    private static (Stream? File, string? Fault) Open(string verb, string path, Func<Stream> open)
    {
        try
        {
            return (open(), null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return (null, Describe(verb, path, e));
        }
    }
}
