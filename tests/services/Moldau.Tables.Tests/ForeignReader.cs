using System.Globalization;
using System.Text.Json.Nodes;
using Avro.File;
using Avro.Generic;
using Parquet;
using Parquet.Data;
using Parquet.Meta;
using Parquet.Schema;

namespace Moldau.Tables.Tests;

/// <summary>
/// Reads a table with Apache.Avro and Parquet.Net, and none of the worker's code. Like pyiceberg it refuses equality deletes. Rows have the
/// form that the readers of Moldau.Compat return.
/// </summary>
internal sealed class ForeignReader(JsonNode metadata, Func<string, byte[]> open)
{
    public JsonNode Schema =>
        metadata["schemas"]!.AsArray().Single(each => (int)each!["schema-id"]! == (int)metadata["current-schema-id"]!)!;

    public JsonNode? Snapshot =>
        metadata["snapshots"]!.AsArray().SingleOrDefault(each => (long)each!["snapshot-id"]! == (long)metadata["current-snapshot-id"]!);

    /// <summary>Gets the <c>data_file</c> of each live entry.</summary>
    public List<GenericRecord> Files =>
        Snapshot is null
            ? []
            :
            [
                .. RecordsOf((string)Snapshot["manifest-list"]!)
                    .SelectMany(manifest => RecordsOf((string)manifest["manifest_path"]))
                    .Where(static entry => (int)entry["status"] != 2)
                    .Select(static entry => (GenericRecord)entry["data_file"]),
            ];

    public async Task<List<JsonObject>> ReadAsync()
    {
        List<GenericRecord> files = Files;
        Assert.DoesNotContain(files, static file => (int)file["content"] == 2);
        HashSet<(string Path, long Position, string Partition)> deleted = [];
        foreach (GenericRecord file in files.Where(static file => (int)file["content"] == 1))
        {
            List<JsonObject> rows = await ReadAsync(file, new() { [2147483546] = ("file_path", "string"), [2147483545] = ("pos", "long") });
            (string, long)[] positions = [.. rows.Select(static row => ((string)row["file_path"]!, (long)row["pos"]!))];
            Assert.Equal(positions.OrderBy(static each => each.Item1, StringComparer.Ordinal).ThenBy(static each => each.Item2), positions);
            Assert.All(positions, each => Assert.True(deleted.Add((each.Item1, each.Item2, $"{file["partition"]}"))));
        }
        Dictionary<int, (string Name, string Type)> columns = [];
        AddColumns(Schema, columns);
        List<JsonObject> all = [];
        foreach (GenericRecord file in files.Where(static file => (int)file["content"] == 0))
            all.AddRange(
                (await ReadAsync(file, columns)).Where(
                    (_, position) => !deleted.Contains(((string)file["file_path"], position, $"{file["partition"]}"))
                )
            );
        return all;
    }

    private static void AddColumns(JsonNode type, Dictionary<int, (string, string)> columns)
    {
        if (type is not JsonObject nested)
            return;
        IEnumerable<(JsonNode Id, string Name, JsonNode Type)> parts = nested["fields"]
            ?.AsArray()
            .Select(static field => (field!["id"]!, (string)field["name"]!, field["type"]!))
            ?? nested
                .Where(part => nested.ContainsKey(part.Key + "-id"))
                .Select(part => (nested[part.Key + "-id"]!, part.Key, part.Value!));
        foreach ((JsonNode id, string name, JsonNode inner) in parts)
        {
            columns[(int)id] = (name, (string)(inner is JsonObject ? inner["type"]! : inner)!);
            AddColumns(inner, columns);
        }
    }

    private static IEnumerable<SchemaElement[]> LeavesOf(Queue<SchemaElement> elements, SchemaElement[] path, int? children) =>
        children is null
            ? [path]
            : Enumerable
                .Range(0, children.Value)
                .Select(_ => elements.Dequeue())
                .SelectMany(next => LeavesOf(elements, [.. path, next], next.NumChildren));

    private static object[] ValuesOf<T>(RawColumnData<T> data)
        where T : struct => [.. data.Values.ToArray().Cast<object>()];

    private static JsonNode Plain(object value, string type) =>
        value switch
        {
            ReadOnlyMemory<char> text => (JsonNode)text.ToString(),
            ReadOnlyMemory<byte> bytes => Convert.ToHexStringLower(bytes.Span),
            bool flag => flag,
            int or long => Convert.ToInt64(value, CultureInfo.InvariantCulture),
            DateTime time => time.ToString(type == "date" ? "yyyy-MM-dd" : "yyyy-MM-dd'T'HH:mm:ss.FFFFFF", CultureInfo.InvariantCulture),
            BigDecimal number => $"{number.UnscaledValue}e-{number.Scale}",
            _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
        };

    // Follows the levels of one entry down the elements of the file's schema.
    private static void Place(
        JsonNode parent,
        SchemaElement[] path,
        int definition,
        int[] positions,
        Func<JsonNode> next,
        Dictionary<int, (string Name, string Type)> columns
    )
    {
        for (int depth = 0, level = 0, list = 0; depth < path.Length; depth++)
        {
            level += path[depth].RepetitionType == FieldRepetitionType.REQUIRED ? 0 : 1;
            if (definition < level)
                return;
            if (path[depth].RepetitionType == FieldRepetitionType.REPEATED)
            {
                bool isMap = path[depth].NumChildren == 2;
                if (parent.AsArray().Count == positions[++list])
                    parent.AsArray().Add(isMap ? new JsonArray(null, null) : (JsonNode?)null);
                parent = isMap ? parent[positions[list]]! : parent;
                continue;
            }
            (string name, string type) = columns[path[depth].FieldId!.Value];
            JsonNode made =
                depth == path.Length - 1 ? next()
                : type == "struct" ? new JsonObject()
                : new JsonArray();
            parent =
                parent is JsonObject
                    ? parent[name] ??= made
                    : parent[
                        name == "element" ? positions[list]
                        : name == "key" ? 0
                        : 1
                    ] ??= made;
        }
    }

    private List<GenericRecord> RecordsOf(string path)
    {
        using IFileReader<GenericRecord> reader = DataFileReader<GenericRecord>.OpenReader(new MemoryStream(open(path)));
        return [.. reader.NextEntries];
    }

    private async Task<List<JsonObject>> ReadAsync(GenericRecord file, Dictionary<int, (string Name, string Type)> columns)
    {
        byte[] content = open((string)file["file_path"]);
        Assert.Equal((long)file["file_size_in_bytes"], content.Length);
        await using ParquetReader reader = await ParquetReader.CreateAsync(
            new MemoryStream(content),
            new ParquetOptions { UseBigDecimal = true }
        );
        var elements = new Queue<SchemaElement>(reader.Metadata!.Schema);
        SchemaElement[][] leaves = [.. LeavesOf(elements, [], elements.Dequeue().NumChildren)];
        List<JsonObject> all = [];
        for (int i = 0; i < reader.RowGroupCount; i++)
        {
            using ParquetRowGroupReader group = reader.OpenRowGroupReader(i);
            JsonObject[] rows = [.. Enumerable.Range(0, (int)group.RowCount).Select(static _ => new JsonObject())];
            foreach (
                (SchemaElement[] path, DataField field) in leaves
                    .Zip(reader.Schema.GetDataFields())
                    .Where(each => columns.ContainsKey(each.First[^1].FieldId!.Value))
            )
            {
                using RawColumnData data = await group.ReadRawColumnDataBaseAsync(field);
                var values = new Queue<object>((object[])ValuesOf((dynamic)data));
                int[] positions = new int[field.MaxRepetitionLevel + 1];
                positions[0] = -1;
                for (int entry = 0; entry < group.GetMetadata(field)!.MetaData!.NumValues; entry++)
                {
                    int repetition = field.MaxRepetitionLevel == 0 ? 0 : data.RepetitionLevels[entry];
                    positions[repetition]++;
                    positions.AsSpan(repetition + 1).Clear();
                    Place(
                        rows[positions[0]],
                        path,
                        field.MaxDefinitionLevel == 0 ? 0 : data.DefinitionLevels[entry],
                        positions,
                        () => Plain(values.Dequeue(), columns[path[^1].FieldId!.Value].Type),
                        columns
                    );
                }
            }
            all.AddRange(rows);
        }
        Assert.Equal((long)file["record_count"], all.Count);
        return all;
    }
}
