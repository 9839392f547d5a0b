using BloomCoin.Chain;

namespace BloomCoin.Keys;

/// <summary>Gets the signatures of a key that is outside this process, and verifies each signature. Thread-safe.</summary>
/// <param name="address">The public key.</param>
/// <param name="sign">Asks the holder of the private key.</param>
internal sealed class KeyAgent(Hash256 address, Func<byte[], byte[]> sign)
{
    /// <summary>The least time between two probes of a node.</summary>
    public static readonly TimeSpan ProbePeriod = TimeSpan.FromSeconds(1);

    /// <summary>The most characters that an error quotes from the message of a key service.</summary>
    private const int MaxReasonLength = 400;

    private volatile string? _fault;

    /// <summary>The SSH agent that signs; null for a key service.</summary>
    public SshAgent? Ssh { get; init; }

    /// <summary>
    /// Whether calls fail at once after a failure, until a probe succeeds. A node signs under the lock of its chain, so a node must not
    /// wait for a silent agent at every step.
    /// </summary>
    public bool FailsFast { get; init; }

    /// <summary>The cause of the last failure; null if there was none, or if a probe has succeeded since.</summary>
    public string? Fault => _fault;

    /// <summary>False while signatures succeed: a probe would then show nothing new, and would delay a vote.</summary>
    public bool NeedsProbe => _fault is not null || Ssh?.IsIdle != false;

    /// <exception cref="SignerException">The agent has given no valid signature.</exception>
    public byte[] Sign(ReadOnlySpan<byte> message) =>
        FailsFast && _fault is { } fault ? throw new SignerException(fault) : Request(message);

    /// <summary>Signs a text that is no transaction and no message of the protocol. Returns the new <see cref="Fault"/>.</summary>
    public string? Probe()
    {
        try
        {
            Request("BloomCoin probe"u8);
            return _fault = null;
        }
        catch (SignerException)
        {
            return _fault;
        }
    }

    private byte[] Request(ReadOnlySpan<byte> message)
    {
        try
        {
            // Both arrays are copies, so the agent cannot change what is verified.
            byte[] signature = [.. sign(message.ToArray()) ?? []];
            return SignatureCheck.Verifies(address, message, signature)
                ? signature
                : throw new SignerException($"the agent's answer is not a valid signature of the key {address}");
        }
        catch (Exception failure)
        {
            var reason = string.Concat(failure.Message.Take(MaxReasonLength).Select(letter => char.IsControl(letter) ? ' ' : letter));
            _fault = reason;
            throw new SignerException($"cannot sign {message.Length} bytes: {reason}", failure);
        }
    }
}
