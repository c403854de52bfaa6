using System.Text;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Upserts;

/// <summary>Finds the rows that a truncation deletes: those of earlier changes of its database table.</summary>
/// <param name="isRouted">Whether the topic has the events of several database tables.</param>
/// <param name="offsetsRepeat">Whether the table has rows of an earlier log.</param>
internal sealed class TruncatedRows(LakeTable lake, ChangeOrder truncation, bool isRouted, bool offsetsRepeat)
{
    // Debezium's ByLogicalTableRouter adds this to keys: the name of the topic that the event would have had.
    private const string RouterField = "__dbz__physicalTableIdentifier";

    private readonly string? table = truncation.Source?.Table;
    private long unknown;

    /// <summary>Gets the gap for the rows that stay because their database table is unknown; null if there are none.</summary>
    public TableGap? Gap =>
        unknown == 0
            ? null
            : new(GapKind.TruncationSkipped, (int)truncation.Partition, truncation.Offset, truncation.Offset + 1, lake.Context.Now)
            {
                Detail = $"{unknown} rows",
            };

    /// <exception cref="UnmergeableException">The file cannot be read, or its rows cannot be deleted.</exception>
    public async Task<RowSet> FindAsync(LiveFile file, CancellationToken cancellation)
    {
        (RowSet? dead, var removed) = (lake.Deleted.Of(file), new RowSet(file.Rows));
        IEnumerable<IcebergField> columns = lake.Metadata.Schema.Fields.Where(static field =>
            OrderColumns.Includes(field) || (field.Source == RowLayout.KeyColumn && field.Type.FindSource(RouterField) is not null)
        );
        await foreach (
            (Column root, List<long> positions) in RowReader.ReadAsync(lake, file, columns, at => dead?.Contains(at) != true, cancellation)
        )
        {
            await lake.Context.ComputeAsync(() =>
            {
                (OrderColumns orders, Column? key) = (OrderColumns.Of(root), root.FindSource(RowLayout.KeyColumn));
                for (int row = 0; row < positions.Count; row++)
                {
                    if (orders.Read(row) is var order && order.Precedes(truncation, offsetsRepeat) && IsOfTable(order, key, row))
                        removed.Add(positions[row]);
                }
            });
        }
        return removed.Count > 0 && file.Spec is null ? throw new UnmergeableException(file, FileInventory.ForeignPartitioning) : removed;
    }

    private bool IsOfTable(in ChangeOrder order, Column? key, int row)
    {
        if (table is null || order.Source?.Table is not null)
            return table is null || table == order.Source!.Table;
        // Earlier versions have not recorded the table of a row.
        if (
            key?.IndexOf(row) is >= 0 and int slot
            && key.FindSource(RouterField) is { HasBytes: true } routed
            && Encoding.UTF8.GetString(routed.BytesAt(slot)).Split('.') is [var connector, .., var schema, var name]
            && table.StartsWith(connector + ".", StringComparison.Ordinal)
        )
            return table.EndsWith($".{schema}.{name}", StringComparison.Ordinal);
        bool isUnknown = isRouted || key is not null;
        unknown += isUnknown ? 1 : 0;
        return !isUnknown;
    }
}
