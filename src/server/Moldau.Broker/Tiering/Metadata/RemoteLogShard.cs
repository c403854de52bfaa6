using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Moldau.Broker.Partitions;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Tiering;
using Moldau.Tiering.Records;

namespace Moldau.Broker.Tiering.Metadata;

/// <summary>
/// Represents what this node has read of one partition of <c>__remote_log_metadata</c>. Only committed records are fetched, so answers of
/// several requests and leaders may arrive in any order: each record is replayed once. No lock is held during calls to the
/// owner. Thread-safe.
/// </summary>
internal sealed class RemoteLogShard(int number, RemoteLogShardTable owner, IScheduler scheduler, ILogger logger)
{
    private const string OwnThreads = "remote log metadata";

    private readonly RemoteLogReplay replay = new();
    private readonly Lock replaying = new();
    private readonly SemaphoreSlim catchingUp = new(1);
    private readonly WarningLimiter unreadable = new(scheduler.Time, TimeSpan.FromMinutes(1));
    private volatile Progress progress = new(0, LeaderEpoch.None, 0, []);
    private volatile ShardLeader? leader;
    private long catchUpsBegun;
    private long lastCatchUp;

    /// <summary>Gets the number of the partition.</summary>
    public int Number => number;

    /// <summary>Gets or sets the leader of the partition; null if there is none, or if the shard is no longer read.</summary>
    public ShardLeader? Leader
    {
        get => leader;
        set => leader = value;
    }

    /// <summary>Gets whether the partition has been read to its end once.</summary>
    public bool IsLoaded => Volatile.Read(ref lastCatchUp) > 0;

    /// <summary>Gets the partitions that have segments, as far as the records have been read.</summary>
    public ImmutableDictionary<RemotePartition, RemoteLog> Logs => progress.Logs;

    /// <summary>Returns the segments of a partition; null before the shard is loaded.</summary>
    public RemoteLog? Find(RemotePartition partition) => IsLoaded ? Logs.GetValueOrDefault(partition, RemoteLog.Empty) : null;

    /// <summary>Returns the leader.</summary>
    /// <exception cref="TierException">There is none.</exception>
    public ShardLeader RequireLeader() => leader ?? throw new TierException($"partition {number} has no leader");

    /// <summary>Returns where the next fetch begins.</summary>
    public FetchRequest.FetchPartition Position(ShardLeader from)
    {
        Progress read = progress;
        return new FetchRequest.FetchPartition
        {
            Partition = number,
            CurrentLeaderEpoch = from.Epoch,
            FetchOffset = read.Next,
            LastFetchedEpoch = read.LastEpoch,
        };
    }

    /// <summary>
    /// Reads all records that were committed before the call. Callers that wait for their turn together share the requests.
    /// </summary>
    /// <exception cref="TierException">A request has failed.</exception>
    public async Task CatchUpAsync()
    {
        long begunBefore = Volatile.Read(ref catchUpsBegun);
        using SemaphoreHold held = await SemaphoreHold.TakeAsync(catchingUp, CancellationToken.None);
        if (lastCatchUp > begunBefore)
            return;
        long turn = Interlocked.Increment(ref catchUpsBegun);
        await ReadToEndAsync(RequireLeader());
        if (Interlocked.Exchange(ref lastCatchUp, turn) == 0)
            owner.Loaded(this);
    }

    /// <summary>Replays the answer to a fetch.</summary>
    /// <exception cref="TierException">The answer is an error, or its records are corrupt.</exception>
    public async Task ApplyAsync(ShardLeader from, long fetchOffset, FetchResponse.PartitionData answer)
    {
        if ((ErrorCode)answer.ErrorCode == ErrorCode.OffsetOutOfRange)
        {
            long start = await from.Broker.FindOffsetAsync(number, from.Epoch, SpecialOffsets.Earliest);
            if (start <= fetchOffset)
                throw Diverged(from);
            await ReplayAsync(start, default);
            return;
        }

        from.Broker.ThrowIfError(number, answer.ErrorCode);
        if (answer.DivergingEpoch.EndOffset >= 0)
            throw Diverged(from);
        if (answer.Records.Length > 0 || answer.LogStartOffset > progress.Start)
            await ReplayAsync(answer.LogStartOffset, answer.Records.Memory);
    }

    private async Task ReadToEndAsync(ShardLeader from)
    {
        long known = progress.Next,
            end = await from.Broker.FindOffsetAsync(number, from.Epoch, SpecialOffsets.Latest);
        // After an election only a fetch shows whether the log still has the records that were read.
        bool isConfirmed = known == 0 || (end >= known && progress.LastEpoch == from.Epoch);
        while (progress.Next < end || !isConfirmed)
        {
            FetchRequest.FetchPartition position = Position(from);
            await ApplyAsync(from, position.FetchOffset, await from.Broker.ReadAsync(position));
            if (progress.Next == position.FetchOffset && position.FetchOffset < end)
                throw new TierException(
                    $"partition {number} ends at offset {end}, but its leader has no records at {position.FetchOffset}"
                );
            isConfirmed = true;
        }
    }

    private TierException Diverged(ShardLeader from)
    {
        // A former leader lacks what was read from its successor.
        if (from != leader)
            return new TierException($"partition {number} has a new leader");
        owner.Diverged(this, progress.Next);
        return new TierException($"partition {number} has lost records, and is read again");
    }

    private async Task ReplayAsync(long start, ReadOnlyMemory<byte> batches)
    {
        IReadOnlyList<RemotePartition> changed = [];
        TierException? failure = null;
        await scheduler.RunBlockingOn(OwnThreads, () =>
        {
            lock (replaying)
            {
                Progress read = MoveStart(progress, start);
                try
                {
                    Replay(batches, ref read);
                }
                catch (RecordFormatException e)
                {
                    failure = new TierException($"partition {number} is corrupt at offset {read.Next} on its leader: {e.Message}", e);
                }

                changed = replay.Publish();
                progress = read with { Logs = replay.Logs };
            }
        });
        if (IsLoaded)
            owner.Changed(changed);
        if (failure is not null)
            throw failure;
    }

    private Progress MoveStart(Progress read, long start)
    {
        if (start <= read.Start)
            return read;
        logger.RemoteMetadataStartMoved(number, start);
        return start > read.Next ? new Progress(start, LeaderEpoch.None, start, read.Logs) : read with { Start = start };
    }

    private void Replay(ReadOnlyMemory<byte> batches, ref Progress read)
    {
        var walk = new RecordBatchEnumerator(batches.Span);
        while (walk.MoveNext())
        {
            RecordBatchHeader header = walk.Current;
            if (header.LastOffset < read.Next)
                continue;
            RecordBatch.EnsureValid(walk.CurrentBytes);
            if (!header.IsControl)
                ReplayBatch(batches.Slice(walk.Position, header.SizeInBytes), read.Next);
            read = read with { Next = header.LastOffset + 1, LastEpoch = header.LeaderEpoch };
        }
    }

    private void ReplayBatch(ReadOnlyMemory<byte> batch, long first)
    {
        foreach (Record record in RecordReader.Open(batch))
        {
            if (record.Offset < first || replay.Replay(record.Value.Memory) is not { } odd)
                continue;
            // The other kinds are the traces of retries and elections, which every start would log again.
            if (odd.Kind != OddRecordKind.Unreadable)
                logger.RemoteMetadataRecordIgnored(number, record.Offset, odd.Detail);
            else if (unreadable.ShouldLog(out int times))
                logger.RemoteMetadataRecordUnreadable(number, record.Offset, odd.Detail, times);
        }
    }

    /// <summary>Represents how far the partition has been read.</summary>
    /// <param name="Next">The offset of the first record that has not been replayed.</param>
    /// <param name="LastEpoch">The leader epoch of the record before it, with which a leader finds that its log differs.</param>
    /// <param name="Start">The start of the partition's log.</param>
    /// <param name="Logs">The result of the replay.</param>
    private sealed record Progress(long Next, LeaderEpoch LastEpoch, long Start, ImmutableDictionary<RemotePartition, RemoteLog> Logs);
}

/// <summary>Represents the leader of a partition of <c>__remote_log_metadata</c> in one epoch.</summary>
internal sealed record ShardLeader(RemoteLogLeader Broker, int Epoch);
