using Moldau.Protocol;

namespace Moldau.Streams;

/// <summary>Thrown when a delegate or a serializer has failed, and the record did not become a dead letter. Nothing of it is committed.</summary>
public sealed class ProcessingException : Exception
{
    internal ProcessingException(string operatorName, TopicPartition? partition, long? offset, Exception inner, string remedy = "")
        : base(
            $"'{operatorName}' has failed{(partition is null ? "" : $" for the record at offset {offset} of {partition}")}: {inner.Message}{remedy}",
            inner
        )
    {
        Operator = operatorName;
        Partition = partition;
        Offset = offset;
    }

    /// <summary>Gets the name of the operator, as in <see cref="Topology.ToString"/>.</summary>
    public string Operator { get; }

    /// <summary>Gets the partition of the input record; null if there is none, as for a timer or the result of an aggregate.</summary>
    public TopicPartition? Partition { get; }

    /// <summary>Gets the offset of the input record; null if there is none.</summary>
    public long? Offset { get; }
}
