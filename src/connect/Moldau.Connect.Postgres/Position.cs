using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Moldau.Connect.Postgres;

/// <summary>Identifies the write-ahead log (WAL) to which an LSN refers.</summary>
internal sealed record WalIdentity(string SystemId, long Timeline);

/// <summary>Represents the last transaction that a stream has sent. It tells a WAL from that of a copy which has gone its own way.</summary>
/// <param name="Lsn">Where its commit begins. The stream has sent no later transaction.</param>
/// <param name="TimeUs">The time of its commit, or 0 if the stream has begun at that LSN and has sent none.</param>
internal sealed record LastCommit(long Lsn, long TimeUs);

/// <summary>Represents how far an unfinished snapshot has come.</summary>
/// <param name="Xids">The transactions that the first attempt saw, as <c>txid_current_snapshot</c> writes them. Later ones are in the
/// stream.</param>
/// <param name="Tables">A hash of the tables that are done and of the one that is being read, or null before the first row.</param>
internal sealed record SnapshotProgress(string Xids, string? Tables);

/// <summary>Represents where to continue. As a dictionary it is Debezium's offset, with a few more entries that Debezium ignores.</summary>
/// <remarks>Each record has a position and few are stored, so the entries are built on demand.</remarks>
/// <param name="Wal">The WAL, or null in an offset that Debezium has written.</param>
/// <param name="Start">Where the stream starts: every transaction that committed before it is done. The slot is confirmed up to
/// here.</param>
internal sealed record Position(WalIdentity? Wal, long Start) : IReadOnlyDictionary<string, object?>
{
    /// <summary>The <see cref="Ordinal"/> before any event of an LSN.</summary>
    public const int BeforeEvents = -1;

    /// <summary>
    /// The <see cref="Ordinal"/> of a logical message. Its LSN is the end of its WAL record, where the next row may begin.
    /// </summary>
    public const int MessageOrdinal = 0;

    /// <summary>
    /// Gets the kind of the last event within an unfinished transaction, such as <c>INSERT</c>, or null between transactions.
    /// </summary>
    public string? Operation { get; init; }

    public long TxId { get; init; }

    /// <summary>
    /// Gets the LSN of the last event. It can lie before <see cref="Start"/>, because transactions arrive in the order of their commits.
    /// </summary>
    public long Lsn { get; init; }

    /// <summary>Gets the number of the last event among the rows that share its LSN, from 1.</summary>
    public int Ordinal { get; init; }

    public long TimeUs { get; init; }

    /// <summary>Gets the last transaction before <see cref="Start"/>, or null if that is not known.</summary>
    public LastCommit? LastCommit { get; init; }

    /// <summary>Gets whether this is the beginning of a slot or the end of a snapshot, which no captured transaction precedes.</summary>
    public bool IsInitial { get; init; }

    /// <summary>Gets the number of the transaction's events for each table, if transaction metadata is on.</summary>
    public KeyValuePair<string, long>[]? EventCounts { get; init; }

    /// <summary>Gets the progress of the snapshot, or null if none is under way.</summary>
    public SnapshotProgress? Snapshot { get; init; }

    /// <summary>Gets the <c>ctid</c> of the snapshot's last row, as the block number times 65,536 plus the item number.</summary>
    public long Row { get; init; }

    /// <summary>Gets the states of the tables, or null in an offset that Debezium or an earlier release has written.</summary>
    public StoredState? Tables { get; init; }

    /// <summary>Gets the highest LSN that is known to have been read.</summary>
    public long Reach => Math.Max(Start, Lsn);

    public int Count => Entries().Count;

    public IEnumerable<string> Keys => Entries().Keys;

    public IEnumerable<object?> Values => Entries().Values;

    public object? this[string key] => Entries()[key];

    /// <summary>Returns the position that an offset describes, or null for a snapshot that Debezium has not finished.</summary>
    /// <exception cref="ConnectException">The offset is invalid.</exception>
    public static Position? Parse(IReadOnlyDictionary<string, object?> offset)
    {
        long lsn = Number("lsn") ?? Number("lsn_commit") ?? throw new ConnectException("The offset needs the number 'lsn'.");
        WalIdentity? wal = Text("system_id") is { } id ? new(id, Number("timeline") ?? 1) : null;
        StoredState? tables = Text("tables") is { } text ? StoredState.Parse(text) : null;
        long start = Number("lsn_commit") ?? Number("lsn_proc") ?? lsn;
        Position position = new(wal, start) { Tables = tables, LastCommit = ParseLastCommit(Text("last_commit"), start) };
        bool isSnapshot = (IsTrue("snapshot") || Text("snapshot") == "INITIAL") && tables is not { State.IsSnapshotPending: true };
        if (isSnapshot && !IsTrue("last_snapshot_record") && !IsTrue("snapshot_completed"))
        {
            return Text("snapshot_xids") is { } xids
                ? position with
                {
                    Snapshot = new(xids, Text("snapshot_tables")),
                    Row = Number("snapshot_row") ?? 0,
                }
                : null;
        }
        if (Number("lsn_proc") is null || Number("txId") is not { } txId || Text("messageType") == "COMMIT")
            return position;
        // Without a type, as in 1.9, the offset may be that of a BEGIN, which has the LSN of the first row.
        string operation = Text("messageType") ?? "BEGIN";
        long ordinal = operation switch
        {
            "BEGIN" => BeforeEvents,
            "MESSAGE" => MessageOrdinal,
            _ => Number("lsn_events_processed") ?? 1,
        };
        return position with
        {
            Operation = operation,
            TxId = txId,
            Lsn = lsn,
            Ordinal = int.CreateSaturating(ordinal),
            TimeUs = Number("ts_usec") ?? 0,
        };

        string? Text(string key) => offset.GetValueOrDefault(key) as string;
        bool IsTrue(string key) => offset.GetValueOrDefault(key) is true or "true";
        long? Number(string key) =>
            offset.GetValueOrDefault(key) switch
            {
                null => null,
                long number and >= 0 => number,
                _ => throw new ConnectException($"'{key}' of the offset must be a whole number that is not negative."),
            };
    }

    public bool ContainsKey(string key) => Entries().ContainsKey(key);

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out object? value) => Entries().TryGetValue(key, out value);

    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() => Entries().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override string ToString() => string.Join(", ", Entries().Select(static entry => Invariant($"{entry.Key}={entry.Value}")));

    // The text is START:LSN:TIME. It does not hold for another start, to which a user has moved the offset.
    private static LastCommit? ParseLastCommit(string? text, long start)
    {
        long[] numbers =
        [
            .. (text ?? "").Split(':').Select(static part => long.TryParse(part, CultureInfo.InvariantCulture, out long n) ? n : -1),
        ];
        return numbers is [var before, >= 0 and var lsn, >= 0 and var timeUs] && before == start ? new(lsn, timeUs) : null;
    }

    private Dictionary<string, object?> Entries()
    {
        Dictionary<string, object?> entries = new()
        {
            ["lsn"] = Operation is null ? Start : Lsn,
            ["lsn_commit"] = Start,
            ["ts_usec"] = TimeUs,
        };
        // Given lsn_proc, Debezium skips until it meets that LSN. Between transactions it could meet it in the middle of the next one.
        if (Operation is not null)
        {
            entries["lsn_proc"] = Lsn;
            entries["txId"] = TxId;
        }
        if (Ordinal > 0)
            entries["lsn_events_processed"] = (long)Ordinal;
        if (EventCounts is not null)
            entries["transaction_id"] = Invariant($"{TxId}");
        foreach ((string table, long count) in EventCounts ?? [])
            entries["transaction_data_collection_order_" + table] = count;
        AddSnapshot(entries);
        if (Wal is not null)
        {
            entries["system_id"] = Wal.SystemId;
            entries["timeline"] = Wal.Timeline;
        }
        if (LastCommit is not null)
            entries["last_commit"] = Invariant($"{Start}:{LastCommit.Lsn}:{LastCommit.TimeUs}");
        if (Tables is not null)
            entries["tables"] = Tables.Text;
        return entries;
    }

    // Debezium takes a new snapshot if it finds one that has not ended.
    private void AddSnapshot(Dictionary<string, object?> entries)
    {
        if (Snapshot is not null || Tables is { State.IsSnapshotPending: true })
        {
            entries["snapshot"] = true;
            entries["last_snapshot_record"] = false;
            entries["snapshot_completed"] = false;
        }
        if (Snapshot is null)
        {
            entries["messageType"] = Operation ?? "COMMIT";
            return;
        }
        entries["snapshot_xids"] = Snapshot.Xids;
        entries["snapshot_tables"] = Snapshot.Tables ?? "";
        entries["snapshot_row"] = Row;
    }
}
