using System.Net;
using System.Net.Sockets;
using System.Text;
using BloomCoin.Chain;
using BloomCoin.Cli.Commands.Accounts;
using BloomCoin.Cli.Commands.Peers;
using BloomCoin.Cli.Commands.Queries;
using BloomCoin.Cli.Terminal;
using BloomCoin.Client.Facts;
using BloomCoin.Keys;
using static System.FormattableString;

namespace BloomCoin.Cli.Commands.Network;

/// <summary>What a new network says about its coins.</summary>
/// <param name="Treasury">The units that <c>treasury.key</c> owns from the start; 0 for no such key.</param>
/// <param name="Allocations">Further coins that exist from the start.</param>
/// <param name="Reward">What each block creates, in units; null for none beside allocations, and otherwise for the reward of mainnet.</param>
/// <param name="IdleTime">The time between two blocks while there is nothing to confirm; zero for no pause, null for the default.</param>
/// <param name="Symbol">What people read after amounts.</param>
internal sealed record NewCoins(ulong Treasury, IReadOnlyList<TransactionOutput> Allocations, ulong? Reward, TimeSpan? IdleTime, string Symbol)
{
    /// <summary>Blocks of a network that creates no coins have no purpose while nobody pays.</summary>
    private const uint UsualIdleTime = 300;

    /// <summary>The least fee in units a byte; null for none.</summary>
    public ulong? FeeRate { get; init; }

    /// <summary>The signers of the allocations that have some.</summary>
    public IReadOnlyDictionary<Hash256, SignerSet> FirstSigners { get; init; } = new Dictionary<Hash256, SignerSet>();

    /// <summary>Returns a definition with these coins.</summary>
    /// <param name="definition">The definition without them.</param>
    /// <param name="treasury">The owner of <see cref="Treasury"/>.</param>
    public NetworkDefinition AddTo(NetworkDefinition definition, Hash256 treasury)
    {
        var all = Allocations.ToList();
        for (var left = Treasury; left > 0; left -= all[^1].Amount) all.Add(new TransactionOutput(Math.Min(left, Constants.MaxAmount), treasury));
        uint? usual = all.Count == 0 || definition.BlockTime > NetworkDefinition.MaxIdleTime ? null : Math.Max(UsualIdleTime, definition.BlockTime);
        return definition with
        {
            Reward = Reward ?? (all.Count == 0 ? null : 0),
            Allocations = all,
            FirstSigners = FirstSigners,
            IdleTime = IdleTime == TimeSpan.Zero ? null : (uint?)IdleTime?.TotalSeconds ?? usual,
            Symbol = Symbol,
            FeeRate = FeeRate,
        };
    }
}

/// <summary>What a new network says about its sealers.</summary>
/// <param name="Count">Their number.</param>
/// <param name="Given">Those that have their keys already.</param>
/// <param name="Quorum">The number whose votes make a block final; null for the default.</param>
internal sealed record NewSealers(int Count, IReadOnlyList<Hash256> Given, int? Quorum);

/// <summary>Creates the folder of a new network: <c>network.json</c>, <c>sealer-1.key</c> to <c>sealer-N.key</c>, and <c>treasury.key</c> if it owns coins.</summary>
internal static class NewNetwork
{
    /// <summary>The variable that ./dev bloom sets, so that the printed commands are those of a clone.</summary>
    private const string CloneVariable = "BLOOM_IN_CLONE";

    public const string FileName = "network.json";

    private const string TreasuryName = "treasury.key";

    private const string BeginElsewhere =
        "On another machine or in a container, it waits until you run bloom network begin here, with its address in --node.";

    private const string SeveralSealersNote = $"""
        Start one of the sealers within a day. On this machine, it begins the chain by itself.
        {BeginElsewhere}
        The other sealers may start at any time, and wait for its first block.
        """;

    private const string AllSealersNote = "Payments begin when all sealers have met once. To begin without one, see bloom status.";

    private const string OnlySealerNote = $"""
        Start the sealer within a day. On this machine, it begins the chain by itself.
        {BeginElsewhere}
        If its disk is lost, so are the final payments that no other node and no backup has.
        With three sealers on separate databases (--sealers 3), the loss of one loses no final payment.
        """;

    private static readonly IPNetwork[] ExampleNetworks = [IPNetwork.Parse("192.0.2.0/24"), IPNetwork.Parse("198.51.100.0/24"), IPNetwork.Parse("203.0.113.0/24"), IPNetwork.Parse("2001:db8::/32")];

    private static readonly string[] ExampleNames = [".example", ".example.com", ".example.net", ".example.org"];

    /// <summary>Creates the folder, which must not exist, and prints what to do next.</summary>
    /// <returns>The exit code.</returns>
    public static int Create(
        CommandContext context, string folder, NewSealers chosen, NewPace pace, IReadOnlyList<string> seeds,
        IReadOnlyList<Hash256>? members, NewCoins coins)
    {
        var (sealers, given, quorum) = chosen;
        if (Path.Exists(folder)) return context.End(ExitCode.Unusable, $"cannot write {folder}: it exists, and networks are never overwritten");
        if (given.Count > sealers) return context.End(ExitCode.Unusable, $"--key names {given.Count} sealers, but --sealers is {sealers}");

        var keys = Enumerable.Range(0, sealers - given.Count).Select(_ => PrivateKey.Generate()).ToList();
        using var treasury = PrivateKey.Generate();
        try
        {
            var name = Path.GetFileName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder)));
            var definition = new NetworkDefinition(
                name, (uint)context.Time.GetUtcNow().ToUnixTimeSeconds(), pace.Seconds,
                [.. keys.Select(key => key.Address), .. given], Changes: [], seeds)
            {
                Quorum = quorum ?? Quorums.DefaultFor(sealers),
                HasClaims = true,
                HasSigners = true,
                Members = members,
            };
            var json = Encoding.UTF8.GetBytes(pace.AddTo(coins.AddTo(definition, treasury.Address)).ToJson());
            var network = ChainParameters.Sealed(NetworkDefinition.Parse(json));   // fails if a value is not valid

            Directory.CreateDirectory(folder);
            for (var i = 0; i < keys.Count; i++) KeyFile.Create(KeyPath(folder, i + 1), keys[i]);
            if (coins.Treasury > 0) KeyFile.Create(Path.Combine(folder, TreasuryName), treasury);
            var path = Path.Combine(folder, FileName);
            using (var file = new FileStream(path, FileMode.CreateNew)) DurableFile.Append(file, json);
            DurableFile.FlushName(path);
            var permits = context.Variable(FirstStartFile.FolderVariable) is { Length: > 0 } other ? other : folder;
            FirstStartFile.Create(permits, network.GenesisHash);

            return context.Report($"created {folder} with the network definition and the keys of its sealers", sheet =>
            {
                NetworkFacts.Of(network).WriteTo(sheet);
                var isInClone = context.Variable(CloneVariable) is not null;
                context.Output.WriteLine(Explain(folder, chosen, keys.Count, seeds, hasTreasury: coins.Treasury > 0, isInClone));
                context.Output.WriteLine(pace.Explain(network.Definition!));
            });
        }
        catch (FormatException e)
        {
            return context.End(ExitCode.Unusable, $"cannot create the network: {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return context.End(ExitCode.Unusable, BlockFile.Describe("write", folder, e));
        }
        finally
        {
            keys.ForEach(key => key.Dispose());
        }
    }

    public static string KeyPath(string folder, int number) => Path.Combine(folder, Invariant($"sealer-{number}.key"));

    private static string Explain(
        string folder, NewSealers chosen, int created, IReadOnlyList<string> seeds, bool hasTreasury, bool isInClone)
    {
        var (runAll, runOne, bloom) =
            isInClone ? ("./dev network", "./dev run", "./dev bloom") : ("bloom network run", "bloomcoin", "bloom");
        var (definition, sealers) = (Path.Combine(folder, FileName), chosen.Count);
        var text = new StringBuilder().AppendLine();
        text.AppendLine(sealers == 1 ? OnlySealerNote : SeveralSealersNote);
        if (sealers > 1 && 2 * (chosen.Quorum ?? Quorums.DefaultFor(sealers)) == sealers + 1) text.AppendLine(AllSealersNote);
        text.AppendLine();
        if (sealers == 2) text.AppendLine("Warning: both sealers must run. When one fails, no block is added. Use one sealer, or three or more.").AppendLine();
        if (chosen.Quorum is null && Quorums.DescribeDefault(sealers) is { } cost) text.AppendLine(cost).AppendLine();
        foreach (var seed in seeds.Where(IsExample))
            text.AppendLine($"Warning: {seed} is an address for examples, which no machine has. Replace it in {definition} and in the commands below.").AppendLine();
        text.AppendLine(created < sealers ? $"Start each node on a machine of its own, with its own key:{Environment.NewLine}" : $"""
            Start all nodes on this machine, to try the network:

              {runAll} {folder}

            Or start each node on a machine of its own, with its own key:

            """);
        for (var number = 1; number <= sealers; number++)
        {
            var (key, listen) = (number <= created ? KeyPath(folder, number) : "KEYFILE", number <= seeds.Count ? $" {ListenAt(seeds[number - 1])}" : "");
            text.AppendLine($"  {runOne} --Bloom:Network={definition} --Bloom:Mining:KeyFile={key}{listen}");
        }

        if (hasTreasury)
        {
            text.AppendLine($"""

                The coins belong to {Path.Combine(folder, TreasuryName)}. Pay with it as soon as the nodes run:

                  {bloom} pay {Path.Combine(folder, TreasuryName)} ADDRESS 1.5
                """);
        }

        return text.Append($"""

            The service of the package reads its settings from /etc/bloomcoin/settings.json.
            Give {definition} to everybody who runs a node. It contains no secret.
            Keep the keys secret. Each belongs on the machine of its sealer, with a copy in a safe place.
            {DescribePower(sealers, chosen.Quorum ?? Quorums.DefaultFor(sealers))}
            docs/own-network.md says how the nodes find each other, and docs/recovery.md what to do when a key is lost or stolen.
            """).ToString();
    }

    /// <summary>Returns the settings of a node that other nodes find at a seed. One on another machine listens on all of its addresses.</summary>
    private static string ListenAt(string seed)
    {
        if (!IPEndPoint.TryParse(seed, out var address)) return $"--Bloom:Gateway:Listen=0.0.0.0:{seed[(seed.LastIndexOf(':') + 1)..]}";
        if (IPAddress.IsLoopback(address.Address)) return $"--Bloom:Gateway:Listen={address}";
        var all = new IPEndPoint(address.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Any : IPAddress.Any, address.Port);
        return $"--Bloom:Gateway:Listen={all} --Bloom:Gateway:ExternalAddress={address}";
    }

    /// <summary>Returns whether a seed has an address or a name that is reserved for documentation (RFC 5737, RFC 3849, RFC 2606).</summary>
    private static bool IsExample(string seed) => IPEndPoint.TryParse(seed, out var address)
        ? Array.Exists(ExampleNetworks, network => network.Contains(address.Address))
        : Array.Exists(ExampleNames, name => $".{seed[..seed.LastIndexOf(':')]}".EndsWith(name, StringComparison.OrdinalIgnoreCase));

    private static string DescribePower(int sealers, int quorum) => sealers == 1 ? "Whoever has the key controls the network."
        : Invariant($"Whoever has {quorum} of the {sealers} keys controls the network")
            + (quorum == sealers ? "." : Invariant($", and {(2 * quorum) - sealers} can be enough to undo a final payment."));
}
