using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Represents where a share group reads a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="StartOffset">The first offset that the group may still deliver: it has finished all earlier ones. -1 if there is
/// none.</param>
/// <param name="LeaderEpoch">The leader epoch of the partition when the offset was stored; -1 if unknown.</param>
/// <param name="Lag">The number of records that the group has not finished; -1 if unknown.</param>
/// <param name="Error"><see cref="ErrorCode.None"/>, or the error for this partition.</param>
public sealed record ShareGroupOffset(
    TopicPartition Partition,
    long StartOffset,
    int LeaderEpoch = -1,
    long Lag = -1,
    ErrorCode Error = ErrorCode.None
)
{
    /// <summary>Gets the number of offsets after the start that need no delivery; null unless a broker of Moldau was asked for it.</summary>
    internal int? Finished { get; init; }

    /// <summary>Gets the number of records that wait for their back-off; null unless a broker of Moldau was asked for it.</summary>
    internal int? Waiting { get; init; }

    /// <summary>Throws if the call has failed for the partition.</summary>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public void ThrowIfFailed()
    {
        if (Error != ErrorCode.None)
            throw KafkaException.Of(Error, Partition.ToString());
    }
}

/// <summary>Reads and changes the offsets of share groups (KIP-932), and gives them dead letter topics. See <see cref="AdminClient"/>.</summary>
public sealed class ShareGroupAdmin
{
    private readonly AdminRequests requests;
    private readonly DeadLetterSetup deadLetters;

    internal ShareGroupAdmin(AdminRequests requests, DeadLetterSetup deadLetters)
    {
        this.requests = requests;
        this.deadLetters = deadLetters;
    }

    /// <summary>
    /// Gives a group a dead letter topic, with copies of the records (KIP-1191). Creates the topic if it does not exist, and changes only
    /// the configs that differ. The group need not exist yet.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="topic">The topic. By default, brokers require a name that begins with <c>dlq.</c>.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The brokers would not write to the topic, or the user lacks a permission.</exception>
    public Task SetDeadLetterTopicAsync(string group, string topic, CancellationToken cancellation = default) =>
        deadLetters.RunAsync(group, topic, validateOnly: false, cancellation);

    /// <summary>Checks what <see cref="SetDeadLetterTopicAsync"/> would do.</summary>
    internal Task CheckDeadLetterTopicAsync(string group, string topic, CancellationToken cancellation) =>
        deadLetters.RunAsync(group, topic, validateOnly: true, cancellation);

    /// <summary>Returns the start offsets of a group (DescribeShareGroupOffsets).</summary>
    /// <param name="group">The group.</param>
    /// <param name="partitions">The partitions; null for all partitions with an offset.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The group does not exist or is not a share group.</exception>
    public Task<IReadOnlyList<ShareGroupOffset>> OffsetsAsync(
        string group,
        IReadOnlyCollection<TopicPartition>? partitions = null,
        CancellationToken cancellation = default
    ) => FetchAsync(group, DescribeRequest(group, partitions), null, cancellation);

    /// <inheritdoc cref="GroupAdmin.AllOffsetsAsync"/>
    internal Task<IReadOnlyList<ShareGroupOffset>> AllOffsetsAsync(string group, Action hidesTopics, CancellationToken cancellation)
    {
        DescribeShareGroupOffsetsRequest request = DescribeRequest(group, null);
        request.ReportHiddenTopics = true;
        request.IncludeProgress = true;
        return FetchAsync(group, request, hidesTopics, cancellation);
    }

    private async Task<IReadOnlyList<ShareGroupOffset>> FetchAsync(
        string group,
        DescribeShareGroupOffsetsRequest request,
        Action? hidesTopics,
        CancellationToken cancellation
    )
    {
        DescribeShareGroupOffsetsResponse response = await requests.CoordinatorAsync(
            $"offsets of share group '{group}'",
            CoordinatorKey.Group(group),
            ApiKey.DescribeShareGroupOffsets,
            _ => request,
            static response => response.Groups.Count == 1 ? (ErrorCode)response.Groups[0].ErrorCode : ErrorCode.UnknownServerError,
            cancellation
        );
        if (response.HasHiddenTopics)
            hidesTopics?.Invoke();
        return
        [
            .. from topic in response.Groups[0].Topics
            from each in topic.Partitions
            orderby topic.TopicName, each.PartitionIndex
            select new ShareGroupOffset(
                new TopicPartition(topic.TopicName, each.PartitionIndex),
                each.StartOffset,
                each.LeaderEpoch,
                each.Lag,
                (ErrorCode)each.ErrorCode
            )
            {
                Finished = each.FinishedRecords,
                Waiting = each.WaitingRecords,
            },
        ];
    }

    /// <summary>Sets start offsets of a group without members (AlterShareGroupOffsets).</summary>
    /// <exception cref="KafkaException">The group has members, does not exist or is not a share group.</exception>
    public async Task<IReadOnlyList<ShareGroupOffset>> AlterOffsetsAsync(
        string group,
        IReadOnlyCollection<ShareGroupOffset> offsets,
        CancellationToken cancellation = default
    )
    {
        AlterShareGroupOffsetsResponse response = await requests.CoordinatorAsync(
            $"offsets of share group '{group}'",
            CoordinatorKey.Group(group),
            ApiKey.AlterShareGroupOffsets,
            _ => AlterRequest(group, offsets),
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        Dictionary<TopicPartition, ErrorCode> errors = [];
        foreach (AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponseTopic topic in response.Responses)
        {
            foreach (AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponsePartition each in topic.Partitions)
                errors[new TopicPartition(topic.TopicName, each.PartitionIndex)] = (ErrorCode)each.ErrorCode;
        }

        return [.. offsets.Select(each => each with { Error = errors.GetValueOrDefault(each.Partition, ErrorCode.UnknownServerError) })];
    }

    /// <summary>Deletes the offsets of whole topics in a group without members (DeleteShareGroupOffsets).</summary>
    /// <exception cref="KafkaException">The group has members, does not exist or is not a share group.</exception>
    public async Task<IReadOnlyList<ItemResult>> DeleteOffsetsAsync(
        string group,
        IReadOnlyCollection<string> topics,
        CancellationToken cancellation = default
    )
    {
        DeleteShareGroupOffsetsResponse response = await requests.CoordinatorAsync(
            $"offsets of share group '{group}'",
            CoordinatorKey.Group(group),
            ApiKey.DeleteShareGroupOffsets,
            _ =>
            {
                var request = new DeleteShareGroupOffsetsRequest { GroupId = group };
                foreach (string topic in topics)
                    request.Topics.Add().TopicName = topic;
                return request;
            },
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return [.. response.Responses.Select(static each => new ItemResult(each.TopicName, (ErrorCode)each.ErrorCode, each.ErrorMessage))];
    }

    private static DescribeShareGroupOffsetsRequest DescribeRequest(string group, IReadOnlyCollection<TopicPartition>? partitions)
    {
        var request = new DescribeShareGroupOffsetsRequest();
        DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestGroup entry = request.Groups.Add();
        entry.GroupId = group;
        entry.Topics = partitions is null ? null : new();
        foreach (IGrouping<string, TopicPartition> topic in (partitions ?? []).GroupBy(static each => each.Topic))
        {
            DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestTopic entryTopic = entry.Topics!.Add();
            entryTopic.TopicName = topic.Key;
            entryTopic.Partitions = [.. topic.Select(static each => each.Partition)];
        }

        return request;
    }

    private static AlterShareGroupOffsetsRequest AlterRequest(string group, IReadOnlyCollection<ShareGroupOffset> offsets)
    {
        var request = new AlterShareGroupOffsetsRequest { GroupId = group };
        foreach (IGrouping<string, ShareGroupOffset> topic in offsets.GroupBy(static each => each.Partition.Topic))
        {
            AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestTopic entry = request.Topics.Add();
            entry.TopicName = topic.Key;
            foreach (ShareGroupOffset each in topic)
            {
                AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestPartition partition = entry.Partitions.Add();
                partition.PartitionIndex = each.Partition.Partition;
                partition.StartOffset = each.StartOffset;
            }
        }

        return request;
    }
}
