using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Collects the records of each partition in one open file for each folder, and writes all of them when the partition is due.</summary>
/// <remarks>
/// The committed offset is always that of the first record of the open files. <see cref="PartitionWriter"/> has the rest of exactly-once.
/// </remarks>
internal sealed class StorageSinkTask(StorageSinkConnector connector) : SinkTask
{
    private ISinkTaskContext context = null!;
    private StorageSettings settings = null!;
    private Rotation rotation = null!;
    private RecordEncoder encoder = null!;
    private FileNames names = null!;
    private OpenFileSet files = null!;
    private FileUploads uploads = null!;
    private PartitionWriter writer = null!;
    private IObjectStore? store;
    private FileSurvey? survey;
    private long ignored;

    // After a batch that has failed halfway, the worker's offsets may lie within files that were written.
    private bool hasFailed;

    public override ValueTask StartAsync(ConnectConfig config, ISinkTaskContext context, CancellationToken cancellation)
    {
        this.context = context;
        settings = connector.SettingsOf(config);
        StoreSettings place = connector.StoreOf(config);
        rotation = new(settings);
        encoder = new(settings);
        names = new(settings, place.Prefix);
        files = new(settings, names, connector.OpenFilesMax);
        store = place.Open(new ThreadPoolScheduler(context.Time, context.Logger.StoreFailed), connector.Providers);
        StoredFiles stored = new(store);
        survey = new(store, () => connector.SettingsOf(config), names, context);
        uploads = new(store, stored, context.Logger);
        writer = new(store, settings, files, survey, stored, uploads, context);
        return default;
    }

    public override ValueTask OpenAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation)
    {
        foreach (TopicPartition partition in partitions)
            writer.Open(partition);
        return survey!.ForgetAsync();
    }

    public override ValueTask PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation) =>
        GuardAsync(() => RotateAndAddAsync(records, cancellation));

    public override ValueTask FlushAsync(TopicPartition partition, CancellationToken cancellation) =>
        GuardAsync(() => writer.WriteAsync(partition, cancellation));

    public override ValueTask<IReadOnlyDictionary<TopicPartition, long>> PreCommitAsync(
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken cancellation
    ) =>
        new(
            hasFailed
                ? []
                : offsets.ToDictionary(
                    static entry => entry.Key,
                    entry => files.Partitions.GetValueOrDefault(entry.Key)?.FirstOffset ?? entry.Value
                )
        );

    public override ValueTask CloseAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation)
    {
        foreach (TopicPartition partition in partitions)
            writer.Close(partition);
        return default;
    }

    public override async ValueTask DisposeAsync()
    {
        await (survey?.DisposeAsync() ?? default);
        files?.Dispose();
        store?.Dispose();
        await base.DisposeAsync();
    }

    // Runs work that may begin uploads, and waits for them also if it fails.
    private async ValueTask GuardAsync(Func<Task> work)
    {
        hasFailed = true;
        try
        {
            try
            {
                await work();
            }
            finally
            {
                await uploads.FinishAsync();
            }
        }
        catch (ConnectException wait) when (wait is MismatchException or PostponedException)
        {
            hasFailed = false;
            throw;
        }
        catch (ObjectStoreException failure)
        {
            throw new RetriableException(failure.Message, failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new RetriableException(
                $"the open files need more than {OpenFileSet.MemoryBytesMax >> 20} MiB, and the temporary folder fails: {failure.Message}",
                failure
            );
        }
        hasFailed = false;
        context.SetGauge("open_files", files.Count);
    }

    // The clock is read once, and first ends the files that are due. So all records of the open files have the same folder by the clock.
    private async Task RotateAndAddAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation)
    {
        long nowMs = context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach ((TopicPartition partition, OpenPartition open) in files.Partitions.ToArray())
        {
            if (writer.UnfinishedCut(partition) is null && rotation.IsDue(open, nowMs))
                await writer.WriteAsync(partition, cancellation);
        }
        foreach (SinkRecord record in records)
            await AddAsync(record, nowMs, cancellation);
    }

    private async ValueTask AddAsync(SinkRecord record, long nowMs, CancellationToken cancellation)
    {
        FileCut? cut = writer.UnfinishedCut(record.Origin);
        if (record.Offset >= cut?.End)
        {
            await writer.WriteAsync(record.Origin, cancellation);
            cut = null;
        }
        if (record.Value is null && settings.Tombstones == TombstoneMode.Ignore)
        {
            ignored++;
            context.SetGauge("ignored_tombstones", ignored);
            return;
        }
        try
        {
            OpenPartition open = await EncodeAndAddAsync(record, nowMs, cut, cancellation);
            if (cut is null ? open.Count >= settings.FlushSize : open.End == cut.End)
                await writer.WriteAsync(record.Origin, cancellation);
        }
        catch (DataException fault)
        {
            await context.ReportAsync(record, fault, cancellation);
        }
    }

    private async ValueTask<OpenPartition> EncodeAndAddAsync(SinkRecord record, long nowMs, FileCut? cut, CancellationToken cancellation)
    {
        OpenPartition? open = files.Partitions.GetValueOrDefault(record.Origin);
        long timeMs = rotation.TimeOf(record, open, clockMs: cut?.ClockMs ?? nowMs);
        bool hasElapsed = cut is null && open is not null && rotation.HasElapsed(open, timeMs);
        encoder.Encode(record, rotation.Fit(hasElapsed ? null : open, record));
        string folder = record.Value is null ? settings.TombstoneFolder : settings.Partitioner.FolderOf(record, timeMs);
        FilePlace place = new(record.Topic, folder, encoder.Parts[0].Part);
        string stem = open?.Find(place)?.Stem ?? await PrepareFileAsync(record, place, cancellation);
        // Only a record that will be written may end files, or a dead letter would shift their ends.
        if (open is not null && (hasElapsed || !Takes(open)))
        {
            await writer.WriteAsync(record.Origin, cancellation);
            open = null;
        }
        open ??= files.Begin(record.Origin, new(record.Offset, timeMs, nowMs, names.KeyOf(stem, record.Offset, record.Offset, place.Part)));
        files.Add(open, record.Offset, place, stem, encoder);
        return open;
    }

    // Returns the key of a new file up to its offsets.
    private async ValueTask<string> PrepareFileAsync(SinkRecord record, FilePlace place, CancellationToken cancellation)
    {
        string stem = names.StemOf(record.Origin, place);
        await writer.SurveyAsync(record, place, cancellation);
        return stem;
    }

    private bool Takes(OpenPartition open)
    {
        foreach (EncodedPart part in encoder.Parts)
        {
            if (!open.Takes(part.Part, part.Schema))
                return false;
        }
        return true;
    }
}
