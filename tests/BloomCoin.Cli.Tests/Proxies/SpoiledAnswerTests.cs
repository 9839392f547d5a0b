using System.CommandLine;
using System.Text.RegularExpressions;
using BloomCoin.Cli.Commands;
using BloomCoin.Cli.Terminal;
using BloomCoin.Keys;
using BloomCoin.Testing;

namespace BloomCoin.Cli.Tests.Proxies;

/// <summary>Spoils the n-th answer of each use of a node, for every n and in every way: once, and from then on.</summary>
[Trait("Needs", "Time")]
public sealed partial class SpoiledAnswerTests(ProxiedNode node) : IClassFixture<ProxiedNode>
{
    private const string Pay = "wallet.Pay", Follow = "wallet.Follow", Watch = "watch";

    /// <summary>The number of answers after which a use that tries for ever is stopped.</summary>
    private const int MaxAnswers = 12;

    /// <summary>The commands that ask no node. The last one asks only its own processes, and never through a proxy.</summary>
    private static readonly string[] Offline = ["keygen", "address", "verify", "sign", "completion", "network new", "network run"];

    /// <summary>The commands that need a node with signers. They ask through the wallet, whose uses are spoiled here.</summary>
    private static readonly string[] OfSigners = ["rekey", "signers", "submit"];

    private static readonly string[] Lines =
    [
        "status", "tip --supply", "blocks", "block 3", "block TIP --raw", "header 3", "header 3 --raw", "tx TXID", "tx TXID --raw",
        "mempool", "phases 4", "addresses", Watch, "top --count 2", "events --count 3", "events --count 3 --after START",
        "peers", $"peer {ProxiedNode.Peer}", $"connect {ProxiedNode.Peer}", $"disconnect {ProxiedNode.Peer}", "scores", "bans",
        "ban 203.0.113.7", $"unban {ProxiedNode.Banned}", "balance BOB --unspent", "history BOB", "history BOB --csv",
        "history BOB --statement --from 2025-01-01T01:02:00+01:00", "request BOB 1", "receipt TXID", "send SIGNED",
        "send SIGNED PENDING --json", "pay KEY BOB 1", "pay KEY BOB 1 --wait --id a --journal FILE", "pay KEY --file PAYEES --yes --id a",
        "order KEY paid", "cancel KEY a",
        "import BLOCKS", "export FILE", "export TORN", "export TORN --overwrite", "backup FILE", "lost a:1 --yes", "resume --yes",
        "network show", "network export", "network proposals", "network propose --fee-rate 5 --yes", "network approve PROPOSAL --yes",
        "network change NETWORK --reward 1", "nodes", "forget 203.0.113.7", "network begin NETWORK", "payments FILE", Pay, Follow,
    ];

    /// <summary>One use of each way to read an answer: JSON, a stream, a table, a file, and the wallet's.</summary>
    private static readonly string[] Typical = ["status", "events --count 3", "history BOB --csv", "backup FILE", Pay, Follow];

    public static TheoryData<string> TypicalUses => [.. Typical];

    public static TheoryData<string> OtherUses => [.. Lines.Except(Typical)];

    /// <summary>What differs between two right results: the id of a new payment, and its state before it is final.</summary>
    [GeneratedRegex(
        @"(?<=^txid +)\w{64}|(?<=^state +)(sent|in block 6)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Varying { get; }

    [Fact]
    public void No_command_is_left_out()
    {
        var root = BloomCommand.Create(new(new LineView(TextWriter.Null, TimeProvider.System), TextWriter.Null, TextWriter.Null));
        var missing = root.Subcommands.SelectMany(NamesOf)
            .Where(name => !Lines.Any(line => $"{line} ".StartsWith($"{name} ", StringComparison.Ordinal)));
        Assert.Equal(Offline.Concat(OfSigners).Order(), missing.Order());

        static IEnumerable<string> NamesOf(Command command) => command.Subcommands.SelectMany(NamesOf)
            .Select(name => $"{command.Name} {name}").Concat(command.Action is null ? [] : [command.Name]);
    }

    [Theory, MemberData(nameof(OtherUses)), Trait("Part", "Shipping")]
    public Task The_other_uses_fare_as_well(string use) => A_use_recovers_or_says_what_is_wrong(use);

    [Theory, MemberData(nameof(TypicalUses))]
    public async Task A_use_recovers_or_says_what_is_wrong(string use)
    {
        using var honest = new SpoilingProxy(node.Http);
        var right = await Run(use, honest).WaitAsync(Eventually.Limit);
        Assert.True(right.Code == 0 && honest.Answers > 0, $"{right}");

        var faults = new List<string>();
        for (var n = 1; n <= honest.Answers; n++)
        {
            foreach (var spoil in Enum.GetValues<Spoil>()[1..])
            {
                // A use that has asked nothing more would do the same again.
                if (await Try(n, spoil, isLasting: false) > n) await Try(n, spoil, isLasting: true);
            }
        }

        Assert.True(faults.Count == 0, $"{faults.Count} faults; the right result is {right}\n{string.Join('\n', faults.Take(3))}");

        async Task<int> Try(int n, Spoil spoil, bool isLasting)
        {
            using var proxy = new SpoilingProxy(node.Http, spoil, n, isLasting);
            var running = Run(use, proxy);
            var crash = await Record.ExceptionAsync(() => running.WaitAsync(Eventually.Limit));
            Assert.True(crash is null, $"{(n, spoil, isLasting)} hangs or crashes: {crash}");
            var found = await running;
            if (Judge(use, right, found, proxy, spoil, isLasting) is { } fault) faults.Add($"{(n, spoil, isLasting)} {fault}: {found}");
            return proxy.Answers;
        }
    }

    private string? Judge(string use, Result right, Result found, SpoilingProxy proxy, Spoil spoil, bool isLasting)
    {
        var mustWait = spoil == Spoil.TooManyRequests || (spoil == Spoil.Unavailable && proxy.Spoiled == HttpMethod.Get);
        var isHarmless = proxy.Spoiled is null || (spoil == Spoil.Bounced && !isLasting);
        var isTold = found.Error.Contains(SpoilingProxy.Address.Host, StringComparison.Ordinal)
            && (found.Error != right.Error || spoil is Spoil.LinesAndEnd or Spoil.HalfAndEnd or Spoil.Empty);   // a stream just ends

        // A watch shows only its last state. An export that asks no more than usual has needed only the first block of an answer.
        var hasNoNeed = found.Code == 0 && (use == Watch || (use == "export TORN" && proxy.Answers == 4));
        if (proxy.HasLeakedToken || found.Error.Contains("SECRET", StringComparison.Ordinal)) return "leaks a secret";
        if (found.Payments > right.Payments) return "pays twice";
        if (!isTold && !isHarmless && !hasNoNeed) return "tells nobody";
        if (mustWait && !proxy.Pauses.Pauses.Contains(SpoilingProxy.RetryAfter)) return "ignores Retry-After";
        if (found.Code == 0 && spoil == Spoil.Moved && use is "status" or "peers")   // they hide addresses from a caller without a token
            return found.Error.Contains("may show less", StringComparison.Ordinal) ? null : "hides that it had no token";
        if (found.Code == 0) return found with { Error = right.Error } == right ? null : "ends with 0 after a wrong result";
        if (!isLasting && (mustWait || isHarmless)) return "does not recover";
        if (found.Code != ExitCode.Unusable && !(found.Code == ExitCode.Stopped && isLasting)) return "has a misleading exit code";
        if (use.Split(' ')[0] is "pay" or Pay)
            return found.Payments == 0 || SaysSent(found) ? null : "hides that it may have paid";
        if (!right.Output.StartsWith(found.Output, StringComparison.Ordinal)) return "prints something wrong";
        if (use.StartsWith("history", StringComparison.Ordinal) && found.Output != "") return "prints half a table";
        node.Prepare(use);
        var before = ReadFiles();
        var isContinuable = use.StartsWith("export", StringComparison.Ordinal) && (found.Files != "" || before == "")
            && right.Files.StartsWith(found.Files, StringComparison.Ordinal);
        return found.Files == before || isContinuable ? null : "leaves a spoiled file";

        static bool SaysSent(Result found) => found.Error.Contains("may have accepted transaction", StringComparison.Ordinal);
    }

    private string ReadFiles() => string.Join(' ', Directory.GetFiles(Path.GetDirectoryName(node.FilePath)!).Order()
        .Select(file => Convert.ToHexString(File.ReadAllBytes(file))));

    private async Task<Result> Run(string use, SpoilingProxy proxy)
    {
        var words = node.Prepare(use);
        using CancellationTokenSource stop = new(), read = new();
        using StringWriter output = new(), error = new();
        using var watched = new WatchReader(error, read);
        if (use == Watch) proxy.Pauses.Shortest = TimeSpan.Zero;
        proxy.BeforeAnswer = number =>
        {
            if (use is Follow or Watch && number >= MaxAnswers && error.GetStringBuilder().Length > 0) stop.Cancel();
        };
        var context = new CommandContext(new LineView(TextWriter.Null, proxy.Pauses), output, TextWriter.Synchronized(error))
        {
            Variable = name => name switch { "BLOOM_NODE" => $"{SpoilingProxy.Address}", "BLOOM_TOKEN" => ProxiedNode.Token, _ => null },
            Time = proxy.Pauses,
            LimitTime = proxy.Limits,
            CreateHandler = _ => proxy,
            Lines = use == Watch ? watched : output,
            ReaderExited = read.Token,
        };
        var code = await (use is Pay or Follow ? UseWallet(use, context, proxy, stop.Token) : new BloomApp(context).Run(words, stop.Token));
        var files = words[0] == "pay" ? "" : ReadFiles();
        return new(code, Varying.Replace($"{output}", ""), $"{error}", node.Payments, files);
    }

    private async Task<int> UseWallet(string use, CommandContext context, SpoilingProxy proxy, CancellationToken stop)
    {
        using var api = new NodeApi(SpoilingProxy.Address, ProxiedNode.Token, proxy.Pauses, proxy) { LimitTime = proxy.Limits };
        using var bob = TestBlocks.VectorKey(1);
        using var wallet = new BloomWallet(api, use == Pay ? node.Key : bob) { OnNote = context.Error.WriteLine };
        try
        {
            if (use == Pay)
            {
                var part = (await wallet.Pay("a", new Payee(TestBlocks.Bob, 100), stop)).Parts[0];
                return context.Show($"{part.IsFinal} {part.Amount} {part.Receipt?.Height == 6 || part.WhyNoReceipt is not null}");
            }

            await foreach (var payment in wallet.Follow("0", stop).Take(5))
                context.Show($"{payment.Output} {payment.Amount}");
            return ExitCode.Done;
        }
        catch (Exception failure) when (failure is NodeException or PaymentException { Failure: PaymentFailure.NoAnswer })
        {
            return context.End(ExitCode.Unusable, failure.Message);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCode.Stopped;
        }
    }

    private sealed record Result(int Code, string Output, string Error, int Payments, string Files)
    {
        public override string ToString() => $"code {Code}, {Payments} payments, files of {Files.Length / 2} bytes\n{Output}{Error}";
    }

    /// <summary>Reads the lines of a watch until one shows the right tip, and passes on those that name a failure.</summary>
    private sealed class WatchReader(TextWriter failures, CancellationTokenSource exited) : StringWriter
    {
        public override void WriteLine(string? value)
        {
            if (value!.Contains("retrying: ", StringComparison.Ordinal)) failures.WriteLine(value);
            else if (value.Contains(" tip 5 ", StringComparison.Ordinal)) exited.Cancel();
        }
    }
}
