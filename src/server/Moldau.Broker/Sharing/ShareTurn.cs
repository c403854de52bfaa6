using Moldau.Broker.Scheduling;
using Moldau.Protocol;

namespace Moldau.Broker.Sharing;

/// <summary>Represents a partition in a <see cref="ShareSession"/>.</summary>
internal sealed class ShareTurn(Uuid topicId, int partition) : Subscriber<ShareTurn>
{
    public Uuid TopicId => topicId;

    public int Partition => partition;

    /// <summary>Gets or sets a number that rises in the order in which the partitions get their turns.</summary>
    public long Place { get; set; }

    /// <summary>Gets or sets whether the last fetch has found <see cref="HostedSharePartition.IsDrained"/>.</summary>
    public bool IsDrained { get; set; }
}
