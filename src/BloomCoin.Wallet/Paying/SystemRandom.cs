using System.Security.Cryptography;

namespace BloomCoin.Wallet.Paying;

/// <summary>The chance of a wallet outside tests. Thread-safe, and different in each copy of a process.</summary>
internal sealed class SystemRandom : Random
{
    /// <remarks>The methods that take a limit, and <see cref="Random.NextDouble"/>, derive their values from this one.</remarks>
    protected override double Sample() => RandomNumberGenerator.GetInt32(int.MaxValue) / (double)int.MaxValue;
}
