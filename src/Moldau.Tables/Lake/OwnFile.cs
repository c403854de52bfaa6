using System.Globalization;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Lake;

/// <summary>Represents the name of a file that a worker writes: <c>TIME-TABLE-ID</c>, where TABLE is the start of the table's UUID.</summary>
/// <param name="TimeMs">The time by which the fence of the table decides whether the file may still be committed.</param>
internal readonly record struct OwnFile(long TimeMs, long Id)
{
    /// <summary>Returns the name in a path; null for a file of another writer or table.</summary>
    public static OwnFile? Find(string path, TableMetadata table) =>
        path[(path.LastIndexOf('/') + 1)..].Split('-', '.') is [var time, var tag, { Length: 16 } id, "parquet" or "avro"]
        && tag == TagOf(table)
        && long.TryParse(time, NumberStyles.None, null, out long timeMs)
        && long.TryParse(id, NumberStyles.AllowHexSpecifier, null, out long number)
            ? new OwnFile(timeMs, number)
            : null;

    public string DataKey(TableMetadata table) => $"data/{TimeMs}-{TagOf(table)}-{Id:x16}.parquet";

    public string ManifestKey(TableMetadata table) => $"metadata/{TimeMs}-{TagOf(table)}-{Id:x16}.avro";

    private static string TagOf(TableMetadata table) => string.Concat(table.Uuid.Where(char.IsAsciiHexDigit).Take(8));
}
