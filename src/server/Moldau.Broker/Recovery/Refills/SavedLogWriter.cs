using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Recovery.Remote;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Cache;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Storage.Extracts;
using Moldau.Storage.Integrity;
using Moldau.Storage.Tiers;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>Writes a saved log into the logs of its replicas, and aborts the transactions that are open at its end.</summary>
/// <param name="source">The saved log.</param>
/// <param name="replicas">The logs, which are configured as tiered ones if the source has segments that stay in the store.</param>
/// <param name="scheduler">Runs the work on the disk.</param>
internal sealed class SavedLogWriter(LogSource source, IReadOnlyList<PartitionLog> replicas, IScheduler scheduler)
{
    // A log rolls only between appends.
    private const int AppendBytes = 1 << 20;

    private bool hasBegun;

    // The offset from which the batches of the current part are left out.
    private long wantedTo = long.MaxValue;

    /// <summary>Gets a function that replaces each batch, or returns null to leave it out.</summary>
    public Func<ReadOnlyMemory<byte>, byte[]?>? Rewrite { get; init; }

    /// <summary>Gets what is told of an object that cannot be read. It throws unless its offsets may become a gap.</summary>
    public required Action<RestoreDamage> Damaged { get; init; }

    /// <summary>Gets the offset up to which the logs have the records already; 0 if their content does not count.</summary>
    public long ResumeOffset
    {
        get;
        init => (field, hasBegun) = (value, value > 0);
    }

    /// <summary>Gets what counts the downloaded bytes.</summary>
    public Action<long>? Progress { get; init; }

    /// <summary>Gets what reads the records, and adds some after them.</summary>
    public ILogSupplement? Supplement { get; init; }

    /// <summary>Gets the offset after the records, before the markers of aborted transactions. Set by <see cref="FinishAsync"/>.</summary>
    public long EndOffset { get; private set; }

    /// <summary>Gets the number of transactions that were aborted, at the end and at gaps.</summary>
    public int Aborted { get; private set; }

    /// <summary>Gets the description of the saved log.</summary>
    public SavedLog Saved => source.Log;

    private long StartOffset => source.Log.StartOffset;

    // The segments of a rebuilt catalog may overlap.
    private long WantedFrom => hasBegun ? Math.Max(StartOffset, replicas[0].LogEndOffset) : StartOffset;

    private EpochStart[] SavedEpochs =>
        [.. source.Log.Epochs.Select(static each => new EpochStart((LeaderEpoch)each.Epoch, each.StartOffset))];

    /// <summary>Downloads the records.</summary>
    /// <exception cref="ObjectStoreException">The store has failed.</exception>
    /// <exception cref="IOException">The disk has failed.</exception>
    public async Task DownloadAsync(BackupReader reader, SegmentObjects objects, CancellationToken cancellation)
    {
        foreach (SavedSegment segment in source.Downloads.Where(each => each.EndOffset > ResumeOffset))
            await TakeAsync(
                source.EndOf(segment),
                () => DownloadAsync(segment, objects, cancellation),
                problem => SalvageAsync(segment, problem, objects, cancellation)
            );
        foreach (TailPiece[] some in source.Log.Tail.Where(each => each.EndOffset > ResumeOffset).Chunk(4))
        {
            Task<byte[]>[] reads = Array.ConvertAll(some, piece => reader.ReadAsync(piece, cancellation));
            // All are awaited first, so that none outlives a failure.
            await ((Task)Task.WhenAll(reads)).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
            );
            foreach ((TailPiece piece, Task<byte[]> read) in some.Zip(reads))
                await TakeAsync(Math.Min(piece.EndOffset, source.Log.EndOffset), async () => await AppendAsync(await read));
        }
    }

    /// <summary>Adds batches that have their offsets.</summary>
    public async Task AppendAsync(ReadOnlyMemory<byte> batches)
    {
        await OnDiskAsync(() => Append(batches));
        Progress?.Invoke(batches.Length);
    }

    /// <summary>Returns the producers whose transactions are open after the download.</summary>
    public async Task<ProducerInfo[]> OpenProducersAsync()
    {
        await OnDiskAsync(() => Begin(StartOffset));
        return [.. OpenTransactions()];
    }

    /// <summary>Aborts the open transactions, except those of some producers, and commits everything.</summary>
    public Task FinishAsync(long nowMs, IReadOnlySet<ProducerId>? stayOpen = null) =>
        OnDiskAsync(() =>
        {
            Begin(StartOffset);
            EndOffset = replicas[0].LogEndOffset;
            foreach (ProducerInfo open in OpenTransactions().Where(each => stayOpen?.Contains(each.ProducerId) != true))
                Abort(open, nowMs);
            if (Supplement is not null)
                AppendSupplement(Supplement, nowMs);
            foreach (PartitionLog log in replicas)
            {
                Invariant.That(log.LogEndOffset == replicas[0].LogEndOffset);
                log.SetHighWatermark(log.LogEndOffset);
                Require(log, log.DeleteRecords((Offset)Math.Min(StartOffset, log.LogEndOffset)));
            }
        });

    private static void Require(PartitionLog log, ErrorCode error, string? reason = null)
    {
        if (error != ErrorCode.None)
            throw new IOException($"{log.FolderPath} cannot be written: {reason ?? log.Directory.Failure?.Message ?? error.KafkaName()}");
    }

    // Returns what is wrong with the objects that some work reads; null if it succeeds.
    private static async Task<string?> FindDamageAsync(Func<Task> work)
    {
        try
        {
            await work();
            return null;
        }
        catch (TierException failure)
            when (failure.InnerException is ObjectStoreException { Failure: not ObjectStoreFailure.NoSuchObject } store)
        {
            throw new ObjectStoreException(store.Failure, failure.Message, failure);
        }
        catch (Exception failure)
            when (failure
                    is BackupException
                        or TierException
                        or RecordFormatException
                        or WireFormatException
                        or UnexpectedAppendOffsetException
            )
        {
            return failure.Message;
        }
    }

    private Task OnDiskAsync(Action work) => scheduler.RunBlockingOn(replicas[0].Directory.Path, work);

    private IEnumerable<ProducerInfo> OpenTransactions() =>
        replicas[0].ActiveProducers().Where(static producer => producer.CurrentTransactionStartOffset.Value >= 0);

    // The next epoch fences the producer, should it still run.
    private void Abort(ProducerInfo open, long timeMs)
    {
        (short epoch, int coordinator) = ((short)Math.Min(open.ProducerEpoch + 1, short.MaxValue), Math.Max(0, open.CoordinatorEpoch));
        var leaderEpoch = (LeaderEpoch)source.LeaderEpoch;
        Write(ControlBatch.EndTxnMarker(open.ProducerId, epoch, false, coordinator, timeMs, replicas[0].LogEndOffset, leaderEpoch));
        Aborted++;
    }

    // Takes a segment or a piece. What cannot be read or salvaged of it becomes a gap, so that the records after it keep their offsets.
    private async Task TakeAsync(long endOffset, Func<Task> take, Func<string, Task<bool>>? salvage = null)
    {
        wantedTo = endOffset;
        // The damage may be behind the end of a restore point.
        if (await FindDamageAsync(take) is not { } problem || WantedFrom >= endOffset || (salvage is not null && await salvage(problem)))
            return;
        await OnDiskAsync(() => Begin(StartOffset));
        if (WantedFrom >= endOffset)
            return;
        Damaged(new RestoreDamage(source.Log.Partition, problem, WantedFrom, endOffset));
        await OnDiskAsync(() => FillGap(endOffset));
    }

    // Takes the rest of a damaged segment as a repair would. Returns false without its log, or without its transaction index, which tells
    // the abort markers in the gaps.
    private async Task<bool> SalvageAsync(SavedSegment saved, string problem, SegmentObjects objects, CancellationToken cancellation)
    {
        await using ScratchFile scratch = await scheduler.ComputeOn(replicas[0].Directory.Path, CreateScratch);
        var staged = new StagedSegment(saved.Segment, objects, scratch);
        if (
            await FindDamageAsync(() => staged.DownloadAsync(cancellation)) is not null
            || staged is not { HasLog: true, StagedBytes: > 0, Aborted: not null }
        )
            return false;
        var target = new StagedTarget(staged, [WantedFrom, wantedTo]);
        RangeFetch fetch = await target.CollectAsync([], isForced: false, cancellation);
        IEnumerable<RestoreDamage> gaps =
            from missing in fetch.Missing
            where missing.From >= WantedFrom && missing.To <= wantedTo
            select new RestoreDamage(source.Log.Partition, problem, missing.From, missing.To);
        // Before the gaps are written: a restore that is resumed would take them for records.
        foreach (RestoreDamage damage in gaps.DefaultIfEmpty(new RestoreDamage(source.Log.Partition, problem) { IsSalvaged = true }))
            Damaged(damage);
        return await FindDamageAsync(async () => await AppendAsync(await target.JoinAsync())) is null;
    }

    // The next start deletes the file if it is left.
    private ScratchFile CreateScratch()
    {
        (LogDirectory directory, string path) = (replicas[0].Directory, Path.Join(replicas[0].FolderPath, OwnLogFiles.RefillScratch));
        IFileSystem files = directory.Files;
        return new(
            files.Open(path, FileOpen.CreateEmpty),
            directory.Path,
            () => !directory.IsFull,
            () => files.DeleteFile(path),
            scheduler
        );
    }

    private Task AppendAsync(BatchRun log) =>
        OnDiskAsync(() =>
        {
            using var batches = new SegmentValidator(log, new SegmentBounds(log.StartOffset, log.EndOffset, log.SizeBytes));
            while (batches.MoveNext())
                Append(WithKnownEpochs(new FileRegion(log, batches.Position, batches.EndPosition - batches.Position).ReadAll()));
        });

    // A lost abort marker is written again without epochs or time. Replayed like that, it would lift the fencing of its producer.
    private ReadOnlyMemory<byte> WithKnownEpochs(ReadOnlyMemory<byte> batch)
    {
        var header = new RecordBatchHeader(batch.Span);
        if (header is not { IsControl: true, MaxTimestamp: -1 })
            return batch;
        foreach (ProducerInfo open in OpenTransactions())
        {
            if (open.ProducerId == header.ProducerId)
                return AbortOf(open, header.BaseOffset).ToBatch(header.LeaderEpoch);
        }

        return batch;
    }

    // The gap may have had the markers of open transactions. Without one, an aborted transaction would be committed with its successor.
    private void FillGap(long to)
    {
        long from = replicas[0].LogEndOffset;
        LostAbort[] aborts = [.. OpenTransactions().Select((open, i) => AbortOf(open, from + i)).TakeWhile(each => each.Offset < to)];
        Aborted += aborts.Length;
        foreach (byte[] batch in GapBatch.Fill(from, to, Rewrite is null ? SavedEpochs : [new((LeaderEpoch)source.LeaderEpoch, 0)], aborts))
            Write(batch);
        Invariant.That(replicas[0].LogEndOffset == to);
    }

    private static LostAbort AbortOf(ProducerInfo open, long offset) =>
        new(offset, open.ProducerId, open.ProducerEpoch, Math.Max(0, open.CoordinatorEpoch), open.LastTimestampMs);

    private void AppendSupplement(ILogSupplement supplement, long nowMs)
    {
        using var builder = new RecordBatchBuilder(
            new RecordBatchOptions { BaseOffset = replicas[0].LogEndOffset, LeaderEpoch = (LeaderEpoch)source.LeaderEpoch }
        );
        foreach ((byte[] key, byte[]? value) in supplement.Complete())
            builder.Append(nowMs, key, value);
        if (builder.Count > 0)
            Write(builder.Build());
    }

    private void ShowSupplement(ReadOnlyMemory<byte> batch)
    {
        using RecordReader records = RecordReader.Open(batch);
        while (records.MoveNext())
        {
            if (records.Current.Key.ToArray() is { } key)
                Supplement!.Read(key, records.Current.Value.ToArray());
        }
    }

    private async Task DownloadAsync(SavedSegment saved, SegmentObjects objects, CancellationToken cancellation)
    {
        var download = new SegmentDownload(saved.Segment, objects, scheduler);
        while (await download.NextAsync(cancellation) is { IsEmpty: false } batches)
            await AppendAsync(batches);
    }

    private void Append(ReadOnlyMemory<byte> batches)
    {
        long wantedFrom = WantedFrom;
        var walk = new RecordBatchEnumerator(batches.Span);
        (int from, long firstOffset) = (0, -1);
        while (walk.MoveNextOrThrow())
        {
            RecordBatchHeader batch = walk.Current;
            bool isSkipped = batch.LastOffset.Value < wantedFrom || batch.BaseOffset.Value >= wantedTo;
            if (Supplement is not null && !batch.IsControl)
                ShowSupplement(batches.Slice(walk.Position, batch.SizeInBytes));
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
        new(StartOffset, source.LocalStart, BatchRun.EpochFile(SavedEpochs), BatchRun.SnapshotFile(source.OpenAtLocalStart));
}
