using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>Aggregates in sessions: a record and all open sessions within the gap around it become one session.</summary>
internal sealed class SessionAggregate<TKey, TValue, TResult> : WindowAggregate<TKey, TValue, TResult>
{
    private readonly WindowIndex index;
    private readonly List<(long TimeMs, long StartMs)> near = [];

    public SessionAggregate(Node node, WindowStep<TKey, TResult> step, Fold<TValue, TResult> fold)
        : base(node, step, fold) => index = new WindowIndex(node.Task, Rows.Store, Layout);

    public override void Clear() => index.Clear();

    protected override bool TryAdd(TKey key, TValue value, long timeMs)
    {
        // The store of Kafka Streams no longer returns a session in its last open millisecond.
        // The second bound is a gap before the record at most. Without it the first record would search each segment since 1970.
        var sessions = index.Of(KeyBytes, Math.Max(LastClosedBeforeMs + 2, LastClosedMs + 1), SeenMs);
        (long startMs, long endMs) = (timeMs, timeMs);
        near.Clear();
        for (int i = WindowIndex.IndexOf(sessions, timeMs - Windows.StepMs); i < sessions.Count; i++)
        {
            if (sessions[i].StartMs > timeMs + Windows.StepMs)
                break;
            near.Add(sessions[i]);
            (startMs, endMs) = (Math.Min(startMs, sessions[i].StartMs), Math.Max(endMs, sessions[i].TimeMs));
        }

        if (endMs <= LastClosedMs)
            return false;
        Maybe<TResult> sum = default;
        foreach ((long end, long start) in near)
        {
            if (Find(key, start, end).Value is { HasValue: true } session)
                sum = Merge(sum, session.Value);
        }

        sum = Add(sum, value);
        if (startMs != timeMs || endMs != timeMs)
            RemoveNear(key, sessions);
        WindowIndex.Insert(sessions, endMs, startMs);
        Rows.Set(Find(key, startMs, endMs, isNew: true), sum, endMs);
        return true;
    }

    private void RemoveNear(TKey key, List<(long TimeMs, long StartMs)> sessions)
    {
        foreach ((long end, long start) in near)
        {
            sessions.RemoveAt(sessions.BinarySearch((end, start)));
            Rows.Set(Find(key, start, end), default, end);
        }
    }
}
