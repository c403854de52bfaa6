namespace Moldau.Connect.Postgres;

/// <summary>Turns the messages of <c>pgoutput</c> into records, and leaves out those that an earlier task has written.</summary>
/// <remarks>
/// The stream starts at a transaction's beginning. Within one transaction, events are ordered by their LSN and their number among the rows
/// that share it. Only the last record of an event has a position, so a delete is never done without its tombstone.
/// </remarks>
/// <param name="walEnd">An LSN before which everything that was sent earlier has committed.</param>
internal sealed class ChangeDecoder(TaskParts parts, WalIdentity wal, Position from, long walEnd)
{
    private readonly Settings settings = parts.Settings;
    private readonly TableStates states = parts.Watch.States;
    private readonly RecordBatch batch = parts.Batch;
    private readonly Dictionary<long, StreamedTable> tables = [];
    private readonly TransactionTally? tally = parts.Settings.TransactionTopic is { } topic ? new(topic) : null;

    private Position? resumeAfter = from.Operation is null ? null : from;
    private long start = from.Start;
    private long? lastCommit = from.IsInitial ? null : from.Start;
    private LastCommit lastSent = from.LastCommit ?? new(from.Start, 0);
    private long? gaugedAtUs;

    // The relation that the last message has described, or 0. Before the first change of a partition that is sent as its root, it is the
    // partition.
    private long described;

    // The open transaction, and its latest row.
    private Provenance? transaction;
    private uint xid;
    private long commitLsn;
    private long rowLsn;
    private int rowOrdinal;

    /// <summary>Gets the position after the records that have been added.</summary>
    public Position Position { get; private set; } = from;

    public bool IsBetweenTransactions => transaction is null;

    // The unfinished transaction comes first, unless the offset is Debezium's, or was moved, or is one of another publication.
    private Position? AwaitedTransaction => resumeAfter is { LastCommit: not null } && xid == 0 ? resumeAfter : null;

    /// <summary>Decodes a message. It completes at once, unless it has to ask the database or to wait for a chunk of a snapshot.</summary>
    public ValueTask DecodeAsync(ReadOnlyMemory<byte> bytes, long lsn, CancellationToken cancellation)
    {
        MessageReader message = new(bytes.Span);
        char kind = message.Tag();
        switch (kind)
        {
            case 'I' or 'U' or 'D':
                return ChangeAsync(kind, tables[message.Id()], bytes, lsn, cancellation);
            case 'T':
                return new(TruncateAsync(ReadTruncated(ref message), lsn, cancellation));
            case 'B':
                Begin(ref message, lsn);
                break;
            case 'C':
                Commit(ref message);
                break;
            case 'M':
                Message(ref message);
                break;
            case 'O':
                transaction = transaction! with { OriginLsn = message.Int64(), Origin = message.Text() };
                break;
            case 'R':
                Relation relation = message.Relation();
                tables[relation.Oid] = new(relation);
                described = relation.Oid;
                break;
        }
        return default;
    }

    /// <summary>Moves the position to an LSN up to which the server has nothing more to send.</summary>
    public void PassTo(long lsn)
    {
        if (transaction is not null)
            return;
        if (lsn >= walEnd && AwaitedTransaction is not null)
            NoteLostTransaction();
        if (lsn <= start)
            return;
        start = lsn;
        // The position may still name the event of an unfinished transaction that is about to be sent again.
        Position = Position.Operation is null
            ? Position with
            {
                Start = start,
                LastCommit = lastSent,
                Wal = wal,
            }
            : Position with
            {
                Start = start,
            };
        parts.Context.SetGauge("milliseconds_behind_source", 0);
    }

    private void Begin(ref MessageReader message, long lsn)
    {
        commitLsn = message.Int64();
        Stamp time = message.Time();
        uint begun = (uint)message.Id();
        if (AwaitedTransaction is { } awaited && (awaited.TxId != begun || awaited.TimeUs != time.UnixUs))
            NoteLostTransaction();
        xid = begun;
        transaction = new(time, (long)xid, lastCommit);
        rowLsn = 0;
        parts.Commits.Add(xid);
        if (tally is null)
            return;
        int first = batch.Records.Count;
        Position position = PositionOf("BEGIN", lsn, Position.BeforeEvents);
        tally.Begin(batch, position with { EventCounts = [] }, time);
        Settle(position, first);
    }

    // A server that has gone back gives the id to another transaction, none of whose events is done.
    private void NoteLostTransaction()
    {
        resumeAfter = null;
        states.MarkAllGaps("The server has lost a transaction of which a part was sent, as after a failover or a restore.");
        Position = new(wal, start) { LastCommit = lastSent, Tables = states.Stored };
    }

    private void Commit(ref MessageReader message)
    {
        message.Bytes(9); // Flags, and the LSN of the commit.
        Stamp time = transaction!.Time;
        transaction = null;
        lastSent = new(commitLsn, time.UnixUs);
        EndAt(message.Int64(), time.UnixUs);
        tally?.End(batch, Position, time);
        if (gaugedAtUs is null || time.UnixUs - gaugedAtUs > 1_000_000)
        {
            gaugedAtUs = time.UnixUs;
            parts.Context.SetGauge("milliseconds_behind_source", Math.Max(0, Stamp.Now(parts.Context.Time) - time.UnixUs) / 1000);
        }
    }

    private void EndAt(long lsn, long timeUs)
    {
        start = lsn;
        lastCommit = lsn;
        Position = new(wal, lsn)
        {
            TimeUs = timeUs,
            LastCommit = lastSent,
            Tables = states.Stored,
        };
    }

    private void Message(ref MessageReader message)
    {
        bool isTransactional = message.Tag() != 0;
        long lsn = message.Int64();
        string prefix = message.Text();
        if (!isTransactional)
            EndAt(lsn, Stamp.Now(parts.Context.Time));
        if (!settings.MessagePrefixes.Admits(prefix))
            return;
        byte[] content = message.Bytes(message.Int32()).ToArray();
        if (!isTransactional)
        {
            batch.AddMessage(Position, prefix, content, batch.Source(null, new(new(Position.TimeUs), null, lsn), lsn), null);
            return;
        }
        int first = batch.Records.Count;
        Struct? block = tally?.Count("LOGICAL_DECODING_MESSAGE", lsn);
        Position position = PositionOf("MESSAGE", lsn, Position.MessageOrdinal);
        batch.AddMessage(position, prefix, content, batch.Source(null, transaction!, lsn), block);
        Settle(position, first);
    }

    private StreamedTable[] ReadTruncated(ref MessageReader message)
    {
        var truncated = new StreamedTable[message.Int32()];
        message.Tag(); // CASCADE and RESTART IDENTITY.
        for (int i = 0; i < truncated.Length; i++)
            truncated[i] = tables[message.Id()];
        return truncated;
    }

    private async Task TruncateAsync(StreamedTable[] truncated, long lsn, CancellationToken cancellation)
    {
        described = 0;
        foreach (StreamedTable table in truncated)
            await PrepareAsync(table, cancellation);
        HashSet<string> done = [];
        foreach (StreamedTable table in truncated)
        {
            int ordinal = CountRow(lsn);
            if (table.Target is not { } target)
                continue;
            table.AwaitsFirstChange = true;
            parts.Watch.NoteTruncation(target, table.Relation.Oid, xid);
            if (settings.Skips(Operations.Truncate) || !done.Add(target.FullName))
                continue;
            if (IsWhole(target, truncated))
                await AddTruncationAsync(table.Layout!, lsn, ordinal, cancellation);
            else if (!IsDone(lsn, ordinal))
                states.MarkStale(
                    target.FullName,
                    $"Only the partition {table.Relation.FullName} was truncated, for which there is no record."
                );
        }
    }

    // The truncation of a root arrives as that of each partition, unless the publication sends the root.
    private bool IsWhole(Target target, StreamedTable[] truncated)
    {
        HashSet<long> oids = [.. truncated.Select(static table => table.Relation.Oid)];
        return oids.Contains(target.Oid)
            || parts.Watch.Survey.Find(target.Oid)?.Stores.All(store => store.Lineage.Any(level => oids.Contains(level.Oid))) == true;
    }

    private async Task AddTruncationAsync(TableLayout layout, long lsn, int ordinal, CancellationToken cancellation)
    {
        int first = batch.Records.Count;
        Struct source = batch.Source(layout, transaction!, lsn);
        Struct envelope = batch.Envelope(layout, "t", null, null, source, tally?.Count(layout.FullName, lsn));
        SourceRecord record = batch.Change(layout, null, null, envelope);
        RecordDestination destination = await parts.Context.FindDestinationAsync(record, cancellation);
        bool isOutbox = layout.Columns.Any(column => settings.Snapshot.OutboxColumns.Contains(column.Name));
        if (WhyIneffective(destination) is { } cause && !isOutbox && !IsDone(lsn, ordinal))
            states.MarkStale(layout.FullName, $"The table was truncated, but {cause}. skipped.operations=t skips later truncations.");
        Position position = PositionOf("TRUNCATE", lsn, ordinal);
        bool isSent = destination.Obstacle is null;
        batch.Records.Add(isSent ? batch.Change(layout, position, null, envelope) : SourceRecord.OffsetOnly(settings.Partition, position));
        Settle(position, first);
    }

    private static string? WhyIneffective(RecordDestination truncation)
    {
        if (truncation.Obstacle is { } obstacle)
            return $"the record of that cannot reach its topic: {obstacle}";
        if (truncation.Partitions == 1)
            return null;
        return Invariant($"the record of that is in only one of the topic's {truncation.Partitions} partitions, ")
            + "so only consumers that compare source.lsn can tell which rows of the others it removes";
    }

    private async ValueTask PrepareAsync(StreamedTable table, CancellationToken cancellation)
    {
        if (!parts.Router.IsRouted(table))
            await parts.Router.RouteAsync(table, commitLsn, cancellation);
        if (table.Target is { } target && parts.Chunks.MayPrecede(target.FullName, xid))
            await parts.Chunks.GoFirstAsync(xid, Position, cancellation);
    }

    private async ValueTask ChangeAsync(
        char kind,
        StreamedTable table,
        ReadOnlyMemory<byte> bytes,
        long lsn,
        CancellationToken cancellation
    )
    {
        await PrepareAsync(table, cancellation);
        if (described != 0 || table.AwaitsFirstChange)
            await NoteFirstChangeAsync(table, lsn, cancellation);
        if (table.Layout is null)
            return;
        table.Parse(bytes.Span);
        int ordinal = CountRow(lsn);
        if (kind != 'D')
        {
            if (table.Layout.MeetsNewLabel(table.Cells))
                await parts.Router.LearnLabelsAsync(table, cancellation);
            if (table.Unchanged.Count > 0 || table.ReselectedCells.Length > 0)
                await parts.Reselection.FillAsync(table, bytes, xid, cancellation);
            table.FillUnchanged();
            table.Layout = table.Layout.Admitting(table.Cells);
        }
        if (kind == 'I' && settings.Signals.IsSignalTable(table.Layout.FullName) && !IsDone(lsn, ordinal))
            await parts.Signals.RunRowAsync(table.Cells, cancellation);
        AddChange(kind, table, lsn, ordinal);
    }

    private async Task NoteFirstChangeAsync(StreamedTable table, long lsn, CancellationToken cancellation)
    {
        long store = described == 0 ? table.Relation.Oid : described;
        described = 0;
        table.AwaitsFirstChange = false;
        if (table.Target is not { } target)
            return;
        if (store != table.Relation.Oid)
            await parts.Watch.NotePartitionAsync(target, store, commitLsn, cancellation);
        parts.Watch.NoteFirstChange(target, store, new(xid, lsn));
    }

    private void AddChange(char kind, StreamedTable table, long lsn, int ordinal)
    {
        TableLayout layout = table.Layout!;
        if (table is { HasOld: true, KeyOutsideIdentity: { } column } && !settings.Skips(Operations.Delete))
            NoteWrongKey(layout, column);
        int first = batch.Records.Count;
        Change change = new(layout, batch.Source(layout, transaction!, lsn), lsn, ordinal);
        if (kind == 'I')
            Add(change, "INSERT", Operations.Insert, layout.Key(table.Cells), null, layout.Row(table.Cells));
        else if (kind == 'D')
            Add(change, "DELETE", Operations.Delete, layout.Key(table.OldCells), layout.Row(table.OldCells), null);
        else
            AddUpdate(change, table.HasOld ? table.OldCells : null, table.Cells);
        if (batch.Records.Count > first)
            Settle((Position)batch.Records[^1].SourceOffset!, first);
    }

    private void NoteWrongKey(TableLayout layout, string column)
    {
        if (states.Find(layout.FullName) is not { Stale: null })
            return;
        states.MarkStale(
            layout.FullName,
            $"A delete had a wrong key, because the column {column} is in the key but not in the replica identity. "
                + "Set the table's REPLICA IDENTITY to FULL."
        );
    }

    private void AddUpdate(in Change change, object?[]? old, object?[] cells)
    {
        TableLayout layout = change.Table;
        Struct? key = layout.Key(cells);
        Struct? before = old is null ? null : layout.Row(old);
        Struct after = layout.Row(cells);
        if (old is not null && layout.Key(old) is { } oldKey && !oldKey.Equals(key))
        {
            string? eventKind = settings.Skips(Operations.Insert) ? "UPDATE" : null;
            Add(change, eventKind, Operations.Delete, oldKey, before, null, new("__debezium.newkey", key!.Schema, key));
            Add(change, "UPDATE", Operations.Insert, key, null, after, new("__debezium.oldkey", key.Schema, oldKey));
        }
        else if (!settings.SkipsUnchanged || !after.Equals(before))
        {
            Add(change, "UPDATE", Operations.Update, key, before, after);
        }
    }

    /// <param name="eventKind">The kind of the event, or null if more records of it follow.</param>
    private void Add(
        in Change change,
        string? eventKind,
        Operations operation,
        Struct? key,
        Struct? before,
        Struct? after,
        Header? otherKey = null
    )
    {
        if (settings.Skips(operation))
            return;
        string letter = operation switch
        {
            Operations.Insert => "c",
            Operations.Update => "u",
            _ => "d",
        };
        TableLayout table = change.Table;
        Struct envelope = batch.Envelope(table, letter, before, after, change.Source, tally?.Count(table.FullName, change.Lsn));
        Position? position = eventKind is null ? null : PositionOf(eventKind, change.Lsn, change.Ordinal);
        bool hasTombstone = after is null && settings.HasTombstones;
        batch.Records.Add(batch.Change(table, hasTombstone ? null : position, key, envelope, otherKey));
        if (hasTombstone)
            batch.Records.Add(batch.Change(table, position, key, null, otherKey));
    }

    private int CountRow(long lsn)
    {
        rowOrdinal = lsn == rowLsn ? rowOrdinal + 1 : 1;
        rowLsn = lsn;
        return rowOrdinal;
    }

    private Position PositionOf(string operation, long lsn, int ordinal) =>
        new(wal, start)
        {
            Operation = operation,
            TxId = xid,
            Lsn = lsn,
            Ordinal = ordinal,
            TimeUs = transaction!.Time.UnixUs,
            LastCommit = lastSent,
            EventCounts = tally?.Counts,
            Tables = states.Stored,
        };

    private bool IsDone(long lsn, int ordinal) =>
        resumeAfter is { } done && done.TxId == xid && (lsn, ordinal).CompareTo((done.Lsn, done.Ordinal)) <= 0;

    // Events that are done were decoded all the same, so that the transaction's counts are right.
    private void Settle(Position position, int first)
    {
        if (resumeAfter is { } done && done.TxId == position.TxId)
        {
            int order = position.Operation == "BEGIN" ? -1 : (position.Lsn, position.Ordinal).CompareTo((done.Lsn, done.Ordinal));
            if (order <= 0)
            {
                // Debezium gives all records of an event one offset, so only the first is certain.
                batch.Records.RemoveRange(first, order == 0 && done.Wal is null ? 1 : batch.Records.Count - first);
                if (order < 0)
                    return;
            }
            resumeAfter = null;
        }
        Position = position;
    }

    private readonly record struct Change(TableLayout Table, Struct Source, long Lsn, int Ordinal);
}
