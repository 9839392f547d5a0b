using System.Net;
using System.Net.Http.Json;
using System.Runtime.Versioning;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Chain.Amendments;
using BloomCoin.Grains.Access;
using BloomCoin.Node.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Node.Tests.Finality;

/// <summary>By default, nothing that a gateway has makes the sealer approve an amendment.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "PostgreSQL")]
public sealed class LocalApprovalsTests(PostgreSqlServer server)
{
    private const string Token = "the token that all silos have", Refusal = "loopback address of a compute silo";

    [Fact]
    public async Task Only_a_request_at_a_compute_silo_is_approved_wherever_the_chain_is()
    {
        using var files = new OwnNetwork(sealers: 1, change: plain => plain with { Quorum = 1 });
        using var store = NodeStore.PostgreSql(await server.CreateDatabase());
        await using HostedNode first = await Start("All"), second = await Start("Compute"), gateway = await Start("Gateway");
        var network = gateway.Services.GetRequiredService<ChainParameters>();
        var grain = gateway.Services.GetRequiredService<IGrainFactory>().GetGrain<IAmendmentGrain>(0);

        Assert.Contains(Refusal, await Propose(gateway, feeRate: 2, HttpStatusCode.UnprocessableEntity));
        Assert.Contains(Refusal, await Propose(first, feeRate: 2, HttpStatusCode.UnprocessableEntity, isForwarded: true));
        Assert.Contains(Refusal, (await grain.Approve(Draft(feeRate: 2))).Refusal);
        first.Services.GetRequiredService<LocalApprovals>().Vouch(Draft(feeRate: 3));   // the proof of another amendment
        Assert.Contains(Refusal, (await grain.Approve(Draft(feeRate: 2))).Refusal);
        Assert.True(await grain.GetAmendments() is { Open: [], Adopted: [] });

        foreach (var (index, compute) in ((HostedNode[])[first, second]).Index())
        {
            await Propose(compute, feeRate: 4 + index, HttpStatusCode.OK);
            await Eventually.True("the amendment is adopted", async () =>
                await grain.GetAmendments() is { Obstacle: null } view && view.Adopted.Length > index);
        }

        Task<HostedNode> Start(string role) => HostedNode.Start(files.Sealer(0, store) with
        {
            More = [.. files.Sealer(0, store).More, $"--Bloom:Roles={role}", $"--Bloom:Http:Token={Token}"],
        });

        Amendment Draft(ulong feeRate) => new(
            network.GenesisHash, AmendmentRules.FindList(network.Definition)!.Hash,
            (uint)TimeProvider.System.GetUtcNow().AddHours(1).ToUnixTimeSeconds(), new NetworkChange { FeeRate = feeRate });
    }

    private static async Task<string> Propose(HostedNode silo, int feeRate, HttpStatusCode expected, bool isForwarded = false)
    {
        using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", Token) } };
        if (isForwarded) http.DefaultRequestHeaders.Add("X-Forwarded-For", "127.0.0.1");
        using var answer = await http.PostAsJsonAsync($"http://{silo.Ports.HttpEndpoint}/api/v1/proposals", new { fee_rate = feeRate });
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.StatusCode == expected, text);
        return text;
    }
}
