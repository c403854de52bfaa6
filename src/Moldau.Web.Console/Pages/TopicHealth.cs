using Moldau.Client.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Health;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Judges topics by their metadata, which needs no permission for the cluster. A replica that a move is adding counts as behind.</summary>
internal static class TopicHealth
{
    /// <summary>Returns the health of a partition.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="minIsr">The value of <c>min.insync.replicas</c>; 1 if it is unknown.</param>
    public static PartitionHealth Of(PartitionMetadata partition, int minIsr) =>
        partition.LeaderId < 0 ? PartitionHealth.Offline
        : partition.Isr.Count < Math.Min(minIsr, partition.Replicas.Count) ? PartitionHealth.UnderMinIsr
        : partition.Isr.Count < partition.Replicas.Count ? PartitionHealth.UnderReplicated
        : PartitionHealth.Healthy;

    /// <summary>Returns a cell with the worst health of a topic's partitions, and how many have it.</summary>
    public static Cell CellOf(TopicMetadata topic, int minIsr)
    {
        PartitionHealth[] all = [.. topic.Partitions.Select(partition => Of(partition, minIsr))];
        PartitionHealth worst = all.DefaultIfEmpty().Max();
        Cell cell = CellOf(worst);
        return worst == PartitionHealth.Healthy ? cell : cell with { Text = $"{Numbers.Of(all.Count(each => each == worst), "partition")} {cell.Text}" };
    }

    /// <summary>Returns a cell with the health of a partition.</summary>
    public static Cell CellOf(PartitionHealth health) =>
        health switch
        {
            PartitionHealth.Offline => new Cell("without a leader") { Tone = Tone.Bad },
            PartitionHealth.UnderMinIsr => new Cell("below min.insync.replicas") { Tone = Tone.Bad },
            PartitionHealth.UnderReplicated => new Cell("under-replicated") { Tone = Tone.Warning },
            _ => new Cell("healthy") { Tone = Tone.Good },
        };
}
