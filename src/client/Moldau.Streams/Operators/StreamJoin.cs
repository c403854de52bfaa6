using System.Buffers.Binary;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Operators;

/// <summary>A stream while the topology is built.</summary>
internal sealed record StreamDefinition<TKey, TValue>(Port<Message<TKey, TValue>> Port, SerdeChoice<TKey> Keys, SerdeChoice<TValue> Values);

/// <summary>
/// Joins two streams in a window of time. Each side keeps its records for the other one. In left and outer joins a record without a partner
/// also waits in <see cref="UnmatchedStore"/>, and is sent alone only when its window has closed (KAFKA-10847).
/// </summary>
internal sealed class StreamJoin<TKey, TLeft, TRight, TResult> : IWaitsForTime, IPausable
{
    private const int PartnersPerPage = 64;
    private const long ExactRetentionMaxMs = 60_000;

    private readonly Node node;
    private readonly JoinWindow window;
    private readonly Outlet<Message<TKey, TResult>> output;
    private readonly StateCodec<TKey> keys;
    private readonly Func<TLeft, TRight, TResult> joiner;
    private readonly Func<TRight, TLeft, TResult> swapped;
    private readonly Backlog backlog;
    private readonly Side<TLeft> left;
    private readonly Side<TRight> right;
    private readonly UnmatchedStore? unmatched;
    private readonly EventClock clock;
    private readonly IdleAlarm? idle;
    private readonly string? unmatchedTopic;

    private StreamJoin(Node node, Definition join)
    {
        (this.node, window, joiner, output) = (node, join.Window, join.Joiner, node.Outlet(join.Output));
        keys = join.Left.NewKeyCodec();
        clock =
            join.Unmatched is null && node.Watermark is null
                ? new EventClock(node.Task)
                : new EventClock(node.Task, join.Unmatched?.Name ?? node.Name, node.Watermark) { Operator = node.Name };

        // Kafka Streams drops a record 1 ms before its last partner can come, if the window ends at the record.
        long retentionMs = node.Task.IgnoresWatermarks
            ? window.RetentionMs
            : Math.Max(window.RetentionMs, Math.Max(window.BeforeMs, window.AfterMs) + window.GraceMs + 1);
        left = new Side<TLeft>(node.Task, join.Left, clock, retentionMs) { IsLeft = true, StandsAlone = join.Kind != JoinKind.Inner };
        right = new Side<TRight>(node.Task, join.Right, clock, retentionMs) { StandsAlone = join.Kind == JoinKind.Outer };
        swapped = (second, first) => joiner(first, second);
        backlog = left.NewBacklog(node, TryFinishSaved);
        clock.WaitFor(backlog);
        node.Task.Pausables.Add(this);
        if (join.Unmatched is null)
        {
            // The clock of an inner join only expires records. They stay slightly longer, which saves most lookups of the progress.
            clock.SlackMs = Math.Max(0, retentionMs - ExactRetentionMaxMs) / 16;
            return;
        }

        unmatched = new UnmatchedStore(new LoggedStore(node.Task, join.Unmatched), window);
        unmatchedTopic = join.Unmatched.Topic;
        node.Hold(unmatched.EarliestMs);
        clock.FollowWhile(node.Step, () => backlog.Count == 0 && unmatched.EarliestMs() < long.MaxValue);
        idle = IdleAlarm.Add(node, clock, join.IdleMs, this);
    }

    public bool IsPaused => backlog.Count > 0 || unmatched?.DueMs <= clock.Value;

    /// <summary>Adds the step. Its stores have the names that Kafka Streams derives from the name of a join's stores.</summary>
    public static Port<Message<TKey, TResult>> Add(
        (StreamDefinition<TKey, TLeft> Left, StreamDefinition<TKey, TRight> Right) streams,
        JoinKind kind,
        JoinWindow window,
        Func<TLeft, TRight, TResult> joiner,
        string name,
        long? idleMs
    )
    {
        Graph graph = streams.Left.Port.Graph;
        name = graph.Versions.Apply(name);
        Step step = graph.Add("join-streams", Graph.CheckName(name, "the name of a join"), streams.Left.Port.Step, streams.Right.Port.Step);
        (step.TakesNullKeys, step.HasClock, step.GraceMs) = (kind != JoinKind.Inner, true, window.GraceMs);
        streams.Left.Keys.AgreeWith(streams.Right.Keys);
        var layout = new WindowLayout(WindowOrder.ByKey, isSession: false, window.RetentionMs);
        StoreDefinition own = graph.Store($"{name}{(kind == JoinKind.Outer ? "-outer" : "")}-this-join-store", layout, "records of a join");
        StoreDefinition other = graph.Store(
            $"{name}{(kind == JoinKind.Inner ? "" : "-outer")}-other-join-store",
            layout,
            "records of a join"
        );
        string sharedName = $"{name}-{(kind == JoinKind.Left ? "left" : "outer")}-shared-join-store";
        var join = new Definition(
            kind,
            window,
            joiner,
            graph.Typed(own, streams.Left.Keys, streams.Left.Values),
            graph.Typed(other, streams.Left.Keys, streams.Right.Values),
            kind == JoinKind.Inner ? null : graph.Store(sharedName, KeyValueLayout.Instance, "records without a partner"),
            idleMs,
            new Port<Message<TKey, TResult>>(step)
        );
        step.Stores.AddRange(join.Unmatched is null ? [own, other] : [own, other, join.Unmatched]);
        step.Wire = node =>
        {
            var self = new StreamJoin<TKey, TLeft, TRight, TResult>(node, join);
            node.Listen(streams.Left.Port, message => self.Receive(message, self.left, self.right, joiner));
            node.Listen(streams.Right.Port, message => self.Receive(message, self.right, self.left, self.swapped));
        };
        return join.Output;
    }

    public long? CatchUp()
    {
        TrySendClosed();
        return unmatched!.DueMs == long.MaxValue ? null : unmatched.DueMs;
    }

    public void Resume()
    {
        if (backlog.Resume())
            TrySendClosed();
    }

    /// <summary>Sends the records whose windows have closed without a partner. Returns false if the join has to pause before the last one.</summary>
    private bool TrySendClosed()
    {
        if (unmatched is null || unmatched.DueMs > clock.Value)
            return true;
        Origin? current = node.Task.Capture();
        node.Task.Resume(null);
        foreach (UnmatchedRecord record in unmatched.TakeClosed(clock.Value, node.Task.TrySpend))
            SendAlone(record);
        node.Task.Resume(current);
        return unmatched.DueMs > clock.Value;
    }

    private void SendAlone(UnmatchedRecord record)
    {
        TKey key = keys.Read(record.Key);
        (TLeft first, TRight second) = record.IsLeft
            ? (left.Values.Read(record.Value), default(TRight)!)
            : (default(TLeft)!, right.Values.Read(record.Value));

        // A failure is not the fault of the record that has moved the clock.
        node.Task.Resume(node.Task.OriginInStore(unmatchedTopic!, record.Key.Span, record.Value.Span, record.TimeMs));
        Send(new(key), joiner, first, second, record.TimeMs);
    }

    /// <summary>Sends the result of a pair. If it fails, the other pairs of both records are still sent.</summary>
    private void Send<TOwn, TOther>(Maybe<TKey> key, Func<TOwn, TOther, TResult> join, TOwn own, TOther other, long timeMs)
    {
        try
        {
            output.Send(new(key, new(join(own, other)), timeMs));
        }
        catch (Exception e) when (node.Task.IsFailureOfOperator(e))
        {
            node.Task.Fail(node.Name, e);
        }
    }

    private void Receive<TOwn, TOther>(Message<TKey, TOwn> message, Side<TOwn> own, Side<TOther> other, Func<TOwn, TOther, TResult> join)
    {
        if (backlog.Count > 0 || !TryProcess(message, own, other, join))
            backlog.Add(Waiting(message, own, other, join));
    }

    private WaitingRecord Waiting<TOwn, TOther>(
        Message<TKey, TOwn> message,
        Side<TOwn> own,
        Side<TOther> other,
        Func<TOwn, TOther, TResult> join
    ) =>
        new(
            message.TimeMs,
            () => TryProcess(message, own, other, join),
            target =>
                target
                    .Byte(own.IsLeft ? (byte)1 : (byte)0)
                    .Sized(keys.WriteOrNull(message.Key))
                    .Sized(own.Values.WriteOrNull(message.Value))
        );

    private bool TryFinishSaved(ByteReader saved, long timeMs)
    {
        (bool isLeft, Maybe<TKey> key) = (saved.Byte() == 1, keys.ReadOrNull(saved.Sized()));
        return isLeft
            ? TryProcess(new Message<TKey, TLeft>(key, left.Values.ReadOrNull(saved.Sized()), timeMs), left, right, joiner)
            : TryProcess(new Message<TKey, TRight>(key, right.Values.ReadOrNull(saved.Sized()), timeMs), right, left, swapped);
    }

    /// <summary>Processes a record, or continues with it. Returns false if the join has to pause.</summary>
    private bool TryProcess<TOwn, TOther>(Message<TKey, TOwn> message, Side<TOwn> own, Side<TOther> other, Func<TOwn, TOther, TResult> join)
    {
        clock.Observe(message.TimeMs);
        idle?.Reset();
        if (!TrySendClosed())
            return false;
        if (message.Key.HasValue && message.Value.HasValue)
            return TryJoin(message, own, other, join);
        if (message.Value.HasValue && own.StandsAlone)
            output.Send(message.With(join(message.Value.Value, default!)));
        else
            node.Report(IncidentKind.NullKeyOrValue);
        return true;
    }

    private bool TryJoin<TOwn, TOther>(Message<TKey, TOwn> message, Side<TOwn> own, Side<TOther> other, Func<TOwn, TOther, TResult> join)
    {
        ByteWriter key = keys.Write(message.Key.Value);
        ByteWriter value = own.Values.Write(message.Value.Value);
        long fromMs = message.TimeMs - (own.IsLeft ? window.BeforeMs : window.AfterMs);
        long toMs = message.TimeMs + (own.IsLeft ? window.AfterMs : window.BeforeMs);
        (long TimeMs, int Number)? next = backlog.Progress;
        backlog.Progress = null;
        bool hasExpired = next is null && !own.TryKeep(key, value.Memory, message.TimeMs);
        var partners = other.Find(key.Span, next ?? (fromMs, 0), toMs);

        // The record may have lost its partner, or that has been sent alone. A side that lags as a whole never expires by its own time.
        bool missesPartner =
            partners.Count == 0
                ? fromMs < other.RetainedFromMs
                : other.StandsAlone && partners[0].TimeMs + (message.TimeMs - fromMs) + window.GraceMs < clock.Value;
        if (hasExpired || (next is null && missesPartner))
            node.Report(IncidentKind.Late);
        if (partners.Count > 0 || next is not null || !own.StandsAlone)
            return TrySendPairs(message, key.Span, toMs, partners, other, join);

        // Kafka Streams does not wait for the grace here, so its results depend on the order in which it reads the two topics.
        if (toMs + (node.Task.IgnoresWatermarks ? 0 : window.GraceMs) < clock.Value)
            output.Send(message.With(join(message.Value.Value, default!)));
        else
            AwaitPartner(own, key, value, message.TimeMs, isKept: !hasExpired);
        return true;
    }

    private void AwaitPartner<TOwn>(Side<TOwn> own, ByteWriter key, ByteWriter value, long timeMs, bool isKept)
    {
        try
        {
            unmatched!.Add(own.IsLeft, key.Span, value.Span, timeMs);
        }
        catch (RecordTooLargeException) when (isKept)
        {
            own.RemoveLast(key, timeMs);
            throw;
        }
    }

    private bool TrySendPairs<TOwn, TOther>(
        Message<TKey, TOwn> message,
        ReadOnlySpan<byte> key,
        long toMs,
        List<(long TimeMs, int Number, TOther Value)> partners,
        Side<TOther> other,
        Func<TOwn, TOther, TResult> join
    )
    {
        for (int i = 0; i < partners.Count; i++)
        {
            // The entry behind a page is the first of the next one.
            if (i == PartnersPerPage)
                (partners, i) = (other.Find(key, (partners[i].TimeMs, partners[i].Number), toMs), 0);
            (long timeMs, int number, TOther partner) = partners[i];
            if (!node.Task.TrySpend())
            {
                backlog.Progress = (timeMs, number);
                return false;
            }

            if (other.StandsAlone)
                unmatched!.Remove(other.IsLeft, key, timeMs, message.TimeMs);
            Send(message.Key, join, message.Value.Value, partner, Math.Max(message.TimeMs, timeMs));
        }

        return true;
    }

    private sealed record Definition(
        JoinKind Kind,
        JoinWindow Window,
        Func<TLeft, TRight, TResult> Joiner,
        TypedStore<TKey, TLeft> Left,
        TypedStore<TKey, TRight> Right,
        StoreDefinition? Unmatched,
        long? IdleMs,
        Port<Message<TKey, TResult>> Output
    );

    /// <summary>The records of one side. As in Kafka Streams they expire by the times of this side, but not beyond the watermark.</summary>
    private sealed class Side<T>(TaskContext task, TypedStore<TKey, T> typed, EventClock joined, long retentionMs)
    {
        private readonly LoggedStore store = new(task, typed.Definition);
        private readonly WindowLayout layout = (WindowLayout)typed.Definition.Entries;
        private readonly Mark clock = task.Memory.Clock(typed.Definition.Name);

        // Tells records with the same key and time apart. It is committed, or a restart would overwrite some.
        private readonly Mark sequence = task.Memory.Open($"n:{typed.Definition.Name}", task.Memory.InheritedTimeMs < 0 ? 0 : 1 << 30);
        private readonly List<(long TimeMs, int Number, T Value)> found = [];

        public StateCodec<T> Values { get; } = typed.NewValueCodec();

        public bool IsLeft { get; init; }

        /// <summary>Gets whether a record of this side gives a result without a partner.</summary>
        public bool StandsAlone { get; init; }

        public long RetainedFromMs => Math.Min(clock.Value, joined.LimitMs) - retentionMs + 1;

        /// <summary>Stores a record, unless it has expired already.</summary>
        public bool TryKeep(ByteWriter key, ReadOnlyMemory<byte> value, long timeMs)
        {
            clock.Raise(timeMs);
            if (timeMs < RetainedFromMs)
                return false;
            store.Expire(RetainedFromMs);
            sequence.Raise(sequence.Value + 1);
            Write(key, value, timeMs);
            return true;
        }

        /// <summary>Deletes the record that <see cref="TryKeep"/> has stored last.</summary>
        public void RemoveLast(ByteWriter key, long timeMs) => Write(key, NullableBytes.Null, timeMs);

        /// <summary>Returns a backlog that is saved under the empty key, just after the clock: no search reaches that time.</summary>
        public Backlog NewBacklog(Node node, Func<ByteReader, long, bool> tryFinishSaved) =>
            new(node, store, (key, number) => key.Int64(clock.Value + 1).Int32(number), tryFinishSaved);

        /// <summary>Returns a page of the records of a key up to a time, and one more, in a list that the next call reuses.</summary>
        public List<(long TimeMs, int Number, T Value)> Find(ReadOnlySpan<byte> key, (long TimeMs, int Number) from, long toMs)
        {
            found.Clear();
            layout.ReadKey(
                store.Reader,
                key,
                (Math.Max(from.TimeMs, RetainedFromMs), Math.Min(toMs, clock.Value)),
                this,
                static (side, entry, stored) =>
                    side.found.Add(
                        (
                            side.layout.TimeOf(entry.Span),
                            BinaryPrimitives.ReadInt32BigEndian(entry.Span[^sizeof(int)..]),
                            side.Values.Read(stored.Value)
                        )
                    ),
                from.TimeMs < RetainedFromMs ? 0 : from.Number,
                PartnersPerPage + 1
            );
            return found;
        }

        private void Write(ByteWriter key, NullableBytes value, long timeMs)
        {
            int keyBytes = key.Length;
            store.Write(key.Int64(timeMs).Int32((int)(sequence.Value & int.MaxValue)).Memory, value, timeMs);
            key.Reset(keyBytes);
        }
    }
}
