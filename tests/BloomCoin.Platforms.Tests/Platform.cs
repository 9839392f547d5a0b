using System.Runtime.InteropServices;
using System.Text;

namespace BloomCoin.Platforms.Tests;

/// <summary>Starts the programs of this build on this machine, or under an emulator with the files of tests/prepare-emulators.</summary>
internal class Platform
{
    /// <summary>Ends a hang. An emulator runs a program tens of times as slowly as the machine.</summary>
    public static readonly TimeSpan Limit = 5 * Eventually.Limit;

    public static readonly Platform Native = new(), Qemu = new Arm64(), Wine = new Windows();

    public static readonly string Node = Path.Combine(AppContext.BaseDirectory, "BloomCoin.Node.dll");

    public static readonly string Bloom = BuildOf("src", "BloomCoin.Cli", "bloom.dll");

    /// <summary>Returns a file in the output folder of another project, which was built with the same configuration.</summary>
    public static string BuildOf(string parent, string project, string file) => RepositoryFile.Path(
        parent, project, Path.GetRelativePath(RepositoryFile.Path("tests", "BloomCoin.Platforms.Tests"), AppContext.BaseDirectory), file);

    /// <summary>Returns the node's assembly for this platform, which may first be compiled into a folder.</summary>
    public virtual Task<string> PrepareNode(string folder) => Task.FromResult(Node);

    /// <summary>Starts an assembly in a working folder.</summary>
    public virtual ChildProcess Start(string folder, string assembly, string[] arguments, params (string, string)[] variables) =>
        ChildProcess.StartCommand(Path.GetFileName(assembly), ["dotnet", assembly, .. arguments], folder, variables);

    /// <summary>Runs an assembly that must end with an exit code, and returns what it has printed.</summary>
    public async Task<string> Run(string folder, string assembly, string[] arguments, int code = 0, params (string, string)[] variables)
    {
        await using var process = Start(folder, assembly, arguments, variables);
        Assert.True(await process.Exit(Limit) == code, process.Everything);
        return (await process.ExitAndLines()).Lines;
    }

    private static string Prepared(string name)
    {
        Needs.RequireTrait("Emulators");
        Assert.SkipUnless(RuntimeInformation.OSArchitecture == Architecture.X64, "Wine needs an x64 processor");
        var folder = Environment.GetEnvironmentVariable("BLOOM_TEST_EMULATORS");
        if (folder is null) Assert.Skip(MissingTool.SkipReason("the emulators are not prepared: run this test as root with ./dev test"));
        return Path.Combine(folder, name);
    }

    /// <summary>Writes the executable that starts an assembly on a system, as the SDK does, and returns its path.</summary>
    private static string WriteStarter(string system, string folder, string assembly)
    {
        var starter = Path.Combine(folder, $"{Path.GetFileNameWithoutExtension(assembly)}-{system}.exe");
        if (File.Exists(starter)) return starter;
        File.Copy(Path.Combine(Prepared(system), "apphost"), starter);   // keeps the right to execute
        var bytes = File.ReadAllBytes(starter);
        var placeholder = bytes.AsSpan().IndexOf("c3ab8ff13720e8ad9047dd39466b3c8974e592c2fa383d4a3960714caef0c4f2"u8);
        Encoding.UTF8.GetBytes($"{Path.GetRelativePath(folder, assembly)}\0", bytes.AsSpan(placeholder, length: 1024));
        File.WriteAllBytes(starter, bytes);
        return starter;
    }

    private sealed class Arm64 : Platform
    {
        private static readonly string[] MuchUsed = ["BloomCoin", "Orleans", "OpenTelemetry", "NSec", "SQLitePCL", "Microsoft.Data"];

        /// <summary>Compiles the node to machine code. Compiling itself under QEMU, it would miss its time limits for minutes.</summary>
        public override async Task<string> PrepareNode(string folder)
        {
            var (build, compiled) = (AppContext.BaseDirectory, Directory.CreateDirectory(Path.Combine(folder, "arm64")).FullName);
            var references = Directory.GetDirectories(Prepared("linux-arm64/shared")).SelectMany(Directory.GetDirectories).Append(build);
            var names = new DirectoryInfo(BuildOf("src", "BloomCoin.Node", "")).GetFileSystemInfos()
                .ToLookup(file => file.Extension == ".dll" && MuchUsed.Any(file.Name.StartsWith), file => file.Name);

            // With .NET in the same bubble, its generic code for the node's types is compiled too.
            await using var compiler = ChildProcess.StartCommand(
                "crossgen2",
                [
                    Prepared("compiler/crossgen2"), .. names[true], "--targetarch", "arm64", "--composite", "--inputbubble", "-O",
                    "-o", Path.Combine(compiled, "node.r2r.dll"), .. references.Select(other => $"-r:{Path.Combine(other, "*.dll")}"),
                ],
                build);
            Assert.True(await compiler.Exit(Limit) == 0, compiler.Everything);
            foreach (var name in names[false]) File.CreateSymbolicLink(Path.Combine(compiled, name), Path.Combine(build, name));
            return Path.Combine(compiled, Path.GetFileName(Node));
        }

        public override ChildProcess Start(string folder, string assembly, string[] arguments, params (string, string)[] variables)
        {
            // Other test projects have only this machine's native libraries.
            var libraries = Path.Combine(AppContext.BaseDirectory, "runtimes", "linux-arm64", "native");
            string[] qemu = ["qemu-aarch64", "-cpu", "neoverse-n1", "-L", Prepared("debian"), "-E", $"LD_LIBRARY_PATH={libraries}"];
            return ChildProcess.StartCommand(
                "QEMU", [.. qemu, WriteStarter("linux-arm64", folder, assembly), .. arguments], folder,
                [
                    ("DOTNET_ROOT_ARM64", Prepared("linux-arm64")), ("DOTNET_EnableWriteXorExecute", "0"),
                    ("DOTNET_GCHeapHardLimit", "0x80000000"),   // QEMU keeps a record of each page that .NET reserves
                    .. variables,
                ]);
        }
    }

    private sealed class Windows : Platform
    {
        public override ChildProcess Start(string folder, string assembly, string[] arguments, params (string, string)[] variables) =>
            ChildProcess.StartCommand(
                "Wine", ["wine", WriteStarter("win-x64", folder, assembly), .. arguments], folder,
                [
                    ("WINEPREFIX", Prepared("wine")), ("WINEDEBUG", "-all"), ("DOTNET_EnableWriteXorExecute", "0"),
                    ("DOTNET_ROOT_X64", InWine(Prepared("win-x64"))), ("BLOOM_PROGRAM", InWine(WriteStarter("win-x64", folder, Node))),
                    .. variables,
                ]);

        private static string InWine(string path) => $"Z:{path.Replace('/', '\\')}";
    }
}
