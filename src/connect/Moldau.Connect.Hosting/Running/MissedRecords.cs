using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Connect.Hosting.Running;

/// <summary>
/// Counts the offsets that retention has deleted before a sink task has read them. A task that retries from its commit meets the same gap
/// each time, and it is counted once. Not thread-safe.
/// </summary>
internal sealed class MissedRecords
{
    private readonly Dictionary<TopicPartition, long> ends = [];

    public long Count { get; private set; }

    public void Add(LostRecords lost)
    {
        long counted = ends.GetValueOrDefault(lost.Partition);
        // A gap that ends before the last one is in a topic that was created again.
        long start = lost.NextOffset < counted ? lost.Offset : Math.Max(lost.Offset, counted);
        Count += lost.NextOffset - start;
        ends[lost.Partition] = lost.NextOffset;
    }
}
