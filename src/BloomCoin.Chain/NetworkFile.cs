using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace BloomCoin.Chain;

/// <summary>Reads and writes definition files (spec/networks 1) as people edit them, with comments and trailing commas.</summary>
/// <remarks>All nodes of a network must read the same from a file, so a field may be there only once, and an unknown one is a mistake.</remarks>
internal static class NetworkFile
{
    private const int MaxNameLength = 32, MaxSymbolLength = 8;

    /// <summary>The decimals of a coin, and a number of digits with which an amount in units fits in 64 bits.</summary>
    private const int UnitDecimals = 8, MaxUnitDigits = 19;

    /// <summary>The number of letters of a wrong value that an error message shows.</summary>
    private const int MaxShown = 70;

    private static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    /// <summary>The fields of an entry of <c>changes</c>, beside its height.</summary>
    private static readonly string[] Changeable = ["sealers", "reward", "quorum", "parent", "feeRate", "claims", "signers"];

    /// <summary>The file that was read last. A node reads its own several times when it starts, and then every few seconds.</summary>
    private static volatile KnownFile? _last;

    /// <remarks>Returns the same definition for the same file: to check 2 000 allocations takes seconds.</remarks>
    /// <exception cref="FormatException">The file is not a valid definition. The message names the field, its value and what is accepted.</exception>
    public static NetworkDefinition Read(ReadOnlySpan<byte> json, bool skipsUnknown = false)
    {
        if (_last is { } last && (skipsUnknown || !last.MayHaveUnknown) && json.SequenceEqual(last.Json)) return last.Definition;
        var definition = Parse(json, skipsUnknown);
        _last = new KnownFile(json.ToArray(), definition, skipsUnknown);
        return definition;
    }

    private static NetworkDefinition Parse(ReadOnlySpan<byte> json, bool skipsUnknown)
    {
        var text = TextFile.Decode(json);
        if (string.IsNullOrWhiteSpace(text)) throw new FormatException("the file is empty");
        try
        {
            using var file = JsonDocument.Parse(text, Lenient);
            return Read(file.RootElement, skipsUnknown);
        }
        catch (JsonException exception)
        {
            var reason = exception.Message.Split(" LineNumber:")[0];
            throw new FormatException(string.Create(CultureInfo.InvariantCulture, $"line {exception.LineNumber + 1} is not valid JSON: {reason}"), exception);
        }
    }

    public static string Write(NetworkDefinition definition, bool flagsAmendments = false) => JsonSerializer.Serialize(
        new WrittenDefinition(
            definition.Name,
            definition.GenesisTime,
            definition.BlockTime,
            definition.MinBlockTimeMs,
            ToText(definition.Sealers),
            definition.Members is null ? null : ToText(definition.Members),
            definition.Quorum,
            definition.FeeRate,
            definition.HasClaims && definition.Name != NetworkDefinition.Devnet.Name ? true : null,   // its name implies the field
            definition.HasSigners ? true : null,
            ToCoins(definition.Reward),
            definition.Allocations.Count == 0 ? null : [.. definition.Allocations.Select(output => Written(output, definition))],
            definition.IdleTime,
            definition.Symbol == NetworkDefinition.DefaultSymbol ? null : definition.Symbol,
            definition.Changes.Count == 0 ? null : [.. definition.Changes.Select((change, i) =>
                Written(change, i == 0 ? definition.Sealers : definition.Changes[i - 1].Sealers, flagsAmendments))],
            definition.Seeds.Count == 0 ? null : definition.Seeds),
        WrittenContext.Default.WrittenDefinition) + "\n";

    private static WrittenAllocation Written(TransactionOutput output, NetworkDefinition definition) => new(
        output.Address.ToString(),
        ToCoins(output.Amount)!.Value,
        definition.FirstSigners.GetValueOrDefault(output.Address) is { } signers ? new(signers.Threshold, ToText(signers.Keys)) : null);

    /// <summary>Returns an entry of <c>changes</c>. One that changes something else does not repeat the same sealers.</summary>
    private static WrittenChange Written(SealerChange change, IReadOnlyList<Hash256> before, bool flagsAmendments) => new(
        change.Height,
        change is not { Reward: null, Quorum: null, FeeRate: null, Parent: null, AddsClaims: false, AddsSigners: false }
        && change.Sealers.SequenceEqual(before)
            ? null
            : ToText(change.Sealers),
        change.Quorum,
        change.Parent?.ToString(),
        flagsAmendments && change.IsAmendment ? true : null,
        ToCoins(change.Reward),
        change.FeeRate,
        change.AddsClaims ? true : null,
        change.AddsSigners ? true : null);

    private static NetworkDefinition Read(JsonElement file, bool skipsUnknown)
    {
        var fields = new Fields(
            file, "", ["name", "genesisTime", "blockTime", "sealers"],
            ["changes", "seeds", "reward", "allocations", "idleTime", "symbol", "quorum", "feeRate", "members", "minBlockTimeMs", "claims",
                "signers"],
            skipsUnknown);
        var genesisTime = ReadNumber(fields["genesisTime"], "genesisTime", 0, uint.MaxValue, $"0 to {uint.MaxValue} seconds since 1970, as a whole number");
        var blockTime = ReadNumber(fields["blockTime"], "blockTime", NetworkDefinition.MinBlockTime, NetworkDefinition.MaxBlockTime, $"{NetworkDefinition.MinBlockTime} to {NetworkDefinition.MaxBlockTime} seconds, as a whole number");
        var sealers = ReadSealers(fields["sealers"], "sealers");
        var quorum = ReadQuorum(fields, "", sealers.Length);
        var changes = ReadChanges(fields["changes"], sealers, quorum, skipsUnknown);
        var reward = ReadReward(fields, "");
        var (allocations, firstSigners) = ReadAllocations(fields["allocations"], skipsUnknown);
        var hasSigners = ReadRule(fields, "", "signers");
        if (firstSigners.Count > 0 && !hasSigners) throw new FormatException("signers is missing: allocations with signers need it");
        if (allocations.Count > 0 && reward is null) throw new FormatException("reward is missing: allocations need it; 0 creates no further coins");

        var seeds = ReadList(fields["seeds"], "seeds").Select(entry => ReadText(entry.Value, entry.Field, HostAndPort.IsSeed, HostAndPort.SeedForm)).ToList();
        var name = ReadText(fields["name"], "name", IsName, $"1 to {MaxNameLength} of a-z, 0-9 and -");
        var definition = new NetworkDefinition(name, (uint)genesisTime, (uint)blockTime, sealers, changes, seeds)
        {
            Members = fields.Has("members") ? ReadMembers(fields["members"]) : null,
            Quorum = quorum,
            MinBlockTimeMs = ReadMinBlockTime(fields),
            FeeRate = ReadFeeRate(fields, ""),
            HasClaims = ReadRule(fields, "", "claims") || name == NetworkDefinition.Devnet.Name,
            HasSigners = hasSigners,
            FirstSigners = firstSigners,
            Reward = reward,
            Allocations = allocations,
            IdleTime = !fields.Has("idleTime") ? null : (uint)ReadNumber(
                fields["idleTime"], "idleTime", blockTime, NetworkDefinition.MaxIdleTime, $"the blockTime ({blockTime}) to {NetworkDefinition.MaxIdleTime} seconds, as a whole number"),
            Symbol = fields.Has("symbol") ? ReadText(fields["symbol"], "symbol", IsSymbol, $"1 to {MaxSymbolLength} of A-Z and 0-9, a letter first") : NetworkDefinition.DefaultSymbol,
        };
        return skipsUnknown || name is not ("mainnet" or "devnet")
            || Write(definition) == Write(NetworkDefinition.Devnet)   // as a node exports it
            ? definition
            : throw Wrong("name", fields["name"], "a name that is not built in");
    }

    private static List<SealerChange> ReadChanges(JsonElement list, Hash256[] sealers, int? quorum, bool skipsUnknown)
    {
        var changes = new List<SealerChange>();
        foreach (var (entry, field) in ReadList(list, "changes"))
        {
            var path = field + ".";
            var fields = new Fields(entry, path, ["height"], [.. Changeable, "amendment"], skipsUnknown);
            var least = changes.Count == 0 ? 2 : changes[^1].Height + 1L;
            var height = ReadNumber(fields["height"], $"{path}height", least, int.MaxValue, "heights above 1, in ascending order");
            if (!skipsUnknown && !Changeable.Any(fields.Has))
                throw new FormatException($"{field} changes nothing; accepted: {string.Join(", ", Changeable)}");
            if (fields.Has("sealers")) sealers = ReadSealers(fields["sealers"], $"{path}sealers");
            var change = new SealerChange((int)height, sealers)
            {
                Reward = ReadReward(fields, path),
                Quorum = ReadQuorum(fields, path, sealers.Length),
                FeeRate = ReadFeeRate(fields, path),
                AddsClaims = ReadRule(fields, path, "claims"),
                AddsSigners = ReadRule(fields, path, "signers"),
                IsAmendment = fields.Has("amendment") && (fields["amendment"].ValueKind == JsonValueKind.True && fields.Has("parent")
                    ? true
                    : throw Wrong($"{path}amendment", fields["amendment"], "true, beside parent")),
                Parent = !fields.Has("parent") ? null : Hash256.Parse(
                    ReadText(
                        fields["parent"], $"{path}parent", text => Hash256.TryParse(text, out _), "a block hash in 64 hexadecimal digits")),
            };
            quorum = change.Quorum ?? quorum;
            if (quorum < NetworkDefinition.SmallestQuorum(sealers.Length) || quorum > sealers.Length)
                throw new FormatException(
                    $"{path}quorum is missing: {quorum} does not fit these sealers; accepted: {Quorums(sealers.Length)}");
            if (quorum is null && change.Parent is not null) throw new FormatException($"{path}quorum is missing: parent needs votes");
            changes.Add(change);
        }

        return changes;
    }

    private static uint? ReadMinBlockTime(Fields fields)
    {
        const string Name = "minBlockTimeMs";
        const uint Least = NetworkDefinition.ShortestFastBlockMs, Most = NetworkDefinition.LongestFastBlockMs;
        if (!fields.Has(Name)) return null;
        return fields.Has("quorum")
            ? (uint)ReadNumber(fields[Name], Name, Least, Most, $"{Least} to {Most} milliseconds, as a whole number")
            : throw new FormatException($"quorum is missing: {Name} needs votes");
    }

    private static int? ReadQuorum(Fields fields, string path, int sealers) => fields.Has("quorum")
        ? (int)ReadNumber(fields["quorum"], path + "quorum", NetworkDefinition.SmallestQuorum(sealers), sealers, Quorums(sealers))
        : null;

    private static string Quorums(int sealers) =>
        $"{NetworkDefinition.SmallestQuorum(sealers)} to {sealers}, which is more than half of the {sealers} sealers";

    private static ulong? ReadFeeRate(Fields fields, string path) => !fields.Has("feeRate") ? null : (ulong)ReadNumber(
        fields["feeRate"], path + "feeRate", 0, (long)NetworkDefinition.MaxFeeRate,
        $"0 to {NetworkDefinition.MaxFeeRate} units a byte, as a whole number");

    private static bool ReadRule(Fields fields, string path, string name) => fields.Has(name)
        && (fields[name].ValueKind == JsonValueKind.True ? true : throw Wrong(path + name, fields[name], "true"));

    private static ulong? ReadReward(Fields fields, string path) => fields.Has("reward")
        ? ReadCoins(fields["reward"], path + "reward", 0, NetworkDefinition.MaxReward, $"0 to {NetworkDefinition.MaxReward / Constants.UnitsPerBloom} coins with up to 8 decimals")
        : null;

    private static (List<TransactionOutput>, Dictionary<Hash256, SignerSet>) ReadAllocations(JsonElement list, bool skipsUnknown)
    {
        var firstSigners = new Dictionary<Hash256, SignerSet>();
        var (allocations, sum, known) = (new List<TransactionOutput>(), 0ul, new Dictionary<string, Hash256>(StringComparer.Ordinal));
        if (list.ValueKind == JsonValueKind.Array && list.GetArrayLength() is > NetworkDefinition.MaxAllocations and var count)
            throw new FormatException($"allocations = {count} entries; accepted: at most {NetworkDefinition.MaxAllocations}");
        foreach (var (entry, field) in ReadList(list, "allocations"))
        {
            var allocation = new Fields(entry, field + ".", ["address", "amount"], ["signers"], skipsUnknown);
            var text = ReadText(allocation["address"], $"{field}.address", _ => true, "an address");
            if (!known.TryGetValue(text, out var address))   // checking an address takes a millisecond
            {
                known[text] = address = AddressText.TryParsePayee(text, out var payee, out var fault) ? payee : throw new FormatException($"{field}.address: {Show(text)} {fault}");
            }

            var amount = ReadCoins(allocation["amount"], $"{field}.amount", 1, Constants.MaxAmount, $"more than 0 and at most {Constants.MaxAmount / Constants.UnitsPerBloom} coins with up to 8 decimals");
            sum += amount;
            allocations.Add(new TransactionOutput(amount, address));
            if (!allocation.Has("signers")) continue;
            var signers = ReadSigners(allocation["signers"], $"{field}.signers", skipsUnknown);
            if (!signers.Equals(firstSigners.GetValueOrDefault(address)) && signers.DeriveAddress() is var derived && derived != address)
                throw Wrong($"{field}.address", allocation["address"], $"{derived}, the address of its signers");
            firstSigners[address] = signers;
        }

        foreach (var (address, signers) in firstSigners)
        {
            if (allocations.Count(output => output.Address == address) is var coins && coins < signers.Threshold)
                throw new FormatException($"allocations = {coins} for {address}; accepted: one for each signature of {signers}, or more");
        }

        return sum <= NetworkDefinition.MaxAllocated ? (allocations, firstSigners) : throw new FormatException(
            $"allocations = {ToCoins(sum)} coins together; accepted: at most {NetworkDefinition.MaxAllocated / Constants.UnitsPerBloom}");
    }

    private static SignerSet ReadSigners(JsonElement value, string field, bool skipsUnknown)
    {
        var fields = new Fields(value, field + ".", ["threshold", "keys"], [], skipsUnknown);
        var keys = ReadKeys(fields["keys"], $"{field}.keys", 1, SignerSet.MaxKeys);
        return new SignerSet((int)ReadNumber(fields["threshold"], $"{field}.threshold", 1, keys.Length, $"1 to {keys.Length}"), keys);
    }

    private static Hash256[] ReadSealers(JsonElement keys, string field) => ReadKeys(keys, field, 1, NetworkDefinition.MaxSealers);

    /// <summary>Refuses null, because it would be unclear whether it means that everybody may connect, or nobody.</summary>
    private static Hash256[] ReadMembers(JsonElement keys) => keys.ValueKind == JsonValueKind.Array
        ? ReadKeys(keys, "members", 0, NetworkDefinition.MaxMembers)
        : throw Wrong("members", keys, "a list in [ ], which is empty if only the sealers may connect");

    private static Hash256[] ReadKeys(JsonElement list, string field, int least, int most)
    {
        var count = ReadList(list, field).Count();
        if (count < least || count > most) throw new FormatException($"{field} = {count} keys; accepted: {least} to {most} keys");
        var keys = ReadList(list, field).Select(key =>
            Hash256.Parse(ReadText(key.Value, key.Field, text => AddressText.TryParse(text, out var point, out _) && Ed25519Point.IsKey(point), "an Ed25519 public key in 64 hexadecimal digits"))).ToArray();
        return keys.GroupBy(key => key).FirstOrDefault(same => same.Count() > 1) is { Key: var twice }
            ? throw new FormatException($"{field} = {twice} twice; accepted: distinct keys")
            : keys;
    }

    /// <summary>Reads an amount in units. It is a number or a string, because some programs write long numbers with rounding errors.</summary>
    private static ulong ReadCoins(JsonElement value, string field, ulong least, ulong most, string accepted)
    {
        var text = value.ValueKind == JsonValueKind.Number ? value.GetRawText() : ReadText(value, field, _ => true, accepted);
        return TryReadUnits(text, out var units) && units >= least && units <= most ? units : throw Wrong(field, value, accepted);
    }

    /// <summary>Reads a decimal number with an optional exponent, such as 1.5 or 1e6, as units. Computes with digits, because a double would lose units.</summary>
    private static bool TryReadUnits(string text, out ulong units)
    {
        units = 0;
        var (number, exponent) = (text.Split('e', 'E'), 0);
        if (number.Length > 2 || (number.Length == 2 && !int.TryParse(number[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out exponent))) return false;
        var parts = number[0].Split('.');
        if (parts.Length > 2 || !Array.TrueForAll(parts, part => part.Length > 0 && part.All(char.IsAsciiDigit))) return false;

        var digits = string.Concat(parts);
        var significant = digits.TrimEnd('0');
        var zeros = (long)exponent + UnitDecimals + parts[0].Length - significant.Length;   // after the significant digits
        significant = significant.TrimStart('0');
        if (significant.Length == 0) return true;
        return zeros >= 0 && significant.Length + zeros < MaxUnitDigits && ulong.TryParse(significant + new string('0', (int)zeros), CultureInfo.InvariantCulture, out units);
    }

    private static bool IsSymbol(string symbol) => symbol.Length is >= 1 and <= MaxSymbolLength && char.IsAsciiLetterUpper(symbol[0])
        && symbol.All(letter => char.IsAsciiLetterUpper(letter) || char.IsAsciiDigit(letter));

    private static bool IsName(string name) =>
        name.Length is >= 1 and <= MaxNameLength && name.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter == '-');

    private static long ReadNumber(JsonElement value, string field, long least, long most, string accepted) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out var number) && number >= least && number <= most
            ? number
            : throw Wrong(field, value, accepted);

    private static string ReadText(JsonElement value, string field, Predicate<string> isValid, string accepted) =>
        value.ValueKind == JsonValueKind.String && value.GetString()!.Trim() is var text && isValid(text) ? text : throw Wrong(field, value, accepted);

    /// <summary>Returns the entries of a list with their names. A missing list is empty.</summary>
    private static IEnumerable<(JsonElement Value, string Field)> ReadList(JsonElement list, string field) => list.ValueKind switch
    {
        JsonValueKind.Array => list.EnumerateArray().Select((value, i) => (value, string.Create(CultureInfo.InvariantCulture, $"{field}[{i}]"))),
        JsonValueKind.Undefined or JsonValueKind.Null => [],
        _ => throw Wrong(field, list, "a list in [ ]"),
    };

    private static FormatException Wrong(string field, JsonElement value, string accepted) => new($"{field} = {Show(value)}; accepted: {accepted}");

    private static string Show(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Array => "a list",
        JsonValueKind.Object => "an object",
        JsonValueKind.String => $"\"{Show(value.GetString()!)}\"",
        _ => Show(value.GetRawText()),
    };

    /// <summary>Returns the beginning of a text, with control characters as escape codes, because a terminal would obey them.</summary>
    private static string Show(string text)
    {
        var shown = new StringBuilder();
        foreach (var letter in text.Take(MaxShown))
        {
            if (char.IsControl(letter) || char.GetUnicodeCategory(letter) == UnicodeCategory.Format) shown.Append(CultureInfo.InvariantCulture, $"\\u{(int)letter:x4}");
            else shown.Append(letter);
        }

        return text.Length <= MaxShown ? shown.ToString() : shown.Append(CultureInfo.InvariantCulture, $"... ({text.Length} characters)").ToString();
    }

    private static decimal? ToCoins(ulong? units) => units / (decimal)Constants.UnitsPerBloom;

    private static string[] ToText(IEnumerable<Hash256> sealers) => [.. sealers.Select(sealer => sealer.ToString())];

    private sealed record KnownFile(byte[] Json, NetworkDefinition Definition, bool MayHaveUnknown);

    /// <summary>The fields of a JSON object. An optional field that is missing is undefined.</summary>
    private sealed class Fields
    {
        private readonly Dictionary<string, JsonElement> _values = new(StringComparer.Ordinal);

        public Fields(JsonElement value, string path, string[] required, string[] optional, bool skipsUnknown)
        {
            var accepted = string.Join(", ", required.Concat(optional));
            if (value.ValueKind != JsonValueKind.Object) throw new FormatException($"{(path.Length == 0 ? "the file" : path[..^1])} = {Show(value)}; accepted: an object in {{ }} with {accepted}");
            foreach (var field in value.EnumerateObject())
            {
                if (!skipsUnknown && !required.Contains(field.Name) && !optional.Contains(field.Name))
                    throw new FormatException($"{path}{Show(field.Name)} is not a field; accepted: {accepted}");
                if (!_values.TryAdd(field.Name, field.Value)) throw new FormatException($"{path}{field.Name} is there twice; accepted: one value");
            }

            if (required.FirstOrDefault(name => !_values.ContainsKey(name)) is { } missing) throw new FormatException($"{path}{missing} is missing");
        }

        public JsonElement this[string name] => _values.GetValueOrDefault(name);

        public bool Has(string name) => _values.ContainsKey(name);
    }
}

/// <summary>The definition file as it is written.</summary>
internal sealed record WrittenDefinition(
    string Name, uint GenesisTime, uint BlockTime, uint? MinBlockTimeMs, string[] Sealers, string[]? Members, int? Quorum,
    ulong? FeeRate, bool? Claims, bool? Signers, decimal? Reward, WrittenAllocation[]? Allocations, uint? IdleTime, string? Symbol,
    WrittenChange[]? Changes, IReadOnlyList<string>? Seeds);

/// <summary>An entry of <c>allocations</c> in the definition file.</summary>
internal sealed record WrittenAllocation(string Address, decimal Amount, WrittenSigners? Signers);

/// <summary>The signers of an allocation in the definition file.</summary>
internal sealed record WrittenSigners(int Threshold, string[] Keys);

/// <summary>An entry of <c>changes</c> in the definition file.</summary>
internal sealed record WrittenChange(
    int Height, string[]? Sealers, int? Quorum, string? Parent, bool? Amendment, decimal? Reward, ulong? FeeRate, bool? Claims,
    bool? Signers);

[JsonSerializable(typeof(WrittenDefinition))]
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, WriteIndented = true)]
internal sealed partial class WrittenContext : JsonSerializerContext;
