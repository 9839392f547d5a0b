using System.Diagnostics.Metrics;
using BloomCoin.Abstractions;
using BloomCoin.Chain;
using BloomCoin.Grains.Chain;
using BloomCoin.Grains.Tests.Support;
using BloomCoin.Ledger.Tests.Support;
using BloomCoin.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace BloomCoin.Grains.Tests.Mempool;

/// <summary>The gateways take their share of the mempool's signatures, and every signature is checked whatever they do.</summary>
[Trait("Needs", "Time")]
public sealed class SharedSignatureTests : IAsyncLifetime
{
    private const int Share = SharedSignatureChecks.MinShare;

    /// <summary>How long the mempool waits for a gateway.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    private ChainCluster _cluster = null!;
    private Transaction _divided = null!;
    private int _spent;

    public async ValueTask InitializeAsync()
    {
        _cluster = await ChainCluster.StartFunded();
        _divided = _cluster.Pay(1, outputs: 20 * Share);
        await _cluster.Append(_cluster.Branch.Mine(1, _divided), 21);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Each_gateway_checks_its_share_and_finds_the_forged_payments_in_it()
    {
        IServiceProvider[] gateways = [await _cluster.AddGateway(), await _cluster.AddGateway()];

        await PayWithForgeries(6 * Share);

        Assert.Equal([2 * Share, 2 * Share], gateways.Select(Verified));
        Assert.Equal(2 * Share, _cluster.Metrics.Find("bloom.mempool.verified"));
    }

    [Fact]
    public async Task Gateways_take_turns_with_small_batches_and_get_nothing_of_smaller_ones()
    {
        IServiceProvider[] gateways = [await _cluster.AddGateway(), await _cluster.AddGateway()];

        await PayWithForgeries(2 * Share);
        await PayWithForgeries(2 * Share);
        await PayWithForgeries((2 * Share) - 1);

        Assert.Equal([Share, Share], gateways.Select(Verified));
    }

    [Fact]
    public async Task A_gateway_names_the_input_whose_signature_is_invalid()
    {
        var gateway = await _cluster.AddGateway();
        var signed = _cluster.Miner.Pay(2 * _divided.Outputs[0].Amount, 1, [new(_divided.Id, 300), new(_divided.Id, 301)]);
        var forged = Transaction.Create([signed.Inputs[0], signed.Inputs[1] with { Signature = default }], signed.Outputs);

        var verdicts = await _cluster.Submit([.. Pay(2 * Share), forged]);

        Assert.StartsWith($"the signature of input 1 of {forged.Id}", verdicts[^1].Reason);
        Assert.Equal(Share, Verified(gateway));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_gateway_that_fails_or_hangs_loses_no_payment_and_rests(bool hangs)
    {
        var (calls, released) = (0, new TaskCompletionSource());
        await _cluster.AddGateway(async call =>
        {
            if (call.MethodName == nameof(ISignatureService.FindInvalid) && Interlocked.Increment(ref calls) == 1)
                await (hangs ? released.Task : throw new InvalidOperationException("the gateway is broken"));
            await call.Invoke();
        });

        var paying = PayWithForgeries(2 * Share);
        await Eventually.True("the mempool waits for the gateway", () => calls == 1 && (!hangs || _cluster.Time.HasStartedTimer(Timeout)));
        if (hangs) _cluster.Time.Advance(Timeout);
        await paying;
        await PayWithForgeries(2 * Share);
        Assert.Equal(4 * Share, _cluster.Metrics.Find("bloom.mempool.verified"));

        released.SetResult();
        _cluster.Time.Advance(SharedSignatureChecks.RetryAfter);
        await PayWithForgeries(2 * Share);
        Assert.Equal(2, calls);
    }

    private static double? Verified(IServiceProvider silo) =>
        ShownMetrics.Of(silo.GetRequiredService<IMeterFactory>()).Find("bloom.mempool.verified");

    private Transaction[] Pay(int count) => [.. Enumerable.Range(0, count).Select(_ => _cluster.Miner.Pay(_divided, 1, _spent++))];

    /// <summary>Submits payments of which every fifth is forged, and checks that exactly those are refused.</summary>
    private async Task PayWithForgeries(int count)
    {
        var verdicts = await _cluster.Submit([.. Pay(count).Select((payment, index) => index % 5 == 4 ? Owner.Forge(payment) : payment)]);
        Assert.All(verdicts, (verdict, index) => Assert.Equal(
            index % 5 == 4 ? (SubmitOutcome.Invalid, true) : (SubmitOutcome.Accepted, false), (verdict.Outcome, verdict.HasBadSignature)));
    }
}
