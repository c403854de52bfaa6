using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Assignment;

/// <summary>
/// Represents an assignment in the making, in which each partition has at most one owner. Members are numbered in the order given, and topics
/// are in the order of their ids, so that results do not depend on the order of hash tables.
/// </summary>
internal sealed class AssignmentDraft
{
    private readonly AssignedMember[] members;
    private readonly int[] loads;
    private readonly Dictionary<Uuid, DraftTopic> topics = [];

    public AssignmentDraft(IEnumerable<AssignedMember> members, IClusterView cluster)
    {
        this.members = [.. members];
        loads = new int[this.members.Length];
        for (int member = 0; member < loads.Length; member++)
        {
            foreach (Uuid id in this.members[member].Topics)
            {
                if (!topics.TryGetValue(id, out DraftTopic? topic))
                    topics.Add(id, topic = new DraftTopic(id, cluster.Find(id)?.PartitionCount ?? 0));
                topic.Subscribers.Add(member);
            }
        }

        Topics = [.. topics.Values.OrderBy(topic => topic.Id)];
    }

    /// <summary>Gets the topics to which members subscribe.</summary>
    public IReadOnlyList<DraftTopic> Topics { get; }

    /// <summary>Gets the number of partitions of each member.</summary>
    public IReadOnlyList<int> Loads => loads;

    /// <summary>Gets whether all members subscribe to the same topics.</summary>
    public bool IsHomogeneous => Topics.All(topic => topic.Subscribers.Count == members.Length);

    /// <summary>Gives the members what they have at present and still subscribe to.</summary>
    public void KeepCurrent()
    {
        for (int member = 0; member < members.Length; member++)
        {
            foreach ((Uuid id, int[] partitions) in members[member].Current)
            {
                if (!members[member].Topics.Contains(id))
                    continue;
                DraftTopic topic = topics[id];
                foreach (int partition in partitions)
                {
                    if (partition < topic.Owners.Length && topic.Owners[partition] == DraftTopic.NoOwner)
                        Move(topic, partition, member);
                }
            }
        }
    }

    /// <summary>Gives a partition to a member, or to none.</summary>
    public void Move(DraftTopic topic, int partition, int owner)
    {
        int former = topic.Owners[partition];
        if (former != DraftTopic.NoOwner)
            loads[former]--;
        if (owner != DraftTopic.NoOwner)
            loads[owner]++;
        topic.Owners[partition] = owner;
    }

    public IReadOnlyDictionary<string, IReadOnlyDictionary<Uuid, int[]>> ToAssignment()
    {
        Dictionary<Uuid, int[]>[] assignments = [.. members.Select(_ => new Dictionary<Uuid, int[]>())];
        foreach (DraftTopic topic in Topics)
        {
            foreach (IGrouping<int, int> owned in Enumerable.Range(0, topic.Owners.Length).GroupBy(partition => topic.Owners[partition]))
                assignments[owned.Key][topic.Id] = [.. owned];
        }

        return members.Zip(assignments).ToDictionary(pair => pair.First.Id, pair => (IReadOnlyDictionary<Uuid, int[]>)pair.Second);
    }
}

/// <summary>Represents a topic in an <see cref="AssignmentDraft"/>.</summary>
internal sealed class DraftTopic
{
    public const int NoOwner = -1;

    public DraftTopic(Uuid id, int partitions)
    {
        Id = id;
        Owners = new int[partitions];
        Owners.AsSpan().Fill(NoOwner);
    }

    public Uuid Id { get; }

    /// <summary>Gets the members that subscribe to the topic, in ascending order.</summary>
    public List<int> Subscribers { get; } = [];

    /// <summary>Gets the owner of each partition. Changes with <see cref="AssignmentDraft.Move"/>.</summary>
    public int[] Owners { get; }
}
