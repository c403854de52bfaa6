namespace Moldau.Connect.Postgres;

/// <summary>Turns the messages of <c>pgoutput</c> into records, and leaves out those that an earlier task has written.</summary>
/// <remarks>
/// The stream starts at a transaction's beginning. Within one transaction, events are ordered by their LSN and their number among the rows
/// that share it. Only the last record of an event has a position, so a delete is never done without its tombstone.
/// </remarks>
internal sealed class ChangeDecoder(Catalog catalog, Settings settings, ITaskContext context, WalIdentity wal, Position from)
{
    private readonly Dictionary<long, CapturedTable?> tables = [];
    private readonly bool hasTombstones = settings.Config.GetBoolean("tombstones.on.delete");
    private readonly bool skipsUnchanged = settings.Config.GetBoolean("skip.messages.without.change");
    private readonly TransactionTally? tally = settings.Config.GetBoolean("provide.transaction.metadata")
        ? new(settings.TransactionTopic)
        : null;

    private Position? resumeAfter = from.Operation is null ? null : from;
    private CapturedTable? undescribed;
    private long start = from.Start;
    private long? lastCommit = from.IsInitial ? null : from.Start;
    private long? gaugedAtUs;

    // The open transaction, and its latest row.
    private Provenance? transaction;
    private long rowLsn;
    private int rowOrdinal;

    /// <summary>Gets the position after the records that have been added.</summary>
    public Position Position { get; private set; } = from;

    /// <summary>Decodes a message. If it returns false, nothing has changed: call <see cref="DescribeAsync"/> and try again.</summary>
    public bool TryDecode(ReadOnlySpan<byte> bytes, long lsn, RecordBatch batch)
    {
        MessageReader message = new(bytes);
        switch (message.Tag())
        {
            case ('I' or 'U' or 'D') and var kind:
                return tables[message.Id()] is not { } table || TryChange(kind, table, ref message, lsn, batch);
            case 'T':
                return TryTruncate(ref message, lsn, batch);
            case 'B':
                Begin(ref message, lsn, batch);
                break;
            case 'C':
                Commit(ref message, batch);
                break;
            case 'M':
                Message(ref message, batch);
                break;
            case 'O':
                transaction = transaction! with { OriginLsn = message.Int64(), Origin = message.Text() };
                break;
            case 'R':
                Relation relation = message.Relation();
                tables[relation.Oid] = settings.Captures(relation.Schema, relation.Name) ? new(relation) : null;
                break;
        }
        return true;
    }

    public async Task DescribeAsync(CancellationToken cancellation)
    {
        CapturedTable table = undescribed!;
        bool hasNewLabel = table.Layout is not null;
        if (hasNewLabel)
            catalog.ForgetTypes();
        table.Layout = await catalog.DescribeAsync(table.Relation, cancellation);
        // The label may have been renamed since, so that the catalog does not have it either.
        if (hasNewLabel)
            table.Layout.MeetsNewLabel(table.Cells);
    }

    /// <summary>Moves the position to an LSN up to which the server has nothing more to send.</summary>
    public void PassTo(long lsn)
    {
        if (transaction is not null || lsn <= start)
            return;
        // The position may still name the event of an unfinished transaction that is about to be sent again.
        Position = Position with { Start = start = lsn, Wal = Position.Operation is null ? wal : Position.Wal };
        context.SetGauge("milliseconds_behind_source", 0);
    }

    private void Begin(ref MessageReader message, long lsn, RecordBatch batch)
    {
        message.Int64(); // The LSN of the commit.
        (transaction, rowLsn) = (new(message.Time(), message.Id(), lastCommit), 0);
        if (tally is null)
            return;
        (int first, Position position) = (batch.Records.Count, PositionOf("BEGIN", lsn, Position.BeforeEvents));
        tally.Begin(batch, position with { EventCounts = [] }, transaction.Time);
        Settle(position, first, batch);
    }

    private void Commit(ref MessageReader message, RecordBatch batch)
    {
        message.Bytes(9); // Flags, and the LSN of the commit.
        lastCommit = start = message.Int64();
        Stamp time = transaction!.Time;
        (Position, transaction) = (new(wal, start) { TimeUs = time.UnixUs }, null);
        tally?.End(batch, Position, time);
        if (gaugedAtUs is null || time.UnixUs - gaugedAtUs > 1_000_000)
        {
            gaugedAtUs = time.UnixUs;
            context.SetGauge("milliseconds_behind_source", Math.Max(0, Stamp.Now(context.Time) - time.UnixUs) / 1000);
        }
    }

    private void Message(ref MessageReader message, RecordBatch batch)
    {
        (bool isTransactional, long lsn, string prefix) = (message.Tag() != 0, message.Int64(), message.Text());
        if (!isTransactional)
        {
            lastCommit = start = lsn;
            Position = new(wal, start) { TimeUs = Stamp.Now(context.Time) };
        }
        if (!settings.MessagePrefixes.Admits(prefix))
            return;
        byte[] content = message.Bytes(message.Int32()).ToArray();
        if (!isTransactional)
        {
            batch.AddMessage(Position, prefix, content, batch.Source(null, new(new(Position.TimeUs), null, lsn), lsn), null);
            return;
        }
        (int first, Struct? block) = (batch.Records.Count, tally?.Count("LOGICAL_DECODING_MESSAGE", lsn));
        Position position = PositionOf("MESSAGE", lsn, Position.MessageOrdinal);
        batch.AddMessage(position, prefix, content, batch.Source(null, transaction!, lsn), block);
        Settle(position, first, batch);
    }

    private bool TryTruncate(ref MessageReader message, long lsn, RecordBatch batch)
    {
        var truncated = new CapturedTable?[message.Int32()];
        message.Tag(); // CASCADE and RESTART IDENTITY.
        for (int i = 0; i < truncated.Length; i++)
            truncated[i] = tables[message.Id()];
        if (settings.Skipped.Contains("t"))
        {
            WarnOfSkipped(truncated);
            return true;
        }
        if ((undescribed = Array.Find(truncated, static table => table is { Layout: null })) is not null)
            return false;
        foreach (TableLayout? layout in truncated.Select(static table => table?.Layout))
        {
            (int first, int ordinal) = (batch.Records.Count, CountRow(lsn));
            if (layout is null)
                continue;
            Struct envelope = batch.Envelope(
                layout,
                "t",
                null,
                null,
                batch.Source(layout, transaction!, lsn),
                tally?.Count(layout.FullName, lsn)
            );
            Position position = PositionOf("TRUNCATE", lsn, ordinal);
            batch.AddChange(layout, position, null, envelope);
            Settle(position, first, batch);
        }
        return true;
    }

    private void WarnOfSkipped(CapturedTable?[] truncated)
    {
        string[] names = [.. truncated.OfType<CapturedTable>().Select(static table => $"{table.Relation.Schema}.{table.Relation.Name}")];
        if (names.Length > 0 && !settings.DecidesTruncations)
            context.Logger.TruncateSkipped(Names.List(names));
    }

    private bool TryChange(char kind, CapturedTable table, ref MessageReader message, long lsn, RecordBatch batch)
    {
        undescribed = table;
        if (table.Layout is not { } layout)
            return false;
        object?[]? old = message.Next is 'K' or 'O' ? table.OldCells : null;
        if (old is not null)
            message.Row(layout, old, null);
        if (kind != 'D')
        {
            message.Row(layout, table.Cells, old);
            if (layout.MeetsNewLabel(table.Cells))
                return false;
            table.Layout = layout = layout.Admitting(table.Cells);
        }
        (int first, int ordinal) = (batch.Records.Count, CountRow(lsn));
        Change change = new(layout, batch, batch.Source(layout, transaction!, lsn), lsn, ordinal);
        if (kind == 'I')
            Add(change, "INSERT", "c", layout.Key(table.Cells), null, layout.Row(table.Cells));
        else if (kind == 'D')
            Add(change, "DELETE", "d", layout.Key(old!), layout.Row(old!), null);
        else
            AddUpdate(change, old, table.Cells);
        if (batch.Records.Count > first)
            Settle((Position)batch.Records[^1].SourceOffset!, first, batch);
        return true;
    }

    private void AddUpdate(in Change change, object?[]? old, object?[] cells)
    {
        TableLayout layout = change.Table;
        (Struct? key, Struct? before, Struct after) = (layout.Key(cells), old is null ? null : layout.Row(old), layout.Row(cells));
        if (old is not null && layout.Key(old) is { } oldKey && !oldKey.Equals(key))
        {
            string? operation = settings.Skipped.Contains("c") ? "UPDATE" : null;
            Add(change, operation, "d", oldKey, before, null, new("__debezium.newkey", key!.Schema, key));
            Add(change, "UPDATE", "c", key, null, after, new("__debezium.oldkey", key.Schema, oldKey));
        }
        else if (!skipsUnchanged || !after.Equals(before))
        {
            Add(change, "UPDATE", "u", key, before, after);
        }
    }

    /// <param name="operation">The kind of the event, or null if more records of it follow.</param>
    private void Add(
        in Change change,
        string? operation,
        string letter,
        Struct? key,
        Struct? before,
        Struct? after,
        Header? otherKey = null
    )
    {
        if (settings.Skipped.Contains(letter))
            return;
        (TableLayout table, RecordBatch batch) = (change.Table, change.Batch);
        Struct envelope = batch.Envelope(table, letter, before, after, change.Source, tally?.Count(table.FullName, change.Lsn));
        Position? position = operation is null ? null : PositionOf(operation, change.Lsn, change.Ordinal);
        bool isBuried = after is null && hasTombstones;
        batch.AddChange(table, isBuried ? null : position, key, envelope, otherKey);
        if (isBuried)
            batch.AddChange(table, position, key, null, otherKey);
    }

    private int CountRow(long lsn)
    {
        (rowOrdinal, rowLsn) = (lsn == rowLsn ? rowOrdinal + 1 : 1, lsn);
        return rowOrdinal;
    }

    private Position PositionOf(string operation, long lsn, int ordinal) =>
        new(wal, start)
        {
            Operation = operation,
            TxId = (long)transaction!.TxId!,
            Lsn = lsn,
            Ordinal = ordinal,
            TimeUs = transaction.Time.UnixUs,
            EventCounts = tally?.Counts,
        };

    // Events that are done were decoded all the same, so that the transaction's counts are right.
    private void Settle(Position position, int first, RecordBatch batch)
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

    private readonly record struct Change(TableLayout Table, RecordBatch Batch, Struct Source, long Lsn, int Ordinal);

    private sealed class CapturedTable(Relation relation)
    {
        public Relation Relation => relation;

        /// <summary>Gets or sets the layout. It is read from the catalog when the first change needs it.</summary>
        public TableLayout? Layout { get; set; }

        public object?[] Cells { get; } = new object?[relation.Columns.Count];

        public object?[] OldCells { get; } = new object?[relation.Columns.Count];
    }
}
