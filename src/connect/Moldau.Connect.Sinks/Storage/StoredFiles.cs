using System.Buffers;
using System.Globalization;
using System.IO.Hashing;
using System.Text.RegularExpressions;
using Moldau.ObjectStores;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Represents the file with the highest offset of a partition.</summary>
/// <param name="Offset">The highest offset that the partition's files are known to have.</param>
internal sealed record LastFile(string Key, long Offset);

/// <summary>Finds out what the store has already: how far the files of a partition reach, and whether one has a certain content.</summary>
internal sealed class StoredFiles(IObjectStore store, FileNames names, ISinkTaskContext context)
{
    private const int ReadBytes = 8 << 20;

    // The task does not poll meanwhile, and max.poll.interval.ms is five minutes.
    private static readonly TimeSpan ListingTimeMax = TimeSpan.FromMinutes(3);

    private readonly Dictionary<(string Folder, string Topic), Listing> listings = [];

    /// <summary>Forgets the listings, which do not cover what other tasks have written since.</summary>
    public void Forget() => listings.Clear();

    /// <summary>Returns the last file of a partition in the folders of some topics, or null if it has none.</summary>
    /// <param name="isRequired">Whether the partition is known to have had files, so that the task must not go on without the answer.</param>
    /// <exception cref="RetriableException">The answer is required, and the store denies it.</exception>
    public async Task<LastFile?> FindLastAsync(
        TopicPartition partition,
        IEnumerable<string> folders,
        bool isRequired,
        CancellationToken cancellation
    )
    {
        List<LastFile> found = [];
        foreach (string folder in folders.Select(FileNames.FolderOf))
        {
            if (!listings.ContainsKey((folder, partition.Topic)))
                listings[(folder, partition.Topic)] = await ListAsync(folder, partition.Topic, cancellation);
            Listing listing = listings[(folder, partition.Topic)];
            if (isRequired && listing.Denial is not null)
            {
                throw new RetriableException(
                    $"the offset of {partition} was not set by this sink's last write, so it has to find out which records its files have: "
                        + $"{listing.Denial}. Allow it to list and read topics.dir"
                );
            }
            if (listing.LastFiles.TryGetValue(partition.Partition, out LastFile? last))
                found.Add(last);
        }
        return found.MaxBy(static last => last.Offset);
    }

    /// <summary>Returns whether a file exists, and has the content with a hash.</summary>
    public async Task<bool> HasAsync(string key, UInt128 hash, CancellationToken cancellation)
    {
        XxHash128 stored = new();
        byte[] buffer = ArrayPool<byte>.Shared.Rent(ReadBytes);
        try
        {
            long position = 0;
            int count;
            do
            {
                count = await store.ReadAsync(key, position, buffer, cancellation);
                stored.Append(buffer.AsSpan(0, count));
                position += count;
            } while (count == buffer.Length);
            return stored.GetCurrentHashAsUInt128() == hash;
        }
        catch (ObjectStoreException failure) when (failure.Failure == ObjectStoreFailure.NoSuchObject)
        {
            return false;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    // Without a whole listing, files are still never replaced. Only a rewind can then put records into a second file.
    private async Task<Listing> ListAsync(string folder, string topic, CancellationToken cancellation)
    {
        Regex pattern = names.PatternOf(topic);
        Dictionary<int, LastFile> lastFiles = [];
        long began = context.Time.GetTimestamp();
        try
        {
            await foreach (ObjectInfo file in store.ListAsync(folder, cancellation))
            {
                Note(lastFiles, file.Key, pattern.Match(file.Key));
                if (context.Time.GetElapsedTime(began) < ListingTimeMax)
                    continue;
                context.Logger.FilesNotListed($"{store.Address}/{folder}", $"it takes more than {ListingTimeMax.TotalMinutes} minutes");
                break;
            }
            await AddLabelsAsync(lastFiles, cancellation);
        }
        catch (ObjectStoreException failure) when (failure.Failure == ObjectStoreFailure.Denied)
        {
            context.Logger.FilesNotListed($"{store.Address}/{folder}", failure.Message);
            return new(lastFiles, failure.Message);
        }
        return new(lastFiles, Denial: null);
    }

    private static void Note(Dictionary<int, LastFile> lastFiles, string key, Match name)
    {
        if (!name.Success)
            return;
        int partition = int.Parse(name.Groups["partition"].ValueSpan, CultureInfo.InvariantCulture);
        long offset = long.Parse(name.Groups["offset"].ValueSpan, CultureInfo.InvariantCulture);
        if (offset > (lastFiles.GetValueOrDefault(partition)?.Offset ?? -1))
            lastFiles[partition] = new(key, offset);
    }

    // A name in S3 has only the first offset. The label has the last offset of the files that were written together.
    private async Task AddLabelsAsync(Dictionary<int, LastFile> lastFiles, CancellationToken cancellation)
    {
        if (store is not ILabelingStore labels)
            return;
        foreach ((int partition, LastFile last) in lastFiles.ToArray())
        {
            if (long.TryParse(await labels.ReadLabelAsync(last.Key, cancellation), CultureInfo.InvariantCulture, out long offset))
                lastFiles[partition] = last with { Offset = Math.Max(last.Offset, offset) };
        }
    }

    /// <param name="LastFiles">The last file of each partition, by its number.</param>
    /// <param name="Denial">Why the store has not shown the files, or null.</param>
    private sealed record Listing(Dictionary<int, LastFile> LastFiles, string? Denial);
}
