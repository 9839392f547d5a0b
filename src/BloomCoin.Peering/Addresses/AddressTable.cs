using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Addresses;

/// <summary>
/// The addresses of other nodes, organised like Bitcoin Core's addrman: a "new" table for announced addresses and a "tried" table for those
/// that have answered.
/// </summary>
/// <remarks>
/// The size is fixed: 1024 buckets of 64 places for new addresses, 256 buckets of 64 places for tried ones. <see cref="AddressPlacement"/>
/// gives each address one place. A new address replaces another one only if that one is terrible. An address that has answered replaces a
/// tried one only after a test has shown that the tried one no longer answers. Not thread-safe.
/// </remarks>
public sealed class AddressTable
{
    /// <summary>Subtracted from the "last seen" that a peer announces for another node.</summary>
    public static readonly TimeSpan Penalty = TimeSpan.FromHours(2);

    /// <summary>The age that replaces an impossible "last seen".</summary>
    public static readonly TimeSpan Implausible = TimeSpan.FromDays(5);

    /// <summary>An announcement changes "last seen" only if it is newer by more than this.</summary>
    private static readonly TimeSpan WorthUpdating = TimeSpan.FromHours(1);

    private const long OldestPlausible = 100_000_000;   // Unix seconds, in 1973; the same limit as in Bitcoin Core

    /// <summary>The share of the table in an answer to GET_ADDR.</summary>
    public const double SampleShare = 0.23;

    /// <summary>
    /// The size below which a table loses no address to a collision, and up to which an answer has all addresses. A small network cannot
    /// spare any, and the addresses of one data centre share a bucket.
    /// </summary>
    public const int Small = AddressPlacement.BucketSize;

    /// <summary>The number of random draws before all addresses are compared.</summary>
    private const int Draws = 50;

    /// <summary>The factor by which each rejected draw raises the chance of the next one, as in Bitcoin Core.</summary>
    private const double ChanceGrowth = 1.2;

    /// <summary>The most addresses that wait for a test of the address in their place, as in Bitcoin Core.</summary>
    public const int MaxTests = 10;

    /// <summary>How long an address counts as this node's own. Another node can take it over.</summary>
    public static readonly TimeSpan OwnFor = TimeSpan.FromMinutes(10);

    /// <summary>A test that has not taken place after this time is cancelled.</summary>
    public static readonly TimeSpan TestWindow = TimeSpan.FromMinutes(40);

    /// <summary>
    /// A success updates "last seen" only if it is older than this. GET_ADDR returns "last seen", so an exact time would reveal this node's
    /// connections.
    /// </summary>
    private static readonly TimeSpan Coarse = TimeSpan.FromDays(1);

    /// <summary>
    /// Addresses whose stored row is out of date. The caller takes them every few seconds with <see cref="TakeChanges"/>.
    /// </summary>
    private readonly HashSet<NetworkAddress> _changed = [];

    private readonly AddressPlacement _placement;
    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly bool _allowPrivate;
    private readonly Dictionary<NetworkAddress, KnownAddress> _known = [];
    private readonly List<KnownAddress> _all = [];
    private readonly AddressBuckets _new = new(AddressPlacement.NewBuckets);
    private readonly AddressBuckets _tried = new(AddressPlacement.TriedBuckets);

    /// <summary>
    /// The last addresses that turned out to be this node's own. A remote peer can make the node dial itself under many addresses.
    /// </summary>
    private readonly RecentMap<NetworkAddress, long> _own = new(limit: 64);

    /// <summary>Tried addresses that must be tested, with the address that waits for their place.</summary>
    private readonly Dictionary<NetworkAddress, (NetworkAddress Waiting, long Since)> _tests = [];

    /// <summary>
    /// The last success of any address. Each address counts only one failure after it, so that a lost network connection of this node does
    /// not make all addresses terrible.
    /// </summary>
    private long _lastSuccess = 1;

    /// <param name="secret">32 random bytes that no peer knows.</param>
    /// <param name="allowPrivate">Whether loopback and private addresses may be stored.</param>
    /// <param name="time">The clock.</param>
    /// <param name="random">A random source that peers cannot predict.</param>
    public AddressTable(byte[] secret, bool allowPrivate, TimeProvider time, Random random) =>
        (_placement, _allowPrivate, _time, _random) = (new AddressPlacement(secret), allowPrivate, time, random);

    public int NewCount => _new.Count;

    public int TriedCount => _tried.Count;

    public int Count => _all.Count;

    /// <summary>All addresses. The order has no meaning, but changes only when an address is added or removed.</summary>
    public IReadOnlyList<KnownAddress> All => _all;

    public KnownAddress? Find(NetworkAddress address) => _known.GetValueOrDefault(address);

    /// <summary>Handles an address that a peer announced. Nothing in it is verified.</summary>
    /// <param name="entry">The announced address.</param>
    /// <param name="source">The IP address of the peer that announced it.</param>
    /// <returns>True if the address was added; false if it was known already or not accepted.</returns>
    public bool Add(AddressEntry entry, UInt128 source)
    {
        if (!Routability.IsUsable(entry.Address, _allowPrivate) || IsOwn(entry.Address)) return false;
        var seen = CorrectLastSeen(entry.LastSeen, isAboutItself: source == entry.Address.Address);
        if (_known.TryGetValue(entry.Address, out var known))
        {
            Refresh(known, entry.Services, seen);
            return false;
        }

        var added = new KnownAddress(entry.Address, source) { Services = entry.Services, LastSeen = seen };
        if (added.IsTerrible(Now)) return false;
        return PutAmongNew(added);
    }

    /// <summary>Removes an address that turned out to be this node's own and does not accept it for <see cref="OwnFor"/>.</summary>
    public void MarkOwn(NetworkAddress address)
    {
        _own.Set(address, _time.GetTimestamp());
        if (_known.TryGetValue(address, out var known)) Remove(known);
    }

    /// <summary>Whether there are changes to store.</summary>
    public bool HasChanges => _changed.Count > 0;

    /// <summary>
    /// Adds stored addresses at the start. Addresses that no longer have a place become changes, so that their rows are deleted.
    /// </summary>
    public void Load(IEnumerable<KnownAddress> stored)
    {
        foreach (var address in stored)
        {
            var half = address.IsTried ? _tried : _new;
            var slot = address.IsTried ? _placement.OfTried(address.Address) : _placement.OfNew(address.Address, address.Source);
            if (!address.IsTried) slot = _new.FindEmpty(slot) ?? slot;
            if (!Routability.IsUsable(address.Address, _allowPrivate) || half[slot] is not null || _known.ContainsKey(address.Address))
            {
                _changed.Add(address.Address);
                continue;
            }

            half.Put(slot, address);
            _known.Add(address.Address, address);
            address.Index = _all.Count;
            _all.Add(address);
            _lastSuccess = Math.Max(_lastSuccess, address.LastSuccess);
        }
    }

    /// <summary>
    /// Removes up to <paramref name="count"/> changes and returns them, each with the current state of the address; null if the address was
    /// removed.
    /// </summary>
    public IReadOnlyList<(NetworkAddress Address, KnownAddress? Known)> TakeChanges(int count)
    {
        var taken = _changed.Take(count).Select(address => (address, Find(address))).ToList();
        foreach (var (address, _) in taken) _changed.Remove(address);
        return taken;
    }

    /// <summary>Puts changes back that could not be stored.</summary>
    public void ReturnChanges(IEnumerable<NetworkAddress> addresses) => _changed.UnionWith(addresses);

    private long Now => _time.GetUtcNow().ToUnixTimeSeconds();

    private bool IsOwn(NetworkAddress address) => _own.TryGetValue(address, out var since) && _time.GetElapsedTime(since) < OwnFor;

    /// <summary>
    /// Corrects an announced "last seen": replaces impossible times and subtracts 2 h if the node was announced by another one.
    /// </summary>
    private long CorrectLastSeen(uint stated, bool isAboutItself)
    {
        var now = Now;
        var seen = stated <= OldestPlausible || stated > now + (long)KnownAddress.Ahead.TotalSeconds
            ? now - (long)Implausible.TotalSeconds
            : stated;
        return isAboutItself ? seen : seen - (long)Penalty.TotalSeconds;
    }

    private void Refresh(KnownAddress known, NodeServices services, long seen)
    {
        var all = known.Services | services;
        var isNewer = seen > known.LastSeen + (long)WorthUpdating.TotalSeconds;
        if (all == known.Services && !isNewer) return;
        known.Services = all;
        if (isNewer) known.LastSeen = seen;
        Touch(known);
    }

    private bool PutAmongNew(KnownAddress address)
    {
        var slot = _placement.OfNew(address.Address, address.Source);
        if (_new[slot] is { } there)
        {
            if (there.IsTerrible(Now)) Remove(there);
            else if (IsSmall() && _new.FindEmpty(slot) is { } empty) slot = empty;
            else return false;
        }

        address.IsTried = false;
        _new.Put(slot, address);
        Enlist(address);
        return true;
    }

    /// <summary>Returns whether the table has few addresses, apart from terrible ones, which only a replacement removes.</summary>
    private bool IsSmall()
    {
        var now = Now;
        return _all.Count < AddrMessage.MaxCount && _all.Count(one => !one.IsTerrible(now)) < Small;
    }

    private void Enlist(KnownAddress address)
    {
        _known.Add(address.Address, address);
        address.Index = _all.Count;
        _all.Add(address);
        Touch(address);
    }

    private void Remove(KnownAddress address)
    {
        ClearPlace(address);
        Unlist(address);
        if (address.IsTried) _tests.Remove(address.Address);
        MarkRemoved(address.Address);
    }

    private void Unlist(KnownAddress address)
    {
        _known.Remove(address.Address);
        var last = _all[^1];
        _all[address.Index] = last;
        last.Index = address.Index;
        _all.RemoveAt(_all.Count - 1);
        address.Index = -1;
    }

    private void ClearPlace(KnownAddress address) => (address.IsTried ? _tried : _new).Clear(address.Slot);

    private void Touch(KnownAddress address) => _changed.Add(address.Address);

    private void MarkRemoved(NetworkAddress address) => _changed.Add(address);

    /// <summary>
    /// Chooses different addresses to dial at random. Does not limit the number per network; <paramref name="weight"/> can do that.
    /// </summary>
    /// <param name="count">The most addresses to return.</param>
    /// <param name="weight">
    /// Returns the reputation of an address, from 0 to 2 (spec/wire-protocol 7.1), or 0 if it must not be dialled.
    /// </param>
    public IReadOnlyList<NetworkAddress> Select(int count, Func<NetworkAddress, double> weight)
    {
        var chosen = new List<NetworkAddress>();
        double Weight(NetworkAddress address) => chosen.Contains(address) ? 0 : weight(address);
        while (chosen.Count < count && SelectOne(Weight) is { } one) chosen.Add(one.Address);
        return chosen;
    }

    /// <summary>
    /// Returns the answer to a GET_ADDR, without terrible addresses: all of a small table, else a random 23 %, from 64 to 1000.
    /// </summary>
    public IReadOnlyList<KnownAddress> Sample()
    {
        var now = Now;
        if (IsSmall()) return [.. _all.Where(one => !one.IsTerrible(now)).OrderBy(_ => _random.Next())];
        var count = Math.Clamp((int)Math.Ceiling(_all.Count * SampleShare), Small, AddrMessage.MaxCount);
        var looked = new HashSet<int>(count);
        var sample = new List<KnownAddress>(count);
        while (looked.Count < count)
        {
            var index = _random.Next(_all.Count);
            if (looked.Add(index) && !_all[index].IsTerrible(now)) sample.Add(_all[index]);
        }

        return sample;
    }

    /// <summary>Returns the peers to which this node last kept outbound connections, latest first.</summary>
    public IReadOnlyList<NetworkAddress> Anchors(int count, Func<NetworkAddress, bool>? mayBeDialled = null) =>
        [.. _all.Where(one => one.LastHeld > 0 && mayBeDialled?.Invoke(one.Address) != false).OrderByDescending(one => one.LastHeld).Take(count).Select(one => one.Address)];

    /// <summary>Records that an address is about to be dialled.</summary>
    public void Trying(NetworkAddress address)
    {
        if (Find(address) is not { } known) return;
        known.LastTry = Now;
        Touch(known);
    }

    /// <summary>Records a successful handshake and moves the address to the "tried" table. Adds it if it was unknown.</summary>
    /// <param name="address">The address that was dialled.</param>
    /// <param name="services">The services in its VERSION.</param>
    /// <param name="isHeld">Whether the connection is kept; false for a short test.</param>
    public void Good(NetworkAddress address, NodeServices services, bool isHeld)
    {
        if (!Routability.IsUsable(address, _allowPrivate) || IsOwn(address)) return;
        var now = Now;
        _lastSuccess = now;
        var known = Find(address) ?? new KnownAddress(address, address.Address) { LastTry = now };
        if (now - known.LastSeen > (long)Coarse.TotalSeconds) known.LastSeen = now;
        (known.Services, known.LastSuccess, known.Failures) = (services, now, 0);
        if (isHeld) known.LastHeld = now;
        _tests.Remove(address);   // it answers, so it keeps its place
        if (known.Index >= 0 && known.IsTried) Touch(known);
        else MoveToTried(known);
    }

    /// <summary>Records that an address did not answer or did not complete the handshake.</summary>
    public void Failed(NetworkAddress address)
    {
        if (Find(address) is not { } known) return;
        known.LastTry = Now;
        if (known.LastCounted < _lastSuccess)
        {
            known.LastCounted = Now;
            known.Failures++;
        }

        Touch(known);
        if (_tests.Remove(address, out var test) && Find(test.Waiting) is { IsTried: false } waiting) Replace(known, waiting);
    }

    /// <summary>
    /// Chooses an address for a short test connection: a tried address whose place another one waits for, otherwise a new address. Null if
    /// there is none.
    /// </summary>
    public NetworkAddress? SelectForTest(Func<NetworkAddress, double> weight)
    {
        foreach (var (address, test) in _tests.ToArray())
        {
            if (Now - test.Since > (long)TestWindow.TotalSeconds) _tests.Remove(address);
            else if (Find(address) is { } holder && Now - holder.LastTry > (long)KnownAddress.RecentTry.TotalSeconds && weight(address) > 0) return address;
        }

        return Pick(_new, weight)?.Address;
    }

    /// <summary>
    /// Chooses the "new" or the "tried" table with equal probability, so that an attacker who fills one of them does not control all
    /// connections.
    /// </summary>
    private KnownAddress? SelectOne(Func<NetworkAddress, double> weight)
    {
        var (first, second) = _random.Next(2) == 0 ? (_new, _tried) : (_tried, _new);
        return Pick(first, weight) ?? Pick(second, weight);
    }

    private KnownAddress? Pick(AddressBuckets half, Func<NetworkAddress, double> weight)
    {
        var now = Now;
        var raised = 1.0;
        for (var draw = 0; draw < Draws && half.Draw(_random) is { } drawn; draw++, raised *= ChanceGrowth)
        {
            if (_random.NextDouble() < raised * Worth(drawn, weight, now)) return drawn;
        }

        return half.Count == 0 ? null : PickOfAll(half == _tried, weight, now);
    }

    /// <summary>
    /// Chooses among all addresses, with probabilities in proportion to their worth. Used when random draws fail, because most addresses
    /// are connected already or have a low chance.
    /// </summary>
    private KnownAddress? PickOfAll(bool areTried, Func<NetworkAddress, double> weight, long now)
    {
        KnownAddress? picked = null;
        var total = 0.0;
        foreach (var one in _all)
        {
            if (one.IsTried != areTried) continue;
            var worth = Worth(one, weight, now);
            total += worth;
            if (worth > 0 && _random.NextDouble() * total < worth) picked = one;
        }

        return picked;
    }

    /// <summary>Returns the probability, from 0 to 1, of accepting an address that was drawn.</summary>
    private static double Worth(KnownAddress address, Func<NetworkAddress, double> weight, long now) => address.Chance(now) * weight(address.Address) / 2;

    private void MoveToTried(KnownAddress address)
    {
        var slot = _placement.OfTried(address.Address);
        if (_tried[slot] is { } holder)
        {
            if (_tests.Count < MaxTests) _tests[holder.Address] = (address.Address, Now);
            if (address.Index >= 0) Touch(address);
            else PutAmongNew(address);
            return;
        }

        if (address.Index >= 0)
        {
            ClearPlace(address);
            Unlist(address);
        }

        PutAmongTried(slot, address);
    }

    /// <summary>Moves a tried address that no longer answers back to the "new" table and gives its place to the waiting address.</summary>
    private void Replace(KnownAddress holder, KnownAddress waiting)
    {
        ClearPlace(holder);
        Unlist(holder);
        if (!PutAmongNew(holder)) MarkRemoved(holder.Address);
        MoveToTried(waiting);
    }

    private void PutAmongTried(int slot, KnownAddress address)
    {
        address.IsTried = true;
        _tried.Put(slot, address);
        Enlist(address);
    }
}
