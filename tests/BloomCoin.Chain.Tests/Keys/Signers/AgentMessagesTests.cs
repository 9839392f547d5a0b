using BloomCoin.Keys;
using CsCheck;
using static BloomCoin.Testing.Agents.AgentWire;

namespace BloomCoin.Chain.Tests.Keys.Signers;

public sealed class AgentMessagesTests
{
    private static readonly Gen<(byte[] Key, bool IsEd25519, byte[] Comment)[]> Lists =
        Gen.Select(Gen.Byte.Array[32], Gen.Bool, Gen.Byte.Array[0, 40]).Array[0, 6];

    private static readonly Gen<byte[]> Answers = Gen.OneOf(Lists.Select(ListOf), Gen.Byte.Array[64].Select(SignatureOf));

    [Fact]
    public void A_list_gives_its_Ed25519_keys_whatever_else_it_has() => Lists.Seeded().Sample(keys => Assert.Equal(
        keys.Where(one => one.IsEd25519).Select(one => new Hash256(one.Key)).Distinct(), AgentMessages.ReadKeys(ListOf(keys))));

    [Fact]
    public void Only_a_signature_of_64_bytes_is_read() => Gen.Byte.Array[62, 66].Seeded().Sample(signature =>
        Assert.Equal(signature.Length == 64 ? signature : null, AgentMessages.ReadSignature(SignatureOf(signature))));

    [Fact]
    public void An_answer_that_is_cut_or_extended_is_malformed() => Answers.Seeded().Sample(answer =>
    {
        foreach (var spoiled in Enumerable.Range(0, answer.Length).Select(length => answer[..length]).Append([.. answer, 0]))
        {
            Assert.Null(AgentMessages.ReadKeys(spoiled));
            Assert.Null(AgentMessages.ReadSignature(spoiled));
        }
    });

    [Fact]
    public void A_changed_answer_gives_only_what_it_contains() =>
        Gen.Select(Answers, Gen.Select(Gen.Int[0, 999], Gen.Byte).Array[1, 3]).Seeded().Sample((answer, changes) =>
        {
            foreach (var (place, value) in changes) answer[place % answer.Length] = value;
            if (AgentMessages.ReadSignature(answer) is { } signature) Assert.Equal(SignatureOf(signature), answer);
            Assert.All(AgentMessages.ReadKeys(answer) ?? [], key => Assert.True(answer.AsSpan().IndexOf(Ed25519(key.ToArray())) > 0));
        }, iter: 5_000);

    [Fact]
    public void A_list_that_claims_four_billion_keys_is_malformed() => Assert.Null(AgentMessages.ReadKeys([12, 255, 255, 255, 255]));

    internal static byte[] SignatureOf(byte[] signature) => [14, .. Frame(Ed25519(signature))];

    internal static byte[] ListOf((byte[] Key, bool IsEd25519, byte[] Comment)[] keys) =>
    [
        12, .. Number(keys.Length),
        .. keys.SelectMany(one =>
            Frame(one.IsEd25519 ? Ed25519(one.Key) : [.. Frame("ssh-rsa"u8), .. Frame(one.Key)]).Concat(Frame(one.Comment))),
    ];
}
