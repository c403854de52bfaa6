using Moldau.Coordinators.Groups.Offsets;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>
/// Represents a consumer group (KIP-848): the latest value of each of its records. Only replayed records change it, so that any order in
/// which compaction leaves them leads to the same state.
/// </summary>
internal sealed class ConsumerGroup(string groupId, UndoLog undo) : IAssignedGroup
{
    private static readonly Dictionary<Uuid, int[]> NoPartitions = [];

    private readonly ReplayedDictionary<string, ConsumerGroupMemberMetadataValue> members = new(
        undo,
        StringComparer.Ordinal,
        static (_, member) => StateSizes.Member + StateSizes.Element * member.SubscribedTopicNames.Count
    );
    private readonly ReplayedDictionary<string, MemberAssignment> assignments = new(undo, StringComparer.Ordinal);
    private readonly ReplayedDictionary<string, IReadOnlyDictionary<Uuid, int[]>> targets = new(undo, StringComparer.Ordinal);
    private readonly ReplayedDictionary<string, MatchedTopics> regexes = new(undo, StringComparer.Ordinal);
    private readonly ReplayedDictionary<string, string> staticMembers = new(undo, StringComparer.Ordinal);
    private readonly ReplayedDictionary<TopicIdPartition, string> owners = new(undo);

    // How many members subscribe to each name and to each regular expression.
    private readonly ReplayedDictionary<string, int> names = new(undo, StringComparer.Ordinal);
    private readonly ReplayedDictionary<string, int> patterns = new(undo, StringComparer.Ordinal);

    // How many members prefer each assignor, and how many with the classic protocol have each of its protocols.
    private readonly ReplayedDictionary<string, int> assignors = new(undo, StringComparer.Ordinal);
    private readonly ReplayedDictionary<string, int> classicProtocols = new(undo, StringComparer.Ordinal);
    private int classicMembers;
    private Epochs epochs = new(1, 0, 1, 0, false);
    private HashSet<string>? subscribedTopics;

    public string GroupId { get; } = groupId;

    public GroupType Type => GroupType.Consumer;

    public string ProtocolType => Classic.ConsumerSubscription.ProtocolType;

    /// <summary>Gets the group epoch, which increases when members, subscriptions or topics change.</summary>
    public int Epoch => epochs.Group;

    /// <summary>Gets the hash of the subscribed topics when the epoch began.</summary>
    public long MetadataHash => epochs.MetadataHash;

    /// <summary>Gets the group epoch for which the targets were computed.</summary>
    public int AssignmentEpoch => epochs.Assignment;

    /// <summary>Gets when the targets were computed; 0 if there are none.</summary>
    public long AssignmentTimestampMs => epochs.AssignmentTimestampMs;

    /// <summary>Gets whether the log has a record with the metadata of partitions, which releases before 4.1 have written.</summary>
    public bool HasPartitionMetadata => epochs.HasPartitionMetadata;

    public int MemberCount => members.Entries.Count;

    public long Bytes =>
        StateSizes.AssignedGroup + StateSizes.Of(GroupId) + members.Bytes + (long)StateSizes.Element * owners.Entries.Count;

    public bool IsEmpty => members.Entries.Count == 0;

    public bool ExpiresWithOffsets => IsEmpty;

    /// <inheritdoc/>
    public long ChangedMs { get; set; }

    /// <summary>Gets the topics of each regular expression that has been matched.</summary>
    public IReadOnlyDictionary<string, MatchedTopics> Regexes => regexes.Entries;

    /// <summary>Gets the topics that members subscribe to, by name or by a regular expression. The set does not change: others replace it.</summary>
    public IReadOnlySet<string> SubscribedTopics =>
        subscribedTopics ??= [
            .. names.Entries.Keys,
            .. regexes.Entries.Where(regex => IsSubscribedToRegex(regex.Key)).SelectMany(static regex => regex.Value.Names),
        ];

    /// <summary>Gets the regular expressions that members subscribe to.</summary>
    public IEnumerable<string> SubscribedRegexes => patterns.Entries.Keys;

    public bool HasRegexes => patterns.Entries.Count > 0;

    /// <summary>Gets whether the group has members, and all of them use the classic protocol.</summary>
    public bool HasOnlyClassicMembers => !IsEmpty && classicMembers == MemberCount;

    public string State
    {
        get
        {
            if (IsEmpty)
                return "Empty";
            if (Epoch > AssignmentEpoch)
                return "Assigning";
            return Members().All(member => member.Assignment.IsReconciledTo(AssignmentEpoch)) ? "Stable" : "Reconciling";
        }
    }

    /// <summary>Returns the members, ordered by id.</summary>
    public IEnumerable<ConsumerMember> Members() => members.Entries.Keys.Order(StringComparer.Ordinal).Select(id => Find(id)!);

    public ConsumerMember? Find(string memberId) =>
        members.Entries.TryGetValue(memberId, out ConsumerGroupMemberMetadataValue? metadata)
            ? new ConsumerMember(memberId, metadata, assignments.Entries.GetValueOrDefault(memberId) ?? MemberAssignment.None)
            : null;

    public bool HasMember(string memberId) => members.Entries.ContainsKey(memberId);

    /// <summary>Returns the static member with an instance id (KIP-345).</summary>
    public ConsumerMember? FindStatic(string instanceId) =>
        staticMembers.Entries.TryGetValue(instanceId, out string? memberId) ? Find(memberId) : null;

    /// <summary>Returns the partitions that a member is to have, by topic.</summary>
    public IReadOnlyDictionary<Uuid, int[]> TargetOf(string memberId) => targets.Entries.GetValueOrDefault(memberId) ?? NoPartitions;

    /// <summary>Returns the partitions that a member is to have.</summary>
    public IEnumerable<TopicIdPartition> TargetPartitionsOf(string memberId) =>
        TargetOf(memberId).SelectMany(static topic => topic.Value.Select(partition => new TopicIdPartition(topic.Key, partition)));

    /// <summary>Returns the member that has a partition, or has to give it up; null if it is free.</summary>
    public string? OwnerOf(TopicIdPartition partition) => owners.Entries.GetValueOrDefault(partition);

    /// <summary>Returns what a member subscribes to. A regular expression that was not matched yet has no topics.</summary>
    public TopicSubscription SubscriptionOf(ConsumerMember member) =>
        new(member.Metadata.SubscribedTopicNames, member.Regex is { } regex ? regexes.Entries.GetValueOrDefault(regex) : null);

    public bool IsSubscribedToRegex(string regex) => patterns.Entries.ContainsKey(regex);

    /// <summary>Returns the assignor that most members prefer; null if none has a preference.</summary>
    public string? PreferredAssignor() =>
        assignors
            .Entries.OrderByDescending(static votes => votes.Value)
            .ThenBy(static votes => votes.Key, StringComparer.Ordinal)
            .Select(static votes => votes.Key)
            .FirstOrDefault();

    /// <summary>Returns whether all members with the classic protocol, except one, have one of some protocols in common.</summary>
    public bool HasCommonProtocol(IEnumerable<string> protocols, string exceptMemberId)
    {
        var own = members.Entries.GetValueOrDefault(exceptMemberId)?.ClassicMemberMetadata;
        HashSet<string> ownProtocols = [.. ProtocolsOf(own)];
        int others = classicMembers - (own is null ? 0 : 1);
        return protocols.Any(name => classicProtocols.Entries.GetValueOrDefault(name) - (ownProtocols.Contains(name) ? 1 : 0) == others);
    }

    public void Replay(CoordinatorRecord record)
    {
        switch (record.Key)
        {
            case ConsumerGroupMetadataKey when record.Value is ConsumerGroupMetadataValue value:
                Set(epochs with { Group = value.Epoch, MetadataHash = value.MetadataHash });
                break;
            case ConsumerGroupPartitionMetadataKey:
                Set(epochs with { HasPartitionMetadata = record.Value is not null });
                break;
            case ConsumerGroupTargetAssignmentMetadataKey:
                var assigned = (ConsumerGroupTargetAssignmentMetadataValue?)record.Value;
                Set(
                    epochs with
                    {
                        Assignment = assigned?.AssignmentEpoch ?? -1,
                        AssignmentTimestampMs = assigned?.AssignmentTimestamp ?? 0,
                    }
                );
                break;
            case ConsumerGroupMemberMetadataKey key:
                SetMember(key.MemberId, (ConsumerGroupMemberMetadataValue?)record.Value);
                break;
            case ConsumerGroupTargetAssignmentMemberKey key:
                SetTarget(key.MemberId, (ConsumerGroupTargetAssignmentMemberValue?)record.Value);
                break;
            case ConsumerGroupCurrentMemberAssignmentKey key:
                SetAssignment(key.MemberId, (ConsumerGroupCurrentMemberAssignmentValue?)record.Value);
                break;
            case ConsumerGroupRegularExpressionKey key:
                ForgetTopics();
                if (record.Value is ConsumerGroupRegularExpressionValue matched)
                    regexes.Set(key.RegularExpression, new MatchedTopics(matched));
                else
                    regexes.Remove(key.RegularExpression);
                break;
        }
    }

    public bool IsSubscribedTo(string topic) => SubscribedTopics.Contains(topic);

    public IEnumerable<TopicPartition> AssignedPartitions(IClusterView cluster) =>
        TopicIdPartition.Named(assignments.Entries.Values.SelectMany(static each => each.Assigned.Keys), cluster);

    public ErrorCode CheckCommit(OffsetCommitRequest request, short apiVersion) => ConsumerCommitCheck.Check(this, request, apiVersion);

    public ErrorCode CheckCommitInTransaction(OffsetCommitRequest request, short apiVersion) =>
        ConsumerCommitCheck.CheckInTransaction(this, request, apiVersion);

    /// <summary>Members fetch with their member epoch. Everyone else may fetch the offsets of any group.</summary>
    public ErrorCode CheckFetch(OffsetFetchRequest.OffsetFetchRequestGroup request)
    {
        if (string.IsNullOrEmpty(request.MemberId) && request.MemberEpoch < 0)
            return ErrorCode.None;
        if (Find(request.MemberId ?? "") is not { } member)
            return ErrorCode.UnknownMemberId;
        return member.Assignment.Epoch == request.MemberEpoch ? ErrorCode.None : ConsumerCommitCheck.StaleEpoch(member);
    }

    /// <summary>
    /// Deletes all records. Kafka cannot load a partition in which a member is deleted before its assignments, or a group before its members.
    /// </summary>
    public void AppendTombstones(CoordinatorResult result)
    {
        foreach (string memberId in Ordered(assignments.Entries.Keys.Union(members.Entries.Keys)))
            result.Append(ConsumerRecords.AssignmentTombstone(GroupId, memberId));
        foreach (string memberId in Ordered(targets.Entries.Keys.Union(members.Entries.Keys)))
            result.Append(ConsumerRecords.TargetTombstone(GroupId, memberId));
        result.Append(ConsumerRecords.AssignmentEpochTombstone(GroupId));
        foreach (string memberId in Ordered(members.Entries.Keys))
            result.Append(ConsumerRecords.MemberTombstone(GroupId, memberId));
        foreach (string regex in Ordered(regexes.Entries.Keys))
            result.Append(ConsumerRecords.RegexTombstone(GroupId, regex));
        result.Append(ConsumerRecords.PartitionMetadataTombstone(GroupId));
        result.Append(ConsumerRecords.GroupTombstone(GroupId));
    }

    private static IEnumerable<string> Ordered(IEnumerable<string> ids) => ids.Order(StringComparer.Ordinal);

    private void Set(Epochs next)
    {
        Epochs before = epochs;
        undo.Add(() => epochs = before);
        epochs = next;
    }

    private void SetMember(string memberId, ConsumerGroupMemberMetadataValue? value)
    {
        ConsumerGroupMemberMetadataValue? former = members.Entries.GetValueOrDefault(memberId);
        Count(value, 1);
        Count(former, -1);
        if (former?.InstanceId is { } formerInstance && staticMembers.Entries.GetValueOrDefault(formerInstance) == memberId)
            staticMembers.Remove(formerInstance);
        if (value is null)
        {
            members.Remove(memberId);
            return;
        }

        members.Set(memberId, value);
        if (value.InstanceId is { } instance)
            staticMembers.Set(instance, memberId);
    }

    private static IEnumerable<string> ProtocolsOf(ConsumerGroupMemberMetadataValue.ClassicMemberMetadataEntry? classic) =>
        classic?.SupportedProtocols.Select(static protocol => protocol.Name).Distinct(StringComparer.Ordinal) ?? [];

    /// <summary>Counts what a member has told, or takes it back: a member that joins must not have to look at all others.</summary>
    private void Count(ConsumerGroupMemberMetadataValue? member, int change)
    {
        if (member is null)
            return;
        bool areTopicsChanged = !string.IsNullOrEmpty(member.SubscribedTopicRegex) && Count(patterns, member.SubscribedTopicRegex, change);
        foreach (string name in member.SubscribedTopicNames)
            areTopicsChanged |= Count(names, name, change);
        // With 1,000 members and 10,000 topics, the set must not be built for each member that joins.
        if (areTopicsChanged)
            ForgetTopics();
        if (member.ServerAssignor is { } assignor)
            Count(assignors, assignor, change);
        if (member.ClassicMemberMetadata is not { } classic)
            return;
        foreach (string protocol in ProtocolsOf(classic))
            Count(classicProtocols, protocol, change);
        int before = classicMembers;
        undo.Add(() => classicMembers = before);
        classicMembers += change;
    }

    // Returns whether the key was added or removed.
    private static bool Count(ReplayedDictionary<string, int> counts, string key, int change)
    {
        int before = counts.Entries.GetValueOrDefault(key);
        int after = before + change;
        if (after == 0)
            counts.Remove(key);
        else
            counts.Set(key, after);
        return before == 0 || after == 0;
    }

    private void SetTarget(string memberId, ConsumerGroupTargetAssignmentMemberValue? value)
    {
        if (value is null)
            targets.Remove(memberId);
        else
            targets.Set(
                memberId,
                value.TopicPartitions.ToDictionary(static topic => topic.TopicId, static topic => topic.Partitions.AsSpan().ToArray())
            );
    }

    private void SetAssignment(string memberId, ConsumerGroupCurrentMemberAssignmentValue? value)
    {
        MemberAssignment before = assignments.Entries.GetValueOrDefault(memberId) ?? MemberAssignment.None;
        MemberAssignment after = value is null ? MemberAssignment.None : MemberAssignment.FromRecord(value);

        // While a compacted log is loaded, the record with which the former owner has given up a partition may be missing.
        foreach (TopicIdPartition partition in before.Held)
        {
            if (after.EpochOf(partition) is null && OwnerOf(partition) == memberId)
                owners.Remove(partition);
        }

        foreach (TopicIdPartition partition in after.Held)
        {
            if (OwnerOf(partition) != memberId)
                owners.Set(partition, memberId);
        }

        if (value is null)
            assignments.Remove(memberId);
        else
            assignments.Set(memberId, after);
    }

    private void ForgetTopics()
    {
        subscribedTopics = null;
        undo.Add(() => subscribedTopics = null);
    }

    private readonly record struct Epochs(
        int Group,
        long MetadataHash,
        int Assignment,
        long AssignmentTimestampMs,
        bool HasPartitionMetadata
    );
}
