using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;

namespace Moldau.Streams.Tasks;

/// <summary>
/// An operator that can have any number of results for one record or one moment. It asks <see cref="TaskContext.TrySpend"/> before each, and
/// pauses if that refuses. The task then reads no record until the operator has finished, but it can be committed.
/// </summary>
internal interface IPausable
{
    bool IsPaused { get; }

    /// <summary>Gets whether the operator has sent some of the final results of a close time, and not all.</summary>
    bool HasUnsentResults => false;

    /// <summary>Goes on, until it has finished or has to pause again.</summary>
    void Resume();
}

/// <summary>A record that waits in a <see cref="Backlog"/>.</summary>
/// <param name="TimeMs">Its time.</param>
/// <param name="TryFinish">Processes it, and returns false if the operator has paused.</param>
/// <param name="Write">Serializes it; null if its value has no serializer.</param>
internal sealed record WaitingRecord(long TimeMs, Func<bool> TryFinish, Action<ByteWriter>? Write);

/// <summary>
/// Keeps the record at which an operator has paused, and those that have reached it since. The operators before it have processed them and
/// their offsets will be committed, so a commit saves them in a store.
/// </summary>
internal sealed class Backlog
{
    private readonly Node node;
    private readonly LoggedStore store;
    private readonly Func<ByteWriter, int, ByteWriter> writeKey;
    private readonly Queue<(WaitingRecord Record, Origin? Origin)> waiting = new();
    private readonly ByteWriter key = new();
    private readonly ByteWriter value = new();
    private int saved;

    /// <summary>Initializes a backlog with the records of the last commit.</summary>
    /// <param name="node">The step.</param>
    /// <param name="store">A store of the operator.</param>
    /// <param name="writeKey">Writes the key for a number, which the operator does not use otherwise. It may change only in <see cref="Resume"/>.</param>
    /// <param name="tryFinishSaved">Processes what <see cref="WaitingRecord.Write"/> has written, with its time.</param>
    public Backlog(Node node, LoggedStore store, Func<ByteWriter, int, ByteWriter> writeKey, Func<ByteReader, long, bool> tryFinishSaved)
    {
        (this.node, this.store, this.writeKey) = (node, store, writeKey);
        for (; store.TryGet(RecordKey(saved).Span, out StoredValue stored); saved++)
        {
            (long timeMs, ByteReader entry) = (stored.TimeMs, new ByteReader(stored.Value.ToArray()));
            (long ProgressMs, int Number) progress = (entry.Int64(), entry.Int32());
            Progress = progress.ProgressMs < 0 ? null : progress;
            ReadOnlyMemory<byte> bytes = entry.Rest;
            Origin? origin = store.TryGet(OriginKey(saved).Span, out stored) ? Origin.Read(new ByteReader(stored.Value.ToArray())) : null;
            waiting.Enqueue((new(timeMs, () => tryFinishSaved(new ByteReader(bytes), timeMs), target => target.Bytes(bytes.Span)), origin));
        }

        node.Task.Backlogs.Add(this);
        node.Hold(EarliestMs);
    }

    public int Count => waiting.Count;

    // Resume deletes the saved records, and the next commit writes them again. Without a transaction, a crash between the two would lose them.
    public bool CanSave => !waiting.TryPeek(out var first) || (first.Record.Write is not null && node.Task.IsTransactional);

    /// <summary>Gets or sets the stored record at which the first record continues; null if it has not begun.</summary>
    public (long TimeMs, int Number)? Progress { get; set; }

    /// <summary>Returns the earliest time of the records; <see cref="long.MaxValue"/> if there is none.</summary>
    public long EarliestMs() => waiting.Count == 0 ? long.MaxValue : waiting.Min(static each => each.Record.TimeMs);

    public void Add(WaitingRecord record) => waiting.Enqueue((record, node.Task.CaptureIfUsed()));

    /// <summary>Processes the records in their order. Returns whether none is left.</summary>
    public bool Resume()
    {
        DeleteSaved();
        for (; waiting.TryPeek(out var first); waiting.Dequeue())
        {
            node.Task.Resume(first.Origin);
            node.Task.NeedsCommit = true;
            try
            {
                if (!first.Record.TryFinish())
                    break;
            }
            catch (Exception e) when (node.Task.IsFailureOfOperator(e))
            {
                node.Task.Fail(node.Name, e);
            }
        }

        node.Task.Resume(null);
        return waiting.Count == 0;
    }

    /// <summary>Writes the records that the store does not have yet. Record and origin are two entries, so that each fits into a batch.</summary>
    public void Save()
    {
        foreach ((WaitingRecord record, Origin? origin) in waiting.Skip(saved))
        {
            record.Write!(value.Reset().Int64(Progress?.TimeMs ?? -1).Int32(Progress?.Number ?? 0));
            store.Write(RecordKey(saved), value.Memory, record.TimeMs);
            if (origin is not null)
                store.Write(OriginKey(saved), origin.WriteTo(value.Reset()).Memory, record.TimeMs);
            saved++;
        }
    }

    private void DeleteSaved()
    {
        if (saved == 0)
            return;
        foreach ((int index, (WaitingRecord record, Origin? origin)) in waiting.Take(saved).Index())
        {
            store.Write(RecordKey(index), NullableBytes.Null, record.TimeMs);
            if (origin is not null)
                store.Write(OriginKey(index), NullableBytes.Null, record.TimeMs);
        }

        saved = 0;
    }

    private ReadOnlyMemory<byte> RecordKey(int index) => writeKey(key.Reset(), 2 * index).Memory;

    private ReadOnlyMemory<byte> OriginKey(int index) => writeKey(key.Reset(), (2 * index) + 1).Memory;
}
