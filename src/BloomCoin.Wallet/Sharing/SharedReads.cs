using BloomCoin.Chain;
using BloomCoin.Wallet.Paying;

namespace BloomCoin.Wallet.Sharing;

/// <summary>Makes the requests about an address that the calls of a wallet can share. Each is one attempt. Thread-safe.</summary>
internal sealed class SharedReads
{
    /// <summary>The most names of one look-up. The request has one more, for a record of a predecessor.</summary>
    public const int MaxNames = Mark.MaxLookedUp - 1;

    /// <summary>How long a list of coins serves further calls under a heavy load. It has enough coins for about that time.</summary>
    private static readonly TimeSpan ListLife = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly Hash256 _payer;
    private readonly TimeProvider _time;
    private readonly Predecessors _predecessors;
    private readonly Gathering<ValueTuple, Tuple<string, string>> _networks;
    private readonly Gathering<UInt128[], NodeAnswer<Claim?[]>> _singles, _pairs;
    private readonly Gathering<UInt128, NodeAnswer<(CoinList, Claim?)>> _funds, _fundsForRefusals;

    /// <summary>The greatest height that a node has shown. It expires, because a network can be restored from a backup.</summary>
    private (int Height, long Since) _highest;

    /// <summary>The last list of a current node, and when it arrived.</summary>
    private volatile Tuple<CoinList, long>? _recent;

    public SharedReads(IWalletNode node, Hash256 payer, TimeProvider time)
    {
        (Node, _payer, _time, _predecessors, Waits) = (node, payer, time, new(node, payer), new(time));
        _networks = new(time, Gathering.MostAlone, int.MaxValue, async (all, cancellation) =>
            [.. Enumerable.Repeat((await node.GetNetwork(cancellation)).ToTuple(), all.Length)]);
        (_singles, _pairs) = (GatherClaims(namesEach: 1), GatherClaims(namesEach: 2));
        (_funds, _fundsForRefusals) = (new(time, 1, int.MaxValue, ReadFunds), new(time, 1, MaxNames, ReadFunds));
    }

    public IWalletNode Node { get; }

    public SharedWaits Waits { get; }

    /// <summary>The name and the genesis hash of the node's network; null until a node has answered.</summary>
    public Tuple<string, string>? Network { get; private set; }

    public async Task<Tuple<string, string>> FindNetwork(CancellationToken cancellation) =>
        Network ??= await _networks.Ask(default, cancellation);

    /// <summary>Returns the claim of each name, from one node; null for a name that has none.</summary>
    public Task<NodeAnswer<Claim?[]>> FindClaims(UInt128[] names, CancellationToken cancellation) => names.Length switch
    {
        1 => _singles.Ask(names, cancellation),
        2 => _pairs.Ask(names, cancellation),
        _ => ReadClaims(names, cancellation),
    };

    /// <summary>Returns the coins, and the claim of a name.</summary>
    /// <param name="name">The name.</param>
    /// <param name="need">How recent the coins must be.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<NodeAnswer<(CoinList List, Claim? Claim)>> FindFunds(UInt128 name, ListNeed need, CancellationToken cancellation)
    {
        if (need != ListNeed.Recent || _recent is not var (list, since) || _time.GetElapsedTime(since) > ListLife)
            return await (need == ListNeed.WithClaim ? _fundsForRefusals : _funds).Ask(name, cancellation);
        var (claims, whyBehind) = await FindClaims([name], cancellation);
        return new((list, claims[0]), whyBehind);
    }

    public async Task<Transaction> Read(Hash256 txid, CancellationToken cancellation) =>
        await Node.Read(txid, cancellation) ?? throw NodeException.Lag($"the node lacks transaction {txid}");

    /// <summary>Notes the height of a node, and returns whether another node has shown more of the chain a moment ago.</summary>
    public bool IsBehind(int height)
    {
        lock (_lock)
        {
            if (height >= _highest.Height || _time.GetElapsedTime(_highest.Since) > Reservations.LongestLag)
                _highest = (height, _time.GetTimestamp());
            return height < _highest.Height;
        }
    }

    private Gathering<UInt128[], NodeAnswer<Claim?[]>> GatherClaims(int namesEach) =>
        new(_time, Gathering.MostAlone, MaxNames / namesEach, async (calls, cancellation) =>
        {
            var (claims, whyBehind) = await ReadClaims([.. calls.SelectMany(names => names)], cancellation);
            return [.. claims.Chunk(namesEach).Select(own => new NodeAnswer<Claim?[]>(own, whyBehind))];
        });

    private async Task<NodeAnswer<Claim?[]>> ReadClaims(UInt128[] names, CancellationToken cancellation)
    {
        var (answer, claims) = await _predecessors.LookUp(
            names, all => Node.FindClaims(_payer, all, cancellation), found => found.Value, cancellation);
        return new(claims, answer.WhyBehind);
    }

    /// <remarks>A list is dear, so one serves all calls. Further names are looked up after it, when its predecessors are known.</remarks>
    private async Task<NodeAnswer<(CoinList, Claim?)>[]> ReadFunds(UInt128[] names, CancellationToken cancellation)
    {
        var ((funds, whyBehind), first) = await _predecessors.LookUp(
            [.. names.Take(MaxNames)], all => Node.GetFunds(_payer, all, cancellation), answer => answer.Value.Claims, cancellation);
        var list = new CoinList(funds, _payer) { Network = (Network?.Item1, Node.Symbol ?? "coins") };
        if (whyBehind is null && !IsBehind(funds.Height)) _recent = new(list, _time.GetTimestamp());
        var others = await Task.WhenAll(names.Skip(MaxNames).Chunk(MaxNames).Select(some => ReadClaims(some, cancellation)));
        return
        [
            .. from answer in others.Prepend(new(first))
               from claim in answer.Value
               select new NodeAnswer<(CoinList, Claim?)>((list, claim), whyBehind ?? answer.WhyBehind),
        ];
    }
}

/// <summary>Which list of coins a call can use.</summary>
internal enum ListNeed
{
    /// <summary>One that the wallet has read a moment ago. The reservations know which of its coins are gone.</summary>
    Recent,

    /// <summary>One that is read after the call has asked.</summary>
    New,

    /// <summary>A new one whose answer has the call's claim. A refusal needs that, because the order may have spent the money.</summary>
    WithClaim,
}
