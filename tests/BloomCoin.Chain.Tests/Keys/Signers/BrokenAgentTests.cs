using BloomCoin.Keys;
using BloomCoin.Testing.Agents;
using static BloomCoin.Chain.Tests.Keys.Signers.AgentMessagesTests;
using static BloomCoin.Testing.Agents.AgentWire;

namespace BloomCoin.Chain.Tests.Keys.Signers;

[NeedsLinux("Unix sockets")]
public sealed class BrokenAgentTests : IDisposable
{
    private readonly PrivateKey _seeded = PrivateKey.Generate();

    public void Dispose() => _seeded.Dispose();

    [Theory]
    [InlineData("", "has closed the connection")]
    [InlineData("000000580e", "has closed the connection")]
    [InlineData("00000000", "malformed")]
    [InlineData("0000000106", "malformed")]
    [InlineData("00040001", "malformed")]   // one byte above the limit, so the client does not wait for the rest
    [InlineData("ffffffff", "malformed")]
    public void An_answer_without_a_signature_is_an_error(string answer, string cause) =>
        Assert.Contains(cause, Fail(_ => Convert.FromHexString(answer), length: 10));

    [Fact]
    public void A_signature_of_another_message_is_refused() =>
        Assert.Contains("not a valid signature", Fail(_ => Frame(SignatureOf(_seeded.SignBytes([1]))), length: 10));

    [Fact]
    public void The_refusal_of_a_device_names_the_length() => Assert.Matches(
        "^cannot sign 5000 bytes: .* its device refuses$",
        Fail(request => Frame(request is [11] ? ListOf([(_seeded.Address.ToArray(), true, [])]) : [5]), length: 5_000));

    [Fact]
    public void A_request_that_would_disable_a_device_is_not_sent() => Assert.Matches(
        "^cannot sign 10001 bytes: .* at most 10000 bytes", Fail(_ => throw new InvalidOperationException("sent"), length: 10_001));

    private string Fail(Func<byte[], byte[]> answer, int length)
    {
        using var agent = new ScriptedAgent(answer);
        using var key = new SshAgent(agent.Socket, Eventually.Limit).OpenKey(_seeded.Address);
        return Assert.Throws<SignerException>(() => key.SignBytes(new byte[length])).Message;
    }
}
