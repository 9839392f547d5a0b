using System.Runtime.InteropServices;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Keys;
using BloomCoin.Wallet;

namespace BloomCoin.Crowd;

/// <summary>
/// A hundred customers who pay each other at a fixed rate, with money that they get from a treasury. A payment is submitted until a gateway
/// acknowledges it, and its change is spent once it is final.
/// </summary>
/// <param name="gateways">The gateways, of which the next one is used after a failure.</param>
internal sealed class Customers(NodeApi[] gateways) : IDisposable
{
    public const int MaxRate = 2000;

    private const ulong Funds = 1000 * 100_000_000UL, Price = 1000;
    private const int MaxBatch = 1000, MaxBlocks = 16;

    /// <summary>The seconds for which the coins last while nothing becomes final.</summary>
    private const int Reserve = 20;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50), LastWait = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(5);

    private readonly TimeProvider _time = TimeProvider.System;
    private readonly PrivateKey[] _keys = [.. Enumerable.Range(0, 100).Select(_ => PrivateKey.Generate())];
    private readonly Queue<OwnedCoin> _coins = new();
    private readonly List<Transaction> _unsent = [];

    /// <summary>The change of each payment that is not final, and when the payment was made.</summary>
    private readonly Dictionary<Hash256, (OwnedCoin Change, long Made)> _open = [];
    private readonly Durations _untilFinal = new();
    private TimeSpan _slowestSinceReport;
    private int _gateway, _height;
    private long _made, _final;
    private ulong _feeRate;

    private NodeApi Node => gateways[_gateway];

    /// <summary>Pays until SIGTERM or Ctrl+C, and then waits for the last payments. Returns 0 if all have become final.</summary>
    public static async Task<int> Run(Uri[] urls, string keyFile, int perSecond)
    {
        using var stop = new CancellationTokenSource();
        using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using var interrupted = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var customers = new Customers(Array.ConvertAll(urls, url => new NodeApi(url)));
        try
        {
            var (key, fault) = KeyFile.Read(keyFile);
            using var treasury = key ?? throw new InvalidDataException($"{keyFile}: {fault}");
            await customers.Withdraw(treasury, perSecond * Reserve, stop.Token);
            return await customers.Pay(perSecond, stop.Token) ? 0 : 1;
        }
        catch (Exception failure)
            when (failure is NodeException or PaymentException or SignerException or InvalidDataException or OperationCanceledException)
        {
            await Console.Error.WriteLineAsync($"the payments have ended: {failure.Message}");
            return 1;
        }

        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }
    }

    public void Dispose()
    {
        foreach (var owned in _keys.Concat<IDisposable>(gateways)) owned.Dispose();
    }

    /// <summary>Gets money from the treasury as at least this many coins, and waits until they are final.</summary>
    private async Task Withdraw(PrivateKey treasury, int coins, CancellationToken stop)
    {
        using var wallet = new BloomWallet(Node, treasury);
        Payee[] payees =
            [.. Enumerable.Range(0, coins).Select(coin => new Payee(_keys[coin % _keys.Length].Address, Funds / (ulong)coins))];
        var payout = await wallet.Pay($"customers {_keys[0].Address}", new WalletOrder(payees), stop);
        foreach (var transaction in payout.Parts.Select(part => part.Transaction))
        {
            foreach (var (index, output) in transaction.Outputs.Index())
            {
                if (Array.Find(_keys, key => key.Address == output.Address) is { } owner)
                    _coins.Enqueue(new OwnedCoin(new OutPoint(transaction.Id, (uint)index), output.Amount, owner));
            }
        }

        var available = await Node.Get($"addresses/{treasury.Address}/available", ApiJson.Default.AvailableFacts, stop);
        (_height, _feeRate) = (Math.Max(0, available.Height - Reserve), Math.Max(1, available.FeeRate ?? 1));
    }

    private async Task<bool> Pay(int perSecond, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Tick);
        var (paid, due) = (_time.GetTimestamp(), 0.0);
        long? reported = null;
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            if (stop.IsCancellationRequested && (_open.Count == 0 || _time.GetElapsedTime(paid) > LastWait)) break;
            if (_coins.Count + _open.Count == 0) throw new InvalidDataException("the customers have spent their money");
            if (!stop.IsCancellationRequested)
            {
                (due, paid) = (Math.Min(perSecond, due + (perSecond * _time.GetElapsedTime(paid).TotalSeconds)), _time.GetTimestamp());
                for (; due >= 1 && _coins.TryDequeue(out var coin); due--) Spend(coin);
            }

            await Exchange();
            if (reported is { } last && _time.GetElapsedTime(last) < ReportInterval) continue;
            reported = _time.GetTimestamp();
            Report();
        }

        Report();
        return _open.Count == 0;
    }

    /// <summary>Prints the longest wait that has ended since the last report, and the totals. Scripts read both lines.</summary>
    private void Report()
    {
        Console.WriteLine($"lately: the slowest took {(long)_slowestSinceReport.TotalMilliseconds} ms");
        Console.WriteLine($"payments: {_made} made, {_final} final; {_untilFinal}");
        _slowestSinceReport = TimeSpan.Zero;
    }

    private void Spend(OwnedCoin coin)
    {
        const ulong Length = 196;
        var cost = Price + (Length * _feeRate);
        if (coin.Amount <= cost) return;
        var payee = _keys[(Array.IndexOf(_keys, coin.Owner) + 1 + (_made++ % (_keys.Length - 1))) % _keys.Length];
        var payment = coin.Owner.Sign(
            Transaction.Create([new(coin.Output, default)], [new(Price, payee.Address), new(coin.Amount - cost, coin.Owner.Address)]));
        _open[payment.Id] = (new OwnedCoin(new OutPoint(payment.Id, 1), coin.Amount - cost, coin.Owner), _time.GetTimestamp());
        _unsent.Add(payment);
    }

    private async Task Exchange()
    {
        try
        {
            while (_unsent.Count > 0) await Submit(Math.Min(MaxBatch, _unsent.Count));
            foreach (var block in await ReadFinal()) Settle(block);
        }
        catch (Exception failure) when (failure is NodeException or IOException)
        {
            await Console.Error.WriteLineAsync($"trying again: {failure.Message}");
            _gateway = (_gateway + 1) % gateways.Length;
            await Task.Delay(10 * Tick, _time);
        }
    }

    private async Task Submit(int count)
    {
        var batch = new SignedTransactions([.. _unsent.Take(count).Select(payment => Convert.ToHexString(payment.Bytes.Span))]);
        var answer = await Node.Post(
            "transactions/batch", batch, ApiJson.Default.SignedTransactions, ApiJson.Default.SubmittedListFacts, CancellationToken.None);
        if (answer.Transactions.FirstOrDefault(one => one.Detail is not null) is { } refused)
            throw new InvalidDataException(refused.Detail);
        _unsent.RemoveRange(0, count);
    }

    /// <summary>Returns the next final blocks. They are read at the same time, so that a slow node does not hold up the payments.</summary>
    private async Task<Block[]> ReadFinal()
    {
        var tip = await Node.Get("tip", ApiJson.Default.TipFacts, CancellationToken.None);
        var count = Math.Clamp((tip.FinalBlock?.Height ?? 0) - _height, 0, MaxBlocks);
        return await Task.WhenAll(Enumerable.Range(_height + 1, count).Select(ReadBlock));
    }

    private async Task<Block> ReadBlock(int height)
    {
        using var bytes = new MemoryStream();
        await using (var body = await Node.Open($"blocks/{height}/raw", CancellationToken.None)) await body.CopyToAsync(bytes);
        return Block.TryParse(bytes.ToArray(), out var block, out var violation) ? block : throw new InvalidDataException(violation.Detail);
    }

    /// <summary>Counts every payment to a customer in the next final block, so that one that is final twice would show.</summary>
    private void Settle(Block block)
    {
        _height++;
        foreach (var payment in block.Transactions.Where(one => one.Outputs is [{ Amount: Price } paid, _] && IsCustomer(paid.Address)))
        {
            _final++;
            if (!_open.Remove(payment.Id, out var open)) continue;
            _coins.Enqueue(open.Change);
            var wait = _time.GetElapsedTime(open.Made);
            _untilFinal.Add(wait);
            if (wait > _slowestSinceReport) _slowestSinceReport = wait;
        }
    }

    private bool IsCustomer(Hash256 address) => Array.Exists(_keys, key => key.Address == address);

    private sealed record OwnedCoin(OutPoint Output, ulong Amount, PrivateKey Owner);
}
