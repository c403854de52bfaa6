using Moldau.Broker.Metrics;
using Moldau.Broker.Partitions;
using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Replication;

/// <summary>
/// Copies partitions from one leader: a loop that sends one fetch after the other, with all partitions that are ready. Partitions are added
/// and removed by the metadata publisher; everything else belongs to the loop. Its one turn runs on the socket thread of its connection, and
/// must not block.
/// </summary>
/// <remarks>
/// With <c>moldau.durability=fsync</c> a fetch offset tells the leader what is durable here. A partition with new records is therefore left
/// out until they are flushed, unless it is behind the leader's high watermark (docs/design/replication.md#fetching-ahead). While a slow
/// flush runs, the other partitions are fetched without waiting at the leader, unless that would delay the report of the flush
/// (<see cref="FetchPacing"/>).
/// </remarks>
internal sealed class ReplicaFetcher(LeaderConnection leader, FollowerServices services)
    : BackgroundLoop(services.Scheduler, "replica fetcher")
{
    /// <summary>How long a fetcher waits for flushes of its partitions before it fetches the others again.</summary>
    private const int ReplicaFlushWaitMs = 10;

    /// <summary>Minimum interval at which a fetcher reconnects for new partitions, or many new topics would cause as many connections.</summary>
    private const int ReplicaExpediteIntervalMs = 1000;

    /// <summary>How long a fetch waits at the leader within that interval, and so how long a new partition waits for the next one.</summary>
    private const int ExpeditedWaitMs = 50;

    /// <summary>Pause before a follower first asks a leader again that has not applied the latest metadata. Doubles with each attempt.</summary>
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(10);

    // Most threads of a log directory.
    private const int TruncationsAtOnce = 48;

    /// <summary>Number of such attempts before a follower waits for <c>replica.fetch.backoff.ms</c>.</summary>
    private const int ReplicaQuickRetries = 6;

    /// <summary>Size of the response that a fetcher asks for when the memory for replication is used up.</summary>
    private const int ResponseBytesMin = 1024 * 1024;

    private readonly ReplicaFetcherOptions options = services.Options;
    private readonly FetchablePartitions partitions = new(services.Options.CountsFlushedOnly, services.Throttle, () => services.NowMs);
    private readonly Signal changed = new(services.Scheduler.Time, isOnLoops: true);
    private readonly ReplicaFetchSession session = new(services.Options.PartitionMaxBytes, services.Options.ResponseMaxBytes);
    private readonly FetchPacing pacing = new();
    private readonly List<NextFetch> ready = [];
    private readonly ResponseBuffer buffer = new();
    private readonly RecentRate requestRate = new(services.Scheduler.Time);
    private readonly WarningLimiter warnings = new(services.Scheduler.Time, Limits.RepeatedWarning),
        paceNotices = new(services.Scheduler.Time, Limits.RepeatedWarning);
    private long expeditedMs;
    private volatile bool isPolling,
        isExpedited;

    /// <inheritdoc cref="LeaderConnection.Name"/>
    public string ClientId => leader.Name;

    /// <summary>Gets the number of fetches so far. Metrics read the counts on any thread.</summary>
    public long Requests { get; private set; }

    /// <summary>Gets the bytes of the records that were fetched so far.</summary>
    public long Bytes { get; private set; }

    public double RequestsPerSecond => requestRate.Of(Requests);

    /// <summary>Gets the number of partitions.</summary>
    public int Count => partitions.Count;

    /// <summary>Gets whether the loop has ended because of a bug.</summary>
    public bool HasFailed => Idle.IsCompleted && !IsStopped;

    private bool WasExpeditedLately => services.NowMs - expeditedMs < ReplicaExpediteIntervalMs;

    private int MaxWaitMs => WasExpeditedLately ? Math.Min(options.MaxWaitMs, ExpeditedWaitMs) : options.MaxWaitMs;

    public void Add(FollowedPartition partition)
    {
        partitions.Add(partition);
        changed.Set();
    }

    /// <summary>
    /// Called when partitions have been added. If the fetcher waits at the leader for records of the others, it closes the connection and
    /// fetches again: otherwise the first writes to a new partition, or after a change of leader, would be committed only after
    /// <c>replica.fetch.wait.max.ms</c>.
    /// </summary>
    public void Expedite()
    {
        if (!isPolling || WasExpeditedLately)
            return;
        expeditedMs = services.NowMs;
        isExpedited = true;
        leader.Disconnect();
    }

    /// <summary>
    /// Removes a partition. A response that is being handled cannot change its log any more, because the log refuses what belongs to an old
    /// leader epoch.
    /// </summary>
    public void Remove(FollowedPartition partition)
    {
        partitions.Remove(partition);
        changed.Set();
    }

    /// <inheritdoc cref="ReplicaFetchSession.PositionOf"/>
    /// <remarks>Not thread-safe: only for a caller that runs on the same thread as the loop.</remarks>
    public FollowerPosition? PositionOf(ReplicaKey key) => session.PositionOf(key);

    /// <summary>Called after the log of a partition was flushed.</summary>
    public void Flushed(FollowedPartition partition)
    {
        if (partitions.Flushed(partition))
            changed.Set();
    }

    /// <summary>Stops the loop and closes the connection.</summary>
    public override async Task StopAsync()
    {
        Task last = base.StopAsync();
        changed.Set();
        await leader.CloseAsync();
        await last;
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        bool hasReceived = true;
        while (!IsStopped)
        {
            // Also before: a flush that ends during the call has excluded its partition, which must not wait at the leader for records of
            // the others.
            bool areFlushing = partitions.AreFlushing;
            long nextMs = partitions.CollectReady(ready, areAllDue: session.NeedsAll);
            areFlushing |= partitions.AreFlushing;
            long? heldUntilMs = pacing.HoldUntil(services.NowMs, partitions.LastFlushMs);
            if ((ready.Count > 0 || partitions.HasIdle) && (!areFlushing || (hasReceived && heldUntilMs is null)))
            {
                hasReceived = await FetchAsync(areFlushing ? 0 : (int)Math.Clamp(nextMs - services.NowMs, 0, MaxWaitMs));
                continue;
            }

            hasReceived = true;
            // The others continue before all flushes are done if a disk hangs.
            if (areFlushing)
                nextMs = Math.Min(nextMs, heldUntilMs ?? services.NowMs + ReplicaFlushWaitMs);
            await changed.WaitUntilAsync(nextMs, services.NowMs);
        }

        partitions.Unsubscribe();
        return NextTurn.WhenWoken;
    }

    // Returns whether it is worth to fetch again at once.
    private async Task<bool> FetchAsync(int maxWaitMs)
    {
        // Replication never waits for memory. With little of it, the responses are smaller.
        using MemoryLease memory = services.Memory.TakeBetween(ResponseBytesMin, options.ResponseMaxBytes);
        try
        {
            // Partitions that are held back, or were added meanwhile, must not wait at the leader for records of the others.
            if (ready.Exists(static each => !each.Followed.IsCompared))
            {
                await new HistoryComparison(leader, services, Delay).RunAsync(ready);
                maxWaitMs = 0;
            }

            FetchResponse response = await RequestAsync(maxWaitMs, (int)memory.Bytes);
            if (session.Handle(response))
                return await HandleAsync(response);
            // The leader has dropped the session. The next request begins a new one.
            if ((ErrorCode)response.ErrorCode is not (ErrorCode.FetchSessionIdNotFound or ErrorCode.InvalidFetchSessionEpoch))
                BackOff(NodeRefusals.Explain((ErrorCode)response.ErrorCode));
        }
        catch (KafkaException failure)
        {
            isPolling = false;
            session.Restart();
            partitions.Disconnected();
            // Reset only here: the connection may be closed after the fetch for which that was decided.
            if (!Interlocked.Exchange(ref isExpedited, false) && !IsStopped)
            {
                services.LeaderLost();
                BackOff(failure.Message);
            }
        }
        finally
        {
            buffer.Release();
        }

        return true;
    }

    private async Task<FetchResponse> RequestAsync(int maxWaitMs, int maxBytes)
    {
        var request = new FetchRequest
        {
            MaxWaitMs = maxWaitMs,
            MinBytes = options.MinBytes,
            MaxBytes = maxBytes,
        };
        session.Fill(request, ready, partitions.Due);
        partitions.Settle(session);
        isPolling = maxWaitMs > 0;
        long sentMs = services.NowMs;
        FetchResponse response = await leader.FetchAsync(request, buffer);
        isPolling = false;
        pacing.Answered(services.NowMs - sentMs, mayHaveWaited: maxWaitMs > 0);
        if (!partitions.AreFlushing)
            pacing.FlushBegan(services.NowMs);
        Requests++;
        return response;
    }

    private async Task<bool> HandleAsync(FetchResponse response)
    {
        if (UnpreparedLogs(response) is { } logs)
            await FirstAppends.PrepareAsync(services.Scheduler, logs);
        bool hasReceived = false;
        List<(ReplicaKey Key, FetchResponse.PartitionData Data)>? diverged = null;
        foreach (FetchResponse.FetchableTopicResponse topic in response.Responses)
        {
            foreach (FetchResponse.PartitionData data in topic.Partitions)
            {
                var key = new ReplicaKey(topic.TopicId, data.PartitionIndex);
                if (data is { ErrorCode: 0, DivergingEpoch.EndOffset: >= 0 })
                    (diverged ??= []).Add((key, data));
                else if (Find(key) is { } followed)
                {
                    hasReceived |= data.Records.Length > 0;
                    // The log may get another last batch.
                    if (data.ErrorCode != 0)
                        followed.IsCompared = false;
                    Offset end = followed.Partition.Log.LogEndOffset;
                    await ConcludeAsync(followed, data, end, await services.Logs.ApplyAsync(followed, data));
                }
            }
        }

        if (diverged is not null)
            await TruncateAsync(diverged);
        return hasReceived;
    }

    // A truncation waits for several commits of the file system, which those that run together share.
    private async Task TruncateAsync(List<(ReplicaKey Key, FetchResponse.PartitionData Data)> diverged)
    {
        foreach ((ReplicaKey Key, FetchResponse.PartitionData Data)[] some in diverged.Chunk(TruncationsAtOnce))
        {
            List<(FollowedPartition, FetchResponse.PartitionData, Offset, Task<FetchOutcome>)> running = [];
            foreach ((ReplicaKey key, FetchResponse.PartitionData data) in some)
            {
                if (Find(key) is not { } followed)
                    continue;
                followed.IsCompared = false;
                running.Add((followed, data, followed.Partition.Log.LogEndOffset, services.Logs.ApplyAsync(followed, data).AsTask()));
            }

            foreach ((FollowedPartition followed, FetchResponse.PartitionData data, Offset end, Task<FetchOutcome> outcome) in running)
                await ConcludeAsync(followed, data, end, await outcome);
        }
    }

    private async ValueTask ConcludeAsync(FollowedPartition followed, FetchResponse.PartitionData data, Offset end, FetchOutcome outcome)
    {
        partitions.Answered(followed);
        if (outcome == FetchOutcome.OutOfRange)
            outcome = await services.Logs.ResetAsync(followed, data, leader);
        if (outcome == FetchOutcome.MovedToTier && services.TierStarts is { } starts)
            outcome = await starts.BeginAsync(followed, leader);
        partitions.AwaitFlush(followed, isRequested: outcome == FetchOutcome.Continue && data.Records.Length > 0);
        if (followed.IsUnflushed)
            followed.Received(data.Records.Length);
        if (outcome == FetchOutcome.Continue)
            Continue(followed, data, end);
        else
            Delay(followed, outcome, (ErrorCode)data.ErrorCode);
        await LoopWaits.ShareLoopAsync();
    }

    private List<PartitionLog>? UnpreparedLogs(FetchResponse response)
    {
        List<PartitionLog>? logs = null;
        foreach (FetchResponse.FetchableTopicResponse topic in response.Responses)
        foreach (FetchResponse.PartitionData data in topic.Partitions)
        {
            if (
                data.Records.Length > 0
                && partitions.Find(new ReplicaKey(topic.TopicId, data.PartitionIndex))?.Partition.Log is { IsFirstAppendSlow: true } log
            )
                (logs ??= []).Add(log);
        }

        return logs;
    }

    // A partition may have been removed, or added again with another epoch, since the request was sent. A repair may change its last epoch.
    private FollowedPartition? Find(ReplicaKey key) =>
        partitions.Find(key) is { } followed
        && session.PositionOf(key) is { } sent
        && sent.LeaderEpoch == followed.Epoch
        && (sent.LogEnd, sent.LastEpoch) == (followed.Partition.Log.LogEndOffset, followed.Partition.Log.LatestEpoch)
            ? followed
            : null;

    private void Continue(FollowedPartition followed, FetchResponse.PartitionData data, Offset endBefore)
    {
        followed.Errors = 0;
        followed.IsFailed = false;
        followed.LeaderHighWatermark = data.HighWatermark;
        if (data.HighWatermark >= 0)
            followed.Lag = Math.Max(0, data.HighWatermark - followed.Partition.Log.LogEndOffset);
        services.Throttle.Record(followed.Partition.Name, data.Records.Length);
        followed.Partition.Traffic.Replicated(data.Records.Length);
        Bytes += data.Records.Length;
        Pace(followed, data.Records.Length, endBefore);
    }

    private void Pace(FollowedPartition followed, int bytes, Offset endBefore)
    {
        followed.IsPaced = false;
        if (followed.Lag <= 0 || !partitions.MayPace(followed))
            return;
        LogDirectory directory = followed.Partition.Log.Directory;
        directory.Io.Reassignments.Gained(followed.Gain(bytes, followed.Partition.Log.LogEndOffset - endBefore));
        double rate = directory.Io.Reassignments.BytesPerSecond;
        followed.IsPaced = double.IsFinite(rate);
        if (followed.IsPaced && paceNotices.ShouldLog(out _))
            services.Logger.ReassignmentYields(followed.ToString(), directory.Path, Math.Round(rate / 1e6, 1));
    }

    private void Delay(FollowedPartition followed, FetchOutcome outcome, ErrorCode error)
    {
        bool isSoon = outcome == FetchOutcome.RetrySoon && followed.Errors < ReplicaQuickRetries;
        var longest = TimeSpan.FromMilliseconds(options.BackoffMs);
        if (!isSoon && error != ErrorCode.None && warnings.ShouldLog(out _))
            services.Logger.ReplicaFetchRefused(followed.ToString(), followed.Leader, followed.Epoch, NodeRefusals.Explain(error));
        followed.IsFailed = outcome == FetchOutcome.Failed;
        followed.RetryAtMs =
            services.NowMs + (long)Backoff.WithoutJitter(isSoon ? FirstRetry : longest, longest, followed.Errors++).TotalMilliseconds;
    }

    private void BackOff(string reason)
    {
        if (warnings.ShouldLog(out int times))
            services.Logger.ReplicaFetchFailed(leader.Id, times, reason);
        partitions.BackOff(options.BackoffMs);
    }
}
