namespace BloomCoin.Wallet.Tests.Treasury;

/// <summary>
/// Plays months of docs/treasury.md at random, with a thief and one dishonest treasurer. The network loses nothing here, because
/// <see cref="OrderSearchTests"/> searches its faults.
/// </summary>
public sealed class ThiefSearchTests
{
    private const int Steps = 40;

    [Fact]
    public void Nothing_is_paid_twice_or_without_consent_and_a_replaced_key_has_no_power() => Searches.Search((random, time) =>
    {
        var faults = Play(random, time, Lapse.None);
        Assert.True(faults.Count == 0, string.Join("; ", faults));
    });

    [Theory]
    [InlineData(Lapse.Remarks, "a transfer is issued twice")]
    [InlineData(Lapse.Number, "a transaction has too few consents")]
    [InlineData(Lapse.Correction, "a transfer is issued twice")]
    public void The_search_fails_if_the_treasurers_leave_out_a_step_of_the_guide(Lapse lapse, string fault) =>
        Assert.Contains(Enumerable.Range(0, 100), seed => Play(new Random(seed), new SimulatedTime(), lapse).Contains(fault));

    private static SortedSet<string> Play(Random random, SimulatedTime time, Lapse lapse)
    {
        using var scene = new Scene(random, time, lapse);
        var forger = new Forger(scene);
        var (treasurers, company) = (new Treasurers(scene, forger), new Company(scene, forger));
        time.Run(async () =>
        {
            for (var step = 0; step < Steps; step++) await Try(Step);
            treasurers.IsDisturbed = false;
            await Try(treasurers.ReplaceSigner);
            await Try(treasurers.CloseMonth);
            forger.Replay(oneIn: 1);
            await treasurers.Audit();
            company.Audit();
        });
        return scene.Faults;

        async Task Try(Func<Task> work)
        {
            try
            {
                await work();
            }
            catch (PaymentException refusal)
            {
                scene.Faults.Add($"honest work is refused: {refusal.Message}");
            }
        }

        async Task Step()
        {
            switch (random.Next(30))
            {
                case < 2: treasurers.AddStatement(); break;
                case < 3: treasurers.CorrectStatement(); break;
                case < 7: await treasurers.Issue(); break;
                case < 8: await treasurers.Cancel(); break;
                case < 9: treasurers.LoseKey(); break;
                case < 12: await treasurers.ReplaceSigner(); break;
                case < 17: await treasurers.ReceiveForgery(); break;
                case < 20: forger.Replay(oneIn: 2); break;
                case < 21: scene.Network.ReplaceSealers(scene.Pick(1, 2, 4), isRepair: scene.OneIn(2)); break;
                case < 23: company.LoseKey(); break;
                case < 27: company.SufferThief(); break;
                case < 29: await company.Rekey(); break;
                default: await company.Pay(); break;
            }
        }
    }
}
