using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Mirroring.Service.Following.Offsets;

/// <summary>Asks one cluster about groups, during one pass. Thread-safe.</summary>
internal sealed class GroupRequests(KafkaClient client, CancellationToken cancellation)
{
    private const short FirstFetchOfGroups = 8,
        LastFetchByName = 9;
    private const int GroupsPerFetch = 200;

    private readonly AdminRequests requests = new(client.Cluster);

    // The broker that has listed each group.
    private readonly Dictionary<string, int> coordinators = new(StringComparer.Ordinal);

    /// <summary>Returns the groups of the brokers that answer, by id, and why they may not be all.</summary>
    public async Task<(SortedDictionary<string, GroupListing> Groups, KafkaException? Failure)> ListAsync()
    {
        IReadOnlyList<BrokerEndpoint> brokers = await requests.BrokersAsync(cancellation);
        SortedDictionary<string, GroupListing> groups = new(StringComparer.Ordinal);
        (KafkaException? failure, _) = await Overlap.RunAsync(brokers, brokers.Count, ListAtAsync);
        return (groups, failure);

        async Task ListAtAsync(BrokerEndpoint broker)
        {
            IEnumerable<GroupListing> found = await client.Admin.Groups.FindAtAsync(broker.Id, new GroupFilter(), cancellation);
            lock (groups)
            {
                foreach (GroupListing group in found)
                    (groups[group.Id], coordinators[group.Id]) = (group, broker.Id);
            }
        }
    }

    /// <summary>Describes the topic whose leaders are the coordinators.</summary>
    public async Task<TopicMetadata> DescribeOffsetsTopicAsync() =>
        (await client.Admin.Topics.DescribeAsync(["__consumer_offsets"], cancellation))[0];

    /// <summary>Returns the patterns whose groups would be missing from the list, for lack of an ACL.</summary>
    public async Task<List<string>> FindHiddenAsync(NamePatterns patterns)
    {
        List<string> hidden = [];
        foreach ((string pattern, string sample) in patterns.Samples)
        {
            if (await HidesAsync(sample))
                hidden.Add(pattern);
        }

        return hidden;
    }

    // Any broker checks the ACL first. A search for the coordinator would create __consumer_offsets.
    private async Task<bool> HidesAsync(string group)
    {
        OffsetFetchResponse response = await requests.AnyAsync(
            $"offsets of group '{group}'",
            ApiKey.OffsetFetch,
            version => version < FirstFetchOfGroups ? new OffsetFetchRequest { GroupId = group, Topics = null } : FetchOf([group]),
            static (OffsetFetchResponse _) => ErrorCode.None,
            cancellation
        );
        if ((response.Groups is [var first, ..] ? first.ErrorCode : response.ErrorCode) != (short)ErrorCode.GroupAuthorizationFailed)
            return false;
        try
        {
            return !(await client.Admin.Acls.ClusterOperationsAsync(cancellation)).Contains(AclOperation.Describe);
        }
        catch (UnsupportedApiException)
        {
            return true;
        }
    }

    /// <summary>
    /// Returns the commits of listed groups as <see cref="FetchAsync"/> does, with many groups in a request (KIP-709). Groups with any
    /// error are left out, and so are all if the cluster is too old. The caller asks for those one by one.
    /// </summary>
    public async Task<IReadOnlyDictionary<string, Dictionary<TopicPartition, Commit?>>> FetchListedAsync(
        IEnumerable<string> groups,
        Predicate<string> topics
    )
    {
        ConcurrentDictionary<string, Dictionary<TopicPartition, Commit?>> all = new(StringComparer.Ordinal);
        string[][] chunks =
        [
            .. groups
                .Where(coordinators.ContainsKey)
                .GroupBy(each => coordinators[each])
                .SelectMany(static each => each.Chunk(GroupsPerFetch)),
        ];
        await Overlap.RunAsync(chunks, OffsetFollower.Lanes, async chunk =>
        {
            KafkaConnection connection = await client.Cluster.BrokerAsync(coordinators[chunk[0]], cancellation);
            if (connection.VersionOf(ApiKey.OffsetFetch, LastFetchByName) is not (>= FirstFetchOfGroups and var version))
                return;
            OffsetFetchResponse response = await connection.SendAsync(FetchOf(chunk), version: version, cancellation: cancellation);
            foreach (OffsetFetchResponse.OffsetFetchResponseGroup answer in response.Groups.Where(static each => each.ErrorCode == 0))
                all[answer.GroupId] = CommitsOf(
                    answer.GroupId,
                    topics,
                    from topic in answer.Topics
                    from each in topic.Partitions
                    select new CommittedOffset(
                        new(topic.Name, each.PartitionIndex),
                        each.CommittedOffset,
                        -1,
                        each.Metadata,
                        (ErrorCode)each.ErrorCode
                    )
                );
        });
        return all;
    }

    /// <summary>Returns the stable commits of a group, with null for a partition whose commit is pending (KIP-447).</summary>
    /// <param name="group">The group.</param>
    /// <param name="topics">Tells the topics to return.</param>
    /// <param name="partitions">The partitions to ask for. Without them, a first commit that is pending does not show.</param>
    public async Task<Dictionary<TopicPartition, Commit?>> FetchAsync(
        string group,
        Predicate<string> topics,
        IReadOnlyCollection<TopicPartition>? partitions = null
    ) => CommitsOf(group, topics, await new GroupOffsets(requests).FetchAsync(group, partitions, cancellation, requireStable: true));

    private static OffsetFetchRequest FetchOf(string[] groups) =>
        new()
        {
            RequireStable = true,
            Groups = [.. groups.Select(static each => new OffsetFetchRequest.OffsetFetchRequestGroup { GroupId = each, Topics = null })],
        };

    private static Dictionary<TopicPartition, Commit?> CommitsOf(
        string group,
        Predicate<string> topics,
        IEnumerable<CommittedOffset> offsets
    )
    {
        Dictionary<TopicPartition, Commit?> commits = [];
        foreach (CommittedOffset each in offsets)
        {
            if (!topics(each.Partition.Topic))
                continue;
            if (each.Error == ErrorCode.UnstableOffsetCommit)
                commits[each.Partition] = null;
            else if (each.Error != ErrorCode.None)
                throw KafkaException.Of(each.Error, $"offset of group '{group}' for {each.Partition}");
            else if (each.Offset >= 0)
                commits[each.Partition] = new Commit(each.Offset, each.Metadata ?? "");
        }

        return commits;
    }

    /// <summary>Describes a group. One that does not exist has no members.</summary>
    public async Task<GroupDescription> DescribeAsync(string group)
    {
        GroupDescription description = await client.Admin.Groups.DescribeAsync(group, cancellation);
        if (description.Error != ErrorCode.GroupIdNotFound)
            description.ThrowIfFailed();
        return description;
    }

    /// <summary>Commits as no member, which the coordinator refuses if the group has any. Returns the first error.</summary>
    /// <remarks>Topics go by their id, so that a late request cannot reach a later copy.</remarks>
    public async Task<ErrorCode> CommitAsync(string group, IEnumerable<(MirrorTopic Topic, OffsetPlan Plan)> plans)
    {
        var request = new OffsetCommitRequest { GroupId = group, IsMirrored = true };
        foreach ((MirrorTopic topic, OffsetPlan plan) in plans)
        {
            OffsetCommitRequest.OffsetCommitRequestTopic entry = request.Topics.Add();
            (entry.Name, entry.TopicId) = (topic.Name, topic.Id);
            foreach (OffsetFacts write in plan.Writes)
            {
                OffsetCommitRequest.OffsetCommitRequestPartition partition = entry.Partitions.Add();
                (partition.PartitionIndex, partition.CommittedLeaderEpoch) = (write.Partition, -1);
                (partition.CommittedOffset, partition.CommittedMetadata) = write.Wanted!.Value;
            }
        }

        // Not repeated: by the time of a second attempt, a client may have committed.
        OffsetCommitResponse response = await (
            await client.Cluster.Coordinators.ConnectAsync(CoordinatorKey.Group(group), LinkPurpose.General, 0, cancellation)
        ).SendAsync(request, cancellation: cancellation);
        return response
            .Topics.SelectMany(static topic => topic.Partitions)
            .Select(static each => (ErrorCode)each.ErrorCode)
            .FirstOrDefault(static error => error != ErrorCode.None);
    }
}
