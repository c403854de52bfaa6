namespace Moldau.DataFiles.Parquet;

/// <summary>Specifies the statistics of a column in manifests, as the properties <c>write.metadata.metrics.*</c> ask for them.</summary>
/// <param name="Letters">The characters or bytes to which bounds are cut; 0 for no bounds, and null for the worker's default.</param>
internal readonly record struct MetricsMode(bool HasCounts, int? Letters)
{
    public static MetricsMode Default { get; } = new(true, null);
}
