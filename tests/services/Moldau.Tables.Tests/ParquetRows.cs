using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;
using Moldau.Tables.Parquet;

namespace Moldau.Tables.Tests;

/// <summary>Assembles the rows of a Parquet file as JSON. Nulls in structs are left out, and a map is a list of keys and values.</summary>
internal static class ParquetRows
{
    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static StoredRowGroup[] GroupsOf(byte[] file) =>
        ParquetLayout.Read(file.AsSpan(file.Length - ParquetLayout.TrailerBytes - ParquetLayout.FooterBytesOf(file)));

    public static List<JsonObject> Read(byte[] file, IcebergType schema)
    {
        List<JsonObject> all = [];
        foreach (StoredRowGroup group in GroupsOf(file))
        {
            JsonObject[] rows = [.. Enumerable.Range(0, group.Rows).Select(static _ => new JsonObject())];
            foreach (TableLeaf leaf in TableLeaf.AllOf(schema))
            {
                var values = new LeafValues();
                new LoadedRowGroup(group, file.AsMemory((int)group.Start)).Append(leaf, new ChunkReader(), values);
                Assemble(rows, leaf, values);
            }
            all.AddRange(rows);
        }
        return all;
    }

    /// <summary>Returns the columns of a row's value, with single quotes.</summary>
    public static string ValueOf(JsonObject row) =>
        Show(
            new JsonObject(
                row.Where(static p => !p.Key.StartsWith("_kafka_", StringComparison.Ordinal))
                    .Select(static p => KeyValuePair.Create(p.Key, p.Value?.DeepClone()))
            )
        );

    public static string Show(JsonNode? node) => node?.ToJsonString(Plain).Replace("\\\"", "`").Replace('"', '\'') ?? "null";

    private static void Assemble(JsonObject[] rows, TableLeaf leaf, LeafValues values)
    {
        int[] positions = new int[leaf.RepetitionMax + 1];
        positions[0] = -1;
        for ((int entry, int value) = (0, 0); entry < values.Definitions.Count; entry++)
        {
            (int definition, int repetition) = (values.Definitions[entry], values.Repetitions[entry]);
            positions[repetition]++;
            positions.AsSpan(repetition + 1).Clear();
            JsonNode parent = rows[positions[0]];
            for (int depth = 0; depth < leaf.Path.Length; depth++)
            {
                (IcebergField field, PathStep step) = (leaf.Path[depth], leaf.Steps[depth]);
                if (parent is JsonArray list)
                {
                    if (definition == leaf.Steps[depth - 1].Definition)
                        break;
                    bool isMap = leaf.Path[depth - 1].Type.Kind == TypeKind.Map;
                    if (list.Count == positions[step.Repetition])
                        list.Add(isMap ? new JsonObject() : (JsonNode?)null);
                    parent = isMap ? list[positions[step.Repetition]]! : list;
                }
                if (definition < step.Definition)
                    break;
                JsonNode made = field.Type.Kind switch
                {
                    TypeKind.Struct => new JsonObject(),
                    TypeKind.List or TypeKind.Map => new JsonArray(),
                    _ => Scalar(leaf, values, values.Values[value++]),
                };
                parent = parent is JsonArray ? parent[positions[step.Repetition]] ??= made : parent[field.Name] ??= made;
            }
        }
    }

    private static JsonNode Scalar(TableLeaf leaf, LeafValues values, long value) =>
        leaf.Type.Kind switch
        {
            TypeKind.Boolean => (JsonNode)(value != 0),
            TypeKind.String => Encoding.UTF8.GetString(values.BytesOf(value)),
            TypeKind.Binary => Convert.ToHexString(values.BytesOf(value)),
            TypeKind.Float => BitConverter.Int32BitsToSingle((int)value).ToString(CultureInfo.InvariantCulture),
            TypeKind.Double => BitConverter.Int64BitsToDouble(value).ToString(CultureInfo.InvariantCulture),
            TypeKind.Decimal => Decimals.ToText(
                leaf.HasBytes ? values.BytesOf(value) : Decimals.Write(value, 16, new byte[16]),
                leaf.Type.Scale
            ),
            _ => value,
        };
}
