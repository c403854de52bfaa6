using System.Collections.Immutable;
using Moldau.Broker.Tiering.Objects;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Storage.Extracts;
using Moldau.Storage.Tiers;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>Carries out a plan: reads a range of the leader's log, writes it as segments or as a piece, and describes the result.</summary>
internal sealed class SaveStep(RemotePartition name, LeaderLog log, SavePlan plan, LogCut cut, LogVersion version, BackupServices services)
    : IDisposable
{
    private const int SegmentBytesMax = 256 * 1024 * 1024;

    private LogExtract? extract;
    private bool hasSavedGaps,
        isCleanedBeyondCut;

    public RemotePartition Name => name;

    /// <summary>Gets whether the step follows another. Its round may be over, so that it writes a segment however small.</summary>
    public bool IsBacklog { get; init; }

    /// <summary>Gets the rank with which its pieces wait for a slot.</summary>
    public long Turn { get; init; }

    /// <summary>Gets how far replaced values are removed from the result.</summary>
    public required Erasure Erasure { get; init; }

    /// <summary>Gets whether the topic is deleted.</summary>
    public bool IsFinal { get; init; }

    /// <summary>
    /// Gets whether the step was given up because the cleaner has been where the backup continues. It may have removed a tombstone or a
    /// marker whose records the backup has, so that the log must be saved again from its start.
    /// </summary>
    public bool HasMissedCleaning { get; private set; }

    /// <summary>Returns whether nothing has to be read.</summary>
    public bool IsIdle(IReadOnlySet<BundleName> sparse) =>
        plan.From >= cut.HighWatermark && plan.OpenTransactions is not null && !plan.Tail.Any(piece => sparse.Contains(piece.Bundle));

    /// <summary>Holds the range that has to be read. Blocking.</summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    public void Open(PartitionLog source, IReadOnlySet<BundleName> sparse)
    {
        // A new leader's high watermark may be below what its predecessor has saved.
        long end = Math.Max(plan.From, cut.HighWatermark);
        plan = plan.Merge(source.BytesBetween((Offset)plan.From, (Offset)end), services.Options.SegmentBytes, sparse, log);
        // A part of a compacted log is no state that the partition ever had.
        long? enoughBytes =
            log.CompactedBytes is not null ? null
            : IsFinal ? long.MaxValue
            : SegmentBytesMax;
        extract = LogExtract.Open(source, plan.From, end, plan.OpenTransactions, enoughBytes);
        isCleanedBeyondCut = new LocalPart(source).CleanedTo > end;
    }

    /// <summary>Uploads the records of an own segment of the plan again, whose objects are lost.</summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    public async Task ReplaceAsync(SavedSegment lost, PartitionLog source, CancellationToken cancellation)
    {
        long from = Math.Max(lost.StartOffset, Math.Max(plan.StartOffset, log.TierEnd));
        byte[]? open = from == lost.StartOffset ? lost.OpenTransactions : null;
        using MemoryLease memory = await services.Memory.TakeAsync(
            SegmentObjects.UploadBytesOf(lost.Segment.SizeBytes),
            null,
            cancellation
        );
        LogExtract? records = null;
        BatchRun? run = null;
        try
        {
            await services.Scheduler.RunBlockingOn(source.Directory.Path, () =>
            {
                records = LogExtract.Open(source, from, lost.EndOffset, open, null);
                run = records.Next(int.MaxValue);
            });
            if (run?.EndOffset != lost.EndOffset)
                throw new IOException($"the log no longer has the offsets {from} to {lost.EndOffset - 1}");
            plan = plan with { Segments = plan.Segments.Replace(lost, await UploadAsync(run, cancellation)) };
            hasSavedGaps |= run.HasGaps;
        }
        finally
        {
            records?.Dispose();
        }
    }

    /// <summary>Writes the range, and releases it. Returns null if the round has ended, or for <see cref="HasMissedCleaning"/>.</summary>
    public async Task<SaveResult?> RunAsync(SaveResult? last, BundleWriter bundles, string directory, CancellationToken cancellation)
    {
        using SaveStep _ = this;
        (int pieces, bool keepsOwn) = (plan.Tail.Length, plan.KeepsOwn);
        if (extract is not null)
        {
            bool isSegment = pieces == 0 && (IsBacklog || extract.SizeBytes >= services.Options.SegmentBytes);
            bool? isDone = null;
            while (isDone is null)
            {
                await (isSegment ? services.Uploads : services.Tails).RunAsync(
                    isSegment ? 0 : Turn,
                    async () => isDone = await WriteNextAsync(isSegment ? null : bundles, keepsOwn, directory, cancellation),
                    cancellation
                );
            }

            if (isDone == false)
                return null;
            plan = plan with { From = extract.EndOffset, OpenTransactions = extract.OpenTransactions };
        }

        (string? catalog, WholeCatalog? whole, bool isChange) = await WriteCatalogAsync(last, cancellation);
        return new SaveResult(Describe(last, catalog), plan.Segments, null, plan.Tail.Length > pieces ? bundles : null)
        {
            Whole = whole,
            HasChangedCatalog = isChange,
        };
    }

    /// <inheritdoc/>
    public void Dispose() => extract?.Dispose();

    // Returns true after the last run, false if the step is given up, and null if there may be more.
    private async Task<bool?> WriteNextAsync(BundleWriter? bundles, bool keepsOwn, string directory, CancellationToken cancellation)
    {
        // A piece of a tail is copied once more, into its bundle.
        long bytes = bundles is null
            ? SegmentObjects.UploadBytesOf(extract!.SizeBytes)
            : 2L * Math.Min(extract!.SizeBytes, services.Options.SegmentBytes);
        using MemoryLease memory = await services.Memory.TakeAsync(bytes, null, cancellation);
        BatchRun? run = null;
        byte[] batches = [];
        await services.Scheduler.RunBlockingOn(directory, () =>
        {
            run = extract!.Next(bundles is null ? SegmentBytesMax : services.Options.SegmentBytes);
            if (run is not null && bundles is not null)
                batches = new FileRegion(run, 0, run.SizeBytes).ReadAll();
        });
        bool hasGaps = run?.HasGaps ?? (plan.From < extract!.EndOffset);
        hasSavedGaps |= hasGaps;
        HasMissedCleaning = hasGaps && keepsOwn && log.CompactedBytes is not null;
        if (HasMissedCleaning || run is null)
            return !HasMissedCleaning;
        if (bundles is null)
            plan = plan with { Segments = plan.Segments.Add(await UploadAsync(run, cancellation)) };
        else if (await bundles.AddAsync(run, batches, cancellation) is { } piece)
            plan = plan with { Tail = plan.Tail.Add(piece) };
        else
            return false;
        plan = plan with { From = run.EndOffset };
        return run.EndOffset == extract!.EndOffset ? true : null;
    }

    private async Task<SavedSegment> UploadAsync(BatchRun run, CancellationToken cancellation)
    {
        ImmutableArray<SegmentEpoch> epochs = SavePlan.EpochsWithin(log.Epochs, run.StartOffset, run.EndOffset);
        byte[] epochFile = BatchRun.EpochFile(
            log.Epochs.Where(each => each.StartOffset < run.EndOffset)
                .Select(static each => new EpochStart((LeaderEpoch)each.Epoch, each.StartOffset))
        );
        byte[] snapshot = BatchRun.SnapshotFile(run.OpenAtEnd);
        var content = new SegmentContent(run, run.OffsetIndex(), run.TimeIndex(), snapshot, epochFile, run.TransactionIndex());
        var segment = new RemoteSegment
        {
            Partition = name,
            Id = BackupKeys.OwnId(version, services.Random()),
            StartOffset = run.StartOffset,
            EndOffset = run.EndOffset - 1,
            MaxTimestampMs = run.MaxTimestampMs >= 0 ? run.MaxTimestampMs : services.NowMs,
            SizeBytes = run.SizeBytes,
            // Records of the old formats have no epoch, and the tier's metadata needs one.
            Epochs = epochs.IsEmpty ? [new SegmentEpoch(0, run.StartOffset)] : epochs,
            IsTransactionIndexEmpty = content.TransactionIndex is null,
            State = RemoteSegmentState.CopyFinished,
        };
        await services.Claim.EnsureAsync(cancellation);
        byte[]? custom = await services.Objects.UploadAsync(segment, content, static (_, _) => Task.CompletedTask, cancellation);
        services.Wrote(run.SizeBytes);
        return new SavedSegment(segment with { CustomMetadata = custom }, IsTiered: false, run.OpenAtStart);
    }

    // Returns the key of the catalog, the whole one that it is or continues, and whether it is a change.
    private async Task<(string?, WholeCatalog?, bool)> WriteCatalogAsync(SaveResult? last, CancellationToken cancellation)
    {
        ImmutableArray<SavedSegment> segments = plan.Segments;
        if (segments.IsEmpty)
            return (null, null, false);
        // Otherwise a broker of an earlier release may have to read it. Nobody writes the catalog of a deleted topic again.
        bool allowsChange = services.TakesPoints && !IsFinal;
        if (
            last?.Log.Catalog is { } same
            && (allowsChange || !last.HasChangedCatalog)
            && last.Catalog.Length == segments.Length
            && segments.Zip(last.Catalog).All(static pair => pair.First.IsSame(pair.Second))
        )
            return (same, last.Whole, last.HasChangedCatalog);
        string key = BackupKeys.Catalog(name, BackupKeys.OwnId(version, services.Random()));
        CatalogChange? change = last?.Whole is { } whole && allowsChange ? CatalogChange.Between(whole, segments) : null;
        byte[] content = change is null ? BackupCodec.Encode(segments) : BackupCodec.Encode(change);
        await services.Tails.RunAsync(() => services.PutAsync(key, content, cancellation), cancellation);
        return change is null ? (key, new WholeCatalog(key, segments), false) : (key, last!.Whole, true);
    }

    private SavedLog Describe(SaveResult? last, string? catalog)
    {
        // A log that is saved again from its start keeps none of its earlier state.
        long earlierMs = last is not null && plan.From >= last.Log.EndOffset ? last.Log.SavedAtMs : 0;
        var next = new SavedLog
        {
            Partition = name,
            Version = version,
            StartOffset = plan.StartOffset,
            EndOffset = plan.From,
            Epochs = SavePlan.EpochsWithin(log.Epochs, plan.StartOffset, plan.From),
            Catalog = catalog,
            Tail = plan.Tail,
            Erasure = Erasure,
            OpenTransactions = plan.OpenTransactions!,
            // The cleaner may have removed a value for one after the cut.
            SavedAtMs = plan.From >= cut.HighWatermark && !(hasSavedGaps && isCleanedBeyondCut) ? cut.TimeMs ?? earlierMs : earlierMs,
            Edition = last?.Log.Edition is { } edition and not 0 && !hasSavedGaps ? edition : (int)services.Random() | 1,
            // A new leader does not know yet how much of its log was acknowledged.
            Status = IsFinal && cut.TimeMs is not null ? SavedLogStatus.Final : SavedLogStatus.Behind,
        };
        return
            !IsFinal
            && last?.Log is { } before
            && (before.Version.LeaderEpoch, before.StartOffset, before.EndOffset) == (version.LeaderEpoch, next.StartOffset, next.EndOffset)
            && before.HasObjectsOf(next)
            ? next with
            {
                Version = before.Version,
                Edition = before.Edition,
            }
            : next;
    }
}
