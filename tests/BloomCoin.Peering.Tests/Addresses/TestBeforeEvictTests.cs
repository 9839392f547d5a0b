using BloomCoin.Peering.Addresses;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Peering.Tests.Addresses;

/// <summary>A tried address keeps its place until a test has shown that it no longer answers.</summary>
public sealed class TestBeforeEvictTests
{
    private readonly Book _book = new();
    private readonly NetworkAddress _holder, _waiting;

    public TestBeforeEvictTests()
    {
        (_holder, _waiting) = Book.SharingATriedPlace();
        _book.Good(_holder);
        _book.Time.Advance(TimeSpan.FromHours(1));
        _book.Add(_waiting);
        _book.Good(_waiting);
    }

    [Fact]
    public void A_waiting_address_stays_in_the_new_table_and_the_other_one_is_tested_first()
    {
        Assert.True(_book.Table.Find(_holder)!.IsTried);
        Assert.False(_book.Table.Find(_waiting)!.IsTried);
        Assert.Equal(_holder, _book.Table.SelectForTest(_ => 1));
    }

    [Fact]
    public void A_tried_address_that_answers_keeps_its_place()
    {
        _book.Good(_holder);
        Assert.True(_book.Table.Find(_holder)!.IsTried);
        Assert.NotEqual(_holder, _book.Table.SelectForTest(_ => 1));
    }

    [Fact]
    public void A_tried_address_that_does_not_answer_is_replaced_by_the_waiting_one()
    {
        _book.Table.Failed(_holder);
        Assert.False(_book.Table.Find(_holder)!.IsTried);
        Assert.True(_book.Table.Find(_waiting)!.IsTried);
        Assert.Equal((1, 1), (_book.Table.NewCount, _book.Table.TriedCount));
    }

    [Fact]
    public void A_test_that_did_not_take_place_expires_and_the_tried_address_stays()
    {
        _book.Time.Advance(AddressTable.TestWindow + TimeSpan.FromMinutes(1));
        Assert.Equal(_waiting, _book.Table.SelectForTest(_ => 1));
        _book.Table.Failed(_holder);
        Assert.True(_book.Table.Find(_holder)!.IsTried);
    }

    [Fact]
    public void A_tried_address_that_must_not_be_dialled_is_not_tested() =>
        Assert.Equal(_waiting, _book.Table.SelectForTest(address => address == _holder ? 0 : 1));
}
