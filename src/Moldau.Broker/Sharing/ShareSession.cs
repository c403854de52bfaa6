using Moldau.Protocol;

namespace Moldau.Broker.Sharing;

/// <summary>Represents the partitions that a member of a share group fetches, so that its requests contain only changes (KIP-932).</summary>
internal sealed class ShareSession(string groupId, string memberId)
{
    private readonly HashSet<(Uuid TopicId, int Partition)> partitions = [];

    public string GroupId => groupId;

    public string MemberId => memberId;

    /// <summary>Gets or sets the epoch that the next request must have.</summary>
    public int Epoch { get; set; } = 1;

    /// <summary>Gets the number of partitions.</summary>
    public int Count => partitions.Count;

    /// <summary>Gets or sets what ends the session when its connection is closed.</summary>
    public CancellationTokenRegistration WhenClosed { get; set; }

    /// <summary>Returns the partitions, beginning with another one each time, so that all get their turn.</summary>
    public IReadOnlyList<(Uuid TopicId, int Partition)> InTurn()
    {
        int first = partitions.Count == 0 ? 0 : Epoch % partitions.Count;
        return [.. partitions.Skip(first), .. partitions.Take(first)];
    }

    public void Add(Uuid topicId, int partition) => partitions.Add((topicId, partition));

    public void Remove(Uuid topicId, int partition) => partitions.Remove((topicId, partition));
}
