using BloomCoin.Testing.Processes;
using static BloomCoin.Testing.Agents.AgentWire;

namespace BloomCoin.Testing.Agents;

/// <summary>OpenSSH's agent on a socket of its own. A test that uses it has the trait Needs=SshAgent.</summary>
public sealed class AgentProcess : IAsyncDisposable
{
    private const byte Success = 6, ListKeys = 11, AddKey = 17, LockKeys = 22, UnlockKeys = 23;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-agent-");
    private readonly List<byte[]> _additions = [];
    private ChildProcess? _process;

    /// <summary>The folder of the programs of OpenSSH 10.1 or later; null if <c>./dev</c> has not named one.</summary>
    public static string? NewOpenSsh => Environment.GetEnvironmentVariable("BLOOM_TEST_OPENSSH");

    public string Socket { get => field ?? PathOf("agent.sock"); init; }

    /// <summary>The command that starts the agent, without its options.</summary>
    public IReadOnlyList<string> Command { get; init; } = ["ssh-agent"];

    public ChildProcess Process => _process ?? throw new InvalidOperationException("the agent does not run");

    /// <summary>Returns a path in a folder that is deleted with the agent.</summary>
    public string PathOf(string file) => Path.Combine(_folder.FullName, file);

    /// <summary>Starts the agent, which then has no key.</summary>
    public async Task Start()
    {
        Needs.RequireTrait("SshAgent");
        File.Delete(Socket);
        _process = ChildProcess.StartCommand("ssh-agent", [.. Command, "-D", "-a", Socket]);
        await Eventually.True("the agent answers", () =>
            Process.HasExited ? throw new InvalidOperationException(Process.Everything) : Ask(Socket, [ListKeys]).Length > 0);
    }

    /// <summary>Gives the key of a file to the agent, and replaces the seed in the file by a socket.</summary>
    /// <param name="keyFile">A file as <c>bloom keygen</c> writes it.</param>
    /// <param name="socket">Another path that leads to the agent; null for <see cref="Socket"/>.</param>
    public void MoveKey(string keyFile, string? socket = null)
    {
        var lines = File.ReadAllLines(keyFile).Select(line => line.Split(' ', 2)).ToDictionary(parts => parts[0], parts => parts[1]);
        var (address, seed) = (Convert.FromHexString(lines["address"]), Convert.FromHexString(lines["seed"]));
        _additions.Add([AddKey, .. Ed25519(address), .. Frame([.. seed, .. address]), .. Frame("a comment"u8)]);
        Order(_additions[^1]);
        File.WriteAllText(keyFile, $"address {lines["address"]}\nagent {socket ?? Socket}\n");
    }

    /// <summary>Gives a restarted agent the keys of <see cref="MoveKey"/> again.</summary>
    public void AddKeysAgain() => _additions.ForEach(Order);

    public void Lock() => Order([LockKeys, .. Frame("password"u8)]);

    public void Unlock() => Order([UnlockKeys, .. Frame("password"u8)]);

    public async Task Kill()
    {
        if (_process is not null) await _process.DisposeAsync();
        _process = null;
    }

    public async ValueTask DisposeAsync()
    {
        await Kill();
        _folder.Delete(recursive: true);
    }

    private void Order(byte[] request)
    {
        if (Ask(Socket, request) is not [Success]) throw new InvalidOperationException($"the agent refuses request {request[0]}");
    }
}
