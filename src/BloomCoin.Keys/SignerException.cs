namespace BloomCoin.Keys;

/// <summary>
/// The agent of a key outside this process has given no valid signature. The message is one line, and the call can be repeated.
/// </summary>
public sealed class SignerException : Exception
{
    public SignerException()
    {
    }

    public SignerException(string message)
        : base(message)
    {
    }

    public SignerException(string message, Exception inner)
        : base(message, inner)
    {
    }
}
