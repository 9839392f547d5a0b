using System.Formats.Tar;
using System.IO.Compression;

namespace BloomCoin.Node.Tests.Cluster;

/// <summary>The node as commit 25ae8ab8 built it: its own files from vectors/node-25ae8ab8.tar.br, and the third-party libraries of this test project.</summary>
internal sealed class ReleasedBuild : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("bloom-released-").FullName;

    public ReleasedBuild()
    {
        using (var files = new BrotliStream(File.OpenRead(Path.Combine(AppContext.BaseDirectory, "vectors", "node-25ae8ab8.tar.br")), CompressionMode.Decompress))
            TarFile.ExtractToDirectory(files, _folder, overwriteFiles: false);
        foreach (var entry in Directory.EnumerateFileSystemEntries(AppContext.BaseDirectory))
        {
            var link = Path.Combine(_folder, Path.GetFileName(entry));
            if (!Path.Exists(link)) File.CreateSymbolicLink(link, entry);
        }
    }

    /// <summary>The path of the program to start.</summary>
    public string Program => Path.Combine(_folder, "BloomCoin.Node");

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
