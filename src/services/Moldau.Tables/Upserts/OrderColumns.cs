using Moldau.DataFiles.Columns;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Upserts;

/// <summary>Reads and writes the <see cref="ChangeOrder"/> of rows.</summary>
/// <param name="columns">A column for each of the <see cref="RowLayout.OrderColumnNames"/>; null for one that the table lacks.</param>
internal sealed class OrderColumns(Column?[] columns)
{
    private ChangeSource? source;

    public static OrderColumns Of(Column root) => new(Array.ConvertAll(RowLayout.OrderColumnNames, root.FindSource));

    public static bool Includes(IcebergField field) => RowLayout.OrderColumnNames.Contains(field.Source);

    /// <summary>Passes the position and the order of some rows of a file to a function, on a thread for computing.</summary>
    /// <exception cref="UnmergeableException">The file cannot be read.</exception>
    public static async Task ScanAsync(
        LakeTable lake,
        LiveFile file,
        Func<long, bool> isWanted,
        Action<long, ChangeOrder> read,
        CancellationToken cancellation
    )
    {
        IEnumerable<IcebergField> fields = lake.Metadata.Schema.Fields.Where(Includes);
        await foreach ((Column root, List<long> positions) in RowReader.ReadAsync(lake, file, fields, isWanted, cancellation))
        {
            await lake.Context.ComputeAsync(() =>
            {
                OrderColumns orders = Of(root);
                for (int row = 0; row < positions.Count; row++)
                    read(positions[row], orders.Read(row));
            });
        }
    }

    public ChangeOrder Read(int row) =>
        new(columns[0]!.NumberAt(row) ?? -1, columns[1]!.NumberAt(row) ?? -1, columns[2]!.NumberAt(row))
        {
            SourceTime = columns[3]?.NumberAt(row),
            SourcePosition = columns[4]?.NumberAt(row),
            SourceStep = columns[5]?.NumberAt(row),
            Source = source = ChangeSource.Of(BytesAt(columns[6], row), BytesAt(columns[7], row), source),
        };

    public void Write(int row, in ChangeOrder order)
    {
        columns[0]!.Set(row, order.Partition);
        columns[1]!.Set(row, order.Offset);
        Set(columns[2], row, order.Time);
        Set(columns[3], row, order.SourceTime);
        Set(columns[4], row, order.SourcePosition);
        Set(columns[5], row, order.SourceStep);
        if (order.Source?.Utf8Table is { } table)
            columns[6]!.Set(row, table);
        if (order.Source?.Utf8Log is { } log)
            columns[7]!.Set(row, log);
    }

    private static ReadOnlySpan<byte> BytesAt(Column? column, int row) => column is null ? default : column.BytesAt(row);

    private static void Set(Column? column, int row, long? number)
    {
        if (number is not null)
            column!.Set(row, number.Value);
    }
}
