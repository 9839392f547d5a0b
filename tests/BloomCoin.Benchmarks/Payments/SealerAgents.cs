using BloomCoin.Testing.Agents;

namespace BloomCoin.Benchmarks.Payments;

/// <summary>One OpenSSH agent for each sealer. A key file names a symbolic link, which leads to the agent or to a slow proxy.</summary>
internal sealed class SealerAgents : IAsyncDisposable
{
    private const string Link = "link.sock";

    private readonly List<(AgentProcess Agent, ScriptedAgent Proxy)> _agents = [];
    private readonly ManualResetEvent _ended = new(initialState: false);
    private volatile int _delayMs;

    /// <summary>The agent of a version that can use devices, if there is one. Debian 12's agent needs milliseconds to sign.</summary>
    public static string Program => Path.Combine(AgentProcess.NewOpenSsh ?? "", "ssh-agent");

    /// <summary>Moves the key of a file into a new agent.</summary>
    public async Task Add(string keyFile)
    {
        var agent = new AgentProcess { Command = [Program] };
        _agents.Add((agent, new ScriptedAgent(request => Forward(agent, request))));
        await agent.Start();
        File.CreateSymbolicLink(agent.PathOf(Link), agent.Socket);
        agent.MoveKey(keyFile, agent.PathOf(Link));
    }

    /// <summary>Lets each signature take at least a time. With 0, the sealers reach their agents directly.</summary>
    public void SetDelay(int milliseconds)
    {
        _delayMs = milliseconds;
        foreach (var (agent, proxy) in _agents)
        {
            var next = File.CreateSymbolicLink(agent.PathOf("next.sock"), milliseconds == 0 ? agent.Socket : proxy.Socket);
            File.Move(next.FullName, agent.PathOf(Link), overwrite: true);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _ended.Set();
        foreach (var (agent, proxy) in _agents)
        {
            proxy.Dispose();
            await agent.DisposeAsync();
        }

        _ended.Dispose();
    }

    private byte[] Forward(AgentProcess agent, byte[] request)
    {
        var start = TimeProvider.System.GetTimestamp();
        var answer = AgentWire.Ask(agent.Socket, request);
        _ended.WaitOne(Math.Max(0, _delayMs - (int)TimeProvider.System.GetElapsedTime(start).TotalMilliseconds));
        return AgentWire.Frame(answer);
    }
}
