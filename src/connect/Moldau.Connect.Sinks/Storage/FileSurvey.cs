using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.ObjectStores;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Represents how far the files of a partition reach.</summary>
/// <param name="Offset">The highest offset that they are known to have, or -1.</param>
/// <param name="LastKey">The file with the highest offset in its name.</param>
/// <param name="Denial">Why the store has not shown the files, or null.</param>
internal sealed record FileReach(long Offset, string? LastKey, string? Denial = null);

/// <summary>
/// Finds out from the store how far the files of partitions reach. It works in the background, because listing a large archive takes longer
/// than a task may go without a poll.
/// </summary>
internal sealed class FileSurvey(IObjectStore store, StorageSettings settings, FileNames names, TimeProvider time) : IDisposable
{
    private const int NewestFilesMax = 200;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly Dictionary<(string Folder, string Topic), Task<Dictionary<int, PriorityQueue<ListedFile, long>>>> listings = [];
    private readonly Dictionary<(string Folder, TopicPartition Partition), Task<FileReach>> reaches = [];
    private CancellationTokenSource forgetting = new();

    /// <summary>Forgets the listings, which do not cover what other tasks have written since.</summary>
    public void Forget()
    {
        Dispose();
        forgetting = new();
    }

    /// <summary>Returns the reach of a record's partition, in the folder of the topic that the record has after its transformations.</summary>
    /// <exception cref="PostponedException">The answer takes longer. A later call gets it.</exception>
    public async Task<FileReach> ReachOfAsync(SinkRecord record, CancellationToken cancellation)
    {
        string folder = FileNames.FolderOf(record.Topic);
        if (!reaches.TryGetValue((folder, record.Origin), out Task<FileReach>? reach))
        {
            reach = FindAsync(folder, record.Origin, forgetting.Token);
            reaches[(folder, record.Origin)] = reach;
        }
        try
        {
            return await reach.WaitAsync(Patience, time, cancellation);
        }
        catch (TimeoutException)
        {
            throw new PostponedException(
                record,
                $"the sink is still listing {store.Address}/{folder}, to find out which records its files have. It goes on by itself"
            );
        }
    }

    public void Dispose()
    {
        forgetting.Cancel();
        forgetting.Dispose();
        listings.Clear();
        reaches.Clear();
    }

    private async Task<FileReach> FindAsync(string folder, TopicPartition partition, CancellationToken cancellation)
    {
        if (!listings.TryGetValue((folder, partition.Topic), out Task<Dictionary<int, PriorityQueue<ListedFile, long>>>? listing))
        {
            listing = Task.Run(() => ListAsync(folder, partition.Topic, cancellation), cancellation);
            listings[(folder, partition.Topic)] = listing;
        }
        try
        {
            if (!(await listing).TryGetValue(partition.Partition, out PriorityQueue<ListedFile, long>? files))
                return new(-1, LastKey: null);
            ListedFile[] newest =
            [
                .. files.UnorderedItems.Select(static each => each.Element).OrderByDescending(static file => file.Offset),
            ];
            return new(await LastOffsetAsync(newest, cancellation), newest[0].Info.Key);
        }
        catch (ObjectStoreException failure) when (failure.Failure == ObjectStoreFailure.Denied)
        {
            return new(-1, LastKey: null, failure.Message);
        }
    }

    // Returns the newest files of each partition, by its number.
    private async Task<Dictionary<int, PriorityQueue<ListedFile, long>>> ListAsync(
        string folder,
        string topic,
        CancellationToken cancellation
    )
    {
        Regex pattern = names.PatternOf(topic);
        Dictionary<int, PriorityQueue<ListedFile, long>> partitions = [];
        await foreach (ObjectInfo file in store.ListAsync(folder, cancellation))
        {
            Match name = pattern.Match(file.Key);
            if (!name.Success)
                continue;
            int partition = int.Parse(name.Groups["partition"].ValueSpan, CultureInfo.InvariantCulture);
            long offset = long.Parse(name.Groups["offset"].ValueSpan, CultureInfo.InvariantCulture);
            if (!partitions.TryGetValue(partition, out PriorityQueue<ListedFile, long>? files))
            {
                files = new();
                partitions[partition] = files;
            }
            files.Enqueue(new(file, offset), offset);
            if (files.Count > NewestFilesMax)
                files.Dequeue();
        }
        return partitions;
    }

    // A name in S3 has only the first offset. The label has the last offset of the files that were written together.
    private async Task<long> LastOffsetAsync(ListedFile[] newest, CancellationToken cancellation)
    {
        ListedFile last = newest[0];
        if (settings.NamesLastOffset)
            return last.Offset;
        string? label = store is ILabelingStore labels ? await labels.ReadLabelAsync(last.Info.Key, cancellation) : null;
        bool isLabeled = long.TryParse(label, CultureInfo.InvariantCulture, out long offset);
        return Math.Max(last.Offset, isLabeled ? offset : await CountedOffsetAsync(newest, cancellation));
    }

    // Files that begin at an offset or later and hold N records reach at least N - 1 further. That is exact for the files that were written
    // last, unless offsets are unused. These files have one folder each, and at most flush.size records together.
    private async Task<long> CountedOffsetAsync(ListedFile[] newest, CancellationToken cancellation)
    {
        // Other writers repeat records in the clock's next folder after a crash, and those must not count twice.
        int filesMax = settings.Partitioner.FollowsClock ? 1 : newest.Length;
        HashSet<string?> folders = [];
        long records = 0;
        long reach = -1;
        foreach (ListedFile file in newest.Where(static file => FileNames.HoldsValues(file.Info.Key)).Take(filesMax))
        {
            if (records >= settings.FlushSize || !folders.Add(Path.GetDirectoryName(file.Info.Key)))
                break;
            records += await RecordCounts.OfAsync(store, file.Info, cancellation);
            reach = Math.Max(reach, file.Offset + records - 1);
        }
        return reach;
    }

    /// <param name="Offset">The highest offset in its name.</param>
    private sealed record ListedFile(ObjectInfo Info, long Offset);
}
