using Moldau.DataFiles.Columns;

namespace Moldau.Tables;

/// <summary>Represents a table with what its worker has last published.</summary>
public sealed record TableDescription(TableDefinition Definition, TableStatus Status)
{
    /// <summary>Gets the latest accepted change; null if it is unknown.</summary>
    public TableChange? LastChange { get; init; }

    /// <summary>Gets the latest record that was ignored since then; null if there is none.</summary>
    public IgnoredChange? Ignored { get; init; }

    /// <summary>Gets the id that tells the table from earlier ones with its name.</summary>
    internal string? Id { get; init; }
}

/// <summary>Represents the state of a table, as its worker publishes it after each commit and at least every 30 seconds.</summary>
public sealed record TableStatus
{
    /// <summary>Gets the state.</summary>
    public TableState State { get; init; }

    /// <summary>Gets the <see cref="TableWorkerOptions.Name"/> of the worker; null if none has reported.</summary>
    public string? Owner { get; init; }

    /// <summary>Gets when the worker published this status; null if none has.</summary>
    public DateTimeOffset? Reported { get; init; }

    /// <summary>Gets the folder of the table, which a REST catalog may have chosen; null until the table exists.</summary>
    public string? Location { get; init; }

    /// <summary>Gets the number of records that were committed to the table, including those that replaced or deleted a row.</summary>
    public long Rows { get; init; }

    /// <summary>Gets the number of records that are in the table of errors.</summary>
    public long ErrorRows { get; init; }

    /// <summary>Gets the number of committed records with a value that is only in the column <c>_kafka_rescued</c>.</summary>
    public long RescuedRows { get; init; }

    /// <summary>Gets the 20 fields with the most such values, the most first.</summary>
    public IReadOnlyList<RescuedField> RescuedFields { get; init; } = [];

    /// <summary>Gets the number of records that retries have taken out of the table of errors. They count as <see cref="Rows"/>.</summary>
    public long RetriedRows { get; init; }

    /// <summary>Gets what <see cref="TableAdmin.RetryAsync"/> has returned for the latest retry that is done; null if there was none.</summary>
    public DateTimeOffset? LastRetry { get; init; }

    /// <summary>Gets the number of offsets between the table and the last stable offsets of the topic.</summary>
    public long LagRecords { get; init; }

    /// <summary>Gets how long the oldest of these offsets has waited; zero if there is none.</summary>
    public TimeSpan Lag { get; init; }

    /// <summary>Gets the time of the last commit; null before the first one.</summary>
    public DateTimeOffset? LastCommit { get; init; }

    /// <summary>Gets why the table is failing, or what hinders a running one; null if nothing does.</summary>
    public TableProblem? Problem { get; init; }

    /// <summary>Gets why the worker cannot tell whether the owner may read the topic; null if it can, or if the table has no owner.</summary>
    public string? OwnerUnchecked { get; init; }

    /// <summary>Gets the latest 20 places where the table differs from the topic, the oldest first.</summary>
    public IReadOnlyList<TableGap> Gaps { get; init; } = [];

    /// <summary>Gets the number of all gaps.</summary>
    public long GapCount { get; init; }

    /// <summary>Gets the first 200 top-level columns.</summary>
    public IReadOnlyList<TableColumn> Columns { get; init; } = [];

    /// <summary>Gets the latest owner for whom a worker has seen an ACL that allows Read on the topic.</summary>
    internal string? AclHolder { get; init; }

    /// <summary>Gets the owner, if the latest check has found that it may not read the topic.</summary>
    internal string? DeniedOwner { get; init; }
}

/// <summary>Specifies the state of a table.</summary>
public enum TableState
{
    /// <summary>No worker has begun with the table since it was created or resumed.</summary>
    Pending,

    /// <summary>A worker writes the table.</summary>
    Running,

    /// <summary>The table is paused: on request, or with a problem of the cause <see cref="TableFailure.Access"/>.</summary>
    Paused,

    /// <summary>The worker cannot write the table, and keeps trying.</summary>
    Failing,

    /// <summary>No worker has reported for two minutes.</summary>
    Unattended,

    /// <summary>The worker has not looked at the topic, or has not reported, for a minute. The lag is that of before.</summary>
    Stalled,
}

/// <summary>Describes what hinders a table.</summary>
/// <param name="Cause">The kind of cause.</param>
/// <param name="Message">What has happened, and what to do.</param>
/// <param name="Since">When a problem with this cause began.</param>
public sealed record TableProblem(TableFailure Cause, string Message, DateTimeOffset Since);

/// <summary>Describes a column, with a type such as <c>long</c> or <c>list&lt;string&gt;</c>.</summary>
public sealed record TableColumn(string Name, string Type)
{
    /// <summary>Returns the columns of a schema, shortened so that they fit into a status.</summary>
    internal static IReadOnlyList<TableColumn> AllOf(IcebergType schema) =>
        [.. schema.Fields.Take(200).Select(static field => new TableColumn(Shorten(field.Name), Shorten(field.Type.ToString())))];

    private static string Shorten(string text) => text.Length <= 300 ? text : text[..(char.IsLowSurrogate(text[300]) ? 299 : 300)] + "…";
}

/// <summary>Describes a field with values that a query of the columns misses.</summary>
/// <param name="Path">Its JSON Pointer, with <c>*</c> for the elements of a list or map.</param>
/// <param name="Values">The number of its values that are only in the column <c>_kafka_rescued</c>.</param>
public sealed record RescuedField(string Path, long Values);

/// <summary>Describes offsets at which a table differs from its topic.</summary>
/// <param name="Kind">What has happened.</param>
/// <param name="Partition">The partition; -1 for the whole topic.</param>
/// <param name="From">The first offset; -1 for the whole topic.</param>
/// <param name="To">The offset after the last one; -1 for the whole topic.</param>
/// <param name="Noticed">When the worker noticed it.</param>
public sealed record TableGap(GapKind Kind, int Partition, long From, long To, DateTimeOffset Noticed)
{
    /// <summary>Gets the other record of a key that has moved, or the number of rows that are affected; null for the other kinds.</summary>
    public string? Detail { get; init; }

    /// <summary>Returns a sentence that describes the gap.</summary>
    public override string ToString() =>
        Kind switch
        {
            GapKind.Removed => $"offsets {From} to {To - 1} of partition {Partition} were removed from the topic before they were read",
            GapKind.Truncated =>
                $"partition {Partition} has lost offsets {From} to {To - 1}: their rows stay, and the offsets are used again",
            GapKind.Compacted =>
                $"offsets {From} to {To - 1} of partition {Partition} were unread for longer than delete.retention.ms: rows whose tombstones compaction has removed stay",
            GapKind.KeyMoved =>
                $"a key has moved: offset {From} of partition {Partition} has the same key as {Detail}, and no log position tells which is later",
            GapKind.TruncationSkipped =>
                $"the TRUNCATE at offset {From} of partition {Partition} has left {Detail} whose database table is unknown: the topic has several",
            GapKind.KeyChangedEarly =>
                $"a primary key was changed at offset {From} of partition {Partition}, before the delete of its old key was read: its unchanged TOAST values may be out of date ({Detail} in all)",
            _ => "the topic was deleted and created again: the table keeps its rows, and offsets are used again",
        };
}

/// <summary>Specifies why a table differs from its topic.</summary>
public enum GapKind
{
    /// <summary>Retention or DeleteRecords removed records before they were read.</summary>
    Removed,

    /// <summary>The log lost records that the table has, as after an unclean election.</summary>
    Truncated,

    /// <summary>The topic was deleted and created again.</summary>
    TopicRecreated,

    /// <summary>A latest-row table was behind for so long that compaction may have removed tombstones before they were read.</summary>
    Compacted,

    /// <summary>A key of an upsert table is in two partitions, and only the timestamps of its records tell which is later.</summary>
    KeyMoved,

    /// <summary>One of a topic's database tables was truncated, and rows of an earlier version do not say whether they belong to it.</summary>
    TruncationSkipped,

    /// <summary>The row of a changed primary key has taken unchanged values from its old key, whose partition was still behind.</summary>
    KeyChangedEarly,
}
