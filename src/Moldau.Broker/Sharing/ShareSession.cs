using Moldau.Protocol;

namespace Moldau.Broker.Sharing;

/// <summary>Represents the partitions that a member of a share group fetches, so that its requests contain only changes (KIP-932).</summary>
/// <remarks>The partitions have a lock: a member can send its next request on another connection before it has a response.</remarks>
internal sealed class ShareSession(string groupId, string memberId)
{
    private readonly Lock gate = new();
    private readonly HashSet<(Uuid TopicId, int Partition)> partitions = [];

    public string GroupId => groupId;

    public string MemberId => memberId;

    /// <summary>Gets or sets the epoch that the next request must have.</summary>
    public int Epoch { get; set; } = 1;

    /// <summary>Gets whether the session has ever had more than <see cref="Limits.SessionPartitions"/>. It must end then.</summary>
    public bool IsTooLarge { get; private set; }

    /// <summary>Gets or sets what ends the session when its connection is closed.</summary>
    public CancellationTokenRegistration WhenClosed { get; set; }

    /// <summary>Returns the partitions, beginning with another one each time, so that all get their turn.</summary>
    public IReadOnlyList<(Uuid TopicId, int Partition)> InTurn()
    {
        lock (gate)
        {
            int first = partitions.Count == 0 ? 0 : Epoch % partitions.Count;
            return [.. partitions.Skip(first), .. partitions.Take(first)];
        }
    }

    /// <summary>Adds a partition, unless the session is too large already.</summary>
    public void Add(Uuid topicId, int partition)
    {
        lock (gate)
        {
            if (!IsTooLarge && partitions.Add((topicId, partition)))
                IsTooLarge = partitions.Count > Limits.SessionPartitions;
        }
    }

    public void Remove(Uuid topicId, int partition)
    {
        lock (gate)
            partitions.Remove((topicId, partition));
    }
}
