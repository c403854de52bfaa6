using System.CommandLine;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Groups;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Commands.Groups;

/// <summary><c>moldau group forget</c>.</summary>
internal static class GroupForgetCommand
{
    private static readonly Argument<string> Name = new("GROUP") { Description = "The group." };
    private static readonly Option<string[]> Topics = new("--topic", "-t")
    {
        Description = "The topic or some of its partitions; repeatable. No member may be subscribed to the topic.",
        HelpName = PartitionArguments.Syntax,
        Required = true,
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command(
                    "forget",
                    "Delete the committed offsets of a group for some topics or partitions. A share group forgets whole topics."
                )
                {
                    Name,
                    Topics,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples("moldau group forget readers --topic old-lines");

    private static async Task<int> RunAsync(Session session)
    {
        var report = new ResultReport(session.Json, DryRun.Verb(session, "forgot", "forget"));
        string[] topics = [.. session.Parsed.GetValue(Topics)!.Distinct()];
        GroupDescription group = await session.Admin.Groups.DescribeAsync(session.Parsed.GetValue(Name)!, session.Cancellation);
        report.AddAll(
            group.Type == GroupPositions.ShareType
                ? await ForgetTopicsAsync(session, group, topics)
                : await ForgetPartitionsAsync(session, group, [.. (await PartitionArguments.ResolveAsync(session, topics)).Distinct()])
        );
        return report.Complete();
    }

    private static async Task<IReadOnlyList<ItemResult>> ForgetPartitionsAsync(
        Session session,
        GroupDescription group,
        TopicPartition[] partitions
    )
    {
        // Brokers report success for a partition without an offset.
        TopicPartition[] absent = [];
        if (group.Error == ErrorCode.None)
            await session.Check.RunAsync("which offsets the group has", async () =>
                absent = [.. partitions.Except(await CommittedAsync(session, group.Id, partitions))]
            );
        IReadOnlyList<ItemResult> results = await CheckedChange.RunAsync(
            session,
            partitions.Length,
            () => CheckAsync(session, group, partitions),
            async () =>
                [
                    .. (await session.Admin.Groups.DeleteOffsetsAsync(group.Id, partitions, session.Cancellation)).Select(static each =>
                        ResultOf(each.Partition, each.Error)
                    ),
                ]
        );
        if (absent.Length > 0 && results.All(static each => each.Error == ErrorCode.None))
            Terminal.Warning($"group '{group.Id}' has no offset in {Phrases.Partitions(absent)}, so nothing changes there");
        return results;
    }

    private static async Task<HashSet<TopicPartition>> CommittedAsync(Session session, string id, TopicPartition[] partitions) =>
        [
            .. from each in await session.Admin.Groups.OffsetsAsync(id, partitions, session.Cancellation)
            where each.Offset >= 0
            select each.Partition,
        ];

    // Partitions without an offset are left out: there is nothing to forget.
    private static async Task<IReadOnlyList<ItemResult>> CheckAsync(Session session, GroupDescription group, TopicPartition[] partitions)
    {
        if (group.Error is ErrorCode.GroupAuthorizationFailed or ErrorCode.GroupIdNotFound)
            throw KafkaException.Of(group.Error, $"group '{group.Id}'", ApiKey.OffsetDelete);
        HashSet<string> read =
        [
            .. group.Members.SelectMany(static each => each.Subscription.Concat(each.Assignment.Select(static one => one.Topic))),
        ];
        string[] names = [.. partitions.Select(static each => each.Topic).Distinct()];
        IReadOnlyList<TopicMetadata> topics = await session.Admin.Topics.DescribeAsync(names, session.Cancellation);
        HashSet<TopicPartition> existing = [.. DescribedTopic.PartitionsOf(topics).Select(static each => each.Id)];
        HashSet<TopicPartition> committed = await CommittedAsync(session, group.Id, partitions);
        return
        [
            .. from partition in partitions
            let error = !existing.Contains(partition) ? ErrorCode.UnknownTopicOrPartition
            : read.Contains(partition.Topic) ? ErrorCode.GroupSubscribedToTopic
            : ErrorCode.None
            where error != ErrorCode.None || committed.Contains(partition)
            select ResultOf(partition, error),
        ];
    }

    private static ItemResult ResultOf(TopicPartition partition, ErrorCode error) =>
        new($"{partition}", error, AccessErrors.NeedOf(error, ApiKey.OffsetDelete));

    private static async Task<IReadOnlyList<ItemResult>> ForgetTopicsAsync(Session session, GroupDescription group, string[] topics)
    {
        if (Array.Find(topics, static topic => topic.Contains(':', StringComparison.Ordinal)) is { } partial)
            throw new UsageException($"--topic {partial}: share groups forget whole topics only");
        foreach (TopicMetadata topic in await session.Admin.Topics.DescribeAsync(topics, session.Cancellation))
        {
            if (topic.Error == ErrorCode.TopicAuthorizationFailed)
                throw KafkaException.Of(topic.Error, $"topic '{topic.Name}'", ApiKey.DeleteShareGroupOffsets);
        }

        try
        {
            return await CheckedChange.RunAsync(
                session,
                topics.Length,
                () => CheckTopicsAsync(session, group, topics),
                () => session.Admin.ShareGroups.DeleteOffsetsAsync(group.Id, topics, session.Cancellation)
            );
        }
        catch (KafkaException e) when (e.Code == ErrorCode.NonEmptyGroup)
        {
            throw new KafkaException(e.Code, $"group '{group.Id}' has members: stop its consumers first", e);
        }
    }

    private static async Task<IReadOnlyList<ItemResult>> CheckTopicsAsync(Session session, GroupDescription group, string[] topics)
    {
        if (group.Members.Count > 0)
            throw KafkaException.Of(ErrorCode.NonEmptyGroup, $"group '{group.Id}'");
        IReadOnlyList<ShareGroupOffset> offsets = await session.Admin.ShareGroups.AllOffsetsAsync(
            group.Id,
            static () => { },
            session.Cancellation
        );
        return
        [
            .. topics.Select(topic =>
                offsets.Any(each => each.Partition.Topic == topic)
                    ? new ItemResult(topic, ErrorCode.None, null)
                    : new ItemResult(topic, ErrorCode.UnknownTopicOrPartition, "the group has no offsets in this topic")
            ),
        ];
    }
}
