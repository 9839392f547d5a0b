using BloomCoin.Abstractions;
using BloomCoin.Gateway.Listening;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Peering;
using Microsoft.Extensions.Time.Testing;

namespace BloomCoin.Gateway.Tests.Bans;

/// <summary>Ban updates are numbered, so that a gateway that missed one detects the gap and requests the whole list (docs/internals/architecture.md).</summary>
public sealed class BanViewTests
{
    private static readonly Guid Epoch = Guid.NewGuid();

    private readonly FakeTimeProvider _time = new();
    private readonly SessionRegistry _sessions = new();
    private readonly BanView _view;

    public BanViewTests() => _view = new BanView(_sessions, TrustedNetworks.Parse("10.9.0.0/16,2001:db8::1/128"), _time);

    [Fact]
    public void The_next_update_in_sequence_advances_the_version()
    {
        _view.Take(Whole(3));
        _view.Take(Push(4, ["10.0.0.1"], []));
        Assert.Equal(new BanVersion(Epoch, 4), _view.Version);
        Assert.True(_view.IsBanned("10.0.0.1"));
    }

    [Fact]
    public void An_update_after_a_gap_is_applied_but_does_not_advance_the_version()
    {
        _view.Take(Whole(3));
        _view.Take(Push(5, ["10.0.0.1"], []));
        Assert.Equal(new BanVersion(Epoch, 3), _view.Version);
        Assert.True(_view.IsBanned("10.0.0.1"));
    }

    [Fact]
    public void An_update_before_the_first_list_or_of_another_epoch_does_not_advance_the_version()
    {
        _view.Take(Push(1, ["10.0.0.1"], []));
        Assert.Null(_view.Version);
        _view.Take(Whole(3));
        _view.Take(Push(4, [], []) with { Version = new BanVersion(Guid.NewGuid(), 4) });
        Assert.Equal(new BanVersion(Epoch, 3), _view.Version);
    }

    [Fact]
    public void A_whole_list_replaces_all_known_bans()
    {
        _view.Take(Whole(1, "10.0.0.1", "10.0.0.2"));
        _view.Take(Whole(9, "10.0.0.2"));
        Assert.Equal((false, true), (_view.IsBanned("10.0.0.1"), _view.IsBanned("10.0.0.2")));
    }

    [Fact]
    public void A_ban_ends_when_it_is_lifted_or_expires()
    {
        _view.Take(Whole(1, "10.0.0.1", "10.0.0.2"));
        _view.Take(Push(2, [], ["10.0.0.1"]));
        Assert.Equal((false, true), (_view.IsBanned("10.0.0.1"), _view.IsBanned("10.0.0.2")));
        _time.Advance(TimeSpan.FromHours(1));
        Assert.False(_view.IsBanned("10.0.0.2"));
    }

    [Fact]   // spec/networks 4.1
    public void A_ban_for_a_low_score_does_not_apply_to_a_trusted_address_and_a_manual_one_does()
    {
        var automatic = Whole(1, "10.0.0.1", "10.9.0.1", "2001:db8::/64");
        Assert.Equal(["10.9.0.1", "2001:db8::/64"], _view.Take(automatic with { Bans = [.. automatic.Bans.Select(ban => ban with { IsManual = false })] }));
        Assert.Equal((true, false, false), (_view.IsBanned("10.0.0.1"), _view.IsBanned("10.9.0.1"), _view.IsBanned("2001:db8::/64")));
        Assert.Empty(_view.Take(Push(2, ["10.9.0.1"], [])));
        Assert.True(_view.IsBanned("10.9.0.1"));
    }

    private BanNews Whole(long number, params string[] banned) => new(new BanVersion(Epoch, number), IsWhole: true, Bans(banned), []);

    private BanNews Push(long number, string[] banned, string[] lifted) => new(new BanVersion(Epoch, number), IsWhole: false, Bans(banned), lifted);

    private AddressBan[] Bans(string[] addresses) =>
        [.. addresses.Select(address => new AddressBan(address, _time.GetUtcNow(), _time.GetUtcNow().AddHours(1), "test", true))];
}
