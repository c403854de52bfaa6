using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Coordination.Runtime;

/// <summary>
/// Represents a minimal coordinator: a counter for each key, which is deleted when it has not been used for a minute. Its records have the
/// format of <c>__transaction_state</c>, with the counter as producer id.
/// </summary>
internal sealed class CounterShard : ICoordinatorShard
{
    public const long IdleMs = 60_000;

    private readonly ReplayedDictionary<string, long> counters;

    public CounterShard() => counters = new ReplayedDictionary<string, long>(Undo);

    public UndoLog Undo { get; } = new();

    public void Replay(long offset, ProducerId producer, CoordinatorRecord record)
    {
        string key = ((TransactionLogKey)record.Key).TransactionalId;
        if (record.Value is not TransactionLogValue value)
            counters.Remove(key);
        else
            counters.Set(key, value.ProducerId);
        if (record.Value is TransactionLogValue { ProducerId: < 0 })
            throw new InvalidOperationException("a counter is never negative");
    }

    public CoordinatorResult OnLoaded(long nowMs)
    {
        var result = new CoordinatorResult(nowMs);
        foreach (string key in counters.Entries.Keys.Order())
            result.SetTimer(new IdleTimer(key), IdleMs);
        return result;
    }

    public CoordinatorResult OnUnloaded(long nowMs) => new(nowMs);

    public CoordinatorResult OnTimer(long nowMs, TimerKey timer)
    {
        var result = new CoordinatorResult(nowMs);
        result.Append(CoordinatorRecord.Tombstone(new TransactionLogKey { TransactionalId = ((IdleTimer)timer).Key }));
        return result;
    }

    /// <summary>Adds to a counter. Answered with its new value, or the negative error code.</summary>
    public CoordinatorResult Add(long nowMs, string key, long amount, ReplyToken token)
    {
        var result = new CoordinatorResult(nowMs);
        long sum = counters.Entries.GetValueOrDefault(key) + amount;
        result.Append(Record(key, sum));
        result.SetTimer(new IdleTimer(key), IdleMs);
        result.AnswerWhenCommitted(token, sum, error => -(long)error);
        return result;
    }

    public static CoordinatorRecord Record(string key, long count) =>
        new(new TransactionLogKey { TransactionalId = key }, new TransactionLogValue { ProducerId = count }, 0);

    private sealed record IdleTimer(string Key) : TimerKey;
}
