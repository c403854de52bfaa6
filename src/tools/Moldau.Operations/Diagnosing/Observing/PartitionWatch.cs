using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Observing;

/// <summary>Compares the offsets of all partitions with those at the beginning of an examination.</summary>
internal sealed class PartitionWatch(Probe probe)
{
    /// <summary>The time that counts as recent. Partitions with little traffic get too few records during an examination.</summary>
    public static readonly TimeSpan Recent = TimeSpan.FromMinutes(5);

    // A search by time reads from the disk.
    private const int SearchedMax = 10_000;

    private Dictionary<TopicPartition, long> firstEnds = [],
        firstStable = [];
    private long begun;

    /// <summary>Takes the first look.</summary>
    public async Task BeginAsync()
    {
        begun = probe.Cluster.Time.GetTimestamp();
        firstEnds = await probe.OffsetsAsync(OffsetSpec.Latest);
        firstStable = await probe.OffsetsAsync(OffsetSpec.Latest, isolation: IsolationLevel.ReadCommitted);
    }

    /// <summary>Returns the partitions as they are now.</summary>
    public async Task<Dictionary<TopicPartition, WatchedPartition>> ReadAsync()
    {
        double seconds = probe.Cluster.Time.GetElapsedTime(begun).TotalSeconds;
        Dictionary<TopicPartition, long> ends = await probe.OffsetsAsync(OffsetSpec.Latest);
        Dictionary<TopicPartition, long> starts = await probe.OffsetsAsync(OffsetSpec.Earliest, ends.Keys.Where(id => ends[id] > 0));
        Dictionary<TopicPartition, long> stable = await probe.OffsetsAsync(
            OffsetSpec.Latest,
            firstStable.Keys.Where(id => firstStable[id] < ends.GetValueOrDefault(id)),
            IsolationLevel.ReadCommitted
        );
        Dictionary<TopicPartition, long> localStarts = await probe.FindColdAsync(starts.Keys);
        Dictionary<TopicPartition, long> recent = await RecentAsync([.. starts.Keys.Where(id => starts[id] < ends[id])]);
        return ends.ToDictionary(static end => end.Key, end => Describe(end.Key, end.Value));

        WatchedPartition Describe(TopicPartition id, long end)
        {
            long written = Math.Max(0, end - firstEnds.GetValueOrDefault(id, end));
            return new WatchedPartition(starts.GetValueOrDefault(id), end)
            {
                LocalStart = localStarts.GetValueOrDefault(id),
                Written = written,
                PerSecond = written / seconds,
                RecentStart = recent.GetValueOrDefault(id, -1) is >= 0 and var first && first < end ? first : null,
                HeldAt = stable.TryGetValue(id, out long held) && held == firstStable[id] ? held : null,
            };
        }
    }

    private Task<Dictionary<TopicPartition, long>> RecentAsync(List<TopicPartition> filled)
    {
        filled.RemoveAll(static id => TopicOrder.IsInternal(id.Topic));
        if (filled.Count > SearchedMax)
        {
            probe.Skip("the records of the last minutes", $"more than {Numbers.Of(SearchedMax)} partitions have records");
            filled.Clear();
        }

        return probe.SearchAsync(probe.Cluster.Time.GetUtcNow() - Recent, filled);
    }
}
