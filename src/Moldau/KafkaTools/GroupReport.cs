using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.KafkaTools;

/// <summary>Prints the output of <c>kafka-consumer-groups --describe</c>.</summary>
internal sealed class GroupReport(ToolLine line, ToolCluster cluster)
{
    private readonly bool isVerbose = line.Has("verbose");

    public async Task PrintAsync(string[] ids)
    {
        List<GroupDescription> groups = [];
        foreach (string id in ids)
            groups.Add(
                await FindAsync(cluster, id) ?? throw JavaException.Of(ErrorCode.GroupIdNotFound, $"Group {id} not found.").InFuture()
            );
        foreach (GroupDescription group in groups.OrderBy(static group => group.Id, StringComparer.Ordinal))
        {
            if (group.State != "Stable")
                Console.Error.WriteLine(
                    group.State == "Empty"
                        ? $"\nConsumer group '{group.Id}' has no active members."
                        : $"\nWarning: Consumer group '{group.Id}' is rebalancing."
                );
            await (
                line.Has("members") ? PrintMembersAsync(group)
                : line.Has("state") ? PrintStateAsync(group)
                : PrintOffsetsAsync(group)
            );
        }
    }

    /// <summary>Describes a consumer group. Returns null if no group has the id.</summary>
    public static async Task<GroupDescription?> FindAsync(ToolCluster cluster, string id)
    {
        GroupDescription group = await cluster.Admin.Groups.DescribeAsync(id);
        if (group is { Error: ErrorCode.GroupIdNotFound } or { Error: ErrorCode.None, State: "Dead" })
            return null;
        group.ThrowIfFailed();
        return group.ProtocolType is "" or "consumer"
            ? group
            : throw JavaException.Of(ErrorCode.GroupIdNotFound, $"Group {id} is not a consumer group.").InFuture();
    }

    private static string? Describe(IEnumerable<TopicPartition> assignment)
    {
        string[] topics =
        [
            .. assignment
                .GroupBy(static each => each.Topic, static each => each.Partition)
                .Select(static topic => $"{topic.Key}:{string.Join(',', topic.Order())}"),
        ];
        return topics.Length == 0 ? null : string.Join(';', topics.Order(StringComparer.Ordinal));
    }

    private static IEnumerable<TopicPartition> Sorted(IEnumerable<TopicPartition> partitions) =>
        partitions.OrderBy(static each => each.Topic, StringComparer.Ordinal).ThenBy(static each => each.Partition);

    private async Task PrintOffsetsAsync(GroupDescription group)
    {
        Dictionary<TopicPartition, CommittedOffset> committed = await GroupPartitions.CommittedAsync(cluster, group.Id);
        List<(TopicPartition Id, MemberDescription? Owner)> rows = [];
        foreach (MemberDescription member in group.Members.OrderByDescending(static member => member.Assignment.Count))
            rows.AddRange(Sorted(member.Assignment).Select(each => (each, (MemberDescription?)member)));
        rows.AddRange(
            Sorted(committed.Keys.Except(group.Members.SelectMany(static member => member.Assignment)))
                .Select(static each => (each, (MemberDescription?)null))
        );
        if (rows.Count == 0)
            return;
        Dictionary<TopicPartition, bool> hasLeader = await GroupPartitions.LeadersAsync(cluster, rows.Select(static row => row.Id.Topic));
        Dictionary<TopicPartition, long> ends = await GroupPartitions.OffsetsAsync(
            cluster,
            rows.Select(static row => row.Id).Where(each => hasLeader.GetValueOrDefault(each)),
            OffsetSpec.Latest
        );
        var table = new ToolTable<(TopicPartition Id, MemberDescription? Owner)>(rows);
        table.Growing("GROUP", 15, _ => group.Id);
        table.Growing("TOPIC", 15, static row => row.Id.Topic);
        table.Fixed("PARTITION", 10, static row => row.Id.Partition);
        if (isVerbose)
            table.Fixed("LEADER-EPOCH", 15, row =>
                committed.GetValueOrDefault(row.Id) is { LeaderEpoch: >= 0 and var epoch } ? epoch : null
            );
        table.Fixed("CURRENT-OFFSET", 15, row => committed.GetValueOrDefault(row.Id)?.Offset);
        table.Fixed("LOG-END-OFFSET", 15, row => ends.TryGetValue(row.Id, out long end) ? end : null);
        table.Fixed("LAG", 15, row => ends.TryGetValue(row.Id, out long end) ? end - committed.GetValueOrDefault(row.Id)?.Offset : null);
        table.Growing("CONSUMER-ID", 15, static row => row.Owner?.Id);
        table.Growing("HOST", 15, static row => row.Owner?.Host);
        table.Fixed("CLIENT-ID", 0, static row => row.Owner?.ClientId);
        Console.WriteLine();
        table.Print();
    }

    private async Task PrintMembersAsync(GroupDescription group)
    {
        var table = new ToolTable<MemberDescription>(group.Members);
        table.Growing("GROUP", 15, _ => group.Id);
        table.Growing("CONSUMER-ID", 15, static member => member.Id);
        if (group.Members.Any(static member => member.InstanceId is not null))
            table.Growing("GROUP-INSTANCE-ID", 17, static member => member.InstanceId ?? "");
        table.Growing("HOST", 15, static member => member.Host);
        table.Growing("CLIENT-ID", 15, static member => member.ClientId);
        table.Fixed("#PARTITIONS", 15, static member => member.Assignment.Count);
        if (isVerbose)
            AddAssignments(table, await ReadEpochsAsync(group));
        Console.WriteLine();
        table.Print(ending: isVerbose ? "" : " ");
    }

    private static void AddAssignments(ToolTable<MemberDescription> table, ConsumerGroupDescribeResponse.DescribedGroup? details)
    {
        const sbyte ConsumerProtocolMember = 1;
        Dictionary<string, ConsumerGroupDescribeResponse.Member> members = details?.Members.ToDictionary(static member => member.MemberId)
            ?? [];
        table.Fixed("CURRENT-EPOCH", 15, member => members.GetValueOrDefault(member.Id)?.MemberEpoch);
        table.Growing("CURRENT-ASSIGNMENT", 20, static member => Describe(member.Assignment));
        table.Fixed("TARGET-EPOCH", 15, _ => details?.AssignmentEpoch);
        table.Growing("TARGET-ASSIGNMENT", 20, member =>
            Describe(
                from topic in members.GetValueOrDefault(member.Id)?.TargetAssignment.TopicPartitions ?? []
                from number in topic.Partitions
                select new TopicPartition(topic.TopicName, number)
            )
        );
        if (members.Values.DistinctBy(static member => member.MemberType).Count() > 1)
            table.Fixed("UPGRADED", 0, member => JavaText.Of(members.GetValueOrDefault(member.Id)?.MemberType == ConsumerProtocolMember));
    }

    private async Task PrintStateAsync(GroupDescription group)
    {
        BrokerEndpoint coordinator = await cluster.Client.Cluster.Coordinators.FindAsync(
            CoordinatorKey.Group(group.Id),
            CancellationToken.None
        );
        var table = new ToolTable<GroupDescription>([group]);
        table.Growing("GROUP", 15, _ => group.Id);
        table.Growing("COORDINATOR (ID)", 25, _ => $"{coordinator.Host}:{coordinator.Port}  ({coordinator.Id})");
        table.Fixed("ASSIGNMENT-STRATEGY", 20, _ => group.Protocol.Length > 0 ? group.Protocol : null);
        table.Fixed("STATE", 20, _ => group.State);
        if (isVerbose)
        {
            ConsumerGroupDescribeResponse.DescribedGroup? details = await ReadEpochsAsync(group);
            table.Fixed("GROUP-EPOCH", 15, _ => details?.GroupEpoch);
            table.Fixed("TARGET-ASSIGNMENT-EPOCH", 25, _ => details?.AssignmentEpoch);
        }

        table.Fixed("#MEMBERS", 0, _ => group.Members.Count);
        Console.WriteLine();
        table.Print();
    }

    /// <summary>Returns the description with epochs and target assignments, or null for a classic group, which has neither.</summary>
    private async Task<ConsumerGroupDescribeResponse.DescribedGroup?> ReadEpochsAsync(GroupDescription group)
    {
        if (group.Type != "consumer")
            return null;
        ConsumerGroupDescribeResponse response = await cluster.Requests.CoordinatorAsync(
            $"group '{group.Id}'",
            CoordinatorKey.Group(group.Id),
            ApiKey.ConsumerGroupDescribe,
            _ => new ConsumerGroupDescribeRequest { GroupIds = [group.Id] },
            static response => response.Groups is [var only] ? (ErrorCode)only.ErrorCode : ErrorCode.UnknownServerError,
            CancellationToken.None
        );
        return response.Groups[0];
    }
}
