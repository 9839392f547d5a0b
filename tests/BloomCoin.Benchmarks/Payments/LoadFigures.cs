namespace BloomCoin.Benchmarks.Payments;

/// <summary>What a <see cref="PaymentLoad"/> has reached, and at what cost.</summary>
/// <param name="Rate">The payments that became final in a second, including the wait for the last block.</param>
/// <param name="Blocks">The final blocks.</param>
/// <param name="Orphaned">The other blocks that were sealed.</param>
/// <param name="Check">The time of a signature check, which shows the speed of the machine.</param>
/// <param name="Processes">The cores that each process has used on average.</param>
internal sealed record LoadFigures(double Rate, int Blocks, int Orphaned, TimeSpan Check, (string Name, double Cores)[] Processes);
