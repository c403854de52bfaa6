using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Groups;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>Lies for <see cref="GroupsScenario"/>: what the members of groups would see of bugs in the coordinators.</summary>
internal static class GroupLies
{
    private const sbyte Accept = 1,
        Release = 2;

    /// <summary>Gets all of them.</summary>
    public static IReadOnlyList<Lie> All { get; } =
    [
        New("shared-partitions", "has two owners", SharedPartitions),
        New("shared-tasks", "has two owners", SharedTasks),
        New("earlier-epochs", "goes back from epoch", EarlierEpochs),
        New("unheard-revocations", "without a fault", UnheardRevocations),
        New("earlier-offsets", "goes back from", EarlierOffsets),
        New("lost-acceptances", "after its acceptance", static () => Decisions(Accept, Release)),
        New("accepted-releases", "was passed over", static () => Decisions(Release, Accept)),
        New("shared-records", "after its", SharedRecords),
        New("endless-deliveries", "is delivered for time", EndlessDeliveries),
    ];

    private static Lie New(string name, string finding, Func<MessageLie> lie) => new(name, finding, DiskLie.None) { Messages = lie };

    // Each member gets the first partition, too.
    private static MessageLie SharedPartitions() =>
        new(ApiKey.ConsumerGroupHeartbeat)
        {
            Answered = static (_, response) =>
            {
                foreach (var topic in ((ConsumerGroupHeartbeatResponse)response).Assignment?.TopicPartitions ?? [])
                {
                    if (!topic.Partitions.Contains(0))
                        topic.Partitions.Add(0);
                }
            },
        };

    private static MessageLie SharedTasks() =>
        new(ApiKey.StreamsGroupHeartbeat)
        {
            Answered = static (_, response) =>
            {
                foreach (var tasks in ((StreamsGroupHeartbeatResponse)response).ActiveTasks ?? [])
                {
                    if (!tasks.Partitions.Contains(0))
                        tasks.Partitions.Add(0);
                }
            },
        };

    private static MessageLie EarlierEpochs()
    {
        int answers = 0;
        return new(ApiKey.ConsumerGroupHeartbeat)
        {
            Answered = (_, response) =>
            {
                var answer = (ConsumerGroupHeartbeatResponse)response;
                if (answer.MemberEpoch > 1 && ++answers % 10 == 0)
                    answer.MemberEpoch--;
            },
        };
    }

    // The coordinator never hears that a member has given up partitions.
    private static MessageLie UnheardRevocations() =>
        new(ApiKey.ConsumerGroupHeartbeat)
        {
            Asked = static request =>
            {
                var beat = (ConsumerGroupHeartbeatRequest)request;
                if (beat.MemberEpoch > 0)
                    beat.TopicPartitions = null;
            },
        };

    private static MessageLie EarlierOffsets() =>
        new(ApiKey.OffsetCommit)
        {
            Asked = static request =>
            {
                foreach (var partition in ((OffsetCommitRequest)request).Topics.SelectMany(static topic => topic.Partitions))
                    partition.CommittedOffset = Math.Max(0, partition.CommittedOffset - 1);
            },
        };

    private static MessageLie Decisions(sbyte said, sbyte heard) =>
        new(ApiKey.ShareFetch)
        {
            Asked = request =>
            {
                foreach (var partition in ((ShareFetchRequest)request).Topics.SelectMany(static topic => topic.Partitions))
                {
                    foreach (var batch in partition.AcknowledgementBatches)
                        batch.AcknowledgeTypes = [.. batch.AcknowledgeTypes.Select(type => type == said ? heard : type)];
                }
            },
        };

    // A member gets the record before its own, too, and may say what it wants of it.
    private static MessageLie SharedRecords() =>
        new(ApiKey.ShareFetch)
        {
            Answered = static (_, response) =>
            {
                foreach (var partition in ((ShareFetchResponse)response).Responses.SelectMany(static topic => topic.Partitions))
                {
                    partition.AcknowledgeErrorCode = 0;
                    if (partition.AcquiredRecords is [{ FirstOffset: > 0 }, ..])
                        partition.AcquiredRecords[0].FirstOffset--;
                }
            },
        };

    private static MessageLie EndlessDeliveries() =>
        new(ApiKey.ShareFetch)
        {
            Answered = static (_, response) =>
            {
                foreach (var partition in ((ShareFetchResponse)response).Responses.SelectMany(static topic => topic.Partitions))
                {
                    foreach (var range in partition.AcquiredRecords)
                        range.DeliveryCount += 4;
                }
            },
        };
}
