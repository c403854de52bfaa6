using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;

namespace Moldau.Mirroring.Service.Sources;

/// <summary>Describes one side of a comparison as a consumer sees it, and fetches from it.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="TopicId">The id of its topic.</param>
/// <param name="Start">The log start offset.</param>
/// <param name="Stable">The last stable offset.</param>
/// <param name="End">The high watermark.</param>
/// <param name="Configs">The configs of the topic that delete records.</param>
internal sealed record ComparedLog(
    TopicPartition Partition,
    Uuid TopicId,
    long Start,
    long Stable,
    long End,
    IReadOnlyList<ConfigEntry> Configs
)
{
    private const short LastVersionByName = 12;
    private static readonly TimeSpan QuotaTime = TimeSpan.FromSeconds(30);

    /// <summary>Asks a cluster about a partition.</summary>
    /// <exception cref="KafkaException">The partition cannot be read.</exception>
    public static async Task<ComparedLog> DescribeAsync(KafkaClient client, TopicPartition partition, CancellationToken cancellation)
    {
        client.Cluster.AddInterest(partition.Topic, mayCreate: false, owner: 0);
        await client.Cluster.RefreshAsync(cancellation);
        TopicMetadata? topic = client.Snapshot.Topic(partition.Topic);
        if (topic?.Partition(partition.Partition) is null)
            throw KafkaException.Of(
                topic is { Error: not ErrorCode.None } ? topic.Error : ErrorCode.UnknownTopicOrPartition,
                $"{partition}",
                ApiKey.Metadata
            );
        Task<IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>>> configs = SourceProbe.ConfigsAsync(
            client,
            [partition.Topic],
            ["cleanup.policy", "retention.ms", "retention.bytes", "delete.retention.ms"],
            cancellation
        );
        Task<long> start = ListAsync(OffsetSpec.Earliest, IsolationLevel.ReadUncommitted),
            stable = ListAsync(OffsetSpec.Latest, IsolationLevel.ReadCommitted),
            end = ListAsync(OffsetSpec.Latest, IsolationLevel.ReadUncommitted);
        await Task.WhenAll(configs, start, stable, end);
        IReadOnlyList<ConfigEntry> entries = (await configs).GetValueOrDefault(partition.Topic) ?? [];
        return new ComparedLog(partition, topic.Id, await start, await stable, await end, entries);

        async Task<long> ListAsync(OffsetSpec spec, IsolationLevel isolation)
        {
            ListedOffset listed = (await client.Admin.Partitions.ListOffsetsAsync([partition], spec, isolation, cancellation))[0];
            return listed.Error == ErrorCode.None
                ? listed.Offset
                : throw KafkaException.Of(listed.Error, $"offsets of {partition}", ApiKey.ListOffsets);
        }
    }

    /// <summary>Returns whether <c>cleanup.policy</c> includes a policy.</summary>
    public bool Has(string policy) => Text("cleanup.policy")?.Contains(policy, StringComparison.Ordinal) == true;

    /// <summary>Returns a config that is a limit; null if there is no limit.</summary>
    public long? Limit(string key) =>
        long.TryParse(Text(key), System.Globalization.CultureInfo.InvariantCulture, out long value) && value >= 0 ? value : null;

    /// <summary>Fetches from an offset.</summary>
    /// <returns>The batches, and the offset up to which the log has no others; null if it no longer has the offset.</returns>
    /// <exception cref="KafkaException">The partition cannot be read.</exception>
    /// <exception cref="RecordFormatException">A batch is damaged.</exception>
    public async Task<(LogCursor Cursor, long To)?> FetchAsync(KafkaClient client, long offset, int bytes, CancellationToken cancellation)
    {
        if (offset < Start || offset >= End)
            return (new LogCursor(default, null), offset < Start ? Start : long.MaxValue);
        // A broker answers a fetch above the quota without records, and does not count it. The same fetch could be refused for ever.
        long began = client.Scheduler.Time.GetTimestamp();
        for (; client.Scheduler.Time.GetElapsedTime(began) < QuotaTime; bytes = Math.Max(1, bytes / 8))
        {
            (LogCursor? cursor, int throttleMs) = await FetchOnceAsync(client, offset, bytes, cancellation);
            if (throttleMs > 0)
                await client.Scheduler.Delay(TimeSpan.FromMilliseconds(Math.Min(throttleMs, QuotaTime.TotalMilliseconds)), cancellation);
            if (cursor is null)
                return null;
            if (cursor.End > offset)
                return (cursor, cursor.End);
        }

        return (new LogCursor(default, null), offset);
    }

    // The cursor is null if the log no longer has the offset, and empty only if the client is throttled.
    private async Task<(LogCursor? Cursor, int ThrottleMs)> FetchOnceAsync(
        KafkaClient client,
        long offset,
        int bytes,
        CancellationToken cancellation
    )
    {
        // Only read_committed lists the aborted transactions, and it ends at the last stable offset.
        bool isStable = offset < Stable;
        var request = new FetchRequest
        {
            MaxWaitMs = (int)Limits.FetchWait.TotalMilliseconds,
            MinBytes = 1,
            MaxBytes = bytes,
            IsolationLevel = (sbyte)(isStable ? IsolationLevel.ReadCommitted : IsolationLevel.ReadUncommitted),
        };
        FetchRequest.FetchTopic topic = request.Topics.Add();
        FetchRequest.FetchPartition entry = topic.Partitions.Add();
        (topic.Topic, entry.Partition, entry.FetchOffset, entry.PartitionMaxBytes) = (Partition.Topic, Partition.Partition, offset, bytes);
        LogCursor? cursor = null;
        int throttleMs = 0;
        Dictionary<TopicPartition, ErrorCode> errors = await new LeaderRequests(client.Cluster).RunAsync(
            [Partition],
            $"records of {Partition}",
            client.Cluster.Options.OperationTimeout,
            async (connection, _, token) =>
            {
                short version = connection.VersionOf(ApiKey.Fetch, LastVersionByName);
                FetchResponse response = await connection.SendAsync(request, version: version, cancellation: token);
                FetchResponse.PartitionData? data = response.Responses.SelectMany(static each => each.Partitions).FirstOrDefault();
                cursor = data is { ErrorCode: 0 } ? new LogCursor(data.Records.ToMemory(), isStable ? AbortedIn(data) : null) : null;
                var error = (ErrorCode)(data?.ErrorCode ?? response.ErrorCode);
                throttleMs = response.ThrottleTimeMs;
                // A slow object store gives an empty response, which must not be taken for missing records.
                if (error == ErrorCode.None && !(cursor?.End > offset) && throttleMs <= 0)
                    error = ErrorCode.OffsetNotAvailable;
                return [(Partition, error)];
            },
            cancellation
        );
        return errors[Partition] switch
        {
            ErrorCode.None => (cursor ?? new LogCursor(default, null), throttleMs),
            ErrorCode.OffsetOutOfRange => (null, throttleMs),
            var error => throw KafkaException.Of(error, $"offset {offset} of {Partition}", ApiKey.Fetch),
        };
    }

    private static IEnumerable<(long, long)> AbortedIn(FetchResponse.PartitionData data) =>
        (data.AbortedTransactions ?? []).Select(static each => ((long)each.ProducerId, (long)each.FirstOffset));

    private string? Text(string key) => Configs.FirstOrDefault(each => each.Name == key)?.Value;
}
