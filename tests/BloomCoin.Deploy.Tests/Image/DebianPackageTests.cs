using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using BloomCoin.Testing;
using BloomCoin.Testing.Agents;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Deploy.Tests.Image;

/// <summary>Installs the package into a new Debian system without .NET. No systemd runs there, so the test starts the node as the unit says.</summary>
[Trait("Needs", "Debian"), Trait("Needs", "Namespaces"), Trait("Needs", "SshAgent"), Trait("Part", "Shipping")]
public sealed class DebianPackageTests(Published published) : IDisposable
{
    private const string Unit = "/usr/lib/systemd/system/bloomcoin.service", Settings = "/etc/bloomcoin/settings.json", Notifications = "/run/notify";

    private const string NewToken = "a-token-in-the-settings";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("bloom-debian-");
    private readonly Socket _systemd = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);

    [Fact]
    public async Task The_node_waits_for_its_network_and_keeps_its_data_through_an_upgrade_and_a_removal()
    {
        var debian = Environment.GetEnvironmentVariable("BLOOM_TEST_DEBIAN");
        if (NetworkLab.Missing is { } missing) Assert.Skip(missing);
        if (!Directory.Exists(debian)) Assert.Skip(MissingTool.SkipReason("the Debian system that ./dev test --all installs is missing"));
        await Install(debian!);
        Assert.Equal("enabled", await Run($"systemd-analyze verify {Unit} && systemctl is-enabled bloomcoin"));
        Assert.Equal("1s 1000000", await Run(
            $"SYSTEMD_LOG_LEVEL=debug systemd-analyze verify {Unit} 2>&1 | sed -n 's/.*LogRateLimit[A-Za-z]*: //p' | xargs"));
        var exposure = await Run($"systemd-analyze security --offline=true {Unit} | sed -n 's/.*exposure level.*: \\([0-9.]*\\).*/\\1/p'");
        Assert.InRange(double.Parse(exposure, CultureInfo.InvariantCulture), 0, 2.4);
        await Run("cd /; grep usr/bin/bloom /var/lib/dpkg/info/bloomcoin.md5sums | md5sum --check; test -f /usr/share/bloomcoin/Caddyfile");
        Assert.Contains("_bloom_complete", await Run(". /usr/share/bash-completion/completions/bloom && complete -p bloom"), StringComparison.Ordinal);
        Assert.Equal("bloomcoin-agent.service 0", await Run("""
            perl -e 'do "/etc/needrestart/conf.d/bloomcoin.conf"; ($units, $restarts) = %{$nrconf{override_rc}};
                print "$_ $restarts" for grep /$units/, @ARGV' bloomcoin.service bloomcoin-agent.service
            """));

        await using var agent = await StartAgent();
        await using (var node = StartService())
        {
            Assert.StartsWith("READY=1\nSTATUS=this node follows nothing", await Notification(), StringComparison.Ordinal);
            Assert.Equal("bloomcoin", await Run($"ls -A /var/lib/bloomcoin; stat -c %U /proc/{node.Id}"));

            await Run("bloom network new shop --sealers 1 --coins 100");
            agent.MoveKey($"{_root}/root/shop/sealer-1.key");
            await Run($"""
                bloom keygen sealer.key --agent /run/bloomcoin/agent.sock
                install -g bloomcoin -m 640 sealer.key /etc/bloomcoin/sealer.key
                install -m 644 shop/network.json /etc/bloomcoin
                sed -i 's|: "none"|: "/etc/bloomcoin/network.json"|; s|// "Mining"|"Mining"|' {Settings}
                """);
            Assert.StartsWith("READY=1\nSTATUS=follows shop", await Notification(), StringComparison.Ordinal);
            await Run("bloom keygen my.key | awk '/^address/ { print $2 }' >address; bloom pay shop/treasury.key $(cat address) 1.5 --wait; bloom backup /root/shop.backup", node);
            Assert.True(node.Says("<6>BloomCoin"), "the journal cannot read the level");
            await node.Terminate();
            Assert.Equal(("STOPPING=1", 0), (await Notification(), await node.Exit()));
        }

        await Run("sha256sum /etc/bloomcoin/* /var/lib/bloomcoin/* >sums; dpkg --install bloomcoin_*.deb; apt-get remove --yes bloomcoin; test ! -e /usr/bin/bloom; sha256sum --check sums");

        await Run("tar --extract --file bloomcoin-*.tar.gz --directory /usr/local --strip-components 1; /usr/local/lib/bloomcoin/setup; sha256sum --check sums");
        Assert.EndsWith("\nbloomcoin", await Run("chmod 700 /root; bloomcoin --restore shop.backup; stat -c %U /var/lib/bloomcoin/chain.db"), StringComparison.Ordinal);
        await Run($$"""sed -i 's|"Http": {|"Http": { "Token": "{{NewToken}}",|' {{Settings}}""");
        await using var again = StartService();
        Assert.StartsWith("READY=1\nSTATUS=follows shop", await Notification(), StringComparison.Ordinal);
        var balance = await Run("bloom balance $(cat address) --json || test $? = 2", again);   // 2 while the restored sealer waits
        Assert.Contains("\"total\": 150000000", balance, StringComparison.Ordinal);
        await Run($"BLOOM_TOKEN={NewToken} bloom ban 203.0.113.5 && ! bloom ban 203.0.113.6", again);   // the second has the replaced token
    }

    public void Dispose()
    {
        _systemd.Dispose();
        _root.Delete(recursive: true);
    }

    private static async Task<string> Finish(ChildProcess process)
    {
        await using (process)
        {
            var (code, lines) = await process.ExitAndLines();
            Assert.True(code == 0, lines);
            return lines;
        }
    }

    private async Task Install(string debian)
    {
        var architecture = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "x64";
        await Finish(ChildProcess.StartCommand("cp", ["cp", "--archive", $"{debian}/.", _root.FullName]));
        await Finish(ChildProcess.StartCommand(
            "build", ["bash", RepositoryFile.Path("deploy", "package", "build"), await published.Folder, architecture, $"{_root}/root"], environment: [("BLOOM_PACKAGE_LEVEL", "1")]));
        _systemd.Bind(new UnixDomainSocketEndPoint($"{_root}{Notifications}"));
        await Run($"chmod 666 {Notifications}; apt-get install --yes --no-install-recommends ./bloomcoin_*.deb");
    }

    /// <summary>Starts this machine's ssh-agent with the user, the folder and the socket of the installed unit.</summary>
    private async Task<AgentProcess> StartAgent()
    {
        var unit = ReadUnit($"{_root}/usr/lib/systemd/system/bloomcoin-agent.service");
        var (user, folder, mode) = (unit["User"].Single(), unit["RuntimeDirectory"].Single(), unit["RuntimeDirectoryMode"].Single());
        var id = await Run($"install -d -o {user} -m {mode} /run/{folder}; id -u {user}");
        var agent = new AgentProcess
        {
            Command = ["setpriv", $"--reuid={id}", "ssh-agent"],
            Socket = $"{_root}{unit["ExecStart"].Single().Split(' ')[^1]}",
        };
        await agent.Start();
        return agent;
    }

    private static ILookup<string, string> ReadUnit(string path) =>
        File.ReadLines(path).Select(line => line.Split('=', 2)).ToLookup(parts => parts[0], parts => parts[^1]);

    /// <summary>Starts the node in a network of its own, where the default ports are free.</summary>
    private ChildProcess StartService()
    {
        var unit = ReadUnit(RepositoryFile.Path("deploy", "package", "bloomcoin.service"));
        var user = unit["User"].Single();
        return Start(["unshare", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "-"], $"""
            cd {unit["WorkingDirectory"].Single()}
            umask {unit["UMask"].Single()}
            export HOME=~{user} NOTIFY_SOCKET={Notifications}
            exec setpriv --reuid={user} --regid={user} --init-groups --bounding-set=-all --no-new-privs {unit["ExecStart"].Single()}
            """);
    }

    /// <summary>Runs commands as root, in the network of a node if there is one, and returns their output.</summary>
    private Task<string> Run(string script, ChildProcess? node = null) => Finish(Start(node is null ? [] : ["nsenter", "--net", $"--target={node.Id}"], script));

    private ChildProcess Start(string[] network, string script) => ChildProcess.StartCommand("debian",
    [
        .. network, "unshare", $"--root={_root}", "--mount-proc", "--wd=/root",
        "env", "--ignore-environment", "HOME=/root", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "bash", "-e", "-c", script,
    ]);

    private async Task<string> Notification()
    {
        var message = new byte[1000];
        return Encoding.UTF8.GetString(message, 0, await _systemd.ReceiveAsync(message).WaitAsync(Eventually.Limit));
    }
}
