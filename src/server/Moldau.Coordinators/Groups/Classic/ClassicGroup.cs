using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Classic;

/// <summary>
/// Represents a classic group: its state, its members and their parked requests. Not durable: after a reload the group is restored from the
/// record that its last rebalance has written.
/// </summary>
/// <remarks>
/// Members are in the order in which they joined, so that every choice among them (a new leader, a tied vote) is deterministic. Replies and
/// timers are up to <see cref="Rebalance"/> and the operations.
/// </remarks>
internal sealed class ClassicGroup(string groupId)
{
    // In the order in which they joined. One request may remove thousands, so that removing one must not move the others.
    private readonly LinkedList<ClassicMember> members = [];
    private readonly Dictionary<string, LinkedListNode<ClassicMember>> membersById = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> staticMembers = new(StringComparer.Ordinal);
    private readonly HashSet<string> pendingMembers = new(StringComparer.Ordinal);
    private readonly HashSet<string> pendingSync = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> supporters = new(StringComparer.Ordinal);

    public string GroupId { get; } = groupId;

    public ClassicGroupState State { get; private set; } = ClassicGroupState.Empty;

    /// <summary>Gets the previous state, which is Dead for a new group.</summary>
    public ClassicGroupState PreviousState { get; private set; } = ClassicGroupState.Dead;

    /// <summary>Gets the time of the last transition, or -1 if the group was restored from an old record without it.</summary>
    public long StateTimestampMs { get; private set; } = -1;

    /// <summary>Gets or sets when the group was last stable or empty; null while it is.</summary>
    public long? RebalanceStartMs { get; set; }

    public int Generation { get; private set; }

    /// <summary>
    /// Gets or sets what members had in the consumer group that this group was before; null from the first generation on. The epoch counts as
    /// the generation of its member, which can commit its offsets until it joins again. Not written: after a reload the members are in no
    /// generation, and join again.
    /// </summary>
    internal IReadOnlyDictionary<string, MemberAssignment>? FormerAssignments { get; set; }

    /// <summary>Gets the protocol type: "consumer", or "connect" for Kafka Connect. Null until a member has joined.</summary>
    public string? ProtocolType { get; private set; }

    /// <summary>Gets the protocol of this generation, or null if the group is empty.</summary>
    public string? ProtocolName { get; private set; }

    public string? LeaderId { get; private set; }

    /// <summary>
    /// Gets the topics that the members subscribe to, or null if they are unknown. See <see cref="ConsumerSubscription"/>.
    /// </summary>
    public HashSet<string>? SubscribedTopics { get; private set; }

    public IReadOnlyCollection<ClassicMember> Members => members;

    public int AwaitingJoinCount { get; private set; }

    public int PendingMemberCount => pendingMembers.Count;

    /// <summary>Gets or sets whether a member has joined during the initial delay, which extends it.</summary>
    public bool NewMemberAdded { get; set; }

    /// <summary>Gets or sets the current step of the initial delay, and the part of the rebalance timeout that remains after it.</summary>
    public (int DelayMs, int RemainingMs) InitialDelay { get; set; }

    /// <summary>Gets or sets whether the leader's assignment for this generation is being written.</summary>
    public bool AssignmentPending { get; set; }

    public bool UsesConsumerProtocol => ProtocolType == ConsumerSubscription.ProtocolType;

    public bool IsEmpty => State == ClassicGroupState.Empty;

    public bool HasAllMembersJoined => members.Count == AwaitingJoinCount && pendingMembers.Count == 0;

    public bool HasAllSynced => pendingSync.Count == 0;

    /// <summary>Gets the longest rebalance timeout of the members.</summary>
    public int RebalanceTimeoutMs
    {
        get
        {
            int longest = 0;
            foreach (ClassicMember member in members)
                longest = Math.Max(longest, member.RebalanceTimeoutMs);
            return longest;
        }
    }

    /// <summary>Initializes a new group from its record.</summary>
    internal void Restore(ClassicGroupRecord record)
    {
        State = !record.HasMembers ? ClassicGroupState.Empty : ClassicGroupState.Stable;
        StateTimestampMs = record.StateTimestampMs;
        Generation = record.Generation;
        ProtocolName = record.ProtocolName;
        foreach (ClassicMember member in record.CreateMembers())
            Insert(member);
        ProtocolType = record.ProtocolType;
        LeaderId = record.LeaderId is { } leader && Has(leader) ? leader : members.First?.Value.MemberId;
        SubscribedTopics = ConsumerSubscription.TopicsOf(this);
    }

    /// <summary>Returns whether a member has joined the current generation, or is still in its former epoch.</summary>
    public bool IsCurrent(string memberId, int generation) =>
        generation == Generation || FormerAssignments?.GetValueOrDefault(memberId)?.Epoch == generation;

    public ClassicMember? Find(string memberId) => membersById.GetValueOrDefault(memberId)?.Value;

    public bool Has(string memberId) => membersById.ContainsKey(memberId);

    public string? StaticMemberId(string groupInstanceId) => staticMembers.GetValueOrDefault(groupInstanceId);

    public bool IsLeader(string memberId) => LeaderId == memberId;

    public bool IsPending(string memberId) => pendingMembers.Contains(memberId);

    public void AddPending(string memberId) => pendingMembers.Add(memberId);

    public void ExpectSync(string memberId) => pendingSync.Add(memberId);

    public void Synced(string memberId) => pendingSync.Remove(memberId);

    public bool IsExpectedToSync(string memberId) => pendingSync.Contains(memberId);

    public void ClearExpectedSyncs() => pendingSync.Clear();

    /// <summary>Checks that a member exists, and that an instance id is its own (KIP-345).</summary>
    public ErrorCode Validate(string memberId, string? groupInstanceId)
    {
        if (groupInstanceId is not null)
        {
            string? current = StaticMemberId(groupInstanceId);
            if (current is null)
                return ErrorCode.UnknownMemberId;
            if (current != memberId)
                return ErrorCode.FencedInstanceId;
        }

        return Has(memberId) ? ErrorCode.None : ErrorCode.UnknownMemberId;
    }

    /// <summary>
    /// Returns whether a client with these protocols can join: unless the group is empty, all members must have one of them in common.
    /// </summary>
    public bool Supports(string protocolType, IReadOnlyList<MemberProtocol> protocols)
    {
        if (IsEmpty)
            return protocolType.Length > 0 && protocols.Count > 0;
        if (ProtocolType != protocolType)
            return false;
        foreach (MemberProtocol protocol in protocols)
        {
            if (supporters.GetValueOrDefault(protocol.Name) == members.Count)
                return true;
        }

        return false;
    }

    /// <summary>Adds a member. The first one determines the protocol type and becomes the leader.</summary>
    public void Add(ClassicMember member)
    {
        if (members.Count == 0)
            ProtocolType = member.ProtocolType;
        Invariant.That(ProtocolType == member.ProtocolType);
        Insert(member);
        LeaderId ??= member.MemberId;
        pendingMembers.Remove(member.MemberId);
    }

    /// <summary>
    /// Removes a member or a pending member, whose parked requests must have been answered. If it was the leader, the member that joined
    /// first becomes the leader.
    /// </summary>
    public void Remove(string memberId)
    {
        if (membersById.Remove(memberId, out LinkedListNode<ClassicMember>? place))
        {
            ClassicMember member = place.Value;
            members.Remove(place);
            Invariant.That(member.AwaitingJoin is null && member.AwaitingSync is null);
            CountProtocols(member, -1);
            if (member.GroupInstanceId is { } instance)
                staticMembers.Remove(instance);
        }

        if (IsLeader(memberId))
            LeaderId = members.First?.Value.MemberId;
        pendingMembers.Remove(memberId);
        pendingSync.Remove(memberId);
    }

    /// <summary>Gives a static member that has returned a new id. The parked requests of the former id must have been answered.</summary>
    public ClassicMember Replace(ClassicMember old, string newMemberId)
    {
        Invariant.That(old.AwaitingJoin is null && old.AwaitingSync is null && old.IsStatic);
        ClassicMember replacement = old.WithId(newMemberId);
        membersById.Remove(old.MemberId, out LinkedListNode<ClassicMember>? place);
        place!.Value = replacement;
        membersById.Add(newMemberId, place);
        staticMembers[old.GroupInstanceId!] = newMemberId;
        if (IsLeader(old.MemberId))
            LeaderId = newMemberId;
        pendingSync.Remove(old.MemberId);
        return replacement;
    }

    /// <summary>Updates a member that joins again.</summary>
    public void Update(ClassicMember member, IReadOnlyList<MemberProtocol> protocols, int rebalanceTimeoutMs, int sessionTimeoutMs)
    {
        CountProtocols(member, -1);
        member.Protocols = protocols;
        CountProtocols(member, +1);
        member.RebalanceTimeoutMs = rebalanceTimeoutMs;
        member.SessionTimeoutMs = sessionTimeoutMs;
    }

    /// <summary>Sets or clears a member's parked JoinGroup. The caller must have answered the former one.</summary>
    public void SetAwaitingJoin(ClassicMember member, ReplyToken? token)
    {
        AwaitingJoinCount += (token is null ? 0 : 1) - (member.AwaitingJoin is null ? 0 : 1);
        member.AwaitingJoin = token;
    }

    /// <summary>Ensures that the leader is a member that has joined this rebalance. Returns false if no member has.</summary>
    public bool ElectJoinedLeader()
    {
        if (LeaderId is null)
            return false;
        if (Find(LeaderId)?.AwaitingJoin is not null)
            return true;
        foreach (ClassicMember member in members)
        {
            if (member.AwaitingJoin is null)
                continue;
            LeaderId = member.MemberId;
            return true;
        }

        return false;
    }

    public void TransitionTo(ClassicGroupState state, long nowMs)
    {
        Invariant.That(ClassicGroupTransitions.IsValid(State, state));
        PreviousState = State;
        State = state;
        StateTimestampMs = nowMs;
        AssignmentPending = false;
    }

    /// <summary>
    /// Begins the next generation with the protocol that the members have selected, or empties the group if it has no members.
    /// </summary>
    public void BeginGeneration(long nowMs)
    {
        // Starts again at 1 instead of overflowing: in OffsetCommit a negative generation means that the client is not a member.
        Generation = Generation == int.MaxValue ? 1 : Generation + 1;
        FormerAssignments = null;
        ProtocolName = members.Count == 0 ? null : SelectProtocol();
        SubscribedTopics = ConsumerSubscription.TopicsOf(this);
        TransitionTo(members.Count == 0 ? ClassicGroupState.Empty : ClassicGroupState.CompletingRebalance, nowMs);
        pendingSync.Clear();
    }

    /// <summary>
    /// Returns the protocol with the most votes, among those that all members support. A tie goes to the one that was voted for first.
    /// </summary>
    public string SelectProtocol()
    {
        Invariant.That(members.Count > 0);
        var votes = new OrderedDictionary<string, int>(StringComparer.Ordinal);
        foreach (ClassicMember member in members)
        {
            string choice = member.Vote(name => supporters.GetValueOrDefault(name) == members.Count);
            votes[choice] = votes.GetValueOrDefault(choice) + 1;
        }

        return votes.MaxBy(pair => pair.Value).Key;
    }

    /// <summary>
    /// Returns whether members subscribe to a topic. A consumer group whose subscriptions cannot be parsed is assumed to subscribe to all.
    /// </summary>
    public bool IsSubscribedTo(string topic) => SubscribedTopics?.Contains(topic) ?? UsesConsumerProtocol;

    private void Insert(ClassicMember member)
    {
        membersById.Add(member.MemberId, members.AddLast(member));
        if (member.GroupInstanceId is { } instance)
            staticMembers.Add(instance, member.MemberId);
        CountProtocols(member, +1);
        if (member.AwaitingJoin is not null)
            AwaitingJoinCount++;
    }

    private void CountProtocols(ClassicMember member, int change)
    {
        foreach (MemberProtocol protocol in member.Protocols)
        {
            int count = supporters.GetValueOrDefault(protocol.Name) + change;
            if (count == 0)
                supporters.Remove(protocol.Name);
            else
                supporters[protocol.Name] = count;
        }
    }
}
