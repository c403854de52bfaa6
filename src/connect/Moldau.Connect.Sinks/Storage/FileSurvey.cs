using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.ObjectStores;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Represents how far the files of a partition reach.</summary>
/// <param name="Offset">The highest offset that they are known to have, or -1.</param>
/// <param name="LastKey">The file with the highest offset in its name.</param>
/// <param name="Denial">Why the store has not shown the files, or null.</param>
internal sealed record FileReach(long Offset, string? LastKey, string? Denial = null)
{
    /// <summary>Gets whether the offset follows from the number of records in the files, and is not written there.</summary>
    public bool IsCounted { get; init; }
}

/// <summary>
/// Finds out from the store how far the files of partitions reach. It works in the background, because listing a large archive takes longer
/// than a task may go without a poll.
/// </summary>
/// <param name="newSettings">Returns settings with buffers of their own.</param>
internal sealed class FileSurvey(IObjectStore store, Func<StorageSettings> newSettings, FileNames names, ISinkTaskContext context)
    : IDisposable
{
    private const int NewestFilesMax = 200;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly StorageSettings settings = newSettings();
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
            reach = FindAsync(record.Topic, record.Origin, forgetting.Token);
            reaches[(folder, record.Origin)] = reach;
        }
        try
        {
            return await reach.WaitAsync(Patience, context.Time, cancellation);
        }
        catch (TimeoutException)
        {
            throw new PostponedException(
                record,
                $"the sink is still reading {store.Address}/{folder}, to find out which records its files have. It goes on by itself"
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

    private async Task<FileReach> FindAsync(string topic, TopicPartition partition, CancellationToken cancellation)
    {
        string folder = FileNames.FolderOf(topic);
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
            return await ReachOfAsync(partition, topic, newest, cancellation);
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
    private async Task<FileReach> ReachOfAsync(TopicPartition origin, string topic, ListedFile[] newest, CancellationToken cancellation)
    {
        ListedFile last = newest[0];
        if (settings.NamesLastOffset)
            return new(last.Offset, last.Info.Key);
        string? label = store is ILabelingStore labels ? await labels.ReadLabelAsync(last.Info.Key, cancellation) : null;
        if (long.TryParse(label, CultureInfo.InvariantCulture, out long labeled))
            return new(Math.Max(last.Offset, labeled), last.Info.Key);
        long counted = await new UnlabeledFiles(store, newSettings(), context).FindReachAsync(origin, topic, newest, cancellation);
        return new(Math.Max(last.Offset, counted), last.Info.Key) { IsCounted = counted > last.Offset };
    }
}
