using Moldau.Broker.Scheduling;
using Moldau.Metadata.Image;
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
    private readonly Dictionary<(Uuid TopicId, int Partition), ShareTurn> turns = [];
    private readonly ChangeList<ShareTurn> changes = new();

    // The metadata with which all partitions were last due.
    private (AclsImage Acls, ConfigurationsImage Configs)? walked;
    private long nextWalkMs,
        lastPlace;
    private bool isClosed;

    public string GroupId => groupId;

    public string MemberId => memberId;

    /// <summary>Gets or sets the epoch that the next request must have.</summary>
    public int Epoch { get; set; } = 1;

    /// <summary>Gets whether the session has ever had more than <see cref="Limits.SessionPartitions"/>. It must end then.</summary>
    public bool IsTooLarge { get; private set; }

    /// <summary>Gets or sets what ends the session when its connection is closed.</summary>
    public CancellationTokenRegistration WhenClosed { get; set; }

    /// <summary>Gets whether the session has no partitions.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (gate)
                return turns.Count == 0;
        }
    }

    /// <summary>Gets the fetches that wait until an idle partition changes.</summary>
    public Watchers Watchers => changes.Watchers;

    /// <summary>
    /// Returns the partitions that are not idle, in the order in which a fetch reads them. All are returned after a change of ACLs or
    /// settings, and once in each <see cref="ShareStateLease.RenewalWindowMs"/>, because fetches renew the leases.
    /// </summary>
    public ShareTurn[] InTurn(MetadataImage image, long nowMs)
    {
        lock (gate)
        {
            if (walked is null)
                Rotate();
            if (
                nowMs >= nextWalkMs
                || walked is not var (acls, configs)
                || !ReferenceEquals(acls, image.Acls)
                || !ReferenceEquals(configs, image.Configs)
            )
            {
                MakeAllDue();
                walked = (image.Acls, image.Configs);
                nextWalkMs = nowMs + ShareStateLease.RenewalWindowMs;
            }

            changes.TakeReported();
            changes.Due.Sort(static (one, other) => one.Place.CompareTo(other.Place));
            return [.. changes.Due];
        }
    }

    /// <summary>Called at the end of a fetch. Makes the partitions idle that have nothing to deliver.</summary>
    public void Settle()
    {
        lock (gate)
            changes.Settle(static (turn, isOver) => turn.IsDrained && !isOver, isClosed);
    }

    /// <summary>
    /// Called for the first partition of which a fetch has returned records. The others keep their places, because they got only what that
    /// one left: each partition with records comes first within as many fetches as there are partitions.
    /// </summary>
    public void EndTurn(Uuid topicId, int partition)
    {
        lock (gate)
        {
            if (turns.TryGetValue((topicId, partition), out ShareTurn? turn))
                turn.Place = ++lastPlace;
        }
    }

    /// <summary>Adds a partition, unless the session is too large already.</summary>
    public void Add(Uuid topicId, int partition)
    {
        lock (gate)
        {
            if (IsTooLarge || turns.ContainsKey((topicId, partition)))
                return;
            var turn = new ShareTurn(topicId, partition) { Place = ++lastPlace };
            turns.Add((topicId, partition), turn);
            changes.Add(turn);
            IsTooLarge = turns.Count > Limits.SessionPartitions;
        }
    }

    public void Remove(Uuid topicId, int partition)
    {
        lock (gate)
        {
            if (!turns.Remove((topicId, partition), out ShareTurn? turn))
                return;
            changes.Remove(turn);
            // Requests that fetch nothing can add and remove partitions too.
            if (changes.Due.Count > 2 * Limits.SessionPartitions)
                changes.TakeReported();
        }
    }

    /// <summary>Ends the subscriptions. A fetch that still runs reads all partitions.</summary>
    public void Close()
    {
        lock (gate)
        {
            isClosed = true;
            MakeAllDue();
            changes.Due.ForEach(static turn => turn.Unsubscribe());
        }

        Watchers.Wake();
    }

    private void MakeAllDue()
    {
        foreach (ShareTurn turn in turns.Values)
            changes.MakeDue(turn);
    }

    // Before the first fetch all partitions are due, in the order in which they were added.
    private void Rotate()
    {
        changes.TakeReported();
        foreach (ShareTurn passed in changes.Due.Take(firstTurn % Math.Max(1, turns.Count)))
            passed.Place = ++lastPlace;
    }
}
