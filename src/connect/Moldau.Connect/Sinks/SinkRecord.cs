using Moldau.Protocol;

namespace Moldau.Connect.Sinks;

/// <summary>Represents a record that a sink writes to another system.</summary>
public sealed record SinkRecord : ConnectRecord
{
    /// <summary>Initializes a record without key and value.</summary>
    /// <param name="origin">The partition from which the record was read.</param>
    /// <param name="offset">The record's offset in that partition.</param>
    public SinkRecord(TopicPartition origin, long offset)
        : base(origin.Topic)
    {
        Origin = origin;
        Offset = offset;
        Partition = origin.Partition;
    }

    /// <summary>Gets the partition from which the record was read. Transformations may change <see cref="ConnectRecord.Topic"/>, but not this.</summary>
    public TopicPartition Origin { get; }

    /// <summary>Gets the record's offset in <see cref="Origin"/>.</summary>
    public long Offset { get; }
}
