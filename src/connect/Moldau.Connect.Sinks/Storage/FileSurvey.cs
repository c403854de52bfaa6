using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.ObjectStores;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Represents how far the files of a partition reach.</summary>
/// <param name="Offset">The highest offset that they are known to have, or -1.</param>
/// <param name="LastKey">The file that has it, or the one with the highest offset in its name.</param>
/// <param name="Denial">Why the store has not shown the files, or null.</param>
internal sealed record FileReach(long Offset, string? LastKey, string? Denial = null)
{
    /// <summary>Gets whether the files may reach further, because they have no label.</summary>
    public bool IsOpen { get; init; }

    /// <summary>Gets whether the offset was found by counting the records of the topic.</summary>
    public bool IsCounted { get; init; }

    /// <summary>Gets the file of values with the highest offset, if the files have no label.</summary>
    public ListedFile? LastValues { get; init; }

    /// <summary>Returns whether it is not known yet whether the files have a record.</summary>
    public bool LeavesOpen(SinkRecord record) => IsOpen && record.Offset > Offset;
}

/// <summary>
/// Finds out from the store how far the files of partitions reach. It works in the background, because listing a large archive takes longer
/// than a task may go without a poll.
/// </summary>
/// <param name="newSettings">Returns settings with buffers of their own.</param>
internal sealed class FileSurvey(IObjectStore store, Func<StorageSettings> newSettings, FileNames names, ISinkTaskContext context)
    : IAsyncDisposable
{
    private const int NewestFilesMax = 200;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly StorageSettings settings = newSettings();
    private readonly Dictionary<(string Folder, string Topic), Task<Dictionary<int, PriorityQueue<ListedFile, long>>>> listings = [];
    private readonly Dictionary<(string Folder, TopicPartition Partition), Task<FileReach>> reaches = [];
    private CancellationTokenSource forgetting = new();

    /// <summary>Forgets the listings, which do not cover what other tasks have written since.</summary>
    public async ValueTask ForgetAsync()
    {
        await DisposeAsync();
        forgetting = new();
    }

    /// <summary>Returns the reach of a record's partition, in the folder of the topic that the record has after its transformations.</summary>
    /// <param name="place">Where the first part of the record goes.</param>
    /// <exception cref="PostponedException">The answer takes longer. A later call gets it.</exception>
    public async Task<FileReach> ReachOfAsync(SinkRecord record, FilePlace place, CancellationToken cancellation)
    {
        string folder = FileNames.FolderOf(record.Topic);
        (string, TopicPartition) key = (folder, record.Origin);
        try
        {
            if (!reaches.ContainsKey(key))
                reaches[key] = FindAsync(folder, record.Origin, forgetting.Token);
            FileReach reach = await reaches[key].WaitAsync(Patience, context.Time, cancellation);
            if (reach.LeavesOpen(record))
                reaches[key] = ExtendAsync(reach, record, place, forgetting.Token);
            return await reaches[key].WaitAsync(Patience, context.Time, cancellation);
        }
        catch (TimeoutException)
        {
            throw new PostponedException(
                record,
                $"the sink is still reading {store.Address}/{folder}, to find out which records its files have. It goes on by itself"
            );
        }
    }

    public async ValueTask DisposeAsync()
    {
        forgetting.Cancel();
        Task ended = Task.WhenAll(reaches.Values);
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        forgetting.Dispose();
        listings.Clear();
        reaches.Clear();
    }

    private async Task<FileReach> FindAsync(string folder, TopicPartition partition, CancellationToken cancellation)
    {
        if (!listings.TryGetValue((folder, partition.Topic), out Task<Dictionary<int, PriorityQueue<ListedFile, long>>>? listing))
        {
            listing = Task.Run(() => ListNewestAsync(folder, partition.Topic, cancellation), cancellation);
            listings[(folder, partition.Topic)] = listing;
        }
        try
        {
            if (!(await listing).TryGetValue(partition.Partition, out PriorityQueue<ListedFile, long>? files))
                return new(-1, LastKey: null);
            return await ReachOfAsync(
                [.. files.UnorderedItems.Select(static each => each.Element).OrderByDescending(static file => file.Offset)],
                cancellation
            );
        }
        catch (ObjectStoreException failure) when (failure.Failure == ObjectStoreFailure.Denied)
        {
            return new(-1, LastKey: null, failure.Message);
        }
    }

    // A name in S3 has only the first offset. The label has the last offset of the files that were written together.
    private async Task<FileReach> ReachOfAsync(ListedFile[] newest, CancellationToken cancellation)
    {
        ListedFile last = newest[0];
        if (settings.NamesLastOffset)
            return new(last.Offset, last.Info.Key);
        string? label = store is ILabelingStore labels ? await labels.ReadLabelAsync(last.Info.Key, cancellation) : null;
        if (long.TryParse(label, CultureInfo.InvariantCulture, out long labeled))
            return new(Math.Max(last.Offset, labeled), last.Info.Key);
        ListedFile[] values = [.. newest.Where(static file => FileNames.PartOf(file.Info.Key) == FilePart.Values)];
        long least = await new UnlabeledFiles(store, settings, context).FindLeastReachAsync(values, cancellation);
        return new(Math.Max(last.Offset, least), last.Info.Key) { IsOpen = true, LastValues = values.FirstOrDefault() };
    }

    // A record after the first offset of all files can only be in the last file of its folder. If it is not, no later record is in any.
    private async Task<FileReach> ExtendAsync(FileReach reach, SinkRecord record, FilePlace place, CancellationToken cancellation)
    {
        string stem = names.StemOf(record.Origin, place);
        bool isInLastValues =
            place.Part == FilePart.Values
            && (settings.Partitioner.FollowsClock || reach.LastValues?.Info.Key.StartsWith(stem, StringComparison.Ordinal) == true);
        ListedFile? file = isInLastValues ? reach.LastValues : await FindLastAsync(stem, record.Origin, place.Part, cancellation);
        UnlabeledFiles unlabeled = new(store, newSettings(), context);
        long end = file is null ? -1 : await unlabeled.FindEndAsync(file, record.Origin, place, cancellation);
        return end < record.Offset
            ? reach with
            {
                IsOpen = false,
            }
            : reach with
            {
                Offset = end,
                LastKey = file!.Info.Key,
                IsCounted = true,
            };
    }

    private async Task<ListedFile?> FindLastAsync(string stem, TopicPartition origin, FilePart part, CancellationToken cancellation) =>
        await ListAsync(stem[..(stem.LastIndexOf('/') + 1)], origin.Topic, cancellation)
            .Select(static each => each.File)
            .Where(file => file.Info.Key.StartsWith(stem, StringComparison.Ordinal) && FileNames.PartOf(file.Info.Key) == part)
            .MaxByAsync(static file => file.Offset, cancellationToken: cancellation);

    // Returns the newest files of each partition, by its number.
    private async Task<Dictionary<int, PriorityQueue<ListedFile, long>>> ListNewestAsync(
        string folder,
        string topic,
        CancellationToken cancellation
    )
    {
        Dictionary<int, PriorityQueue<ListedFile, long>> partitions = [];
        await foreach ((int partition, ListedFile file) in ListAsync(folder, topic, cancellation))
        {
            if (!partitions.TryGetValue(partition, out PriorityQueue<ListedFile, long>? files))
            {
                files = new();
                partitions[partition] = files;
            }
            files.Enqueue(file, file.Offset);
            if (files.Count > NewestFilesMax)
                files.Dequeue();
        }
        return partitions;
    }

    private IAsyncEnumerable<(int Partition, ListedFile File)> ListAsync(string folder, string topic, CancellationToken cancellation)
    {
        Regex pattern = names.PatternOf(topic);
        return from file in store.ListAsync(folder, cancellation)
            let name = pattern.Match(file.Key)
            where name.Success
            let offset = long.Parse(name.Groups["offset"].ValueSpan, CultureInfo.InvariantCulture)
            select (int.Parse(name.Groups["partition"].ValueSpan, CultureInfo.InvariantCulture), new ListedFile(file, offset));
    }
}
