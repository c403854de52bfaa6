using System.Buffers;
using System.Globalization;
using System.Text;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Collects the records of each partition in one open file for each folder, and writes all of them when the partition is due.</summary>
/// <remarks>
/// The committed offset is always that of the first record of the open files. After a crash the same records therefore begin the same files,
/// which end at the same records unless the clock decides, and replace those that were written before. That is all there is to exactly-once.
/// </remarks>
internal sealed class StorageSinkTask(StorageSinkConnector connector) : SinkTask
{
    private const long MemoryBytesMax = 64 << 20;

    // HDFS allows 255 bytes in a name, to which an unfinished upload adds its suffix.
    private const int NameBytesMax = 200;

    private readonly Dictionary<TopicPartition, OpenPartition> partitions = [];
    private readonly ArrayBufferWriter<byte> encoded = new();
    private readonly Spool spool = new();
    private ISinkTaskContext context = null!;
    private ConnectConfig config = null!;
    private Partitioner partitioner = null!;
    private Rotation rotation = null!;
    private FileFormat format = null!;
    private FileUploads uploads = null!;
    private IObjectStore? store;
    private long memoryBytes,
        openFiles,
        ignored;

    // After a batch that has failed halfway, the worker's offsets may lie within files that were written.
    private bool hasFailed;

    public override ValueTask StartAsync(ConnectConfig config, ISinkTaskContext context, CancellationToken cancellation)
    {
        (this.context, this.config, format, partitioner) = (context, config, FileFormat.Of(config), new(config, context.Time));
        rotation = new(config, partitioner);
        store = connector.StoreOf(config).Open(new ThreadPoolScheduler(context.Time, context.Logger.StoreFailed), connector.Providers);
        uploads = new(store!, context.Logger);
        return default;
    }

    public override async ValueTask PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation)
    {
        hasFailed = true;
        try
        {
            await AddAndRotateAsync(records, cancellation);
            context.SetGauge("open_files", openFiles);
            hasFailed = false;
        }
        catch (ObjectStoreException failure)
        {
            throw new RetriableException(failure.Message, failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new RetriableException(
                $"the open files need more than {MemoryBytesMax >> 20} MiB, and the temporary folder fails: {failure.Message}",
                failure
            );
        }
    }

    public override ValueTask<IReadOnlyDictionary<TopicPartition, long>> PreCommitAsync(
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken cancellation
    ) =>
        new(
            hasFailed
                ? []
                : offsets.ToDictionary(
                    static entry => entry.Key,
                    entry => partitions.GetValueOrDefault(entry.Key)?.FirstOffset ?? entry.Value
                )
        );

    public override ValueTask CloseAsync(IReadOnlyCollection<TopicPartition> revoked, CancellationToken cancellation)
    {
        foreach (TopicPartition partition in revoked)
        {
            if (partitions.Remove(partition, out OpenPartition? open))
                Release(open);
        }
        return default;
    }

    public override ValueTask DisposeAsync()
    {
        spool.Dispose();
        store?.Dispose();
        return base.DisposeAsync();
    }

    private async ValueTask AddAndRotateAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation)
    {
        try
        {
            foreach (SinkRecord record in records)
                await AddAsync(record, cancellation);
            long nowMs = context.Time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach ((TopicPartition partition, OpenPartition _) in partitions.Where(open => rotation.IsDue(open.Value, nowMs)).ToArray())
                await WriteAsync(partition, cancellation);
        }
        finally
        {
            await uploads.FinishAsync();
        }
    }

    private async ValueTask AddAsync(SinkRecord record, CancellationToken cancellation)
    {
        if (record.Value is null && config.GetString("behavior.on.null.values") == "ignore")
        {
            context.SetGauge("ignored_tombstones", ++ignored);
            return;
        }
        try
        {
            long timeMs = rotation.NeedsTime ? partitioner.TimeOf(record) : 0;
            FilePlace place = new(record.Topic, partitioner.FolderOf(record, timeMs));
            OpenPartition? open = partitions.GetValueOrDefault(record.Origin);
            OpenFile? file = open?.Files.GetValueOrDefault(place);
            string stem = file?.Stem ?? StemOf(record.Origin, place);
            SchemaAndValue data = rotation.Fit(open, record, timeMs) ?? new(record.ValueSchema, record.Value);
            encoded.ResetWrittenCount();
            format.Encode(
                data.Schema,
                data.Value ?? throw new DataException("the record is a tombstone; behavior.on.null.values=ignore leaves those out"),
                encoded
            );
            // Only a record that will be written may end files, or a dead letter would shift their ends.
            if (open is not null && rotation.EndsBefore(open, data.Schema, timeMs))
            {
                await WriteAsync(record.Origin, cancellation);
                (open, file) = (null, null);
            }
            open ??= partitions[record.Origin] = new(record.Offset, data.Schema, timeMs, context.Time.GetUtcNow().ToUnixTimeMilliseconds());
            if (open.Backlog is null && (file is not null || openFiles < connector.OpenFilesMax))
                Keep(file ?? Open(open, place, stem, record.Offset), record.Offset, encoded.WrittenSpan);
            else
                Keep(open.Backlog ??= new("", 0, spool), record.Offset, Backlog.Frame(place, record.Offset, encoded.WrittenSpan));
            if (rotation.IsFull(++open.Count))
                await WriteAsync(record.Origin, cancellation);
        }
        catch (DataException fault)
        {
            await context.ReportAsync(record, fault, cancellation);
        }
    }

    private OpenFile Open(OpenPartition open, FilePlace place, string stem, long offset)
    {
        openFiles++;
        return open.Files[place] = new(stem, offset, spool);
    }

    private void Keep(OpenFile file, long offset, ReadOnlySpan<byte> record)
    {
        memoryBytes -= file.MemoryBytes;
        file.Add(offset, record);
        memoryBytes += file.MemoryBytes;
        if (memoryBytes <= MemoryBytesMax)
            return;
        foreach (OpenFile? each in partitions.Values.SelectMany(static open => open.Files.Values.Append(open.Backlog)))
            each?.Spill();
        memoryBytes = 0;
    }

    // The name has the topic that was read: two topics that are routed to one would otherwise replace each other's files.
    private string StemOf(TopicPartition origin, FilePlace place)
    {
        string delimiter = config.GetString("file.delim");
        string name = string.Create(
            CultureInfo.InvariantCulture,
            $"{Partitioner.Escape(origin.Topic)}{delimiter}{origin.Partition}{delimiter}"
        );
        string stem = $"{config.GetString("topics.dir").Trim('/')}/{Partitioner.Escape(place.Topic)}/{place.Folder}/{name}".TrimStart('/');
        return
            Encoding.UTF8.GetByteCount(stem) <= 900
            && !stem.Any(char.IsControl)
            && place.Folder.Split('/').All(static part => Encoding.UTF8.GetByteCount(part) <= NameBytesMax)
            ? stem
            : throw new DataException(
                $"the record's folder cannot be named: it has a control character, a part of more than {NameBytesMax} bytes, or more than 900 in all"
            );
    }

    private async Task WriteAsync(TopicPartition partition, CancellationToken cancellation)
    {
        OpenPartition open = partitions[partition];
        if (open.Backlog is { } backlog)
        {
            (open.Backlog, memoryBytes) = (null, memoryBytes - backlog.MemoryBytes);
            foreach ((FilePlace place, long offset, ReadOnlyMemory<byte> record) in Backlog.Read(backlog))
            {
                // Only the partition's own files count here, so that other partitions do not decide where they end.
                if (!open.Files.TryGetValue(place, out OpenFile? file) && open.Files.Count >= connector.OpenFilesMax)
                    await UploadAsync(partition, open, cancellation);
                Keep(file ?? Open(open, place, StemOf(partition, place), offset), offset, record.Span);
            }
            backlog.Dispose();
        }
        await UploadAsync(partition, open, cancellation);
        partitions.Remove(partition);
        context.RequestCommit();
    }

    private async Task UploadAsync(TopicPartition partition, OpenPartition open, CancellationToken cancellation)
    {
        await uploads.FinishAsync(partition);
        string digits = $"D{config.GetInt("filename.offset.zero.pad.width")}";
        foreach (OpenFile file in open.Files.Values)
        {
            string last = connector.NamesLastOffset
                ? config.GetString("file.delim") + file.LastOffset.ToString(digits, CultureInfo.InvariantCulture)
                : "";
            string key = file.Stem + file.FirstOffset.ToString(digits, CultureInfo.InvariantCulture) + last + format.Extension;
            await uploads.AddAsync(partition, key, file.Count, format.Assemble(open.Schema, file.Runs()), cancellation);
        }
        Release(open);
    }

    private void Release(OpenPartition open)
    {
        foreach (OpenFile? file in open.Files.Values.Append(open.Backlog))
        {
            memoryBytes -= file?.MemoryBytes ?? 0;
            file?.Dispose();
        }
        openFiles -= open.Files.Count;
        open.Files.Clear();
    }
}
