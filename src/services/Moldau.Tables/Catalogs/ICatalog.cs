using Moldau.DataFiles.Columns;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Catalogs;

/// <summary>Represents what a catalog demands of its tables.</summary>
/// <param name="HasLowerCaseNames">Whether the names of columns must have no capitals.</param>
/// <param name="MetadataBytesMax">The size of metadata from which it refuses a table; null for no limit.</param>
internal readonly record struct CatalogLimits(bool HasLowerCaseNames, long? MetadataBytesMax);

/// <summary>Represents the place where one table has its current metadata. After any failure a write may or may not have taken effect.</summary>
internal interface ICatalog
{
    CatalogLimits Limits => default;

    /// <summary>Returns the current metadata; null if the table does not exist.</summary>
    Task<TableMetadata?> LoadAsync(CancellationToken cancellation);

    /// <summary>Creates the table without partitioning, unless it exists. The catalog may give its fields other ids.</summary>
    Task CreateAsync(IcebergType schema, IReadOnlyDictionary<string, string> properties, CancellationToken cancellation);

    /// <summary>Commits a change, unless the table differs from the metadata for which it was planned.</summary>
    /// <returns>The new metadata; null if the change was refused or its outcome is unknown, which only the table can show.</returns>
    Task<TableMetadata?> CommitAsync(TableMetadata planned, MetadataChange change, CancellationToken cancellation);
}
