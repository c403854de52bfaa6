using System.Text;
using Moldau.DataFiles.Columns;
using Moldau.Schemas;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Writing;

/// <summary>Finds the partitioning of a definition in a table, and the partition of a row.</summary>
/// <param name="Source">The fields that lead to its column; none without a partitioning.</param>
/// <param name="Problem">Why the rows are not partitioned as the definition says; null if they are.</param>
internal sealed record PartitionPlan(PartitionSpec Spec, IcebergField[] Source, string? Problem)
{
    private const long MicrosPerHour = 3_600_000_000;
    private const int TextBytesMax = 1024;

    /// <summary>Finds the column of a partitioning. Returns why there is none that fits, or null.</summary>
    public static string? FindSource(IcebergType schema, TablePartitioning partitioning, out IcebergField[] path)
    {
        path = [];
        if (partitioning.Kind == PartitionKind.None)
            return null;
        string column = partitioning.Column ?? RowLayout.TimeColumn;
        List<IcebergField> found = [];
        foreach (string name in column.Split('.'))
        {
            IcebergType around = found.Count == 0 ? schema : found[^1].Type;
            // A column may have been renamed, or have got another one beside it. Case is ignored, as in Spark's SQL.
            IcebergField? field = around
                .Fields.Where(each =>
                    each.Source.Equals(name, StringComparison.OrdinalIgnoreCase)
                    || each.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
                )
                .MinBy(each =>
                    (
                        each.Type.Kind != TypeKind.Struct && PartitionSpec.TypeOf(partitioning.Kind, each.Type.Kind) is null,
                        each.Source != name,
                        each.Id
                    )
                );
            if (around.Kind != TypeKind.Struct || field is null)
                return $"the table has no column '{column}' outside of lists and maps, which the partitioning {partitioning} needs";
            found.Add(field);
        }
        if (PartitionSpec.TypeOf(partitioning.Kind, found[^1].Type.Kind) is null)
            return $"the partitioning {partitioning} is not possible for a column of the type {found[^1].Type}";
        path = [.. found];
        return null;
    }

    /// <summary>Returns the plan for a table. Its partitioning may be one that the table has yet to get.</summary>
    public static PartitionPlan Of(TableMetadata table, TablePartitioning partitioning)
    {
        string? problem = FindSource(table.Schema, partitioning, out IcebergField[] path);
        if (path is not [.., var source])
            return new PartitionPlan(Unpartitioned(table), [], problem);
        PartitionSpec? spec = table.Specs.LastOrDefault(each => each.Field?.SourceId == source.Id && each.Field.Kind == partitioning.Kind);
        string stem = string.Join('_', path.Select(static field => field.Name));
        // A field may have the name of a column only if it is that column's value.
        bool isColumn = partitioning.Kind == PartitionKind.Value && path.Length == 1;
        string name = isColumn ? stem : $"{stem}_{partitioning.Kind.ToString().ToLowerInvariant()}";
        while (table.PartitionNames.Contains(name) || (table.Schema.Find(name) is { } column && !(isColumn && column == source)))
            name += "_";
        TypeKind type = PartitionSpec.TypeOf(partitioning.Kind, source.Type.Kind)!.Value;
        spec ??= new PartitionSpec(
            table.LastSpecId + 1,
            new PartitionField(source.Id, table.LastPartitionId + 1, name, partitioning.Kind, type)
        );
        return new PartitionPlan(spec, path, null);
    }

    /// <summary>Returns the partitioning without fields, whose delete files apply to all partitions.</summary>
    public static PartitionSpec Unpartitioned(TableMetadata table) =>
        table.Specs.FirstOrDefault(static spec => spec.Field is null) ?? new PartitionSpec(table.LastSpecId + 1, null);

    /// <summary>Returns the partition of the latest row.</summary>
    /// <param name="path">The columns of <see cref="Source"/>.</param>
    /// <exception cref="SchemaDataException">The value cannot name a partition.</exception>
    public PartitionValue ValueOf(Column[] path, int row)
    {
        foreach (Column column in path)
        {
            if (!column.Has(row))
                return default;
            row = column.Count - 1;
        }
        if (path is not [.., var source])
            return default;
        if (source.Kind == TypeKind.String)
            return Column.Slice(source.Data, source[row]) is { Length: <= TextBytesMax } text
                ? new PartitionValue(null, Encoding.UTF8.GetString(text))
                : throw new SchemaDataException($"{source.Field.Name}: the value of a partition may have {TextBytesMax} bytes");
        if (source.Kind is not (TypeKind.Timestamp or TypeKind.TimestampTz))
            return new PartitionValue(source[row]);
        (long units, long rest) = Math.DivRem(source[row], Spec.Field!.Kind == PartitionKind.Day ? 24 * MicrosPerHour : MicrosPerHour);
        return (rest < 0 ? units - 1 : units) is >= int.MinValue and <= int.MaxValue and var whole
            ? new PartitionValue(whole)
            : throw new SchemaDataException($"{source.Field.Name}: the time is too far away for a partition");
    }
}
