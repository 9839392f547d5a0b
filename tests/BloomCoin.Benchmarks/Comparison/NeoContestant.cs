using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using BloomCoin.Benchmarks.Payments;
using BloomCoin.Testing;
using BloomCoin.Testing.Processes;
using Neo;
using Neo.Extensions;
using Neo.Network.P2P.Payloads;
using Neo.SmartContract;
using Neo.SmartContract.Native;
using Neo.VM;
using Neo.Wallets;

namespace BloomCoin.Benchmarks.Comparison;

/// <summary>Neo's validators on LevelDB, and accounts that pay each other in GAS.</summary>
internal sealed class NeoContestant : IContestant
{
    private const long Gas = 100_000_000;

    /// <summary>The accounts that one script pays or reads.</summary>
    private const int AccountsPerScript = 200;

    /// <summary>Neo computes public keys slowly, so all runs have the same accounts.</summary>
    private static readonly Account[] Accounts =
        [.. NewKeys(Payers.Count).Select(key => new Account(Contract.CreateSignatureContract(key.PublicKey), [key]))];

    private readonly List<NeoValidator> _validators = [];
    private (long System, long Network) _fees = (100 * Gas, Gas);
    private uint _nonce;

    public string Name { get; private set; } = "";

    public long Fee => _fees.System + _fees.Network;

    public IEnumerable<ChildProcess> Processes => _validators.Select(validator => validator.Process);

    public static async Task<IContestant> Start(string folder, uint blockMs)
    {
        var (neo, keys) = (new NeoContestant(), NewKeys(IContestant.Validators).OrderBy(key => key.PublicKey).ToArray());
        try
        {
            await neo.StartValidators(folder, keys, blockMs);
            await neo.Fund(keys);
            return neo;
        }
        catch
        {
            await neo.DisposeAsync();
            throw;
        }
    }

    /// <summary>Neo writes amounts as strings.</summary>
    public static long ReadNumber(JsonNode? text) => long.Parse((string)text!, CultureInfo.InvariantCulture);

    public LoadDriver Sign(Order[] orders, int together) =>
        new NeoLoad(_validators, [.. orders.AsParallel().AsOrdered().Select(Sign)], together);

    public async Task<long[]> ReadBalances(int validator)
    {
        var balances = new List<long>();
        foreach (var some in Accounts.Chunk(AccountsPerScript))
        {
            var script = some.SelectMany(account => NativeContract.GAS.Hash.MakeScript("balanceOf", account.Hash));
            var result = await _validators[validator].Invoke([.. script]);
            balances.AddRange(result["stack"]!.AsArray().Select(item => ReadNumber(item!["value"])));
        }

        return [.. balances];
    }

    public ValueTask DisposeAsync()
    {
        _validators.ForEach(validator => validator.Dispose());
        return ValueTask.CompletedTask;
    }

    private static IEnumerable<KeyPair> NewKeys(int count) =>
        Enumerable.Range(0, count).Select(_ => new KeyPair(RandomNumberGenerator.GetBytes(32)));

    private static byte[] Transfer(Account payer, Account payee, long amount) =>
        [.. NativeContract.GAS.Hash.MakeScript("transfer", payer.Hash, payee.Hash, amount, null), (byte)OpCode.ASSERT];

    /// <summary>A validator dials its seeds only until it has a peer, so they start one after the other.</summary>
    private async Task StartValidators(string folder, KeyPair[] keys, uint blockMs)
    {
        while (_validators.Count < keys.Length)
        {
            _validators.Add(new NeoValidator(folder, keys, _validators, blockMs));
            await Eventually.True("Neo's validators are connected", async () =>
                (int)await _validators[^1].Call("getconnectioncount") == _validators.Count - 1);
        }

        var version = await _validators[0].Call("getversion");
        if ((uint)version["protocol"]!["msperblock"]! != blockMs) throw new InvalidOperationException($"wrong block time: {version}");
        Name = $"{version["useragent"]}".Trim('/').Replace(':', ' ');
    }

    /// <summary>Pays the accounts from the validators' common account, and then asks for the exact fees of a payment.</summary>
    private async Task Fund(KeyPair[] keys)
    {
        var quorum = keys[1..];
        var treasury = new Account(Contract.CreateMultiSigContract(quorum.Length, [.. keys.Select(key => key.PublicKey)]), quorum);
        var funding = Accounts.Chunk(AccountsPerScript)
            .Select(some => Sign(treasury, [.. some.SelectMany(payee => Transfer(treasury, payee, 1000 * Gas))]));
        await new NeoLoad(_validators, [.. funding], together: 1) { StallTimeout = TimeSpan.FromMinutes(1) }.Run(connections: 1);

        var sample = Sign(new Order(Payer: 0, Payee: 1, NeoBenchmark.MaxAmount));
        _fees.System = ReadNumber((await _validators[0].Invoke(sample.Script.ToArray(), sample.Sender))["gasconsumed"]);
        _fees.Network = ReadNumber((await _validators[0].Call("calculatenetworkfee", sample.ToArray()))["networkfee"]);
    }

    private Transaction Sign(Order order) =>
        Sign(Accounts[order.Payer], Transfer(Accounts[order.Payer], Accounts[order.Payee], order.Amount));

    private Transaction Sign(Account payer, byte[] script)
    {
        var transaction = new Transaction
        {
            Nonce = Interlocked.Increment(ref _nonce),
            SystemFee = _fees.System,
            NetworkFee = _fees.Network,
            ValidUntilBlock = ProtocolSettings.Default.MaxValidUntilBlockIncrement,
            Signers = [new Signer { Account = payer.Hash, Scopes = WitnessScope.CalledByEntry }],
            Attributes = [],
            Script = script,
            Witnesses = [],
        };
        using var signatures = new ScriptBuilder();
        foreach (var key in payer.Keys) signatures.EmitPush(transaction.Sign(key, NeoValidator.Network));
        transaction.Witnesses = [new Witness { InvocationScript = signatures.ToArray(), VerificationScript = payer.Contract.Script }];
        return transaction;
    }

    /// <param name="Contract">The script that checks the signatures.</param>
    /// <param name="Keys">The keys that sign, in the order of their public keys.</param>
    private sealed record Account(Contract Contract, KeyPair[] Keys)
    {
        public UInt160 Hash => Contract.ScriptHash;
    }
}
