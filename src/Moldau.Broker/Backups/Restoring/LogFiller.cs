using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Transport;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Storage.Extracts;
using Moldau.Storage.Tiers;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>Writes a saved log into the empty logs of its replicas, and aborts the transactions that are open at its end.</summary>
/// <param name="source">The saved log.</param>
/// <param name="replicas">The logs, which are configured as tiered ones if the source has segments that stay in the store.</param>
/// <param name="scheduler">Runs the work on the disk.</param>
internal sealed class LogFiller(LogSource source, IReadOnlyList<PartitionLog> replicas, IScheduler scheduler)
{
    // A log rolls only between appends.
    private const int AppendBytes = 1 << 20;

    private bool hasBegun;

    /// <summary>Gets a function that replaces each batch, or returns null to leave it out.</summary>
    public Func<ReadOnlyMemory<byte>, byte[]?>? Rewrite { get; init; }

    /// <summary>Gets the offset after the records, before the markers of aborted transactions. Set by <see cref="FinishAsync"/>.</summary>
    public long EndOffset { get; private set; }

    /// <summary>Gets the number of transactions that <see cref="FinishAsync"/> has aborted.</summary>
    public int Aborted { get; private set; }

    private long StartOffset => source.Log.StartOffset;

    /// <summary>Downloads the records. After an exception the logs have some of them, without a gap.</summary>
    /// <exception cref="BackupException">An object is damaged or missing.</exception>
    /// <exception cref="ObjectStoreException">The store has failed.</exception>
    /// <exception cref="IOException">The disk has failed.</exception>
    public async Task DownloadAsync(BackupReader reader, SegmentObjects objects, CancellationToken cancellation)
    {
        try
        {
            foreach (SavedSegment segment in source.Downloads)
                await DownloadAsync(segment, objects, cancellation);
            foreach (
                Task<byte[]>[] reads in source
                    .Log.Tail.Chunk(4)
                    .Select(some => Array.ConvertAll(some, piece => reader.ReadAsync(piece, cancellation)))
            )
            {
                // All are awaited first, so that none outlives a failure.
                await ((Task)Task.WhenAll(reads)).ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
                );
                foreach (Task<byte[]> read in reads)
                    await AppendAsync(await read);
            }
        }
        catch (TierException failure)
            when (failure.InnerException is ObjectStoreException { Failure: not ObjectStoreFailure.NoSuchObject } store)
        {
            throw new ObjectStoreException(store.Failure, failure.Message, failure);
        }
        catch (Exception damaged)
            when (damaged is TierException or RecordFormatException or WireFormatException or UnexpectedAppendOffsetException)
        {
            throw new BackupException(damaged.Message, damaged);
        }
    }

    /// <summary>Adds batches that have their offsets. Returns how many bytes were complete batches.</summary>
    public async Task<int> AppendAsync(ReadOnlyMemory<byte> batches)
    {
        int taken = 0;
        await OnDiskAsync(() => taken = Append(batches));
        return taken;
    }

    /// <summary>Aborts the open transactions, and commits everything.</summary>
    public Task FinishAsync(long nowMs) =>
        OnDiskAsync(() =>
        {
            Begin(StartOffset);
            EndOffset = replicas[0].LogEndOffset;
            foreach (
                ProducerInfo open in replicas[0]
                    .ActiveProducers()
                    .Where(static producer => producer.CurrentTransactionStartOffset.Value >= 0)
            )
            {
                // The next epoch fences the producer, should it still run.
                short epoch = (short)Math.Min(open.ProducerEpoch + 1, short.MaxValue);
                int coordinator = Math.Max(0, open.CoordinatorEpoch);
                Write(
                    ControlBatch.EndTxnMarker(
                        open.ProducerId,
                        epoch,
                        false,
                        coordinator,
                        nowMs,
                        replicas[0].LogEndOffset,
                        (LeaderEpoch)source.LeaderEpoch
                    )
                );
                Aborted++;
            }

            foreach (PartitionLog log in replicas)
            {
                log.SetHighWatermark(log.LogEndOffset);
                Require(log, log.DeleteRecords((Offset)Math.Min(StartOffset, log.LogEndOffset)));
            }
        });

    private static void Require(PartitionLog log, ErrorCode error, string? reason = null)
    {
        if (error != ErrorCode.None)
            throw new IOException($"{log.FolderPath} cannot be written: {reason ?? log.Directory.Failure?.Message ?? error.KafkaName()}");
    }

    private Task OnDiskAsync(Action work) => scheduler.RunBlockingOn(replicas[0].Directory.Path, work);

    private async Task DownloadAsync(SavedSegment saved, SegmentObjects objects, CancellationToken cancellation)
    {
        var download = new SegmentDownload(saved.Segment, objects, scheduler);
        while (await download.NextAsync(cancellation) is { IsEmpty: false } batches)
            await AppendAsync(batches);
    }

    private int Append(ReadOnlyMemory<byte> batches)
    {
        var walk = new RecordBatchEnumerator(batches.Span);
        (int from, long firstOffset) = (0, -1);
        while (walk.MoveNextOrThrow())
        {
            RecordBatchHeader batch = walk.Current;
            bool isSkipped = batch.LastOffset.Value < StartOffset;
            // One append must fit the relative offsets of one segment.
            if (
                isSkipped
                || Rewrite is not null
                || walk.Position - from >= AppendBytes
                || batch.LastOffset.Value - firstOffset > int.MaxValue
            )
            {
                Write(batches[from..walk.Position]);
                from = walk.Position;
            }

            if (from == walk.Position)
                firstOffset = batch.BaseOffset.Value;
            if (!isSkipped && Rewrite is null)
                continue;
            from += batch.SizeInBytes;
            if (!isSkipped)
                Write(Rewrite!(batches[walk.Position..from]));
        }

        Write(batches[from..walk.Position]);
        return walk.Position;
    }

    private void Write(ReadOnlyMemory<byte> batches)
    {
        if (batches.IsEmpty)
            return;
        // The first batch may begin before the start of the log.
        Begin(Math.Clamp(new RecordBatchHeader(batches.Span).BaseOffset.Value, 0, StartOffset));
        foreach (PartitionLog log in replicas)
        {
            AppendResult result = log.AppendAsFollower(batches);
            Require(log, result.Error, result.ErrorMessage);
        }
    }

    private void Begin(long offset)
    {
        if (hasBegun)
            return;
        hasBegun = true;
        foreach (PartitionLog log in replicas)
        {
            if (!source.Remote.IsEmpty)
                Require(log, NewTieredStart().Apply(log, int.MaxValue));
            else if (offset > 0 || log.LogEndOffset.Value > 0)
                Require(log, log.TruncateFullyAndStartAt((Offset)offset));
        }
    }

    // One for each log, which takes over the state of its producers and changes it.
    private TieredStart NewTieredStart() =>
        new(
            StartOffset,
            source.LocalStart,
            BatchRun.EpochFile(source.Log.Epochs.Select(static each => new EpochStart((LeaderEpoch)each.Epoch, each.StartOffset))),
            BatchRun.SnapshotFile(source.OpenAtLocalStart)
        );
}
