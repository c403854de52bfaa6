using Moldau.ObjectStores;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Represents a file in a listing.</summary>
/// <param name="Offset">The highest offset in its name.</param>
internal sealed record ListedFile(ObjectInfo Info, long Offset);

/// <summary>Finds out how far files reach that hold no offset but the first in their names. Takes one call at a time.</summary>
/// <param name="settings">Settings whose buffers nobody else uses.</param>
internal sealed class UnlabeledFiles(IObjectStore store, StorageSettings settings, ISinkTaskContext context)
{
    private readonly RecordEncoder encoder = new(settings);
    private readonly Rotation rotation = new(settings);

    /// <summary>Returns an offset that the files of a partition reach at least, or -1. It needs no record of the topic.</summary>
    /// <remarks>
    /// Files that begin at an offset or later and hold N records reach at least N - 1 further. That is exact for the files that were written
    /// last, unless offsets are unused. These files have one folder each, and at most flush.size records together.
    /// </remarks>
    /// <param name="newest">The files of values, from the highest offset down.</param>
    public async Task<long> FindLeastReachAsync(ListedFile[] newest, CancellationToken cancellation)
    {
        if (settings.Values.SeparatesAmbiguously)
            return -1;
        HashSet<string?> folders = [];
        long records = 0;
        long reach = -1;
        // Other writers repeat records in the clock's next folder after a crash, and those must not count twice.
        foreach (ListedFile file in newest.Take(settings.Partitioner.FollowsClock ? 1 : newest.Length))
        {
            if (records >= settings.FlushSize || !folders.Add(Path.GetDirectoryName(file.Info.Key)))
                break;
            records += await RecordCounts.OfAsync(store, file.Info, settings.Values, cancellation);
            reach = Math.Max(reach, file.Offset + records - 1);
        }
        return reach;
    }

    /// <summary>Returns the offset of the last record in a file, or -1 if the file cannot be counted or the topic has lost its records.</summary>
    /// <remarks>
    /// A file with N records ends at the Nth record that the sink would write to its place. Bytes and strings may contain their separator,
    /// so the separators are counted instead, on both sides.
    /// </remarks>
    public async Task<long> FindEndAsync(ListedFile file, TopicPartition origin, FilePlace place, CancellationToken cancellation)
    {
        FileFormat format = settings.FormatOf(place.Part);
        long missing = await RecordCounts.OfAsync(store, file.Info, format, cancellation);
        long end = -1;
        if (missing == 0)
            return end;
        await foreach (SinkRecord record in context.ReadAsync(origin, file.Offset, cancellation))
        {
            if (!TryEncodeFor(place, record))
                continue;
            missing -= format is LineFormat lines ? lines.CountSeparators(encoder.BytesOf(encoder.Parts[0])) : 1;
            end = record.Offset;
            if (missing <= 0)
                break;
        }
        return end;
    }

    private bool TryEncodeFor(FilePlace place, SinkRecord record)
    {
        if (record.Topic != place.Topic)
            return false;
        try
        {
            encoder.Encode(record, new(record.ValueSchema, record.Value));
            if (encoder.Parts[0].Part != place.Part)
                return false;
            return record.Value is null
                || settings.Partitioner.FollowsClock
                || settings.Partitioner.FolderOf(record, rotation.TimeOf(record, open: null, clockMs: 0)) == place.Folder;
        }
        catch (ConnectException refusal) when (refusal is DataException or MismatchException)
        {
            return false;
        }
    }
}
