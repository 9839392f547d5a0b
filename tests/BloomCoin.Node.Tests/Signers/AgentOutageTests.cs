using System.Net;
using System.Net.Http.Json;
using System.Runtime.Versioning;
using BloomCoin.Api;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Startup;
using BloomCoin.Peering;
using BloomCoin.Testing.Agents;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Signers;

/// <summary>Networks with fast blocks whose first sealer has its key in OpenSSH's agent.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time"), Trait("Needs", "SshAgent"), NeedsLinux("ssh-agent")]
[Collection(Waiting.Second)]
public sealed class AgentOutageTests : IAsyncLifetime
{
    private readonly AgentProcess _agent = new();

    public async ValueTask InitializeAsync() => await _agent.Start();

    public ValueTask DisposeAsync() => _agent.DisposeAsync();

    [Theory, InlineData(1), InlineData(4)]
    public async Task Payments_continue_with_four_sealers_and_resume_with_one(int sealers)
    {
        await using var network = Create(sealers);
        await network.Start(network.All);
        await network.Pay(network.All);
        (string Cause, Func<Task> Begin, Func<Task> End)[] outages =
        [
            ("does not run", _agent.Kill, RestartAgent),
            ("does not answer", () => _agent.Process.Pause(), () => _agent.Process.Continue()),
            ("is locked", () => Task.Run(_agent.Lock), () => Task.Run(_agent.Unlock)),
        ];
        foreach (var (cause, begin, end) in outages)
        {
            var (before, during) = (network.Rivals().X, network.Rivals().X);
            await Eventually.True("the node accepts a payment", () => network.Submit(0, before));
            await begin();
            await Eventually.Passes(() => Assert.Contains(cause, ReadCondition(network)));
            await Eventually.True("the node accepts a payment without its agent", () => network.Submit(0, during));
            await Eventually.Passes(async () => Assert.Equal(
                "the agent of the sealer's key",
                (await FinalityJudge.Ask(network[0], "status", ApiJson.Default.StatusFacts))?.Miners?.SingleOrDefault()?.WaitsFor));
            if (sealers == 1) Assert.Null(await network.BlockOf(0, during));
            else await network.AwaitFinal(network.All, during);

            await end();
            await network.AwaitFinal(network.All, before);
            await network.AwaitFinal(network.All, during);
            await Eventually.Passes(() => Assert.Null(ReadCondition(network)));
        }

        await network.HealAndVerify();
        if (sealers == 1) return;
        await network.Stop(3);   // the quorum now needs the agent's votes
        await network.Pay(0, 1, 2);
    }

    [Fact]
    public async Task The_commands_of_the_status_unlock_the_agent_and_replace_a_killed_one()
    {
        await using var network = Create(sealers: 1);
        _agent.Lock();
        await network.Start(network.All);
        await Paste("is locked", """
            printf '#!/bin/sh\necho password\n' >password && chmod +x password
            export SSH_ASKPASS=./password SSH_ASKPASS_REQUIRE=force
            """);
        await network.Pay(network.All);

        // No device is here, so ssh-add only has to reach the new agent.
        await _agent.Kill();
        await Paste("does not run", """
            ssh-agent() { command ssh-agent -s "$@" >agent.env && trap '. ./agent.env; kill $SSH_AGENT_PID' EXIT; }
            ssh-add() { command ssh-add -D; }
            """);

        async Task Paste(string cause, string preparation)
        {
            var status = "";
            await Eventually.Passes(async () => Assert.Contains(cause, status = (await Bloom.Run(network[0], "status")).Line));
            var command = status.Split(cause)[1].Split('`')[1];
            await using var shell = ChildProcess.StartCommand("remedy", ["bash", "-c", $"{preparation}\n{command}"], _agent.PathOf(""));
            var (code, lines) = await shell.ExitAndLines();
            Assert.True(code == 0, lines);
        }
    }

    [Fact]
    public async Task A_node_that_starts_without_its_agent_follows_the_chain_and_proves_its_key_later()
    {
        await using var network = Create(sealers: 3);
        await _agent.Kill();
        await network.Begin(1, 2);
        await network.Start(0);
        await network.Pay(network.All);
        var key = $"{network.Files.Keys[0].Address}";
        Assert.DoesNotContain(key, await ListPeers());

        await RestartAgent();
        await Eventually.Passes(async () => Assert.Contains(key, await ListPeers()));
        await network.Stop(2);
        await network.Pay(0, 1);

        async Task<string> ListPeers() => (await Bloom.Run(network[1], "peers", "--json")).Line;
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_approval_gets_503_and_only_the_operator_learns_the_socket(bool isLocal)
    {
        await using var network = Create(sealers: 1);
        _agent.Lock();
        var settings = network.SettingsOf(0);
        string[] access = [$"--Bloom:Http:Token={NodeProcess.Token}", $"--Bloom:Cluster:LocalApprovals={isLocal}"];
        network[0] = await HostedNode.Start(settings with { More = [.. settings.More, .. access] });
        await network.AwaitReason(0, "the agent of the node's key is unavailable");
        Assert.DoesNotContain(_agent.Socket, (await Bloom.RunAt(network[0].Ports.HttpEndpoint, token: null, "status")).Line);
        await Eventually.Passes(async () => Assert.Contains(_agent.Socket, (await Bloom.Run(network[0], "status")).Line));
        await Eventually.Passes(() => Propose(HttpStatusCode.ServiceUnavailable, "the approval can be repeated"));
        _agent.Unlock();
        await Eventually.Passes(() => Propose(HttpStatusCode.OK, $"{network.Files.Keys[0].Address}"));

        async Task Propose(HttpStatusCode status, string text)
        {
            using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", NodeProcess.Token) } };
            using var answer = await http.PostAsJsonAsync($"http://{network[0].Ports.HttpEndpoint}/api/v1/proposals", new { fee_rate = 2 });
            Assert.Contains(text, await answer.Content.ReadAsStringAsync());
            Assert.Equal(status, answer.StatusCode);
        }
    }

    [Fact]
    public async Task A_file_with_a_seed_and_an_agent_stops_the_start_in_one_line()
    {
        using var files = new OwnNetwork(sealers: 1);
        await File.AppendAllTextAsync(files.KeyPath(0), $"agent {_agent.Socket}\n");
        var lines = await FailingStart.RunProcess($"--Bloom:Network={files.Network}", $"--Bloom:Mining:KeyFile={files.KeyPath(0)}");
        Assert.Contains("both a private key and a line \"agent\"", Assert.Single(lines));
    }

    private static string? ReadCondition(RelayedNetwork network) => ((HostedNode)network[0]).Services.GetRequiredService<SiloConditions>()
        .Active.SingleOrDefault(condition => condition.Kind == ConditionKind.SignerUnavailable)?.Text;

    private RelayedNetwork Create(int sealers)
    {
        var network = new RelayedNetwork(sealers, plain => plain with { MinBlockTimeMs = 200 }) { Trust = "Trusted=" };
        _agent.MoveKey(network.Files.KeyPath(0));
        return network;
    }

    private async Task RestartAgent()
    {
        await _agent.Start();
        _agent.AddKeysAgain();
    }
}
