using System.Globalization;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Lake;

/// <summary>
/// Represents the name of a file that a worker writes: the start of the table's UUID, a time and a random id. They have the form
/// <c>UUID-mNUMBER</c> of Iceberg's own manifests, because the table buckets of SeaweedFS take no other names.
/// </summary>
/// <param name="TimeMs">The time by which the fence of the table decides whether the file may still be committed.</param>
internal readonly record struct OwnFile(long TimeMs, long Id)
{
    private const int HexBits = 48;

    /// <summary>Returns the name in a path; null for a file of another writer or table.</summary>
    public static OwnFile? Find(string path, TableMetadata table) =>
        path[(path.LastIndexOf('/') + 1)..].Split('-', '.')
            is [var tag, var t1, var t2, var t3, var low, ['m', .. var high], "parquet" or "avro"]
        && tag == TagOf(table)
        && long.TryParse(t1 + t2 + t3, NumberStyles.AllowHexSpecifier, null, out long timeMs)
        && long.TryParse(low, NumberStyles.AllowHexSpecifier, null, out long lowBits)
        && long.TryParse(high, NumberStyles.None, null, out long highBits)
            ? new OwnFile(timeMs, (highBits << HexBits) | lowBits)
            : null;

    public string DataKey(TableMetadata table) => $"data/{NameIn(table)}.parquet";

    public string ManifestKey(TableMetadata table) => $"metadata/{NameIn(table)}.avro";

    private static string TagOf(TableMetadata table) => string.Concat(table.Uuid.Where(char.IsAsciiHexDigit).Take(8)).ToLowerInvariant();

    private string NameIn(TableMetadata table)
    {
        string time = $"{TimeMs:x12}";
        return $"{TagOf(table)}-{time[..4]}-{time[4..8]}-{time[8..]}-{Id & ((1L << HexBits) - 1):x12}-m{Id >> HexBits}";
    }
}
