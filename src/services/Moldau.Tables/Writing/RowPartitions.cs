using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Writing;

/// <summary>Holds the partition of each row of a batch.</summary>
/// <param name="path">The columns that lead to that of the partitioning.</param>
internal sealed class RowPartitions(PartitionPlan plan, Column[] path)
{
    private const int PartitionsMax = 4096;

    private readonly Dictionary<PartitionValue, int> partitions = [];

    // The complement of the number for a row that was removed.
    private readonly List<int> partitionOfRow = [];
    private (PartitionValue Value, int Number)? latest;

    /// <summary>Gets the number of rows, with those that were removed.</summary>
    public int Count => partitionOfRow.Count;

    public bool IsFull => partitions.Count >= PartitionsMax;

    /// <summary>Adds the latest row.</summary>
    /// <exception cref="Schemas.SchemaDataException">Its value cannot name a partition.</exception>
    public void Add(int row)
    {
        PartitionValue value = plan.ValueOf(path, row);
        if (latest?.Value != value)
            latest = (value, partitions.TryGetValue(value, out int number) ? number : partitions[value] = partitions.Count);
        partitionOfRow.Add(latest!.Value.Number);
    }

    public bool Has(int row) => partitionOfRow[row] >= 0;

    public void Remove(int row) => partitionOfRow[row] = Has(row) ? ~partitionOfRow[row] : partitionOfRow[row];

    public void Restore(int row) => partitionOfRow[row] = Has(row) ? partitionOfRow[row] : ~partitionOfRow[row];

    /// <summary>Returns the rows of each partition, in their order.</summary>
    public List<(PartitionValue Partition, ReadOnlyMemory<int> Rows)> Split()
    {
        int[] ends = new int[partitions.Count];
        foreach (int partition in partitionOfRow)
        {
            if (partition >= 0)
                ends[partition]++;
        }
        int[] rows = new int[ends.Sum()];
        List<(PartitionValue, ReadOnlyMemory<int>)> groups = [];
        int start = 0;
        foreach ((PartitionValue value, int number) in partitions)
        {
            if (ends[number] > 0)
                groups.Add((value, rows.AsMemory(start, ends[number])));
            (ends[number], start) = (start, start + ends[number]);
        }
        for (int row = 0; row < partitionOfRow.Count; row++)
        {
            if (Has(row))
                rows[ends[partitionOfRow[row]]++] = row;
        }
        return groups;
    }

    public void Clear()
    {
        partitions.Clear();
        partitionOfRow.Clear();
        latest = null;
    }
}
