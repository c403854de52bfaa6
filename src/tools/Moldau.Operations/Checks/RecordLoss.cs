using Moldau.Client.Admin;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Operations.Checks;

/// <summary>Represents how a change of configs narrows what a topic keeps.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="RetentionMs">The new <c>retention.ms</c>; null unless it is lower.</param>
/// <param name="RetentionBytes">The new <c>retention.bytes</c>; null unless it is lower.</param>
/// <param name="BeginsCompaction">Whether the topic becomes a compacted one.</param>
internal sealed record RetentionChange(string Topic, long? RetentionMs, long? RetentionBytes, bool BeginsCompaction)
{
    /// <summary>Gets whether the topic was only compacted, and its records now expire.</summary>
    public bool BeginsExpiry { get; init; }
}

/// <summary>Estimates how many of the present records a lower retention or compaction deletes, whether or not a group reads them.</summary>
internal sealed class RecordLoss(ChangeCheck check, TopicReaders readers)
{
    private const string Question = "how many records are deleted";

    // Each sample takes up to two seconds.
    private const int SampledTopicsMax = 3;

    private readonly IClusterAccess cluster = check.Cluster;

    /// <summary>Warns once for each new limit that deletes records.</summary>
    public Task WarnAsync(IEnumerable<RetentionChange> changes) => check.RunAsync(Question, async () =>
        {
            RetentionChange[] narrower = [.. changes.Where(static each => each is not (_, null, null, false))];
            if (narrower.Length == 0)
                return;
            ILookup<string, Log> logs = await ReadLogsAsync([.. narrower.Select(static each => each.Topic)]);
            Log[] LogsOf(IEnumerable<RetentionChange> some) => [.. some.SelectMany(each => logs[each.Topic])];
            foreach (
                var same in narrower.Where(static each => each.RetentionMs is not null).GroupBy(static each => each.RetentionMs!.Value)
            )
                await WarnOfAgeAsync(LogsOf(same), same.Key);
            foreach (
                var same in narrower
                    .Where(static each => each.RetentionBytes is not null)
                    .GroupBy(static each => each.RetentionBytes!.Value)
            )
                await WarnOfSizeAsync(LogsOf(same), same.Key);
            await WarnOfCompactionAsync(LogsOf(narrower.Where(static each => each.BeginsCompaction)));
        });

    // Returns the partitions that have records.
    private async Task<ILookup<string, Log>> ReadLogsAsync(string[] topics)
    {
        Dictionary<TopicPartition, int> leaders = (
            from topic in await cluster.Admin.Topics.DescribeAsync(topics, cluster.Cancellation)
            from partition in topic.Partitions
            select KeyValuePair.Create(new TopicPartition(topic.Name, partition.Number), partition.LeaderId)
        ).ToDictionary();
        Dictionary<TopicPartition, long> ends = Found(await LogOffsets.EndsAsync(cluster, leaders.Keys)),
            starts = await ListAsync([.. ends.Keys], OffsetSpec.Earliest);
        return starts
            .Select(start => new Log(start.Key, leaders[start.Key], start.Value, ends[start.Key]))
            .Where(static log => log.Records > 0)
            .ToLookup(static log => log.Id.Topic);
    }

    private async Task WarnOfAgeAsync(Log[] logs, long retentionMs)
    {
        long sinceMs = Math.Max(0, cluster.Time.GetUtcNow().ToUnixTimeMilliseconds() - retentionMs);
        Dictionary<TopicPartition, long> kept = await ListAsync(
            [.. logs.Select(static log => log.Id)],
            OffsetSpec.At(DateTimeOffset.FromUnixTimeMilliseconds(sinceMs))
        );
        if (Describe(logs, Expired) is { } loss)
            check.Warn($"retention.ms={retentionMs} deletes about {loss}: those from before {Numbers.Time(sinceMs)} UTC");

        long Expired(Log log) =>
            kept.GetValueOrDefault(log.Id, log.Start) switch
            {
                < 0 => log.Records,
                var first => Math.Clamp(first - log.Start, 0, log.Records),
            };
    }

    private async Task WarnOfSizeAsync(Log[] logs, long retentionBytes)
    {
        if (logs.Length == 0)
            return;
        Dictionary<TopicPartition, long> sizes = await SizesAsync(logs),
            localStarts =
                await TierOffsets.ListAsync(cluster, logs.Select(static log => log.Id), OffsetSpec.EarliestLocal, cluster.Timeout);
        string precision = logs.All(log => sizes.ContainsKey(log.Id)) ? "about" : "up to";
        if (Describe(logs, Excess) is { } loss)
            check.Warn(
                $"retention.bytes={retentionBytes} deletes {precision} {loss}: each partition keeps {ByteSize.Text(retentionBytes)}"
            );
        await readers.BeforeSizeLimitAsync(
            logs.Where(log => Excess(log) > 0).ToDictionary(static log => log.Id, log => log.Start + Excess(log))
        );

        // The records on the disk stand for those in the tier, too.
        long Excess(Log log)
        {
            long local = log.End - Math.Max(log.Start, localStarts.GetValueOrDefault(log.Id));
            if (!sizes.TryGetValue(log.Id, out long bytes) || bytes == 0 || local <= 0)
                return log.Records;
            return (long)Math.Ceiling(Math.Max(0, log.Records - (double)retentionBytes * local / bytes));
        }
    }

    private async Task WarnOfCompactionAsync(Log[] logs)
    {
        const string Effect = "cleanup.policy=compact keeps only the latest record of each key, and none without a key";
        IGrouping<string, Log>[] topics = [.. logs.GroupBy(static log => log.Id.Topic)];
        List<Log> unsampled = [.. topics.Skip(SampledTopicsMax).SelectMany(static topic => topic)];
        foreach (IGrouping<string, Log> topic in topics.Take(SampledTopicsMax))
        {
            string all = Numbers.Of(topic.Sum(static log => log.Records), "record");
            switch (await KeySample.ReadAsync(cluster, [.. topic.Select(static log => (log.Id, log.Start, log.End))]))
            {
                case null:
                    unsampled.AddRange(topic);
                    break;
                case { IsComplete: true } whole:
                    check.Warn($"{Effect}: that deletes {Numbers.Of(whole.Superseded)} of the {all} of {topic.Key}");
                    break;
                case var part:
                    check.Warn(
                        $"{Effect}: that deletes {Numbers.Of(part.Superseded)} of {Numbers.Of(part.Records, "recent record")} of "
                            + $"{topic.Key}, and probably a larger share of all its {all}"
                    );
                    break;
            }
        }

        if (Describe(unsampled, static log => log.Records) is { } loss)
            check.Warn($"{Effect}: that deletes up to {loss}");
    }

    // Null if nothing is lost.
    private static string? Describe(IEnumerable<Log> logs, Func<Log, long> lostIn)
    {
        string[] topics =
        [
            .. from log in logs
            group log by log.Id.Topic into topic
            let lost = topic.Sum(lostIn)
            where lost > 0
            orderby lost descending
            select $"{Numbers.Of(lost)} of the {Numbers.Of(topic.Sum(static log => log.Records), "record")} of {topic.Key}",
        ];
        return topics.Length > 0 ? Phrases.List(topics, ChangeCheck.NamesMax) : null;
    }

    // Sizes need Describe on the cluster. Without them the estimate is an upper bound.
    private async Task<Dictionary<TopicPartition, long>> SizesAsync(Log[] logs)
    {
        Dictionary<TopicPartition, long> sizes = [];
        if (!(await cluster.Admin.Acls.ClusterOperationsAsync(cluster.Cancellation)).Contains(AclOperation.Describe))
            return sizes;
        foreach (IGrouping<int, TopicPartition> led in logs.GroupBy(static log => log.Leader, static log => log.Id))
        {
            await check.RunAsync(Question, async () =>
            {
                IReadOnlyList<LogDirDescription> directories = await cluster.Admin.Cluster.DescribeLogDirsOnceAsync(
                    led.Key,
                    led,
                    cluster.Cancellation
                );
                foreach (LogDirReplica replica in directories.SelectMany(static each => each.Replicas).Where(static each => !each.IsFuture))
                    sizes[replica.Partition] = replica.Bytes;
            });
        }

        return sizes;
    }

    private async Task<Dictionary<TopicPartition, long>> ListAsync(TopicPartition[] partitions, OffsetSpec spec) =>
        partitions.Length == 0
            ? []
            : Found(await cluster.Admin.Partitions.ListOffsetsAsync(partitions, spec, cancellation: cluster.Cancellation));

    private Dictionary<TopicPartition, long> Found(IReadOnlyList<ListedOffset> listed)
    {
        if (listed.FirstOrDefault(static each => each.Error != ErrorCode.None) is { } failed)
            check.Unknown(Question, $"{failed.Partition}: {AccessErrors.Explain(failed.Error, ApiKey.ListOffsets)}");
        return LogOffsets.Found(listed);
    }

    private sealed record Log(TopicPartition Id, int Leader, long Start, long End)
    {
        public long Records => End - Start;
    }
}
