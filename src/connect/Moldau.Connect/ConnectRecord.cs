using Moldau.Connect.Data;

namespace Moldau.Connect;

/// <summary>Represents a record on its way from a source or to a sink. A transformation changes it with <c>with</c>.</summary>
public abstract record ConnectRecord
{
    private protected ConnectRecord(string topic) => Topic = topic;

    /// <summary>Gets the topic. Sinks derive the names of tables, indexes and folders from it.</summary>
    public string Topic { get; init; }

    /// <summary>Gets the partition. For a source, null leaves the choice to the producer.</summary>
    public int? Partition { get; init; }

    /// <summary>Gets the schema of the key, or null for data without one.</summary>
    public Schema? KeySchema { get; init; }

    /// <summary>Gets the key, of a .NET type that <see cref="DataType"/> names.</summary>
    public object? Key { get; init; }

    /// <summary>Gets the schema of the value, or null for data without one.</summary>
    public Schema? ValueSchema { get; init; }

    /// <summary>Gets the value, of a .NET type that <see cref="DataType"/> names. A tombstone has none.</summary>
    public object? Value { get; init; }

    /// <summary>Gets the timestamp in milliseconds since 1970. For a source, null means the time of sending.</summary>
    public long? TimestampMs { get; init; }

    /// <summary>Gets the headers. Records may share the list.</summary>
    public IReadOnlyList<Header> Headers { get; init; } = [];
}

/// <summary>Represents a header of a record. Several headers may have the same key.</summary>
/// <param name="Key">The key.</param>
/// <param name="Schema">The schema of the value, or null.</param>
/// <param name="Value">The value.</param>
public readonly record struct Header(string Key, Schema? Schema, object? Value);
