using Moldau.Client.Clusters;
using Moldau.Client.Groups;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Client.Admin;

/// <summary>Describes and deletes groups, and changes their committed offsets. See <see cref="AdminClient"/>.</summary>
public sealed class GroupAdmin
{
    private const short FirstListByState = 4;
    private const short FirstListByType = 5;
    private readonly Cluster cluster;
    private readonly AdminRequests requests;
    private readonly GroupOffsets offsets;
    private readonly TypedGroupDescriptions descriptions;
    private readonly GroupRemoval removal;

    internal GroupAdmin(Cluster cluster, AdminRequests requests)
    {
        this.cluster = cluster;
        this.requests = requests;
        offsets = new GroupOffsets(requests);
        descriptions = new TypedGroupDescriptions(requests);
        removal = new GroupRemoval(requests);
    }

    /// <summary>Returns all groups of the cluster (ListGroups).</summary>
    public Task<IReadOnlyList<GroupListing>> ListAsync(CancellationToken cancellation = default) =>
        FindAsync(new GroupFilter(), cancellation);

    /// <summary>Returns the groups of the cluster that match a filter (ListGroups).</summary>
    public async Task<IReadOnlyList<GroupListing>> FindAsync(GroupFilter filter, CancellationToken cancellation = default)
    {
        Dictionary<string, GroupListing> found = new(StringComparer.Ordinal);
        foreach (BrokerEndpoint broker in await requests.BrokersAsync(cancellation))
        {
            foreach (GroupListing group in await FindAtAsync(broker.Id, filter, cancellation))
                found[group.Id] = group;
        }

        return [.. found.Values.OrderBy(static group => group.Id, StringComparer.Ordinal)];
    }

    /// <summary>
    /// Returns a group of any type with its members (DescribeGroups, ConsumerGroupDescribe, ShareGroupDescribe, StreamsGroupDescribe).
    /// </summary>
    public async Task<GroupDescription> DescribeAsync(string group, CancellationToken cancellation = default)
    {
        DescribeGroupsResponse response = await requests.CoordinatorAsync(
            $"group '{group}'",
            CoordinatorKey.Group(group),
            ApiKey.DescribeGroups,
            _ =>
            {
                var request = new DescribeGroupsRequest();
                request.Groups.Add(group);
                return request;
            },
            static response =>
                response.Groups.Count != 1 ? ErrorCode.UnknownServerError
                : ((ErrorCode)response.Groups[0].ErrorCode).IsRetriable() ? (ErrorCode)response.Groups[0].ErrorCode
                : ErrorCode.None,
            cancellation
        );
        BrokerEndpoint coordinator = await cluster.Coordinators.FindAsync(CoordinatorKey.Group(group), cancellation);
        DescribeGroupsResponse.DescribedGroup described = response.Groups[0];
        // DescribeGroups finds classic groups only.
        if (described.ErrorCode != 0 || described.GroupState == "Dead")
        {
            if (await descriptions.FindAsync(group, coordinator.Id, cancellation) is { } found)
                return found;
        }

        List<MemberDescription> members =
        [
            .. described.Members.Select(member => new MemberDescription(
                member.MemberId,
                member.GroupInstanceId,
                member.ClientId,
                member.ClientHost,
                AssignmentOf(described.ProtocolType, member.MemberAssignment)
            )
            {
                Subscription = described.ProtocolType == ConsumerProtocol.Type ? ConsumerProtocol.TopicsOf(member.MemberMetadata) : [],
            }),
        ];
        return new GroupDescription(
            group,
            (ErrorCode)described.ErrorCode,
            described.GroupState,
            described.ProtocolType,
            described.ProtocolData,
            coordinator.Id,
            members
        )
        {
            Type = "classic",
        };
    }

    /// <summary>Deletes a group without members, and its committed offsets (DeleteGroups).</summary>
    public async Task<ItemResult> DeleteAsync(string group, CancellationToken cancellation = default)
    {
        DeleteGroupsResponse response = await requests.CoordinatorAsync(
            $"delete group '{group}'",
            CoordinatorKey.Group(group),
            ApiKey.DeleteGroups,
            _ =>
            {
                var request = new DeleteGroupsRequest();
                request.GroupsNames.Add(group);
                return request;
            },
            static response =>
                response.Results.Count != 1 ? ErrorCode.UnknownServerError
                : ((ErrorCode)response.Results[0].ErrorCode).IsRetriable() ? (ErrorCode)response.Results[0].ErrorCode
                : ErrorCode.None,
            cancellation
        );
        DeleteGroupsResponse.DeletableGroupResult result = response.Results[0];
        return new ItemResult(
            group,
            (ErrorCode)result.ErrorCode,
            result.ErrorMessage ?? AccessErrors.NeedOf((ErrorCode)result.ErrorCode, ApiKey.DeleteGroups)
        );
    }

    /// <summary>
    /// Removes members from a consumer group (LeaveGroup), so that others take over their partitions at once. A member that is alive joins
    /// again: stop it first. Useful for static members, whose partitions otherwise wait for the end of their session.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="instances">The permanent names of the members (<c>group.instance.id</c>); null for all members, with and without a
    /// name.</param>
    /// <param name="reason">The reason, for the log of the broker.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>
    /// A result for each member, by its permanent name or else its member id. UNKNOWN_MEMBER_ID: there is no such member.
    /// </returns>
    public async Task<IReadOnlyList<ItemResult>> RemoveMembersAsync(
        string group,
        IReadOnlyCollection<string>? instances = null,
        string? reason = null,
        CancellationToken cancellation = default
    ) =>
        instances is not null
            ? await removal.RemoveAsync(group, instances, reason, cancellation)
            : await removal.RemoveAsync(group, (await DescribeAsync(group, cancellation)).Members, reason, cancellation);

    /// <summary>Returns the committed offsets of a group (OffsetFetch).</summary>
    /// <param name="group">The group.</param>
    /// <param name="partitions">The partitions; null for all partitions with a committed offset.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public Task<IReadOnlyList<CommittedOffset>> OffsetsAsync(
        string group,
        IReadOnlyCollection<TopicPartition>? partitions = null,
        CancellationToken cancellation = default
    ) => offsets.FetchAsync(group, partitions, cancellation);

    /// <summary>Returns all offsets of a group, and calls an action if a broker of Moldau leaves out topics for lack of an ACL.</summary>
    internal Task<IReadOnlyList<CommittedOffset>> AllOffsetsAsync(string group, Action hidesTopics, CancellationToken cancellation) =>
        offsets.FetchAsync(group, null, cancellation, hidesTopics: hidesTopics);

    /// <summary>
    /// Returns the committed offsets of a group when no open transaction has offsets for the partitions (OffsetFetch, KIP-447). The new
    /// owner of a partition continues there: the last transaction of its predecessor has ended. Needs brokers from Kafka 2.5 on.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="partitions">The partitions.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">UNSTABLE_OFFSET_COMMIT: a transaction is still open after
    /// <see cref="ClientOptions.OperationTimeout"/>.</exception>
    public Task<IReadOnlyList<CommittedOffset>> StableOffsetsAsync(
        string group,
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellation = default
    ) =>
        cluster.Retries.RunAsync(
            $"stable offsets of group '{group}'",
            cluster.Options.OperationTimeout,
            async token =>
            {
                IReadOnlyList<CommittedOffset> found = await offsets.FetchAsync(group, partitions, token, requireStable: true);
                return found.FirstOrDefault(static each => each.Error == ErrorCode.UnstableOffsetCommit) is { } open
                    ? throw KafkaException.Of(open.Error, $"group '{group}': an open transaction has an offset for {open.Partition}")
                    : found;
            },
            cancellation
        );

    /// <summary>Sets committed offsets of a group without members (OffsetCommit).</summary>
    public Task<IReadOnlyList<CommittedOffset>> AlterOffsetsAsync(
        string group,
        IReadOnlyCollection<CommittedOffset> committed,
        CancellationToken cancellation = default
    ) => offsets.CommitAsync(group, committed, cancellation);

    /// <summary>Deletes committed offsets of topics to which no member is subscribed (OffsetDelete).</summary>
    public Task<IReadOnlyList<CommittedOffset>> DeleteOffsetsAsync(
        string group,
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken cancellation = default
    ) => offsets.DeleteAsync(group, partitions, cancellation);

    /// <summary>
    /// Removes members of a classic or consumer group, so that the others get their partitions at once (LeaveGroup). A member that is alive
    /// joins again.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="members">The members, as <see cref="DescribeAsync"/> returns them.</param>
    /// <param name="reason">The reason, for the log of the coordinator; null for none.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>A result for each member, by its permanent name or else its member id.</returns>
    public Task<IReadOnlyList<ItemResult>> RemoveMembersAsync(
        string group,
        IReadOnlyCollection<MemberDescription> members,
        string? reason = null,
        CancellationToken cancellation = default
    ) => removal.RemoveAsync(group, members, reason, cancellation);

    /// <summary>Returns the groups that one broker coordinates and that match a filter (ListGroups).</summary>
    internal async Task<IEnumerable<GroupListing>> FindAtAsync(int broker, GroupFilter filter, CancellationToken cancellation)
    {
        ListGroupsResponse response = await requests.BrokerAsync(
            "groups",
            broker,
            ApiKey.ListGroups,
            version => ListRequest(filter, version),
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return response
            .Groups.Select(group => new GroupListing(group.GroupId, group.ProtocolType, group.GroupState, group.GroupType, broker))
            .Where(filter.Matches);
    }

    private static ListGroupsRequest ListRequest(GroupFilter filter, short version)
    {
        var request = new ListGroupsRequest();
        if (version >= FirstListByState)
            request.StatesFilter.AddRange(filter.States);
        if (version >= FirstListByType)
            request.TypesFilter.AddRange(filter.Types);
        return request;
    }

    private static IReadOnlyList<TopicPartition> AssignmentOf(string protocolType, byte[] assignment) =>
        protocolType == ConsumerProtocol.Type && ConsumerProtocol.TryReadAssignment(assignment, out MemberAssignment? share)
            ? share.Partitions
            : [];
}
