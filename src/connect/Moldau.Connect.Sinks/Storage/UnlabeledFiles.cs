using Moldau.ObjectStores;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Represents a file in a listing.</summary>
/// <param name="Offset">The highest offset in its name.</param>
internal sealed record ListedFile(ObjectInfo Info, long Offset);

/// <summary>Finds out how far the files of one partition reach, if they hold no offset but the first in their names.</summary>
/// <remarks>
/// Files that begin at an offset or later and hold N records reach at least to the Nth record that the sink would write from there. That is
/// exact for the files that were written last. Bytes and strings may contain their separator, so separators are counted instead, on both sides.
/// </remarks>
/// <param name="settings">Settings that nobody else uses meanwhile.</param>
internal sealed class UnlabeledFiles(IObjectStore store, StorageSettings settings, ISinkTaskContext context)
{
    private readonly RecordEncoder encoder = new(settings);
    private readonly Rotation rotation = new(settings);

    /// <summary>Returns the highest offset that the files are known to have, or -1.</summary>
    /// <param name="topic">The topic that the records of the files have after their transformations.</param>
    /// <param name="newest">The files, from the highest offset down.</param>
    public async Task<long> FindReachAsync(TopicPartition origin, string topic, ListedFile[] newest, CancellationToken cancellation)
    {
        Queue<ListedFile> candidates = new(CandidatesAmong(newest));
        List<Tail> tails = [];
        long units = 0;
        long reach = -1;
        // The files that were written last have at most flush.size records together. A record has one unit or more.
        for (long records = 0; records < settings.FlushSize && candidates.Count > 0; )
        {
            long enough = units + settings.FlushSize - records;
            while (units < enough && candidates.TryDequeue(out ListedFile? file))
            {
                units += await RecordCounts.OfAsync(store, file.Info, settings.FormatOf(FileNames.PartOf(file.Info.Key)), cancellation);
                tails.Add(new(file.Offset, units));
                // Each record has an offset of its own, which is all that is known if the partition has lost those records.
                reach = settings.Values.SeparatesAmbiguously ? reach : Math.Max(reach, file.Offset + units - 1);
            }
            (records, long last) = await FindRecordsAsync(origin, topic, new(tails), cancellation);
            reach = Math.Max(reach, last);
            if (records == 0)
                break;
        }
        return reach;
    }

    // The files that were written last have one folder each. Other writers repeat records in the clock's next folder after a crash, and
    // those must not count twice.
    private IEnumerable<ListedFile> CandidatesAmong(ListedFile[] newest)
    {
        HashSet<string?> folders = [];
        return newest
            .Where(file => IsFirstPart(file.Info.Key))
            .TakeWhile(file => folders.Add(Path.GetDirectoryName(file.Info.Key)))
            .Take(settings.Partitioner.FollowsClock ? 1 : newest.Length);
    }

    // Reads until each tail has its units. The oldest is on top.
    private async Task<(long Count, long LastOffset)> FindRecordsAsync(
        TopicPartition origin,
        string topic,
        Stack<Tail> tails,
        CancellationToken cancellation
    )
    {
        long missing = 0;
        long count = 0;
        long last = -1;
        await foreach (SinkRecord record in context.ReadAsync(origin, tails.Peek().Offset, cancellation))
        {
            while (tails.TryPeek(out Tail tail) && tail.Offset <= record.Offset)
                missing = Math.Max(missing, tails.Pop().Units);
            if (missing > 0 && record.Topic == topic && UnitsOf(record) is > 0 and long units)
            {
                missing -= units;
                count++;
                last = record.Offset;
            }
            if (missing <= 0 && tails.Count == 0)
                break;
        }
        return (count, last);
    }

    // A tombstone is only in the file of keys, in a folder of its own.
    private bool IsFirstPart(string key) =>
        FileNames.PartOf(key) switch
        {
            FilePart.Values => true,
            FilePart.Keys => settings.Tombstones == TombstoneMode.Write
                && key.Contains($"/{settings.TombstoneFolder}/", StringComparison.Ordinal),
            _ => false,
        };

    private long UnitsOf(SinkRecord record)
    {
        try
        {
            encoder.Encode(record, new(record.ValueSchema, record.Value));
            if (record.Value is not null)
                settings.Partitioner.FolderOf(record, rotation.TimeOf(record, open: null, clockMs: 0));
        }
        catch (ConnectException refusal) when (refusal is DataException or MismatchException)
        {
            return 0;
        }
        EncodedPart first = encoder.Parts[0];
        return settings.FormatOf(first.Part) is LineFormat lines ? lines.CountSeparators(encoder.BytesOf(first)) : 1;
    }

    /// <summary>Represents a file together with the newer ones.</summary>
    /// <param name="Offset">Its first offset.</param>
    /// <param name="Units">The records or separators in all of them.</param>
    private readonly record struct Tail(long Offset, long Units);
}
