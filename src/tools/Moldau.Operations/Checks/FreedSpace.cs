using Moldau.Client.Admin;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Checks;

/// <summary>Warns if the deletion of records has freed no disk space. It asks the leaders, because followers remove segments later.</summary>
internal sealed class FreedSpace(ChangeCheck check)
{
    private const string Question = "whether disk space is freed";

    // Nobody trims a smaller partition for its space.
    private const long BytesMin = 1024 * 1024;

    private readonly IClusterAccess cluster = check.Cluster;
    private ILookup<int, TopicPartition>? leaders;
    private Dictionary<TopicPartition, long> sizes = [],
        starts = [];

    /// <summary>Notes the sizes and log starts before the deletion.</summary>
    public Task MeasureAsync(IReadOnlyList<TopicPartition> partitions) => check.RunAsync(Question, async () =>
        {
            leaders = (
                from topic in await cluster.Admin.Topics.DescribeAsync(
                    [.. partitions.Select(static each => each.Topic).Distinct()],
                    cluster.Cancellation
                )
                from state in topic.Partitions
                join id in partitions on new TopicPartition(topic.Name, state.Number) equals id
                where state.LeaderId >= 0
                select (state.LeaderId, Id: id)
            ).ToLookup(static each => each.LeaderId, static each => each.Id);
            sizes = await SizesAsync();
            TopicPartition[] large = [.. sizes.Where(static each => each.Value >= BytesMin).Select(static each => each.Key)];
            starts = (
                await cluster.Admin.Partitions.ListOffsetsAsync(large, OffsetSpec.Earliest, cancellation: cluster.Cancellation)
            ).ToDictionary(static each => each.Partition, static each => each.Offset);
        });

    /// <summary>Names the partitions whose start has advanced, and that are no smaller.</summary>
    public Task CompareAsync(IReadOnlyList<ListedOffset> results) => check.RunAsync(Question, async () =>
        {
            TopicPartition[] trimmed =
            [
                .. from each in results
                where each.Error == ErrorCode.None && each.Offset > starts.GetValueOrDefault(each.Partition, long.MaxValue)
                select each.Partition,
            ];
            Dictionary<TopicPartition, long> now = trimmed.Length > 0 ? await SizesAsync() : [];
            if (Array.FindAll(trimmed, each => now.GetValueOrDefault(each) >= sizes[each]) is [_, ..] same)
                check.Warn(
                    $"no disk space is freed yet in {Phrases.Partitions(same)} ({ByteSize.Text(same.Sum(each => now[each]))}): a segment is "
                        + "removed when all its records are deleted. Apache Kafka waits for its next retention check, and so does a broker "
                        + "with a backup for a segment that has just been written"
                );
        });

    private async Task<Dictionary<TopicPartition, long>> SizesAsync()
    {
        Dictionary<TopicPartition, long> found = [];
        foreach (IGrouping<int, TopicPartition> led in leaders!)
        {
            IEnumerable<LogDirReplica> replicas = (
                await cluster.Admin.Cluster.DescribeLogDirsAsync(led.Key, cluster.Cancellation)
            ).SelectMany(static each => each.Replicas);
            foreach (LogDirReplica replica in replicas.Where(static each => !each.IsFuture).IntersectBy(led, static each => each.Partition))
                found[replica.Partition] = replica.Bytes;
        }

        return found;
    }
}
