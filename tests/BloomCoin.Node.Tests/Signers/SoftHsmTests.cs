using System.Runtime.Versioning;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Testing.Agents;

namespace BloomCoin.Node.Tests.Signers;

/// <summary>The steps of docs/external-signer.md, with SoftHSM as the device.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time"), Trait("Needs", "SshAgent"), Trait("Needs", "SoftHSM"), Trait("Part", "Shipping"), NeedsLinux("SoftHSM")]
public sealed class SoftHsmTests : IDisposable
{
    private const string Module = "/usr/lib/softhsm/libsofthsm2.so";

    private static readonly string? OpenSsh = AgentProcess.NewOpenSsh;

    private readonly DirectoryInfo _device = Directory.CreateTempSubdirectory("bloom-hsm-");

    public void Dispose() => _device.Delete(recursive: true);

    [Fact]
    public async Task A_key_that_cannot_leave_its_device_seals_votes_approves_and_pays()
    {
        if (OpenSsh is null || !File.Exists(Module))
            Assert.Skip(MissingTool.SkipReason("SoftHSM or OpenSSH 10.1 is missing; ./dev test installs both"));
        var configuration = $"SOFTHSM2_CONF={_device}/softhsm2.conf";
        await using var agent = new AgentProcess { Command = ["env", configuration, $"{OpenSsh}/ssh-agent"] };
        await agent.Start();
        await using var setup = ChildProcess.StartCommand("device", ["env", configuration, "sh", "-e", "-c", $"""
            mkdir tokens && echo "directories.tokendir = $PWD/tokens" >softhsm2.conf
            softhsm2-util --init-token --free --label bloom --pin 1234 --so-pin 5678
            pkcs11-tool --module {Module} --login --pin 1234 --keypairgen --key-type EC:edwards25519 --id 01 --label sealer
            printf '#!/bin/sh\necho 1234\n' >pin && chmod +x pin
            SSH_AUTH_SOCK='{agent.Socket}' SSH_ASKPASS=./pin SSH_ASKPASS_REQUIRE=force '{OpenSsh}/ssh-add' -s {Module}
            """], _device.FullName);
        Assert.Contains("always sensitive, never extractable, local", await Succeed(setup.ExitAndLines()));

        var keyFile = agent.PathOf("sealer.key");
        await Succeed(Bloom.RunWithoutNode("keygen", keyFile, "--agent", agent.Socket));
        using var key = KeyFile.Read(keyFile).Key!;
        var address = key.Address;
        Assert.Throws<SignerException>(() => Sign(key, outputs: 300));
        Assert.InRange(Sign(key, outputs: 248).GetSigningBytes().Length, 9_960, 10_000);   // the longer one has not disabled the device

        using var files = new OwnNetwork(sealers: 1, change: plain =>
            plain with { Sealers = [address], Quorum = 1, MinBlockTimeMs = 200, Reward = 0, Allocations = [new(1_000_000_000, address)] });
        File.Copy(keyFile, files.KeyPath(0), overwrite: true);
        using var store = NodeStore.Sqlite();
        await using var node = await HostedNode.Start(files.Sealer(0, store));

        Assert.Matches("final +yes", await Succeed(Bloom.RunProcess(node, "pay", keyFile, $"{files.Keys[0].Address}", "1", "--wait")));
        await Eventually.Passes(() => Succeed(Bloom.Run(node, "network", "propose", "--fee-rate", "7", "--yes")));
        await Eventually.Passes(async () => Assert.Contains("\"feeRate\": 7", await Succeed(Bloom.Run(node, "network", "export"))));
    }

    private static Transaction Sign(PrivateKey key, int outputs) => key.Sign(Transaction.Create(
        [new(new OutPoint(key.Address, 0), default)], [.. Enumerable.Repeat(new TransactionOutput(1, key.Address), outputs)]));

    private static async Task<string> Succeed(Task<(int, string)> command)
    {
        var (code, lines) = await command;
        Assert.True(code == 0, lines);
        return lines;
    }
}
