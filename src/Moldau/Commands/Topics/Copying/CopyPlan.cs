using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Topics.Copying;

/// <summary>
/// Represents where a copy of a topic continues. The progress is in the target's cluster, as the committed offsets of a group: the next offset
/// of each partition in the source, and in its metadata the end of the copy at that time, the id of the source topic, and when
/// the copy was last complete, separated by slashes.
/// </summary>
internal sealed class CopyPlan
{
    public const string TimestampType = "message.timestamp.type";

    private readonly string group;

    private CopyPlan(string source, string target, string group, List<PartitionCopy> partitions)
    {
        Source = source;
        Target = target;
        this.group = group;
        Partitions = partitions;
    }

    public string Source { get; }

    public string Target { get; }

    public Uuid SourceId { get; private init; }

    public bool IsToOtherCluster { get; private init; }

    public IReadOnlyList<PartitionCopy> Partitions { get; }

    /// <summary>Creates the target if it does not exist, and looks up the progress of an earlier call.</summary>
    /// <exception cref="UsageException">The source and the target are the same topic.</exception>
    /// <exception cref="KafkaException">The target has too few partitions, or records from elsewhere.</exception>
    public static async Task<CopyPlan> MakeAsync(Session session, KafkaClient client, string source, string target)
    {
        TopicMetadata from = await DescribedTopic.FindAsync(session, source);
        string cluster = (await session.Admin.Cluster.DescribeAsync(session.Cancellation)).ClusterId;
        bool isToOther = cluster != (await client.Admin.Cluster.DescribeAsync(session.Cancellation)).ClusterId;
        if (source == target && !isToOther)
            throw new UsageException("the copy needs another name, or another cluster: --to HOST:PORT");
        int partitions = await CreateAsync(session, client, from, target);
        if (partitions < from.Partitions.Count)
            throw new KafkaException(
                ErrorCode.InvalidPartitions,
                $"topic '{target}' has {Numbers.Count(partitions, "partition")}, and '{source}' has {from.Partitions.Count}: add some with 'moldau topic alter {target} --partitions {from.Partitions.Count}'"
            );
        string group = CopyGroup.Of(cluster, source);
        TopicPartition[] copies = [.. from.Partitions.Select(partition => new TopicPartition(target, partition.Number))];
        Dictionary<int, CommittedOffset> progress = (await client.Admin.Groups.OffsetsAsync(group, copies, session.Cancellation))
            .Where(static each => each.Offset >= 0)
            .ToDictionary(static each => each.Partition.Partition);
        return new CopyPlan(
            source,
            target,
            group,
            [
                .. (await client.Admin.Partitions.ListOffsetsAsync(copies, OffsetSpec.Latest, cancellation: session.Cancellation)).Select(
                    end => PartitionOf(source, end, progress.GetValueOrDefault(end.Partition.Partition))
                ),
            ]
        )
        {
            SourceId = from.Id,
            IsToOtherCluster = isToOther,
        };
    }

    /// <summary>Saves the progress.</summary>
    /// <param name="client">The client of the target's cluster.</param>
    /// <param name="partitions">The partitions that have progressed.</param>
    /// <exception cref="KafkaException">The group's coordinator refuses it.</exception>
    public async Task SaveAsync(KafkaClient client, IEnumerable<PartitionCopy> partitions)
    {
        CommittedOffset[] offsets =
        [
            .. partitions.Select(each => new CommittedOffset(
                new TopicPartition(Target, each.Source.Partition),
                each.Next,
                Metadata: FormattableString.Invariant($"{each.End}/{SourceId}/{each.CompleteAtMs}")
            )),
        ];
        if (offsets.Length == 0)
            return;
        CommittedOffset? refused = (await client.Admin.Groups.AlterOffsetsAsync(group, offsets)).FirstOrDefault(static each =>
            each.Error != ErrorCode.None
        );
        if (refused is not null)
            throw KafkaException.Of(refused.Error, $"the progress was not saved in group '{group}'", ApiKey.OffsetCommit);
    }

    private static PartitionCopy PartitionOf(string source, ListedOffset end, CommittedOffset? progress)
    {
        if (end.Error != ErrorCode.None)
            throw KafkaException.Of(end.Error, $"{end.Partition}", ApiKey.ListOffsets);
        long saved = 0;
        string[] parts = (progress?.Metadata ?? "").Split('/');
        bool isKnown = progress is null
            ? end.Offset == 0
            : long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out saved) && saved <= end.Offset;
        if (!isKnown)
            throw new KafkaException(
                ErrorCode.InvalidRequest,
                $"{end.Partition} has records, but no progress of a copy of '{source}' is known: choose another name, or delete the topic first"
            );
        return new PartitionCopy(new TopicPartition(source, end.Partition.Partition))
        {
            Next = progress?.Offset ?? 0,
            End = end.Offset,
            Unsaved = end.Offset - saved,
            IsBegun = progress is not null,
            SourceId = parts is [_, var id, ..] && Uuid.TryParse(id, out Uuid pinned) ? pinned : Uuid.Zero,
            CompleteAtMs = long.TryParse(parts.ElementAtOrDefault(2), CultureInfo.InvariantCulture, out long atMs) ? atMs : null,
        };
    }

    private static async Task<Dictionary<string, string>> ConfigsAsync(Session session, string topic)
    {
        try
        {
            IReadOnlyList<ConfigEntry> entries = await DescribedTopic.ConfigsAsync(session, topic);
            Dictionary<string, string> configs = entries
                // Throttles name the brokers of the source.
                .Where(static entry =>
                    entry is { Source: ConfigSource.DynamicTopic, Value: not null }
                    && !Metadata.Control.MirrorRules.IsKey(entry.Name)
                    && !entry.Name.EndsWith("throttled.replicas", StringComparison.Ordinal)
                )
                .ToDictionary(static entry => entry.Name, static entry => entry.Value!);
            if (entries.Any(static entry => entry is { Name: TimestampType, Value: "LogAppendTime" }))
                KeepTimestamps(configs, topic);
            return configs;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.TopicAuthorizationFailed)
        {
            throw new KafkaException(e.Code, $"{e.Message}. To copy only the records, create the target first", e);
        }
    }

    private static void KeepTimestamps(Dictionary<string, string> configs, string source)
    {
        // The limits of timestamps have no effect in the source, and would refuse its old records in the copy.
        foreach (string key in configs.Keys.Where(static key => key.StartsWith("message.timestamp.", StringComparison.Ordinal)).ToArray())
            configs.Remove(key);
        configs[TimestampType] = "CreateTime";
        Terminal.Warning(
            $"'{source}' has {TimestampType}=LogAppendTime. The copy gets CreateTime, so that its records keep their timestamps"
        );
    }

    private static async Task<int> CreateAsync(Session session, KafkaClient client, TopicMetadata source, string target)
    {
        TopicMetadata existing = (await client.Admin.Topics.DescribeAsync([target], session.Cancellation))[0];
        if (existing.Error == ErrorCode.None)
            return existing.Partitions.Count;
        if (existing.Error != ErrorCode.UnknownTopicOrPartition)
            throw KafkaException.Of(existing.Error, $"topic '{target}'", ApiKey.Metadata);
        Dictionary<string, string> configs = await ConfigsAsync(session, source.Name);
        (
            await client.Admin.Topics.CreateAsync(
                [new NewTopic(target, source.Partitions.Count) { Configs = configs }],
                cancellation: session.Cancellation
            )
        )[0]
            .ThrowIfFailed();
        return source.Partitions.Count;
    }
}

/// <summary>Represents the progress of a copy in one partition.</summary>
/// <param name="source">The partition in the source.</param>
internal sealed class PartitionCopy(TopicPartition source)
{
    public TopicPartition Source { get; } = source;

    /// <summary>Gets whether an earlier call has saved its progress.</summary>
    public bool IsBegun { get; init; }

    /// <summary>Gets the id that the source had then; zero if it is unknown.</summary>
    public Uuid SourceId { get; init; }

    /// <summary>Gets or sets the latest time of which the copy has all records; null if that is unknown.</summary>
    public long? CompleteAtMs { get; set; }

    /// <summary>Gets or sets the first offset in the source that is not copied.</summary>
    public long Next { get; set; }

    /// <summary>Gets or sets the end of the copy.</summary>
    public long End { get; set; }

    /// <summary>Gets the number of records that were copied after <see cref="Next"/> was saved, by a call that has ended suddenly.</summary>
    public long Unsaved { get; init; }
}
