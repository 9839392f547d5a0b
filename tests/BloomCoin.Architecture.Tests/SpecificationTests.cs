using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using BloomCoin.Phases;

namespace BloomCoin.Architecture.Tests;

/// <summary>Compares the examples and tables in docs/spec/ with the code and with the published test vectors.</summary>
public sealed partial class SpecificationTests
{
    private const string Wire = "wire-protocol", Chain = "chain", Networks = "networks";

    private static readonly Dictionary<string, MarkdownPage> Pages =
        new[] { Wire, Chain, Networks }.ToDictionary(name => name, name => new MarkdownPage($"docs/spec/{name}.md"));

    private static readonly JsonElement ChainVectors = Vectors("chain-vectors.json"), NetworkVectors = Vectors("network-vectors.json");

    private static readonly Block Genesis = ChainParameters.Mainnet.Genesis;

    /// <summary>The expected bytes of the examples by page and section, in the order of the page.</summary>
    private static readonly Dictionary<(string Page, string Section), byte[][]> Expected = new()
    {
        [(Wire, "1.1")] = [Framed(new PingMessage(0x1122334455667788))],
        [(Wire, "3")] = [Version()],
        [(Wire, "4.1")] = [Phase()],
        [(Chain, "2.1")] = [Genesis.Bytes[..BlockHeader.Length].ToArray()],
        [(Chain, "2.2")] = [Genesis.Hash.ToArray()],
        [(Chain, "3.1")] = [Genesis.Certificate.Bytes.ToArray()],
        [(Chain, "4.1")] = [Hex(ChainVectors.GetProperty("transactions")[0], "bytes")],
        [(Chain, "4.2")] = [Read(Hex(ChainVectors.GetProperty("transactions")[0], "bytes")).Id.ToArray()],
        [(Chain, "5")] = [Merkle()],
        [(Networks, "1.2")] = [Hex(NetworkVectors.GetProperty("network"), "preimage"), Hex(NetworkVectors.GetProperty("network"), "genesis_header")],
        [(Networks, "2.2")] = [SealedBlock().Transactions[0].Bytes.ToArray(), SealedBytes()],
    };

    public static TheoryData<string, string> Sections => [.. Expected.Keys];

    [Theory, MemberData(nameof(Sections))]
    public void An_example_has_the_bytes_that_the_code_writes(string page, string section) =>
        Assert.Equal(Expected[(page, section)].Select(Convert.ToHexStringLower), ExamplesOf(page, section));

    [Fact]
    public void Every_example_is_checked() => Assert.Equal(
        Expected.Keys.Order(), Pages.SelectMany(page => page.Value.Examples.Select(example => (page.Key, example.Section))).Distinct().Order());

    [Fact]
    public void Every_message_type_has_its_number_and_its_cap() => Assert.Equal(
        from type in Enum.GetValues<MessageType>()
        where type != MessageType.None
        select string.Create(CultureInfo.InvariantCulture, $"0x{(byte)type:x2} {NameOf(type)} {CapOf(type)}"),
        Pages[Wire].Rows("2.1").Select(row => $"{row[0]} {row[1]} {row[3]}"));

    [Fact]
    public void Every_message_rate_is_the_codes()
    {
        var rates = Pages[Wire].Rows("6.3").ToDictionary(row => row[0], row => int.Parse(row[1], CultureInfo.InvariantCulture));
        Assert.All(MessageRates.LimitedTypes, type =>
            Assert.Equal(rates.GetValueOrDefault(NameOf(type), rates["any other type"]), MessageRates.Mainnet.PerMinute(type)));
    }

    [Fact]
    public void The_genesis_hashes_are_those_of_the_networks() => Assert.Equal(
        [$"`{ChainParameters.Mainnet.GenesisHash}`", $"`{ChainParameters.Devnet.GenesisHash}`"], Pages[Chain].Rows("6.2").Select(row => row[2]));

    [Fact]
    public void The_retarget_in_the_text_has_the_codes_result()
    {
        var factor = Retarget.Thousandths(blockTime: 420, elapsed: 40_000, intervals: 123);
        var difficulty = Retarget.Next(Constants.EasiestDifficulty, factor, unit: 1000);
        Assert.Contains(
            string.Create(CultureInfo.InvariantCulture, $"40 000 s for 123 intervals on mainnet give f = {factor}, and from `0x1d00ffff` the difficulty `0x{difficulty:x8}`"),
            Pages[Chain].Text.ReplaceLineEndings(" "), StringComparison.Ordinal);
    }

    [Fact]
    public void The_identity_of_the_example_network_is_the_hash_of_its_definition()
    {
        var (definition, header) = (Expected[(Networks, "1.2")][0], Expected[(Networks, "1.2")][1]);
        Assert.Equal(new Hash256(SHA256.HashData(definition)), BlockHeader.Read(header).MerkleRoot);
        Assert.Contains($"Its hash is `{BlockHeader.HashOf(header)}`", Pages[Networks].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_devnets_key_identity_and_genesis_hash_follow_from_its_definition()
    {
        using var sealer = PrivateKey.FromSeed(SHA256.HashData("BloomCoin devnet"u8));
        var identity = new Hash256(SHA256.HashData([.. "BloomCoin network"u8, .. U32(1_735_689_600), .. U32(5), .. U32(1), .. sealer.Address.ToArray()]));
        var genesis = Genesis.Header with { Timestamp = 1_735_689_600, MerkleRoot = identity };
        Assert.Equal([$"`{sealer.Address}`", $"`{identity}`", $"`{genesis.ComputeHash()}`"], Pages[Networks].Rows("1.4").Select(row => row[1]));
    }

    [Fact]
    public void The_difficulties_of_sealed_networks_are_those_of_the_vectors()
    {
        var vectors = NetworkVectors.GetProperty("difficulty").EnumerateArray()
            .Select(one => $"{one.GetProperty("blockTime")} {one.GetProperty("dt")} {one.GetProperty("parent")} {one.GetProperty("millionths")} {one.GetProperty("difficulty")}").ToList();
        var rows = Pages[Networks].Rows("3").Where(row => row.Length == 5 && row[2].StartsWith('`')).Select(row => string.Join(' ', row).Replace("`", "", StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(rows);
        Assert.All(rows, row => Assert.Contains(row, vectors));
    }

    private static IEnumerable<string> ExamplesOf(string page, string section) =>
        Pages[page].Examples.Where(example => example.Section == section).Select(example => Convert.ToHexStringLower(example.Bytes));

    private static byte[] Framed<TMessage>(scoped TMessage message)
        where TMessage : IMessage, allows ref struct
    {
        var frame = new byte[FrameWriter.LengthOf(message)];
        FrameWriter.Write(frame, message);
        return frame;
    }

    private static byte[] Version() => Framed(new VersionMessage
    {
        Version = VersionMessage.CurrentVersion,
        Services = NodeServices.Blocks | NodeServices.Phases | NodeServices.Mempool,
        Timestamp = 1_767_225_600,
        Receiver = NetworkAddress.Read(Address("203.0.113.7:8333")),
        Sender = NetworkAddress.Read(Address("198.51.100.2:8333")),
        Nonce = 0x0123456789abcdef,
        UserAgent = "/BloomCoin.Example:1.0.0/"u8,
        StartHeight = 2500,
        GenesisHash = Hex(NetworkVectors.GetProperty("network"), "genesis_hash"),
    });

    private static byte[] Phase()
    {
        ushort[] phases = [.. Enumerable.Range(0, Oscillators.Count).Select(index => (ushort)(256 * index))];
        var coherence = (float)Phases.OrderParameter.Of(phases).R;
        return Framed(new PhaseMessage(2501, coherence, phases.SelectMany(phase => new[] { (byte)phase, (byte)(phase >> 8) }).ToArray()));
    }

    private static byte[] Address(string endPoint)
    {
        var bytes = new byte[NetworkAddress.Size];
        NetworkAddress.From(System.Net.IPEndPoint.Parse(endPoint)).Write(bytes);
        return bytes;
    }

    /// <summary>Returns three txids of the test vectors and their Merkle root.</summary>
    private static byte[] Merkle()
    {
        var vector = ChainVectors.GetProperty("merkle").EnumerateArray().First(one => one.GetProperty("leaves").GetArrayLength() == 3);
        Hash256[] txids = [.. vector.GetProperty("leaves").EnumerateArray().Select(txid => Hash256.Parse(txid.GetString()))];
        return [.. txids.Append(MerkleRoot.Compute(txids, out _)).SelectMany(hash => hash.ToArray())];
    }

    private static Transaction Read(byte[] bytes) =>
        Transaction.TryParse(bytes, out var transaction, out var violation) ? transaction : throw new InvalidDataException(violation.ToString());

    private static Block SealedBlock() => Block.TryParse(Hex(NetworkVectors.GetProperty("block1"), "block"), out var block, out var violation)
        ? block
        : throw new InvalidDataException(violation.ToString());

    /// <summary>Returns the signed bytes: "BloomCoin seal", the genesis hash, and the SHA-256 of the block with 64 zero bytes in place of the seal.</summary>
    private static byte[] SealedBytes()
    {
        var block = SealedBlock();
        var bytes = block.Bytes.ToArray();
        var seal = block.Transactions[0].Inputs[0].Signature.Span;
        bytes.AsSpan(bytes.AsSpan().IndexOf(seal), seal.Length).Clear();
        return [.. "BloomCoin seal"u8, .. block.Header.PrevHash.ToArray(), .. SHA256.HashData(bytes)];
    }

    private static byte[] U32(uint value) => [(byte)value, (byte)(value >> 8), (byte)(value >> 16), (byte)(value >> 24)];

    private static int CapOf(MessageType type) => MessageCaps.TryGet(type, out var cap) ? cap : throw new ArgumentOutOfRangeException(nameof(type), type, "no cap");

    private static string NameOf(MessageType type) => CapitalInside().Replace(type.ToString(), "_").ToUpperInvariant();

    private static JsonElement Vectors(string file) =>
        JsonDocument.Parse(File.ReadAllBytes(Path.Combine(Repository.Root.FullName, "tests", "vectors", file))).RootElement;

    private static byte[] Hex(JsonElement element, string property) => Convert.FromHexString(element.GetProperty(property).GetString()!);

    [GeneratedRegex("(?<=[a-z])(?=[A-Z])", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex CapitalInside();
}
