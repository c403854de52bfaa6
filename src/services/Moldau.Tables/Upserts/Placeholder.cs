using System.Text;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Columns;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Upserts;

/// <summary>Recognizes what Debezium writes for a value that the database has not sent, such as an unchanged TOAST column of PostgreSQL.</summary>
internal static class Placeholder
{
    private const string Text = "__debezium_unavailable_value";

    // The name-based UUID of the text, for arrays of UUIDs.
    private const string Uuid = "b68a35a7-17ad-35b3-af2a-ae46edb4545a";

    private const int LengthMax = 256;

    private static readonly byte[] Bytes = Encoding.ASCII.GetBytes(Text);

    // As text, as bytes in JSON without a schema, and as an hstore in JSON.
    private static readonly string[] Texts = [Text, Convert.ToBase64String(Bytes), $$"""{"{{Text}}":"{{Text}}"}"""];

    private static readonly byte[][] Scalars = [.. Texts.Select(Encoding.ASCII.GetBytes)],
        Elements = [.. Scalars, Encoding.ASCII.GetBytes(Uuid)],
        Documents =

        [
            .. Scalars.Select(static text => RescuedValue.Quote(text)),
            .. Elements.Select(static text => (byte[])[(byte)'[', .. RescuedValue.Quote(text), (byte)']']),
            Scalars[^1],
            Encoding.ASCII.GetBytes($"[{string.Join(',', Bytes)}]"),
        ];

    /// <summary>Returns the sources of the top-level columns that have the placeholder in the latest row; null if there is none.</summary>
    public static string[]? Find(Column root, int row, List<RescuedValue> rescued)
    {
        HashSet<string>? found = null;
        foreach (Column column in root.Children)
        {
            if (
                (column.HasBytes || column.Kind >= TypeKind.Struct)
                && column.Has(row)
                && IsIn(column, column.Count - 1)
                && !column.Field.IsOwn
            )
                (found ??= []).Add(column.Field.Source);
        }
        foreach (RescuedValue value in rescued)
        {
            // It can also be the only element of a list, or the only field of a struct, whose type is another one.
            if (Is(value.Json) && value.Field is { } field)
                (found ??= []).Add(SchemaEvolution.SourceOf(field));
        }
        return found?.ToArray();
    }

    /// <summary>Returns whether a rescued value is the placeholder.</summary>
    public static bool Is(ReadOnlySpan<byte> json) => IsAmong(Documents, json);

    private static bool IsIn(Column column, int index)
    {
        if (column.HasBytes)
            return IsAmong(column.Field.Origin.IsJson == true ? Documents : Scalars, Column.Slice(column.Data, column[index]));
        if (column.Kind == TypeKind.Struct)
            return column.FindSource(Text)?.Has(index) == true;
        (Column element, int start) = (column.Children[0], column.StartOf(index));
        if (element.HasBytes)
            return column[index] - start == 1 && (IsAmong(Elements, element.BytesAt(start)) || IsAmong(Documents, element.BytesAt(start)));
        return column[index] - start == Bytes.Length && IsBytes(element, start);
    }

    // An array of numbers has one for each byte.
    private static bool IsBytes(Column element, int start) =>
        Bytes
            .Index()
            .All(each =>
                element.NumberAt(start + each.Index)
                == (
                    element.Kind == TypeKind.Double ? BitConverter.DoubleToInt64Bits(each.Item)
                    : element.Kind == TypeKind.Float ? BitConverter.SingleToInt32Bits(each.Item)
                    : each.Item
                )
            );

    private static bool IsAmong(byte[][] known, ReadOnlySpan<byte> value)
    {
        for (int i = 0; i < known.Length && value.Length <= LengthMax; i++)
        {
            if (value.SequenceEqual(known[i]))
                return true;
        }
        return false;
    }
}
