namespace Moldau.Client.EntityFrameworkCore.Tables;

/// <summary>Represents how far a group has come in a partition.</summary>
public class KafkaInboxPartition
{
    /// <summary>The <see cref="Partition"/> of a checkpoint, and of a row that only names a retry topic.</summary>
    internal const int None = -1;

    /// <summary>Gets a hash of group, topic, topic id and partition. A topic that is created again has other rows.</summary>
    public long Id { get; internal set; }

    /// <summary>Gets the group.</summary>
    public string Group { get; internal set; } = "";

    /// <summary>Gets the topic; <c>TOPIC/PARTITION</c> in a checkpoint, whose <see cref="Committed"/> is written before each commit.</summary>
    public string Topic { get; internal set; } = "";

    /// <summary>Gets the partition; -1 in a checkpoint, and in a row that only names a retry topic.</summary>
    public int Partition { get; internal set; }

    /// <summary>Gets whether the topic is a retry topic of the group, or has been one.</summary>
    public bool IsRetryTopic { get; internal set; }

    /// <summary>Gets an offset that the group has committed. It reads no earlier record again unless its offsets go back.</summary>
    public long Committed { get; internal set; }

    /// <summary>Gets the offset below which rows are pruned: <see cref="Committed"/>, or that of a record which waits in a retry topic.</summary>
    public long Floor { get; internal set; }
}
