using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using BloomCoin.Api;
using BloomCoin.Keys;
using BloomCoin.Node.Tests.Finality;
using BloomCoin.Node.Tests.Processes;
using BloomCoin.Node.Tests.Web;
using BloomCoin.Wallet;

namespace BloomCoin.Node.Tests.Verbs;

/// <summary>A person who pays a table at three sealers, and follows only the messages of bloom.</summary>
[UnsupportedOSPlatform("windows")]   // a key file is protected by its mode
[Trait("Needs", "Time")]
public sealed class PayrollTests : IDisposable
{
    private readonly DirectoryInfo _folder = StoreFolder.Create("bloom-payroll-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_payroll_of_1000_rows_is_interrupted_sorted_anew_cancelled_and_completed_and_everybody_has_exactly_their_amount()
    {
        await using var network = new RelayedNetwork(nodes: 3);
        await network.Start(network.All);
        var (key, table) = (network.Files.KeyPath(0), Path.Combine(_folder.FullName, "wages.csv"));
        var payees = Enumerable.Range(1, 1000).Select(number => new Payee(NewAddress(), 1000 + (ulong)number, "Salary")).ToList();
        Save(payees);
        string[] pay = ["pay", key, "--file", table, "--unchecked", "--yes"];
        pay = [.. pay, .. (await Run(0, 2, @"(?<advice>--id \S+)$", pay)).Split(' ')];

        // The command is killed when the node has three of its ten transactions, before it learns of the third.
        await using (var proxy = await ReverseProxy.Start(Browser.At(network[0])))
        {
            var (submissions, third) = (0, new TaskCompletionSource());
            proxy.Intercept = (context, _) =>
            {
                var isThird = context.Request.Method == "POST" && ++submissions == 3 && third.TrySetResult();
                return isThird ? Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, context.RequestAborted) : null;
            };
            await using var first = ChildProcess.Start("bloom", ["--node", $"{proxy.Address}", .. pay]);
            await third.Task.WaitAsync(Eventually.Limit);
            first.Kill();
        }

        Save(payees.OrderBy(payee => $"{payee.Address}", StringComparer.Ordinal));
        await Eventually.Passes(() => Run(1, 4, "300 payees are paid", "order", key, pay[^1]));
        var cancel = await Run(1, 1, "300 payees are paid.* stop it with bloom (?<advice>cancel [^,]+), and then .* --rest", pay);
        var rest = await Run(2, 1, "300 payees are paid; to pay only the others, .* (?<advice>--rest)$", cancel.Split(' '));
        await Eventually.Passes(() => Run(0, 1, "300 payees are paid; repeat the command with --rest", pay));
        await Run(0, 0, "final +yes", [.. pay, rest]);
        Save(payees);
        await Run(0, 0, "all payees in .* are paid", [.. pay, rest]);

        using var api = new NodeApi(Browser.At(network[0]));
        foreach (var payee in payees)
            Assert.Equal(payee.Amount, (await api.Get($"addresses/{payee.Address}", ApiJson.Default.BalanceFacts, default)).Total);

        void Save(IEnumerable<Payee> rows) => File.WriteAllLines(
            table, ["address,amount,reference", .. rows.Select(row => $"{row.Address},{Amount.Format(row.Amount)},{row.Reference}")]);

        // Returns what the command advises.
        async Task<string> Run(int node, int expected, string pattern, params string[] command)
        {
            var (code, lines) = await Bloom.Run(network[node], command);
            var said = Regex.Match(lines, pattern, RegexOptions.ExplicitCapture, Eventually.Limit);
            Assert.True(code == expected && said.Success, $"{code}: {lines[Math.Max(0, lines.Length - 1000)..]}");
            return said.Groups["advice"].Value;
        }
    }

    private static BloomCoin.Chain.Hash256 NewAddress()
    {
        using var key = PrivateKey.Generate();
        return key.Address;
    }
}
