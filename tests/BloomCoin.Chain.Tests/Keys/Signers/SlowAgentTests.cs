using System.Collections.Concurrent;
using BloomCoin.Keys;
using BloomCoin.Testing.Agents;
using static BloomCoin.Chain.Tests.Keys.Signers.AgentMessagesTests;
using static BloomCoin.Testing.Agents.AgentWire;

namespace BloomCoin.Chain.Tests.Keys.Signers;

/// <summary>Probes leave a slow device to the votes.</summary>
[NeedsLinux("Unix sockets")]
public sealed class SlowAgentTests : IDisposable
{
    private const byte List = 11, Sign = 13;

    private readonly PrivateKey _seeded = PrivateKey.Generate();

    public void Dispose() => _seeded.Dispose();

    [Theory, InlineData(10, 1000), InlineData(900, 8100)]
    public void A_probe_is_needed_only_after_a_pause_and_never_during_a_signature(int duration, int pause)
    {
        var (time, needs) = (new Milliseconds { Now = 1000 }, new List<bool>());
        KeyAgent holder = null!;
        using var agent = new ScriptedAgent(_ =>
        {
            time.Now += duration;
            needs.Add(holder.NeedsProbe);
            return Frame(SignatureOf(_seeded.SignBytes([1])));
        });
        using var key = new SshAgent(agent.Socket, Eventually.Limit) { Time = time }.OpenKey(_seeded.Address, failsFast: true);
        holder = key.Agent!;

        needs.Add(holder.NeedsProbe);
        key.SignBytes([1]);
        time.Now += pause - 1;
        needs.Add(holder.NeedsProbe);
        time.Now++;
        Assert.Equal([true, false, false, true], needs.Append(holder.NeedsProbe));

        Assert.Throws<SignerException>(() => key.SignBytes([2]));
        Assert.True(holder.NeedsProbe);
    }

    [Fact]
    public void After_an_unanswered_request_the_device_gets_no_further_one_until_the_agent_answers()
    {
        var requests = new ConcurrentQueue<byte>();
        using var agent = new ScriptedAgent(request =>
        {
            requests.Enqueue(request[0]);
            return requests.Count <= 3 ? []
                : Frame(request is [List] ? ListOf([(_seeded.Address.ToArray(), true, [])]) : SignatureOf(_seeded.SignBytes([1])));
        });
        using var key = new SshAgent(agent.Socket, Eventually.Limit).OpenKey(_seeded.Address);
        for (var failure = 0; failure < 3; failure++) Assert.Throws<SignerException>(() => key.SignBytes([1]));
        key.SignBytes([1]);
        key.SignBytes([1]);
        Assert.Equal([Sign, List, List, List, Sign, Sign], requests);
    }

    private sealed class Milliseconds : TimeProvider
    {
        public long Now { get; set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Now;
    }
}
