using Moldau.Broker.Partitions;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Node.Monitoring.Lag;

/// <summary>
/// Finds the times of records that only the tier has, for groups that are that far behind. A time is read once, so that a group that stands
/// still costs the store nothing. Used by one caller at a time.
/// </summary>
internal sealed class TierLookups(IScheduler scheduler)
{
    /// <summary>Maximum number of reads for one scrape. The other groups have no lag in seconds there until their turn.</summary>
    private const int ReadsPerScrape = 20;

    // The first batch is returned even if it is larger.
    private const int ReadBytes = 4096;

    /// <summary>How long a scrape waits for the store. A download that takes longer serves the next one.</summary>
    private static readonly TimeSpan ReadTime = TimeSpan.FromMilliseconds(500);

    private Dictionary<(string Group, Uuid TopicId, int Partition), RecordSearch> searches = [];
    private Task running = Task.CompletedTask;
    private long scrape;

    /// <summary>Sets what follows places in the tier.</summary>
    public async Task FindAsync(IReadOnlyList<(Place Place, IPartition Partition)> places, Dictionary<Place, Following> found)
    {
        scrape++;
        // Forgets the searches of groups that have left the tier.
        searches = places.ToDictionary(
            static each => each.Place.Key,
            each => searches.GetValueOrDefault(each.Place.Key) ?? new RecordSearch()
        );
        foreach ((Place place, IPartition partition) in places)
            SearchOf(place).Begin(Math.Max(place.Offset, partition.LogStartOffset));
        using var timeout = new CancellationTokenSource();
        (Place Place, Task<ReadOnlyMemory<byte>> Batches)[] reads =
        [
            .. places
                .Where(each => SearchOf(each.Place).Until(each.Partition.HighWatermark).NextRecordMs is null)
                .OrderBy(each => SearchOf(each.Place).LastScrape)
                // Reads of a disk that hangs cannot be cancelled, and must not pile up.
                .Take(running.IsCompleted ? ReadsPerScrape : 0)
                .Select(each => (each.Place, ReadAsync(each.Partition, SearchOf(each.Place).Offset, timeout.Token))),
        ];
        if (reads.Length > 0)
            await (running = Task.WhenAll(reads.Select(static read => read.Batches))).EndsWithinAsync(ReadTime, scheduler);
        timeout.Cancel();
        foreach ((Place place, Task<ReadOnlyMemory<byte>> batches) in reads)
        {
            SearchOf(place).LastScrape = scrape;
            if (batches.IsCompleted)
                SearchOf(place).Read((await batches).Span);
        }

        foreach ((Place place, IPartition partition) in places)
            found[place] = SearchOf(place).Until(partition.HighWatermark);
    }

    private RecordSearch SearchOf(Place place) => searches[place.Key];

    private async Task<ReadOnlyMemory<byte>> ReadAsync(IPartition partition, long offset, CancellationToken cancellation)
    {
        var range = new ReadRange(offset, partition.HighWatermark, ReadBytes);
        PartitionRead local = await partition.Reader.ReadAsync(range);
        using PartitionRead read =
            local.Error == ErrorCode.OffsetMovedToTieredStorage ? await partition.Reader.ReadTierAsync(range, cancellation) : local;
        ReadOnlyMemory<byte> batches = default;
        try
        {
            if (read.Records.Length > 0)
                await scheduler.RunColdRead(() => batches = read.Records.ToMemory());
        }
        catch (IOException)
        {
            // The time stays unknown until a later scrape.
        }

        return batches;
    }
}
