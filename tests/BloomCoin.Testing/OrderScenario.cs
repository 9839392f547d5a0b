using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using BloomCoin.Chain;

namespace BloomCoin.Testing;

/// <summary>A node that says about one order what a scenario of tests/vectors/paying-scenarios.json says.</summary>
/// <remarks>It knows no transport. A test passes it the requests of a wallet, and answers those itself for which it returns null.</remarks>
public sealed class OrderScenario
{
    private const string Json = "application/json", Problem = "application/problem+json";

    /// <summary>The amounts of the key's two coins.</summary>
    private const ulong Largest = 100_000_000_000, Smallest = 50_000_000_000;

    /// <summary>The whole file.</summary>
    public static readonly JsonElement Vectors =
        JsonDocument.Parse(File.ReadAllBytes(RepositoryFile.Path("tests", "vectors", "paying-scenarios.json"))).RootElement;

    private static readonly Dictionary<string, JsonElement> All =
        Vectors.GetProperty("scenarios").EnumerateArray().ToDictionary(scenario => scenario.GetProperty("name").GetString()!);

    private static readonly string Predecessor = Mark.ToText(Hash("bloom order 0 bloom: predecessor 1"));

    private readonly Lock _turn = new();
    private readonly Queue<string> _steps;
    private readonly List<Transaction> _submitted = [];
    private readonly Dictionary<Hash256, Transaction> _known = [];
    private readonly List<string> _faults = [];
    private readonly Hash256 _payer;
    private readonly TransactionOutput _payment;
    private readonly UInt128 _digest;
    private bool _maySign;
    private Hash256? _final;

    /// <summary>The name of the final claim. Any other name that a wallet then looks up is that of a rest, which has no claim.</summary>
    private string? _finalName;

    /// <param name="name">The name of the scenario.</param>
    /// <param name="payer">The wallet's address.</param>
    /// <param name="payee">Whom the order pays.</param>
    /// <param name="amount">How many units it pays.</param>
    /// <param name="reference">Its reference.</param>
    public OrderScenario(string name, Hash256 payer, Hash256 payee, ulong amount, string? reference = null)
    {
        var scenario = All[name];
        (Result, _payer, _payment) = (scenario.GetProperty("result").GetString()!, payer, new(amount, payee));
        Cancels = scenario.TryGetProperty("cancels", out _);
        _steps = new(scenario.GetProperty("steps").EnumerateArray().Select(step => step.GetString()!));
        _digest = (Hash($"{payee} {amount} {reference}\n") >> 16 << 16) | 1;
    }

    public static IEnumerable<string> Names => All.Keys;

    /// <summary>How the order must end: "paid", "cancelled", "other_order", "refused" or "undecided".</summary>
    public string Result { get; }

    /// <summary>Whether the wallet must cancel the id instead of paying it.</summary>
    public bool Cancels { get; }

    /// <summary>The different transactions that the wallet has submitted.</summary>
    public IReadOnlyList<Transaction> Submitted => _submitted;

    /// <summary>What the wallet did that could have paid twice.</summary>
    public IReadOnlyList<string> Faults => _faults;

    /// <summary>Whether a look-up has shown a final claim. A wallet must not say paid or cancelled earlier.</summary>
    public bool IsFinal => _final is not null;

    /// <summary>Answers a request about the key's claims, its funds or a transaction; null for any other.</summary>
    /// <param name="method">GET or POST.</param>
    /// <param name="pathAndQuery">The path, which begins with /api/v1/.</param>
    /// <param name="body">The JSON of a submission.</param>
    public OrderAnswer? Answer(string method, string pathAndQuery, string? body)
    {
        var (path, query) = Uri.UnescapeDataString(pathAndQuery).Split('?') is var both ? (both[0].Split('/')[3..], both[^1]) : default;
        var name = query.Split('&').Where(pair => pair.StartsWith("names=", StringComparison.Ordinal))
            .SelectMany(pair => pair["names=".Length..].Split(',')).FirstOrDefault(one => one != Predecessor);
        lock (_turn)
        {
            if (_finalName is not null && name != _finalName) name = null;
            return (method, path) switch
            {
                ("GET", ["addresses", _, ("claims" or "available") and var route]) => LookUp(name, withFunds: route == "available"),
                ("POST", ["transactions"]) => Submit(JsonElement.Parse(body!).GetProperty("hex").GetString()!),
                ("GET", ["transactions", var txid]) => Find(Hash256.Parse(txid)),
                ("GET", ["transactions", var txid, "raw"]) when _known.TryGetValue(Hash256.Parse(txid), out var known) =>
                    new(200, "application/octet-stream", known.Bytes.ToArray()),
                ("GET", ["transactions", _, _]) => Fail(404, new { status = 404, detail = "this network has no votes" }),
                _ => null,
            };
        }
    }

    private static UInt128 Hash(string text) => Mark.ReadHalf(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private static OutPoint Coin(ulong amount) => new(new Hash256(SHA256.HashData(BitConverter.GetBytes(amount))), 0);

    private static object Listed(ulong amount) => new { output = $"{Coin(amount)}", amount, pending = false };

    private static bool EndsWithSubmission(string step) => Vectors.GetProperty("submissions").TryGetProperty(step, out _);

    private static object Block(bool isFinal) => new
    {
        height = 7,
        hash = new string('7', 64),
        time = "2025-01-01T00:00:00Z",
        confirmations = new { sealers = isFinal ? 2 : 1, total = 3, majority = 2, final = isFinal },
    };

    private static OrderAnswer Ok(object body) => new(200, Json, JsonSerializer.SerializeToUtf8Bytes(body));

    private static OrderAnswer Fail(int status, object problem) => new(status, Problem, JsonSerializer.SerializeToUtf8Bytes(problem));

    private static OrderAnswer Refuse(string outcome, int rule = 0, object? rival = null) =>
        Fail(422, new { status = 422, detail = $"the scenario says {outcome}", outcome, rule, rival });

    private static OrderAnswer Down() => Fail(503, new { status = 503, detail = "the database does not answer" });

    private string TakeStep(bool ends) => ends && _steps.Count > 1 ? _steps.Dequeue() : _steps.Peek();

    /// <remarks>A step about the funds outlasts a look-up without them.</remarks>
    private OrderAnswer LookUp(string? name, bool withFunds)
    {
        var now = _steps.Peek();
        var isAboutFunds = now is "poor" or "no_rule" or "names_coin";
        var step = name is null ? "accept" : TakeStep(ends: !EndsWithSubmission(now) && (withFunds || !isAboutFunds));
        if (name is not null) _maySign = withFunds && EndsWithSubmission(step);
        if (step == "down") return Down();
        if (step == "old_node" && !withFunds) return Fail(404, new { status = 404, detail = "there is no such route" });

        var answer = new Dictionary<string, object> { ["address"] = $"{_payer}" };
        if (step != "old_node") answer["claims"] = FindClaims(step, name!);
        if (!withFunds) return Ok(answer);
        (answer["height"], answer["immature"], answer["waiting"], answer["fee_rate"]) = (7, 0, 0, 1);
        answer["available"] = step == "poor" ? 0 : Largest + Smallest;
        answer["outputs"] = (object[])(step == "poor" ? [] : [Listed(Largest), Listed(Smallest)]);
        if (step == "no_rule") answer["must_wait"] = true;
        if (step == "names_coin") answer["must_spend"] = Listed(Smallest);
        return Ok(answer);
    }

    private object[] FindClaims(string step, string name)
    {
        if (step.Split('_')[^1] is not (("pending" or "block" or "final") and var state) || EndsWithSubmission(step)) return [];
        var parsed = Mark.ReadHalf(Convert.FromHexString(name));
        var mark = new Mark(parsed, step.Split('_')[0] switch { "other" => _digest ^ (1 << 16), "cancel" => 0, _ => _digest });
        var paid = mark.Digest == 0 ? new(1, _payer) : mark.Digest == _digest ? _payment : new(_payment.Amount + 1, _payment.Address);
        var claimant = _submitted.FindLast(own => Mark.Of(own) == mark)
            ?? Transaction.Create([new(Coin(Smallest), default)], [mark.ToOutput(), paid]);
        _known[claimant.Id] = claimant;
        if (state == "final") (_final, _finalName) = (claimant.Id, name);
        var block = state == "pending" ? null : Block(isFinal: state == "final");
        return [new { name, digest = Mark.ToText(mark.Digest), txid = $"{claimant.Id}", block }];
    }

    private OrderAnswer Find(Hash256 txid)
    {
        if (!_known.TryGetValue(txid, out var known)) return Fail(404, new { status = 404, detail = $"transaction {txid} is unknown" });
        var outputs = known.Outputs.Select((output, index) => new { index, amount = output.Amount, address = $"{output.Address}" });
        var transaction =
            new { txid = $"{txid}", bytes = known.Bytes.Length, coinbase = false, inputs = (int[])[], outputs, lock_time = 0 };
        return Ok(new { transaction, block = txid == _final ? Block(isFinal: true) : null });
    }

    private OrderAnswer Submit(string hex)
    {
        if (!Transaction.TryParse(Convert.FromHexString(hex), out var signed, out _)) throw new InvalidDataException($"{hex} is malformed");
        if (_known.TryAdd(signed.Id, signed))
        {
            _submitted.Add(signed);
            if (!_maySign) _faults.Add($"{signed.Id} was signed although the last look-up did not allow that");
            if (Mark.Of(signed)?.Digest != (Cancels ? 0 : _digest)) _faults.Add($"{signed.Id} lacks the right digest");
            if (Mark.Of(signed)?.Name != Mark.Of(_submitted[0])?.Name) _faults.Add($"{signed.Id} has another name");
        }

        return TakeStep(ends: EndsWithSubmission(_steps.Peek())) switch
        {
            "no_answer" => new(0, "", []),
            "502" => new(502, "text/html", "<h1>502 Bad Gateway</h1>"u8.ToArray()),
            "503" => Down(),
            "403" => Fail(403, new { status = 403, detail = "this needs the right to pay", right = "pay" }),
            "429" => Fail(429, new { status = 429, detail = "too many requests" }),
            "malformed" => Refuse("Invalid", rule: 3),
            "conflict" => Refuse("Conflict"),
            "not_relayed" => Refuse("NotRelayed"),
            "fee_too_low" => Refuse("FeeTooLow"),
            "missing_input" => Refuse("Invalid", rule: 6),
            "rival_final" => Refuse("Invalid", rule: 6, Block(isFinal: true)),
            _ => Ok(new { txid = $"{signed.Id}", was_held = false }),
        };
    }
}

/// <summary>An HTTP answer.</summary>
/// <param name="Status">The status; 0 if the connection is cut instead.</param>
/// <param name="ContentType">The media type of the body.</param>
/// <param name="Body">The body.</param>
public sealed record OrderAnswer(int Status, string ContentType, byte[] Body);
