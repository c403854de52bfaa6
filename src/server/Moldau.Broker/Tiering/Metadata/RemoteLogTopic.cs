using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol.Batches;
using Moldau.Runtime;
using Moldau.Tiering;
using Moldau.Tiering.Records;

namespace Moldau.Broker.Tiering.Metadata;

/// <summary>
/// Keeps the metadata of remote segments in <c>__remote_log_metadata</c>, as Kafka's TopicBasedRemoteLogMetadataManager does. The node is a
/// client of the topic's leaders, itself included. The topic is created when the first partition is followed. Thread-safe.
/// </summary>
/// <remarks>
/// The node reads a partition of the topic while it follows a partition whose records go there, or leads it; it then knows the segments of
/// all partitions whose records go there.
/// A write is repeated until it is acknowledged, so a record may be there twice, and its second copy may follow later records of the
/// segment. The states of a segment only advance, so that readers, Kafka's too, ignore that copy.
/// </remarks>
internal sealed class RemoteLogTopic : BackgroundLoop, IMetadataObserver, IAsyncDisposable
{
    private readonly RemoteLogTopicOptions options;
    private readonly Func<Task> create;
    private readonly RemoteLogRetries retries;
    private readonly RemoteLogShardTable shards;
    private volatile bool hasMetadata;

    /// <summary>Initializes the topic of a node. Nothing is read before it has observed the metadata.</summary>
    /// <param name="nodeId">This node.</param>
    /// <param name="options">The settings.</param>
    /// <param name="create">Tries once to create the topic as <see cref="Description"/> says, and logs a refusal.</param>
    /// <param name="connect">Returns new connections to brokers, which this object closes.</param>
    /// <param name="scheduler">Runs the loops.</param>
    /// <param name="logger">The node's logger.</param>
    public RemoteLogTopic(
        int nodeId,
        RemoteLogTopicOptions options,
        Func<Task> create,
        Func<BrokerChannel> connect,
        IScheduler scheduler,
        ILogger logger
    )
        : base(scheduler, "remote log metadata creation")
    {
        this.options = options;
        this.create = create;
        retries = new RemoteLogRetries(options.FirstRetry, scheduler, logger);
        shards = new RemoteLogShardTable(nodeId, connect, retries, partition => Changed?.Invoke(partition), scheduler, logger);
    }

    /// <summary>
    /// Occurs when <see cref="Find"/> has a new result for a followed partition, also the first one, unless it had that when the partition
    /// was followed. Handlers run on the scheduler, perhaps at the same time; they must neither block nor throw.
    /// </summary>
    public event Action<RemotePartition>? Changed;

    /// <summary>Gets how the topic is created.</summary>
    public InternalTopic Description =>
        new(TopicNames.RemoteLogMetadata, options.Partitions, options.ReplicationFactor)
        {
            Config =
            [
                (TopicKeys.CleanupPolicy.Name, "delete"),
                (TopicKeys.RetentionMs.Name, $"{options.RetentionMs}"),
                // Kafka leaves this to the default of the brokers, with which the first records of live segments may be deleted.
                (TopicKeys.RetentionBytes.Name, "-1"),
                (TopicKeys.RemoteStorageEnable.Name, "false"),
                (TopicKeys.MinInsyncReplicas.Name, $"{options.MinInSyncReplicas}"),
            ],
        };

    /// <summary>Keeps the metadata of a partition up to date until the result is disposed.</summary>
    public IDisposable Follow(RemotePartition partition)
    {
        shards.Count(partition, 1);
        CreateIfNeeded();
        return new Following(shards, partition);
    }

    /// <summary>Returns the segments of a partition as they are known now; null until its metadata has been read to the end once.</summary>
    public RemoteLog? Find(RemotePartition partition) => shards.ShardOf(partition)?.Find(partition);

    /// <summary>Returns the segments of a followed partition, with every change that was committed before the call.</summary>
    /// <exception cref="TierException">The topic could not be read in time.</exception>
    public Task<RemoteLog> ReadLatestAsync(RemotePartition partition, CancellationToken cancellation) =>
        RunAsync(partition, "read", static shard => shard.CatchUpAsync(), cancellation);

    /// <summary>
    /// Records the state of a segment: the whole segment for <see cref="RemoteSegmentState.CopyStarted"/>, otherwise the change. Returns
    /// when the record is committed and <see cref="Find"/> has seen it, which ignores a change that the segment's state no longer allows.
    /// </summary>
    /// <param name="segment">The segment in its new state, of a followed or led partition.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="TierException">The record may or may not have been written.</exception>
    /// <remarks>Kafka's records have no field for the leader epoch.</remarks>
    public Task WriteAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), NullableBytes.Null, SegmentRecords.Encode(segment));
        byte[] batch = builder.BuildArray();
        RemoteLogShard? writtenTo = null;
        return RunAsync(segment.Partition, "written", AppendAndReadAsync, cancellation);

        async Task AppendAndReadAsync(RemoteLogShard shard)
        {
            // A shard is replaced when its partition has lost records, perhaps this one.
            if (writtenTo != shard)
                await shard.RequireLeader().Broker.AppendAsync(shard.Number, batch);
            writtenTo = shard;
            await shard.CatchUpAsync();
        }
    }

    /// <summary>
    /// Returns the partitions that have segments, and whose metadata is in a partition of the topic that this node leads.
    /// </summary>
    public IReadOnlyList<RemotePartition> Led() =>
        [
            .. shards
                .Led()
                .SelectMany(static shard => shard.Logs.Keys)
                .OrderBy(static partition => partition.TopicId)
                .ThenBy(static partition => partition.Partition),
        ];

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (IsStopped)
            return;
        shards.Update(image.Topics.Find(TopicNames.RemoteLogMetadata));
        hasMetadata = true;
        CreateIfNeeded();
    }

    /// <summary>Ends all reads and writes, and closes the connections.</summary>
    public ValueTask DisposeAsync()
    {
        _ = StopAsync();
        return new ValueTask(shards.CloseAsync());
    }

    private static TierException Missing() => new("the topic has not been created yet; the node's log says why if that has failed");

    private void CreateIfNeeded()
    {
        if (hasMetadata && shards.NeedsTopic)
            Wake();
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        await retries.RunAsync(TryAsync, stopped);
        return NextTurn.WhenWoken;

        async Task TryAsync()
        {
            if (shards.NeedsTopic)
                await create();
            if (shards.NeedsTopic)
                throw Missing();
        }
    }

    // The operation runs by itself, because a request on its way cannot be cancelled.
    private async Task<RemoteLog> RunAsync(
        RemotePartition partition,
        string verb,
        Func<RemoteLogShard, Task> operation,
        CancellationToken cancellation
    )
    {
        using IDisposable following = Follow(partition);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation, Stopping);
        CancellationToken token = over.Token;
        var result = new TaskCompletionSource<RemoteLog?>(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenRegistration registration = token.Register(() => result.TrySetResult(null));
        TierException? failure = null;
        _ = Scheduler.Start("remote log metadata request", () => retries.RunAsync(TryAsync, token, e => failure = e));
        await result.Task.EndsWithinAsync(options.Wait, Scheduler);
        over.Cancel();
        if (await result.Task is { } log)
            return log;
        cancellation.ThrowIfCancellationRequested();
        string reason = IsStopped ? "the node stops" : failure?.Message ?? "its leader has not answered";
        throw new TierException($"The metadata of {partition} could not be {verb} in {TopicNames.RemoteLogMetadata}: {reason}", failure);

        async Task TryAsync()
        {
            RemoteLogShard shard = shards.ShardOf(partition) ?? throw Missing();
            await operation(shard);
            result.TrySetResult(shard.Find(partition));
        }
    }

    private sealed class Following(RemoteLogShardTable shards, RemotePartition partition) : IDisposable
    {
        private int isDisposed;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref isDisposed, 1) == 0)
                shards.Count(partition, -1);
        }
    }
}
