using Moldau.Protocol;

namespace Moldau.Broker.Sharing;

/// <summary>Represents the partitions that a member of a share group fetches, so that its requests contain only changes (KIP-932).</summary>
/// <remarks>The partitions have a lock: a member can send its next request on another connection before it has a response.</remarks>
/// <param name="groupId">The group.</param>
/// <param name="memberId">The member.</param>
/// <param name="firstTurn">Selects the partition with which the first fetch begins.</param>
internal sealed class ShareSession(string groupId, string memberId, int firstTurn)
{
    private readonly Lock gate = new();
    private readonly LinkedList<(Uuid TopicId, int Partition)> turns = [];
    private readonly Dictionary<(Uuid TopicId, int Partition), LinkedListNode<(Uuid TopicId, int Partition)>> partitions = [];
    private bool hasBegun;

    public string GroupId => groupId;

    public string MemberId => memberId;

    /// <summary>Gets or sets the epoch that the next request must have.</summary>
    public int Epoch { get; set; } = 1;

    /// <summary>Gets whether the session has ever had more than <see cref="Limits.SessionPartitions"/>. It must end then.</summary>
    public bool IsTooLarge { get; private set; }

    /// <summary>Gets or sets what ends the session when its connection is closed.</summary>
    public CancellationTokenRegistration WhenClosed { get; set; }

    /// <summary>Returns the partitions in the order in which a fetch reads them.</summary>
    public IReadOnlyList<(Uuid TopicId, int Partition)> InTurn()
    {
        lock (gate)
        {
            for (int passed = hasBegun || turns.Count == 0 ? 0 : firstTurn % turns.Count; passed > 0; passed--)
                MoveToEnd(turns.First!);
            hasBegun = true;
            return [.. turns];
        }
    }

    /// <summary>
    /// Called for the first partition of which a fetch has returned records. The others keep their places, because they got only what that
    /// one left: each partition with records comes first within as many fetches as there are partitions.
    /// </summary>
    public void EndTurn(Uuid topicId, int partition)
    {
        lock (gate)
        {
            if (partitions.TryGetValue((topicId, partition), out var turn))
                MoveToEnd(turn);
        }
    }

    /// <summary>Adds a partition, unless the session is too large already.</summary>
    public void Add(Uuid topicId, int partition)
    {
        lock (gate)
        {
            if (IsTooLarge || partitions.ContainsKey((topicId, partition)))
                return;
            partitions.Add((topicId, partition), turns.AddLast((topicId, partition)));
            IsTooLarge = partitions.Count > Limits.SessionPartitions;
        }
    }

    public void Remove(Uuid topicId, int partition)
    {
        lock (gate)
        {
            if (partitions.Remove((topicId, partition), out var turn))
                turns.Remove(turn);
        }
    }

    private void MoveToEnd(LinkedListNode<(Uuid TopicId, int Partition)> turn)
    {
        turns.Remove(turn);
        turns.AddLast(turn);
    }
}
