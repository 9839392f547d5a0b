using BloomCoin.Chain;
using BloomCoin.Peering;
using BloomCoin.Peering.Limits;
using BloomCoin.Peering.Protocol;
using BloomCoin.Simulation.Finality.Nodes;
using static System.FormattableString;

namespace BloomCoin.Simulation.Finality.Liveness;

/// <summary>
/// A liar without a plan. The seed draws which messages it sends, how true they are, to whom, on how many connections and how often, and
/// how it answers each kind of request. Each draw favours the extreme, because bounds fail there.
/// </summary>
internal sealed class Improviser : IPuppeteer
{
    /// <summary>
    /// The txids of one habit that a node is sent in half a minute, and what a message counts at least. The protocol allows more, which
    /// would only cost time: these are three times as many as any table of a node holds.
    /// </summary>
    private const int MostItems = 300_000, ItemsOfMessage = 500;

    private readonly World _world;
    private readonly Machine _liar;
    private readonly Payers _payers;
    private readonly Inventions _inventions;
    private readonly List<Machine> _others;
    private readonly Dictionary<MessageType, (TimeSpan Delay, bool IsRefused)?> _answers;
    private readonly int _connections;
    private bool _isGone;

    public Improviser(World world, Machine liar, List<Machine> others, Payers payers)
    {
        (_world, _liar, _others, _payers, _inventions) = (world, liar, others, payers, new Inventions(world, liar, payers));
        _connections = Draw(Bounds.ConnectionsPerKey, 1, 2, 7);
        _answers = new[] { MessageType.GetTx, MessageType.GetBlocks, MessageType.GetHeaders }.ToDictionary(
            request => request,
            _ => world.Chance(0.4) ? default((TimeSpan, bool)?) : (world.Between(0, Draw(30, 0, 2)), world.Chance(0.5)));
        liar.IsMute = world.Chance(0.8);   // otherwise its own node relays honestly beside the lies
        var node = liar.IsMute ? "a mute node" : "an honest node";
        liar.Tell($"IMPROVISES on {_connections} connections beside {node}, and answers {string.Join(", ", _answers)}");
        HoldConnections();
        foreach (var type in Inventions.Types)
        {
            for (var habits = 0; habits < 2 && world.Chance(0.5); habits++) Begin(type);
        }
    }

    public void Leave() => _isGone = true;

    public (TimeSpan Delay, bool IsRefused)? PlanAnswer(MessageType request) => _answers[request];

    public void Hear(Action<MessageType, byte[]> answer, MessageType type, ReadOnlyMemory<byte> payload)
    {
        if (type != MessageType.GetTx || PlanAnswer(type) is not var (delay, isRefused)) return;
        _world.Time.Schedule(delay, () =>
        {
            if (_isGone || !GetTxMessage.TryRead(payload.Span, out var asked, out _)) return;
            var txids = Hash256.Split(asked.Txids.Bytes).ToHashSet();
            var held = _payers.Newest.Where(payment => !isRefused && txids.Remove(payment.Id)).ToList();
            held.ForEach(payment => answer(MessageType.Tx, payment.Bytes.ToArray()));
            if (Hash256.Join([.. txids]) is { Length: > 0 } missing)
                answer(MessageType.NotFound, Connection.Encode(new NotFoundMessage(MessageType.Tx, new HashList(missing))));
        });
    }

    /// <summary>Returns the extreme more often than all other values together.</summary>
    private T Draw<T>(T extreme, params T[] others) => _world.Chance(0.6) ? extreme : _world.Pick(others);

    /// <summary>Draws a habit, and keeps to it: at a steady rate, and at once after each payment and block.</summary>
    private void Begin(MessageType type)
    {
        var network = ChainParameters.Sealed(_liar.File);
        var rates = MessageRates.Of(network);
        var perMinute = rates.WithFastRelay(rates)!.PerMinute(type) * Math.Min(_connections, Bounds.RatesPerKey);
        var interval = Draw(TimeSpan.FromMinutes(1) / perMinute, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10));
        var victims = Draw(_others, _others.FindAll(_ => _world.Chance(0.5)));
        var budget = new TokenBucket(MostItems, TimeSpan.FromSeconds(30), _world.Time);
        var (truth, items) = (_world.Pick([0, 0.5, 1]), Draw(Inventions.MostItemsOf(type), 1));
        var names = string.Concat(victims.Select(node => node.Name));
        _liar.Tell(Invariant($"SENDS {type} of {items} to {names} every {interval.TotalSeconds:0.###} s, and {truth:0%} are true"));
        Repeat();
        if (_world.Chance(0.5)) return;
        _payers.Paid += () => Send(isNews: true);
        _liar.Links.OnSealed += _ => Send(isNews: true);

        void Repeat()
        {
            Send(isNews: false);
            if (!_isGone) _world.Time.Schedule(interval, Repeat);
        }

        void Send(bool isNews)
        {
            if (_isGone || !(isNews || budget.TryTake(Math.Max(items, ItemsOfMessage)))) return;
            foreach (var node in victims)
            {
                if (node.Running is not { } silo) continue;
                if (FindConnections(silo) is [_, ..] own && _inventions.Make(type, silo, _world.Chance(truth), items) is { } payload)
                    _world.Pick(own).Inject(type, payload);
            }
        }
    }

    private List<Connection> FindConnections(Silo silo) => silo.Gateways[0].Connections.FindAll(peer => peer.Puppeteer == this);

    private void HoldConnections()
    {
        if (_isGone) return;
        foreach (var node in _others)
        {
            if (_liar.Running?.Gateways is not [var from, ..] || node.Running is not { Gateways: [var to, ..] } silo) continue;
            for (var held = FindConnections(silo).Count; held < _connections; held++) Connection.OpenPuppet(from, to, this);
        }

        _world.Time.Schedule(TimeSpan.FromSeconds(1), HoldConnections);
    }
}
