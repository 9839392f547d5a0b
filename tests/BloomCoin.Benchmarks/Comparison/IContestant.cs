using BloomCoin.Benchmarks.Payments;
using BloomCoin.Testing.Processes;

namespace BloomCoin.Benchmarks.Comparison;

/// <summary>Four validators of one system, and <see cref="Payers.Count"/> accounts with money.</summary>
internal interface IContestant : IAsyncDisposable
{
    const int Validators = 4;

    string Name { get; }

    /// <summary>What a payment costs its payer beyond its amount.</summary>
    long Fee { get; }

    IEnumerable<ChildProcess> Processes { get; }

    /// <summary>Signs a payment for each order. The validators take the requests in turn.</summary>
    LoadDriver Sign(Order[] orders, int together);

    /// <summary>Returns the balances of all accounts, as one validator has them.</summary>
    Task<long[]> ReadBalances(int validator);
}

/// <summary>A payment between two accounts.</summary>
internal readonly record struct Order(int Payer, int Payee, long Amount);
