using BloomCoin.Abstractions;
using BloomCoin.Gateway.Sessions;
using BloomCoin.Gateway.Tests.Scripted;
using BloomCoin.Peering.Protocol;

namespace BloomCoin.Gateway.Tests.Limits;

public sealed class AddressBudgetTests : IDisposable
{
    private readonly SessionContext _gateway = new();
    private readonly Queue<TaskCompletionSource<MessageBudget[]>> _asked = new();
    private readonly AddressBudget _budget;

    public AddressBudgetTests()
    {
        _gateway.Reputation.OnLease = _ =>
        {
            _asked.Enqueue(new TaskCompletionSource<MessageBudget[]>());
            return _asked.Last().Task;
        };
        _budget = _gateway.Context.Budgets.Join("192.0.2.1");
        Assert.Empty(_asked);
        Assert.False(_budget.TryBegin());   // the first message
    }

    public void Dispose() => _gateway.Dispose();

    [Fact]
    public async Task Few_calls_are_in_flight_and_a_failed_one_keeps_its_turn_for_a_second()
    {
        using var gateway = new SessionContext();
        var (budgets, answer) = (gateway.Context.Budgets, new TaskCompletionSource<MessageBudget[]>());
        gateway.Reputation.OnLease = _ => answer.Task;
        var calls = Enumerable.Range(0, AddressBudgets.MaxCalls + 10)
            .Select(host => budgets.Lease(budgets.Join($"192.0.2.{host}"), [])).ToArray();
        Assert.Equal(AddressBudgets.MaxCalls, gateway.Reputation.Reports.Count);

        gateway.Reputation.OnLease = _ => Task.FromResult<MessageBudget[]>([]);
        answer.SetException(new TimeoutException());
        Assert.All(await Task.WhenAll(calls[..AddressBudgets.MaxCalls]), Assert.Null);
        Assert.Equal(AddressBudgets.MaxCalls, gateway.Reputation.Reports.Count);

        gateway.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.All(await Task.WhenAll(calls[AddressBudgets.MaxCalls..]), Assert.NotNull);
    }

    [Fact]   // regression: on a busy machine, honest peers got no PONG for their first PING
    public async Task While_the_first_lease_is_late_a_quarter_of_the_budget_is_usable_and_charged_later()
    {
        Assert.False(_budget.Ready.IsCompleted);
        Pass(0.25);
        await _budget.Ready.WithinLimit();
        Assert.Equal(25, Taken());

        Answer(100);
        Assert.Equal(75, Taken());
    }

    [Fact]   // regression: the next block of an honest peer was dropped
    public async Task A_late_lease_that_is_used_up_when_it_arrives_is_renewed_at_once()
    {
        Pass(0.25);
        await _budget.Ready.WithinLimit();
        Assert.True(_budget.TryTake(MessageType.Ping));

        Answer(1);
        Assert.False(_budget.Ready.IsCompleted);
        Answer(3);
        Assert.Equal(3, Taken());
    }

    [Fact]   // regression: the first message of a second connection was dropped
    public void Every_connection_waits_for_the_first_lease()
    {
        Assert.False(_budget.TryBegin());
        Answer(1);
        Assert.True(_budget.TryBegin());
    }

    [Fact]   // a lease is only a part of the free budget
    public void An_exhausted_lease_is_renewed_at_once_and_messages_wait_for_the_new_one()
    {
        Answer(2);
        Assert.True(_budget.Ready.IsCompleted);
        Assert.Equal(2, Taken());
        Assert.False(_budget.Ready.IsCompleted);
        Answer(3);
        Assert.True(_budget.Ready.IsCompleted);
        Assert.Equal(3, Taken());
    }

    [Theory, InlineData(2, 7), InlineData(3, 7), InlineData(3, 8), InlineData(4, 25)]
    public void Messages_that_all_connections_begin_at_once_get_tokens_also_at_the_end_of_a_lease(int connections, int lease)
    {
        while (_budget.Connections < connections) _gateway.Context.Budgets.Join(_budget.Account);
        Answer(lease);

        while (_budget.TryBegin())
        {
            for (var connection = 0; connection < connections; connection++) Assert.True(_budget.TryTake(MessageType.Ping));
        }

        Assert.Single(_asked);
        Assert.InRange(_budget.TakenOf(MessageType.Ping), lease - connections + 1, lease);
    }

    [Fact]   // a flood causes one grain call per second, not one per message
    public void After_an_empty_lease_messages_do_not_wait_and_the_grain_is_called_once_a_second()
    {
        Answer(0);
        Assert.True(_budget.Ready.IsCompleted);
        Assert.Equal(0, Taken());
        Pass(0.9);
        Assert.Empty(_asked);
        Pass(1.1);
        Assert.Single(_asked);
        Assert.True(_budget.Ready.IsCompleted);
    }

    [Fact]   // renewal returns the unused budget, so that other gateways can lease it
    public void A_lease_in_use_is_renewed_once_a_minute()
    {
        AnswerAll(2);
        Assert.True(_budget.TryTake(MessageType.Ping));
        Pass(59);
        Assert.Empty(_asked);
        Pass(1);
        Assert.Single(_asked);
    }

    [Fact]
    public void A_lease_that_was_not_used_for_a_minute_ends_and_the_next_message_requests_another()
    {
        AnswerAll(2);
        Pass(60);
        Assert.Equal(1, _gateway.Reputation.Ended);
        Pass(600);
        Assert.Empty(_asked);

        Assert.False(_budget.TryBegin());
        AnswerAll(2);
        Assert.True(_budget.TryBegin());
        Assert.Equal(2, Taken());
    }

    [Fact]
    public void Messages_wait_while_a_lease_ends_and_one_that_did_not_wait_is_charged()
    {
        var ended = new TaskCompletionSource();
        _gateway.Reputation.OnEnd = () => ended.Task;
        AnswerAll(2);
        Pass(60);
        Assert.False(_budget.Ready.IsCompleted);
        Assert.True(_budget.TryTake(MessageType.Ping));

        ended.SetResult();
        Assert.Single(_asked);
        Assert.Equal(1, _gateway.Reputation.Reports.Last().Single(use => use.Type == (byte)MessageType.Ping).Spent);
    }

    private void Pass(double seconds) => _gateway.Time.Advance(TimeSpan.FromSeconds(seconds));

    private void Answer(int pings) => _asked.Dequeue().SetResult([new MessageBudget((byte)MessageType.Ping, pings)]);

    /// <summary>Leases the same number of messages of each type.</summary>
    private void AnswerAll(int count) =>
        _asked.Dequeue().SetResult([.. _gateway.Reputation.Reports.Last().Select(use => new MessageBudget(use.Type, count))]);

    private int Taken() => Enumerable.Range(0, 200).Count(_ => _budget.TryTake(MessageType.Ping));
}
