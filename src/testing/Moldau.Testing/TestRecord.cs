using System.Text;
using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Testing;

/// <summary>Represents a record that a test has read. It owns its bytes.</summary>
public sealed class TestRecord
{
    internal TestRecord(in ConsumedRecord record)
    {
        Partition = record.Partition;
        Offset = record.Offset;
        Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(0, record.TimestampMs));
        KeyBytes = record.Key.ToArray();
        ValueBytes = record.Value.ToArray();
        RawHeaders = record.Headers;
        Headers =
        [
            .. record.Headers.ToArray().Select(static header => new KeyValuePair<string, byte[]?>(header.KeyText, header.Value.ToArray())),
        ];
    }

    /// <summary>Gets the topic.</summary>
    public string Topic => Partition.Topic;

    /// <summary>Gets the partition.</summary>
    public TopicPartition Partition { get; }

    /// <summary>Gets the offset in the partition.</summary>
    public long Offset { get; }

    /// <summary>Gets the time of the record.</summary>
    public DateTimeOffset Timestamp { get; }

    /// <summary>Gets the key as text; null if the record has none.</summary>
    public string? Key => KeyBytes is null ? null : Encoding.UTF8.GetString(KeyBytes);

    /// <summary>Gets the value as text; null for a tombstone.</summary>
    public string? Value => ValueBytes is null ? null : Encoding.UTF8.GetString(ValueBytes);

    /// <summary>Gets the key; null if the record has none.</summary>
    public byte[]? KeyBytes { get; }

    /// <summary>Gets the value; null for a tombstone.</summary>
    public byte[]? ValueBytes { get; }

    /// <summary>Gets the headers in their order.</summary>
    public IReadOnlyList<KeyValuePair<string, byte[]?>> Headers { get; }

    /// <summary>Gets the headers as deserializers get them.</summary>
    internal RecordHeaders RawHeaders { get; }

    /// <inheritdoc/>
    public override string ToString() => $"{Partition}@{Offset}: {Key} = {Value}";
}
