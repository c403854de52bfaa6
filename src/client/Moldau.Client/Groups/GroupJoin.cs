using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Client.Groups;

/// <summary>
/// Joins a group in the background: sends JoinGroup, computes the assignment if the member is the leader, and sends SyncGroup. Repeats this
/// until the rebalance succeeds.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="connection">The connection to the coordinator.</param>
/// <param name="options">The options of the consumer.</param>
/// <param name="group">The name of the group.</param>
/// <param name="joining">Called with the member id before each JoinGroup.</param>
/// <param name="joined">Called with each new generation after the response to JoinGroup, so that heartbeats begin before the assignment
/// arrives.</param>
internal sealed class GroupJoin(
    Cluster cluster,
    GroupConnection connection,
    ConsumerOptions options,
    string group,
    Action<string> joining,
    Action<Generation> joined
)
{
    /// <summary>The time that the client waits beyond the rebalance timeout for the responses to JoinGroup and SyncGroup.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>The first version of JoinGroup with a reason.</summary>
    private const short FirstVersionWithReason = 8;

    /// <summary>The first version of JoinGroup in which the coordinator returns a member id to new members at once (KIP-394).</summary>
    private const short FirstVersionWithReservedIds = 4;

    /// <summary>
    /// The owner of the topics of all members. It differs from that of the consumer, so that polls do not throw errors of other members'
    /// topics.
    /// </summary>
    private readonly int leaderOwner = cluster.NextOwner();

    private readonly Signal memberIdKnown = new(cluster.Scheduler.Time);
    private volatile string memberId = "";
    private volatile bool awaitsMemberId;
    private int generation = -1;

    /// <summary>
    /// Joins the group and returns the assignment; null if the coordinator has removed the member, so that its partitions are lost.
    /// </summary>
    /// <param name="was">The previous membership.</param>
    /// <param name="offer">The subscription.</param>
    /// <param name="reason">The reason for the coordinator's log.</param>
    /// <param name="cancellation">Stops the attempts.</param>
    /// <exception cref="KafkaException">The group refuses the member.</exception>
    public async Task<JoinResult?> RunAsync(Generation was, JoinOffer offer, string reason, CancellationToken cancellation)
    {
        memberId = was.MemberId;
        generation = was.Id;
        Backoff backoff = cluster.Retries.NewBackoff();
        ErrorCode last = ErrorCode.None;
        bool mayRenewId = true;
        bool mayBeInherited = options.GroupInstanceId is not null && was.MemberId.Length == 0;
        for (int attempts = 1; ; attempts++)
        {
            try
            {
                JoinResult result = await TryAsync(offer, reason, cancellation);
                if (!mayBeInherited || result.IsComputed || await FitsAsync(offer, result.Assignment, cancellation))
                    return result;
                // The subscription of the next JoinGroup has a generation. That is a change, for which every coordinator rebalances.
                (mayBeInherited, reason) = (false, "the assignment of the static member does not fit its subscription");
            }
            catch (KafkaException e) when (e.Code == ErrorCode.FencedInstanceId && mayRenewId && IsNew(memberId, was))
            {
                // Only once for each failure of the coordinator: two consumers with one instance id would replace each other endlessly.
                (memberId, generation, mayRenewId) = ("", -1, false);
            }
            catch (KafkaException e) when (CanRetry(e))
            {
                mayRenewId |= e.IsRetriable;
                if (e.Code is ErrorCode.UnknownMemberId or ErrorCode.IllegalGeneration && offer.Owned.Count > 0)
                    return null;
                // The coordinator waits for all members to join again, so that the first retry needs no pause.
                bool isExpected = e.Code is ErrorCode.MemberIdRequired or ErrorCode.RebalanceInProgress && e.Code != last;
                last = e.Code;
                if (isExpected)
                    continue;
                if (int.IsPow2(attempts) && attempts > 1)
                    cluster.Logger.JoinFails(group, attempts, e.Message);
                await cluster.Scheduler.Delay(backoff.Next(), cancellation);
            }
        }
    }

    /// <summary>
    /// Returns whether a member has got its id in the join in progress. A coordinator may store that id only with the assignment. If it
    /// fails before, its successor knows a static member by an earlier id, and answers FENCED_INSTANCE_ID although nobody has replaced it.
    /// </summary>
    public static bool IsNew(string memberId, Generation was) => memberId.Length > 0 && memberId != was.MemberId;

    /// <summary>
    /// Returns the member id of the join in progress; empty if the coordinator has not assigned one. The coordinator assigns the id with
    /// its first response and then waits for that member. A consumer that is closed before has to wait for the id, because it needs it to
    /// leave the group.
    /// </summary>
    public async Task<string> MemberIdAsync(CancellationToken cancellation)
    {
        using CancellationTokenRegistration registration = cancellation.UnsafeRegister(
            static signal => ((Signal)signal!).Set(),
            memberIdKnown
        );
        while (awaitsMemberId && !cancellation.IsCancellationRequested)
            await memberIdKnown.WaitAsync();
        return memberId;
    }

    /// <summary>Releases the topics of the other members, which only the leader needs.</summary>
    public void ReleaseTopics() => cluster.Release(leaderOwner);

    // Apache Kafka gives a static member the assignment of its predecessor, whatever it subscribes to (KAFKA-12759), and also if
    // partitions were added while the leader was away.
    private async Task<bool> FitsAsync(JoinOffer offer, MemberAssignment assignment, CancellationToken cancellation)
    {
        if (!assignment.Partitions.All(partition => offer.Topics.Contains(partition.Topic)))
            return false;
        await cluster.RefreshAsync(cancellation);
        HashSet<TopicPartition> unassigned =
        [
            .. from topic in PartitionCounts(offer.Topics)
            from number in Enumerable.Range(0, topic.Value)
            select new TopicPartition(topic.Key, number),
        ];
        unassigned.ExceptWith(assignment.Partitions);
        if (unassigned.Count == 0)
            return true;
        try
        {
            GroupDescription described = await new GroupAdmin(cluster, new AdminRequests(cluster)).DescribeAsync(group, cancellation);
            // A rebalance in progress uses the new subscription.
            return described.State != "Stable" || unassigned.IsSubsetOf(described.Members.SelectMany(static member => member.Assignment));
        }
        catch (KafkaException)
        {
            // Unknown: a rebalance makes sure.
            return false;
        }
    }

    private bool CanRetry(KafkaException e)
    {
        if (e.Code is ErrorCode.UnknownMemberId or ErrorCode.IllegalGeneration)
        {
            // The next JoinGroup requests a new member id. The instance id of a static member stays the same.
            if (e.Code == ErrorCode.UnknownMemberId)
                memberId = "";
            generation = -1;
            return true;
        }

        return e.Code is ErrorCode.MemberIdRequired or ErrorCode.RebalanceInProgress || e.IsRetriable;
    }

    private async Task<JoinResult> TryAsync(JoinOffer offer, string reason, CancellationToken cancellation)
    {
        joining(memberId);
        JoinGroupResponse response = await SendJoinAsync(offer, reason, cancellation);
        memberId = response.MemberId;
        generation = response.GenerationId;
        var joinedAs = new Generation(response.GenerationId, response.MemberId, response.ProtocolName ?? "");
        joined(joinedAs);
        Dictionary<string, int>? partitionCounts = null;
        var sync = new SyncGroupRequest
        {
            GroupId = group,
            GenerationId = joinedAs.Id,
            MemberId = joinedAs.MemberId,
            GroupInstanceId = options.GroupInstanceId,
            ProtocolType = ConsumerProtocol.Type,
            ProtocolName = joinedAs.Protocol,
        };
        if (response.Leader == response.MemberId)
        {
            List<GroupMember> members = [.. response.Members.Select(Read)];
            partitionCounts = await RefreshPartitionCountsAsync(members, cancellation);
            if (!response.SkipAssignment)
                AddAssignments(sync, await AssignAsync(joinedAs.Protocol, members, partitionCounts, cancellation));
        }
        else
        {
            ReleaseTopics();
        }

        long syncedAt = cluster.Scheduler.Time.GetTimestamp();
        SyncGroupResponse synced = await connection.SendAsync(
            _ => sync,
            ApiKey.SyncGroup,
            short.MaxValue,
            static response => (ErrorCode)response.ErrorCode,
            options.PollIntervalMax + Grace,
            cancellation
        );
        return ConsumerProtocol.TryReadAssignment(synced.Assignment, out MemberAssignment? share)
            ? new JoinResult(joinedAs, share, partitionCounts) { SyncedAt = syncedAt, IsComputed = sync.Assignments.Count > 0 }
            : throw new KafkaException(
                ErrorCode.InconsistentGroupProtocol,
                $"group '{group}': the assignment from the group leader cannot be decoded"
            );
    }

    private async Task<JoinGroupResponse> SendJoinAsync(JoinOffer offer, string reason, CancellationToken cancellation)
    {
        try
        {
            return await connection.SendAsync(
                version =>
                {
                    awaitsMemberId = memberId.Length == 0 && version >= FirstVersionWithReservedIds;
                    return JoinRequest(offer, version >= FirstVersionWithReason ? reason : null);
                },
                ApiKey.JoinGroup,
                short.MaxValue,
                JoinError,
                options.PollIntervalMax + Grace,
                cancellation,
                JoinHint
            );
        }
        finally
        {
            awaitsMemberId = false;
            memberIdKnown.Set();
        }
    }

    private JoinGroupRequest JoinRequest(JoinOffer offer, string? reason)
    {
        var request = new JoinGroupRequest
        {
            GroupId = group,
            SessionTimeoutMs = (int)options.SessionTimeout.TotalMilliseconds,
            RebalanceTimeoutMs = (int)options.PollIntervalMax.TotalMilliseconds,
            MemberId = memberId,
            GroupInstanceId = options.GroupInstanceId,
            ProtocolType = ConsumerProtocol.Type,
            Reason = reason,
        };
        foreach (IPartitionAssignor assignor in options.Assignors)
        {
            JoinGroupRequest.JoinGroupRequestProtocol protocol = request.Protocols.Add();
            protocol.Name = assignor.Name;
            protocol.Metadata = ConsumerProtocol.WriteSubscription(offer, assignor.Name, generation, options.Rack);
        }

        return request;
    }

    private ErrorCode JoinError(JoinGroupResponse response)
    {
        // The next JoinGroup must contain the id in this response (KIP-394).
        if (response.ErrorCode == (short)ErrorCode.MemberIdRequired)
            memberId = response.MemberId;
        return (ErrorCode)response.ErrorCode;
    }

    // Brokers only repeat the error. It is common when a service with another client, or other settings, is replaced step by step.
    private string? JoinHint(JoinGroupResponse response) =>
        response.ErrorCode == (short)ErrorCode.InconsistentGroupProtocol
            ? $"the other members use none of the assignors of this one ({string.Join(", ", options.Assignors.Select(static assignor => assignor.Name))}): add one of theirs to ConsumerOptions.Assignors (partition.assignment.strategy)"
            : null;

    private static GroupMember Read(JoinGroupResponse.JoinGroupResponseMember member)
    {
        ConsumerProtocolSubscription subscription;
        try
        {
            subscription = ConsumerProtocol.ReadSubscription(member.Metadata);
        }
        catch (WireFormatException e)
        {
            throw new KafkaException(
                ErrorCode.InconsistentGroupProtocol,
                $"member {member.MemberId}: the subscription cannot be decoded",
                e
            );
        }

        List<TopicPartition> owned =
        [
            .. from topic in subscription.OwnedPartitions
            from partition in topic.Partitions
            select new TopicPartition(topic.Topic, partition),
        ];
        return new GroupMember(member.MemberId, member.GroupInstanceId, [.. subscription.Topics], owned, subscription.GenerationId)
        {
            UserData = subscription.UserData,
        };
    }

    private async Task<Dictionary<string, int>> RefreshPartitionCountsAsync(List<GroupMember> members, CancellationToken cancellation)
    {
        SortedSet<string> topics = new(members.SelectMany(static member => member.Topics), StringComparer.Ordinal);
        foreach (string topic in topics)
            cluster.AddInterest(topic, options.AllowTopicCreation, leaderOwner);
        cluster.Release(leaderOwner, topics);
        await cluster.RefreshAsync(cancellation);
        return PartitionCounts(topics);
    }

    /// <summary>Returns the partition counts of topics from the latest metadata; 0 for a topic that does not exist.</summary>
    public Dictionary<string, int> PartitionCounts(IEnumerable<string> topics)
    {
        ClusterSnapshot known = cluster.Snapshot;
        return topics.ToDictionary(
            static topic => topic,
            topic => known.Topic(topic) is { Error: ErrorCode.None } found ? found.Partitions.Count : 0,
            StringComparer.Ordinal
        );
    }

    private async Task<IReadOnlyDictionary<string, MemberAssignment>> AssignAsync(
        string protocol,
        List<GroupMember> members,
        Dictionary<string, int> partitions,
        CancellationToken cancellation
    )
    {
        IPartitionAssignor assignor = options.Assignors.FirstOrDefault(each => each.Name == protocol)
            ?? throw new KafkaException(
                ErrorCode.InconsistentGroupProtocol,
                $"group '{group}' has chosen the assignor '{protocol}', which this consumer does not support"
            );
        Dictionary<string, int> existing = new(partitions.Where(static topic => topic.Value > 0), StringComparer.Ordinal);
        return assignor is IStatefulAssignor stateful
            ? await stateful.AssignAsync(existing, members, cancellation)
            : assignor.Assign(existing, members).ToDictionary(static each => each.Key, static each => new MemberAssignment(each.Value));
    }

    private static void AddAssignments(SyncGroupRequest sync, IReadOnlyDictionary<string, MemberAssignment> shares)
    {
        foreach ((string member, MemberAssignment share) in shares)
        {
            SyncGroupRequest.SyncGroupRequestAssignment assignment = sync.Assignments.Add();
            assignment.MemberId = member;
            assignment.Assignment = ConsumerProtocol.WriteAssignment(share);
        }
    }
}
