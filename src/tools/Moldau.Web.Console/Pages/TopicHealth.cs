using Moldau.Client.Clusters;
using Moldau.Operations.Formats;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>
/// Judges topics by their metadata, which needs no permission for the cluster. A replica that a move is adding counts as behind.
/// </summary>
/// <param name="minIsr">The value of <c>min.insync.replicas</c>; 1 if it is unknown.</param>
/// <param name="silent">The brokers that do not answer, although the metadata may still name them as leaders.</param>
internal sealed class TopicHealth(int minIsr, IReadOnlyList<int> silent)
{
    /// <summary>Returns a cell with the worst health of a topic's partitions, and how many have it.</summary>
    public Cell CellOf(TopicMetadata topic)
    {
        if (topic.Partitions.Select(Judge).GroupBy(static each => each).MaxBy(static same => same.Key.Rank) is not { } worst)
            return Cell.Of(null);
        Cell cell = worst.Key.Cell;
        return cell.Tone == Tone.Good ? cell : cell with { Text = $"{Numbers.Of(worst.Count(), "partition")} {cell.Text}" };
    }

    /// <summary>Returns a cell with the health of a partition.</summary>
    public Cell CellOf(PartitionMetadata partition) => Judge(partition).Cell;

    private (int Rank, Cell Cell) Judge(PartitionMetadata partition) =>
        partition.LeaderId < 0 ? (4, new Cell("without a leader") { Tone = Tone.Bad })
        : silent.Contains(partition.LeaderId) ? (3, new Cell("with a silent leader") { Tone = Tone.Bad })
        : partition.Isr.Count < Math.Min(minIsr, partition.Replicas.Count) ? (2, new Cell("below min.insync.replicas") { Tone = Tone.Bad })
        : partition.Isr.Count < partition.Replicas.Count ? (1, new Cell("under-replicated") { Tone = Tone.Warning })
        : (0, new Cell("healthy") { Tone = Tone.Good });
}
