using System.Text.Json;

namespace BloomCoin.Testing;

/// <summary>
/// A scenario of tests/vectors/paying-scenarios.json: what a node says about each transaction that a wallet signs for one order.
/// </summary>
/// <remarks>
/// It knows no transport. A test passes it the submissions and look-ups of a wallet, and answers all other requests itself.
/// </remarks>
public sealed class PayingScenario
{
    private const string Json = "application/json", Problem = "application/problem+json";

    private static readonly Dictionary<string, JsonElement> All = JsonDocument
        .Parse(File.ReadAllBytes(RepositoryFile.Path("tests", "vectors", "paying-scenarios.json")))
        .RootElement.GetProperty("scenarios").EnumerateArray().ToDictionary(scenario => scenario.GetProperty("name").GetString()!);

    private readonly Lock _turn = new();
    private readonly List<Queue<string>> _situations;
    private readonly List<string> _txids = [], _faults = [];

    /// <summary>Whether the node has given the answer that allows the wallet to replace its newest transaction.</summary>
    private bool _isReplaceable;

    /// <summary>The same before the last answer.</summary>
    private bool _wasReplaceable;

    public PayingScenario(string name)
    {
        var scenario = All[name];
        Result = scenario.GetProperty("result").GetString()!;
        _situations =
        [
            .. scenario.GetProperty("transactions").EnumerateArray()
                .Select(situations => new Queue<string>(situations.EnumerateArray().Select(situation => situation.GetString()!))),
        ];
    }

    public static IEnumerable<string> Names => All.Keys;

    /// <summary>How the order must end: "final", "refused" or "undecided".</summary>
    public string Result { get; }

    /// <summary>The number of transactions that the wallet must sign.</summary>
    public int Transactions => _situations.Count;

    /// <summary>The transactions that the node was asked about, in order.</summary>
    public IReadOnlyList<string> Txids => _txids;

    /// <summary>What the wallet did that could have paid twice.</summary>
    public IReadOnlyList<string> Faults => _faults;

    /// <summary>Whether the node has said that the wallet's newest transaction is final. A wallet must not say so earlier.</summary>
    public bool IsFinal { get; private set; }

    /// <summary>Answers GET /transactions/{txid} for the parent of the wallet's coin.</summary>
    public static ScenarioAnswer FindFinal(string txid) => Found(txid, "final");

    /// <summary>Answers POST /transactions.</summary>
    public ScenarioAnswer Submit(string txid) => Answer(txid, isSubmission: true);

    /// <summary>Answers GET /transactions/{txid}.</summary>
    public ScenarioAnswer Find(string txid) => Answer(txid, isSubmission: false);

    /// <summary>Tells the scenario that the wallet was killed or reloaded before it could read the last answer.</summary>
    public void LoseAnswer() => _isReplaceable = _wasReplaceable;

    private ScenarioAnswer Answer(string txid, bool isSubmission)
    {
        lock (_turn)
        {
            if (!_txids.Contains(txid))
            {
                if (_txids.Count > 0 && !_isReplaceable) _faults.Add($"{txid} was signed while {_txids[^1]} could still become final");
                _txids.Add(txid);
                _isReplaceable = false;
            }

            _wasReplaceable = _isReplaceable;
            var situations = _situations[Math.Min(_txids.IndexOf(txid), _situations.Count - 1)];
            var situation = situations.Peek();
            var answer = isSubmission ? Submitted(txid, situation) : Found(txid, situation);
            if (answer.Status != 404 && situations.Count > 1) situations.Dequeue();
            if (txid != _txids[^1]) return answer;
            IsFinal |= situation == "final" && !isSubmission;
            _isReplaceable |= isSubmission && situation is "rival_final" or "malformed";
            return answer;
        }
    }

    private static ScenarioAnswer Submitted(string txid, string situation) => situation switch
    {
        "unknown" or "pending" or "contested" => Ok(new { txid, was_held = situation != "unknown" }),
        "in_block" or "final" => Ok(new { txid, was_held = true, height = 7 }),
        "403" => new(403, Problem, """{"status": 403, "detail": "this needs the right to pay", "right": "pay"}"""),
        "429" => new(429, Problem, """{"status": 429, "detail": "too many requests"}"""),
        "malformed" => new(422, Problem, """{"status": 422, "detail": "it has no outputs", "outcome": "Invalid", "rule": 3}"""),
        "conflict" => Refusal("Conflict"),
        "not_relayed" => Refusal("NotRelayed"),
        "fee_too_low" => Refusal("FeeTooLow"),
        "invalid" => new(422, Problem, """{"status": 422, "detail": "no such coin", "outcome": "Invalid", "rule": 6}"""),
        "missing_input" =>
            new(422, Problem, """{"status": 422, "detail": "no such coin", "outcome": "Invalid", "rule": 6, "cause": "missing_input"}"""),
        "rival" or "rival_final" => Refusal("Invalid", Block(isFinal: situation == "rival_final")),
        _ => Failure(situation),
    };

    private static ScenarioAnswer Found(string txid, string situation)
    {
        var transaction = new { txid, bytes = 196, coinbase = false, inputs = (int[])[], outputs = (int[])[], lock_time = 0 };
        return situation switch
        {
            "pending" => Ok(new { transaction }),
            "contested" => Ok(new { transaction, contested = true }),
            "in_block" or "final" => Ok(new { transaction, block = Block(isFinal: situation == "final") }),
            "no_answer" or "500" or "502" or "503" => Failure(situation),
            _ => new(404, Problem, JsonSerializer.Serialize(new { status = 404, detail = $"transaction {txid} is unknown" })),
        };
    }

    private static object Block(bool isFinal) => new
    {
        height = 7,
        hash = new string('7', 64),
        time = "2025-01-01T00:00:00Z",
        confirmations = new { sealers = isFinal ? 2 : 1, total = 3, majority = 2, final = isFinal },
    };

    private static ScenarioAnswer Ok(object body) => new(200, Json, JsonSerializer.Serialize(body));

    private static ScenarioAnswer Refusal(string outcome, object? rival = null) => new(422, Problem, rival is null
        ? JsonSerializer.Serialize(new { status = 422, detail = $"the scenario says {outcome}", outcome })
        : JsonSerializer.Serialize(new { status = 422, detail = "its coin is spent", outcome, rival }));

    private static ScenarioAnswer Failure(string situation) => situation switch
    {
        "no_answer" => new(0, "", ""),
        "500" => new(500, Problem, """{"status": 500}"""),
        "502" => new(502, "text/html", "<h1>502 Bad Gateway</h1>"),
        "503" => new(503, Problem, """{"status": 503, "detail": "the database does not answer"}"""),
        _ => throw new InvalidDataException($"{situation} is no situation"),
    };
}

/// <summary>An HTTP answer.</summary>
/// <param name="Status">The status; 0 if the connection is cut instead.</param>
/// <param name="ContentType">The media type of the body.</param>
/// <param name="Body">The body.</param>
public sealed record ScenarioAnswer(int Status, string ContentType, string Body);
