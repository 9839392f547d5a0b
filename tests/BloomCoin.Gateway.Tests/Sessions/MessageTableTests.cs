using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Sessions;

public sealed class MessageTableTests : IDisposable
{
    private readonly SessionContext _gateway = new();

    public static TheoryData<int> Bytes => [.. Enumerable.Range(0, 256)];

    public void Dispose() => _gateway.Dispose();

    [Theory, MemberData(nameof(Bytes))]   // spec/wire-protocol 2: each type has one handler; frames of unknown types are skipped earlier
    public void Exactly_the_types_of_the_protocol_have_a_handler(int value)
    {
        var type = (MessageType)value;
        if (Enum.IsDefined(type) && type != MessageType.None) Assert.NotNull(_gateway.Messages.HandlerOf(type));
        else Assert.Throws<InvalidOperationException>(() => _gateway.Messages.HandlerOf(type));
    }
}
