using Moldau.DataFiles;

namespace Moldau.Tables;

/// <summary>Describes a table that has a row for each committed record of a topic. It holds no secrets.</summary>
/// <param name="Name">The name in commands and metrics: up to 100 letters, digits, dots, hyphens and underscores.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Destination">
/// The table's own folder, as its readers name it: an absolute path, or a URL without a query such as <c>hdfs://namenode/lake/orders</c> or
/// <c>s3://bucket/lake/orders</c>. For a REST catalog <c>catalog://CATALOG/NAMESPACE/TABLE</c>, see <see cref="TableWorkerOptions.Catalogs"/>.
/// </param>
public sealed record TableDefinition(string Name, string Topic, string Destination)
{
    /// <summary>Gets the format of keys, which become the column <c>_kafka_key</c>.</summary>
    public ColumnFormat KeyFormat { get; init; } = ColumnFormat.Bytes;

    /// <summary>Gets the format of values. Their fields become columns; a value without fields becomes the column <c>value</c>.</summary>
    public ColumnFormat ValueFormat { get; init; } = ColumnFormat.Registry;

    /// <summary>Gets the JSON Schema of keys, for <see cref="ColumnFormat.Json"/> only.</summary>
    public string? KeySchema { get; init; }

    /// <summary>Gets the JSON Schema of values, for <see cref="ColumnFormat.Json"/> only.</summary>
    public string? ValueSchema { get; init; }

    /// <summary>
    /// Gets numbers in JSON values that are timestamps, each as <c>FIELD=UNIT</c> with <c>seconds</c>, <c>millis</c>, <c>micros</c> or
    /// <c>nanos</c>. A proposed or stored definition has them in its <see cref="ValueSchema"/> instead.
    /// </summary>
    public IReadOnlyList<string>? EpochFields { get; init; }

    /// <summary>Gets which records have a row.</summary>
    public TableMode Mode { get; init; }

    /// <summary>Gets the partitioning. The default is the day of the record's time for <see cref="TableMode.Append"/>, and else none.</summary>
    public TablePartitioning Partitioning
    {
        get => field ?? new TablePartitioning(Mode == TableMode.Append ? PartitionKind.Day : PartitionKind.None);
        init;
    }

    /// <summary>Gets how long rows are collected for one commit: from 100 milliseconds to 1 hour, by default 15 seconds.</summary>
    public TimeSpan CommitInterval { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Gets the principal, such as <c>User:alice</c>, whose Read on the topic the table needs. Null for a new table means its creator. A stored
    /// table has none if the first release has created it, or if its creator is unknown.
    /// </summary>
    public string? Owner { get; init; }

    /// <summary>Gets whether no worker writes to the table.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Gets the table of the records that do not fit. The first such record creates it.</summary>
    public string ErrorDestination => Destination.TrimEnd('/') + "_errors";
}

/// <summary>Specifies how a key or a value becomes columns.</summary>
public enum ColumnFormat
{
    /// <summary>One binary column.</summary>
    Bytes,

    /// <summary>One column of UTF-8 text.</summary>
    Text,

    /// <summary>JSON without a registry. The JSON Schema of the definition gives the first columns, and records add others.</summary>
    Json,

    /// <summary>Avro, Protobuf or JSON with the id of a schema in a registry, before the data or in a header.</summary>
    Registry,

    /// <summary>For keys only: the first of registry, JSON, text and bytes that can read a key.</summary>
    Auto,
}

/// <summary>Specifies which records of a topic have a row.</summary>
public enum TableMode
{
    /// <summary>Every record. The value columns of a tombstone are null.</summary>
    Append,

    /// <summary>The latest record of each key. A tombstone deletes the row.</summary>
    Latest,

    /// <summary>As <see cref="Latest"/>, for Debezium's events, in their envelope or flattened.</summary>
    Debezium,
}
