using System.Text;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Classic;
using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Groups.Share;
using Moldau.Coordinators.Groups.Streams;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups;

/// <summary>Formats the durable state of a shard, so that tests can compare it.</summary>
internal static class DurableText
{
    public static string Of(GroupShard shard)
    {
        var text = new StringBuilder();
        IGroup?[] groups = [.. shard.Directory.Ids().Select(shard.Directory.Find)];
        Assert.Equal(
            groups.OfType<IAssignedGroup>().Sum(group => group.MemberCount) + groups.OfType<ShareGroup>().Sum(group => group.Members.Count),
            shard.Directory.Members.Count
        );
        foreach (var (id, stored) in shard.Classic.Groups.Records.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            text.AppendLine($"group {id}: {stored.Value.ToJson(GroupRecords.GroupMetadataVersion).ToJsonString()}");
        }

        foreach (ShareGroup group in groups.OfType<ShareGroup>())
            AppendShareGroup(text, group);

        foreach (ConsumerGroup consumers in groups.OfType<ConsumerGroup>())
            Append(text, consumers);

        foreach (StreamsGroup streams in groups.OfType<StreamsGroup>())
            Append(text, streams);

        foreach (string id in shard.OffsetStore.Committed.Groups.Order(StringComparer.Ordinal))
        {
            foreach (var (partition, offset) in shard.OffsetStore.Committed.Offsets(id))
                text.AppendLine($"offset {id} {partition}: {offset}");
        }

        foreach (var (producer, pending) in shard.OffsetStore.Pending)
        {
            foreach (string id in pending.Groups.Order(StringComparer.Ordinal))
            {
                foreach (var (partition, offset) in pending.Offsets(id))
                    text.AppendLine($"pending {producer} {id} {partition}: {offset}");
            }
        }

        return text.ToString();
    }

    private static void AppendShareGroup(StringBuilder text, ShareGroup group)
    {
        text.AppendLine($"share {group.GroupId}: {group.Epoch} {group.AssignmentEpoch} {group.TopicsHash}");
        foreach ((Uuid id, ShareTopic topic) in group.Topics)
            text.AppendLine(
                $"  {id} {topic.Name}: [{string.Join(' ', topic.Initialized)}] [{string.Join(' ', topic.Initializing)}] {topic.IsDeleting}"
            );
        foreach ((string id, ShareMember member) in group.Members)
            text.AppendLine(
                $"  {id}: {member.FormerEpoch} {member.Epoch} {string.Join(' ', member.Topics)} {Text(member.Current)} {Text(member.Target)}"
            );
    }

    private static string Text(IReadOnlyDictionary<Uuid, int[]> assignment) =>
        string.Join(
            ',',
            assignment.OrderBy(static topic => topic.Key).Select(static topic => $"{topic.Key}:{string.Join(' ', topic.Value)}")
        );

    private static void Append(StringBuilder text, ConsumerGroup group)
    {
        text.AppendLine(
            $"consumers {group.GroupId}: {group.Epoch} {group.MetadataHash} {group.AssignmentEpoch} {group.AssignmentTimestampMs}"
        );
        foreach (ConsumerMember member in group.Members())
        {
            string target = string.Join(' ', group.TargetPartitionsOf(member.Id).Select(Name).Order());
            string assignment = member.Assignment.ToRecord().ToJson(0).ToJsonString();
            text.AppendLine($"  {member.Id}: {member.Metadata.ToJson(0).ToJsonString()} {assignment}, target {target}");
        }

        foreach ((string regex, MatchedTopics matched) in group.Regexes.OrderBy(pair => pair.Key))
            text.AppendLine($"  {regex}: {{{string.Join(' ', matched.Names.Order())}}} {matched.TimestampMs}");

        static string Name(TopicIdPartition partition) => $"{partition.TopicId}-{partition.Partition}";
    }

    private static void Append(StringBuilder text, StreamsGroup group)
    {
        text.AppendLine(
            $"streams {group.GroupId}: {group.Metadata.ToJson(0).ToJsonString()} {group.AssignmentEpoch} {group.AssignmentTimestampMs}"
        );
        text.AppendLine($"  topology {group.Topology?.ToJson(0).ToJsonString()}");
        foreach (StreamsMember member in group.Members())
        {
            string target = string.Join(
                ' ',
                group.TargetOf(member.Id).All().Select(static task => $"{task}").Order(StringComparer.Ordinal)
            );
            string tasks = member.Tasks.ToRecord().ToJson(0).ToJsonString();
            text.AppendLine($"  {member.Id}: {member.Metadata.ToJson(0).ToJsonString()} {tasks}, target {target}");
        }
    }
}

/// <summary>Checks the invariants of all classic groups.</summary>
internal static class GroupInvariants
{
    public static void Check(GroupShard shard)
    {
        foreach (string id in shard.Classic.Groups.Ids)
        {
            ClassicGroup group = shard.Classic.Groups.Find(id)!;
            Assert.Equal(group.Members.Count(member => member.AwaitingJoin is not null), group.AwaitingJoinCount);
            Assert.Equal(group.Members.Count > 0, group.LeaderId is not null);
            if (group.LeaderId is { } leader)
                Assert.True(group.Has(leader));
            foreach (ClassicMember member in group.Members.Where(member => member.IsStatic))
            {
                Assert.Equal(member.MemberId, group.StaticMemberId(member.GroupInstanceId!));
            }

            if (group.State is ClassicGroupState.CompletingRebalance or ClassicGroupState.Stable)
            {
                Assert.NotEmpty(group.Members);
                Assert.NotNull(group.ProtocolName);
            }

            if (group.IsEmpty)
                Assert.Empty(group.Members);
            if (group.State != ClassicGroupState.CompletingRebalance)
                Assert.All(group.Members, member => Assert.Null(member.AwaitingSync));
        }
    }
}
