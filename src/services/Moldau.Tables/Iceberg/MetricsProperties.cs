using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;

namespace Moldau.Tables.Iceberg;

/// <summary>Reads the properties <c>write.metadata.metrics.*</c> of a table.</summary>
internal static class MetricsProperties
{
    private const string Prefix = "write.metadata.metrics.";

    // Bounds of whole documents would fill the manifests.
    private const int FullLetters = 16 * 1024;

    /// <summary>Returns the mode of each field without fields outside of lists and maps. Others have no statistics.</summary>
    public static Dictionary<int, MetricsMode> ModesOf(TableMetadata table, IcebergType schema)
    {
        MetricsMode? general = Parse(table.Property(Prefix + "default"));
        long left = general is null ? table.Property(Prefix + "max-inferred-column-defaults", 100) : long.MaxValue;
        Dictionary<int, MetricsMode> modes = [];
        Add(schema, "", isOwn: false);
        return modes;

        void Add(IcebergType around, string path, bool isOwn)
        {
            foreach (IcebergField field in around.Fields)
            {
                // The worker's columns come last, and have bounds however wide the table is.
                bool isBounded = isOwn || field.IsOwn;
                if (field.Type.Kind == TypeKind.Struct)
                    Add(field.Type, $"{path}{field.Name}.", isBounded);
                else if (!field.Type.IsNested)
                {
                    MetricsMode fallback = general ?? (left-- > 0 || isBounded ? MetricsMode.Default : new(false, 0));
                    modes[field.Id] = Parse(table.Property($"{Prefix}column.{path}{field.Name}")) ?? fallback;
                }
            }
        }
    }

    // As in Iceberg, an invalid mode counts as none given.
    private static MetricsMode? Parse(string? text) =>
        text?.Trim().ToLowerInvariant().Split('(', ')') switch
        {
            ["none"] => new(false, 0),
            ["counts"] => new(true, 0),
            ["full"] => new(true, FullLetters),
            ["truncate", var length, ""] when int.TryParse(length, out int letters) && letters > 0 => new(
                true,
                Math.Min(letters, FullLetters)
            ),
            _ => null,
        };
}
