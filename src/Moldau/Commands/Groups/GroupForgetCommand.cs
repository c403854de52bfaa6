using System.CommandLine;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Groups;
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
        string[] topics = session.Parsed.GetValue(Topics)!;
        string group = session.Parsed.GetValue(Name)!;
        GroupPositions positions = await GroupPositions.OpenAsync(session, group);
        if (positions.IsShare)
            return await ForgetTopicsAsync(session, group, positions, topics, report);
        List<TopicPartition> partitions = await PartitionArguments.ResolveAsync(session, topics);
        IReadOnlyList<CommittedOffset> committed = DryRun.IsRequested(session)
            ? [.. (await session.Admin.Groups.OffsetsAsync(group, partitions, session.Cancellation)).Where(static each => each.Offset >= 0)]
            : await session.Admin.Groups.DeleteOffsetsAsync(group, partitions, session.Cancellation);
        foreach (CommittedOffset each in committed)
        {
            report.Add(each.Partition.ToString(), each.Error, AccessErrors.NeedOf(each.Error, ApiKey.OffsetDelete));
        }

        return report.Complete();
    }

    private static async Task<int> ForgetTopicsAsync(
        Session session,
        string group,
        GroupPositions positions,
        string[] topics,
        ResultReport report
    )
    {
        if (Array.Find(topics, static topic => topic.Contains(':', StringComparison.Ordinal)) is { } partial)
            throw new UsageException($"--topic {partial}: share groups forget whole topics only");
        foreach (TopicMetadata topic in await session.Admin.Topics.DescribeAsync(topics, session.Cancellation))
        {
            if (topic.Error == ErrorCode.TopicAuthorizationFailed)
                throw KafkaException.Of(topic.Error, $"topic '{topic.Name}'", ApiKey.DeleteShareGroupOffsets);
        }

        IReadOnlyList<ItemResult> results = DryRun.IsRequested(session)
            ?
            [
                .. (await positions.ReadVisibleAsync())
                    .Select(static each => each.Partition.Topic)
                    .Distinct()
                    .Intersect(topics)
                    .Select(static topic => new ItemResult(topic, ErrorCode.None, null)),
            ]
            : await DeleteAsync(session, group, topics);
        foreach (ItemResult each in results)
            report.Add(each.Name, each.Error, each.Message);
        return report.Complete();
    }

    private static async Task<IReadOnlyList<ItemResult>> DeleteAsync(Session session, string group, string[] topics)
    {
        try
        {
            return await session.Admin.ShareGroups.DeleteOffsetsAsync(group, topics, session.Cancellation);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.NonEmptyGroup)
        {
            throw new KafkaException(e.Code, $"group '{group}' has members: stop its consumers first", e);
        }
    }
}
