using BloomCoin.Chain;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Cluster;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Grains;
using BloomCoin.Grains.Peers;
using BloomCoin.Keys;
using BloomCoin.Ledger.Storage;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using static BloomCoin.Gateway.Tests.Members.KeyedNetwork;

namespace BloomCoin.Gateway.Tests.Members;

/// <summary>How a gateway gets its credential, and who gets none (spec/members 1).</summary>
[Trait("Needs", "Time")]
public sealed class CredentialTests
{
    [Fact]
    public async Task A_gateway_without_the_key_waits_for_a_compute_silo_and_renews_hourly_and_a_client_gets_nothing()
    {
        var folder = StoreFolder.Create("bloom-credential-");
        var storage = await ChainStorage.OpenSqlite(folder.FullName);
        var (time, started) = (new StoppedClock(), 0);
        var silos = await TestSilos.Start(1, silo =>
        {
            var isGateway = started++ == 0;
            silo.AddMemoryGrainStorage(GrainStorage.Name).AddBloomCoinStore(storage);
            silo.Services.AddSingleton(ChainParameters.Sealed(Private));
            silo.Services.AddSingleton(Options.Create(new GatewayOptions { Listen = "127.0.0.1:0", Trusted = "" }));
            silo.AddBloomCoinGrains(isGateway ? SiloRoles.Gateway : SiloRoles.Compute);
            if (isGateway) silo.AddBloomCoinGateway();
            else silo.Services.AddSingleton(new NodeKey(Sealers[0]));
            GatewayCluster.UseClock(silo, time);
        });
        try
        {
            var services = silos.Silos[0].ServiceProvider;
            var (gateway, membership) =
                (new ClusterGateway(services, silos.Silos[0].SiloAddress), services.GetRequiredService<GatewayContext>().Membership);
            Assert.True(membership.Credential is null && services.GetRequiredService<GatewayHost>().LocalEndPoint is null);

            var compute = await silos.StartAdditionalSiloAsync();
            await time.RunUntil(
                "the gateway is open", () => services.GetRequiredService<GatewayState>().IsOpen && membership.Credential is not null);
            using var peer = await ScriptedPeer.Connect(gateway.EndPoint);
            await peer.Encrypt(TestCertificate);
            await peer.Send(Version(TestCertificate.Certify(Member, GenesisHash)));
            await Complete(peer);
            var first = membership.Credential!;
            Assert.True(first.Key == Sealers[0].Address && SignatureCheck.Verifies(first, peer.GatewayCertificate, GenesisHash));

            var grain = silos.Client.GetGrain<ICredentialGrain>(0);
            foreach (var claimed in (SiloAddress[])[gateway.Silo, compute.SiloAddress, SiloAddress.New(gateway.Silo.Endpoint, 1)])
                await Assert.ThrowsAsync<UnauthorizedAccessException>(() => grain.Issue(claimed, Guid.NewGuid()));

            time.Advance(CredentialRenewal.Period);
            await time.RunUntil("the credential is renewed", () => membership.Credential!.End >= first.End + 3600);
            await peer.ExpectAnswerAmongOthers();
        }
        finally
        {
            await GatewayCluster.ShutDown(silos, time);
            await storage.DisposeAsync();
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_node_with_the_devnets_key_has_none()
    {
        await using var network = new KeyedNetwork();
        var node = await network.Start(Private, PrivateKey.OfDevnet());
        Assert.Contains("has no key", await AwaitCondition(node, Peering.ConditionKind.NotAdmitted), StringComparison.Ordinal);
    }
}
