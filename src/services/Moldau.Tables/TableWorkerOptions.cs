using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client.Schemas;
using Moldau.ObjectStores;
using Moldau.Tables.Working;

namespace Moldau.Tables;

/// <summary>Represents the options of a worker. All workers of a cluster need the same places and catalogs.</summary>
/// <remarks>A class and not a record, whose text would show the secrets.</remarks>
public sealed class TableWorkerOptions
{
    /// <summary>Gets the name of the worker in the status of its tables.</summary>
    public required string Name { get; init; }

    /// <summary>
    /// Gets the folders below which tables may be written, as paths or as URLs of stores. They must exist. The query of a URL says how the
    /// worker reaches the store, and is no part of destinations: <c>hdfs://namenode/lake?endpoint=http://namenode:9870</c>.
    /// <see cref="TableBuckets.Pattern"/> allows the bucket that S3 Tables chooses for each table of a catalog.
    /// </summary>
    public required IReadOnlyList<string> AllowedPlaces { get; init; }

    /// <summary>Gets the providers of the stores that need an SDK. That of S3 also signs the requests to catalogs.</summary>
    public IReadOnlyList<IStoreProvider> StoreProviders { get; init; } = [];

    /// <summary>Gets the credentials of the places, and what else their URLs leave open, as for <see cref="StoreSettings.ParseOther"/>.</summary>
    public IReadOnlyDictionary<string, string> StoreKeys { get; init; } = new Dictionary<string, string>();

    /// <summary>Gets the REST catalogs, by the names that destinations use. Their tables must be in allowed places too.</summary>
    public IReadOnlyDictionary<string, TableCatalogOptions> Catalogs { get; init; } = new Dictionary<string, TableCatalogOptions>();

    /// <summary>Gets the registry for <see cref="ColumnFormat.Registry"/>. It stays the caller's.</summary>
    public SchemaRegistryClient? Registry { get; init; }

    /// <summary>Gets the memory for rows, which the tables of the worker share: at least 8 MiB, by default 128 MiB. Each gets 4 MiB or more.</summary>
    public long MemoryBytesMax { get; init; } = 128 * 1024 * 1024;

    /// <summary>Gets the time after which other workers take over from a silent one; by default 15 seconds.</summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Gets the factory of the logger, whose category is <c>Moldau.Tables</c>.</summary>
    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    /// <summary>Gets the factory of the meter <c>Moldau.Tables</c>; null for a meter of the worker's own.</summary>
    public IMeterFactory? MeterFactory { get; init; }

    internal Pacing Pacing { get; init; } = new();
}
