using System.Text.Json;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Decoding;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Upkeep;

namespace Moldau.Tables.Writing;

/// <summary>
/// Finds out which string columns of a table of the first release hold JSON text, if the definition that said so was replaced before a worker
/// recorded it. Such a column has only valid JSON, and strings in quotes among it.
/// </summary>
internal static class LegacyText
{
    private const int FilesMax = 50;

    public static async Task RecordAsync(LakeTable lake, bool hasKeys, bool hasValues, CancellationToken cancellation)
    {
        IcebergField[] columns =
        [
            .. lake.Metadata.Schema.Fields.Where(field =>
                (field.IsOwn ? hasKeys && field.Source == RowLayout.KeyColumn : hasValues)
                && field.Type.Descendants().Append(field).Any(IsUnknown)
            ),
        ];
        if (columns.Length == 0)
            return;
        (HashSet<int> quoted, HashSet<int> plain) = ([], []);
        FileInventory files = await FileInventory.TakeAllAsync(lake, lake.Metadata, null, cancellation);
        foreach (
            LiveFile file in files.Data.Where(static each => each.TimeMs > 0).OrderByDescending(static each => each.Rows).Take(FilesMax)
        )
        {
            await foreach (
                (Column root, _) in RowReader.ReadAsync(lake, file, columns, static position => position < 100_000, cancellation)
            )
                await lake.Context.ComputeAsync(() => Examine(root, quoted, plain));
        }
        quoted.ExceptWith(plain);
        HashSet<int> examined = [.. IcebergType.StructOf(columns).Descendants().Where(IsUnknown).Select(static field => field.Id)];
        await lake.CommitAsync(
            table => Task.FromResult(MetadataChange.Of(table, table.Schema.Select(Record), table.LastColumnId)),
            cancellation
        );

        IcebergField Record(IcebergField field) =>
            examined.Contains(field.Id) ? field with { Origin = field.Origin with { IsJson = quoted.Contains(field.Id) } } : field;
    }

    private static bool IsUnknown(IcebergField field) => field.Origin.IsJson is null;

    private static void Examine(Column root, HashSet<int> quoted, HashSet<int> plain)
    {
        foreach (Column column in root.Descendants().Where(static each => IsUnknown(each.Field)))
        {
            for (int i = 0; i < column.Count && !plain.Contains(column.Field.Id); i++)
            {
                ReadOnlySpan<byte> text = Column.Slice(column.Data, column[i]);
                if (!IsJson(text))
                    plain.Add(column.Field.Id);
                else if (text[0] == '"')
                    quoted.Add(column.Field.Id);
            }
        }
    }

    private static bool IsJson(ReadOnlySpan<byte> text)
    {
        try
        {
            Utf8JsonReader reader = JsonParts.ReaderOf(text);
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
