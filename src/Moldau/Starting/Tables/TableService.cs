using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Metrics;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Commands;
using Moldau.Configuration;
using Moldau.Hosting.Services.Tables;
using Moldau.Metadata.Configuration;
using Moldau.Operations;
using Moldau.Registries;
using Moldau.Runtime;
using Moldau.Tables;
using Moldau.Web.Visitors;

namespace Moldau.Starting.Tables;

/// <summary>Runs the worker that the keys <c>moldau.tables.*</c> describe, beside a node or alone. A defect of the worker stops nothing else.</summary>
internal sealed class TableService
{
    // A worker cannot do with less.
    private const long MemoryBytesMin = 8 * 1024 * 1024;

    private static readonly TimeSpan RestartPause = TimeSpan.FromSeconds(30);

    private readonly TableOptions options;
    private readonly string name;
    private readonly TimeProvider time;
    private readonly ILoggerFactory loggers;
    private readonly SchemaRegistryOptions? remoteRegistry;
    private TableWorker? running;

    private TableService(TableOptions options, string name, TimeProvider time, ILoggerFactory loggers, SchemaRegistryOptions? registry)
    {
        (this.options, this.name, this.time, this.loggers) = (options, name, time, loggers);
        remoteRegistry = RegistryOf(options.Values) ?? registry;
    }

    /// <summary>Gets or sets the part of its node's memory budget that limits the worker; null without a node.</summary>
    public MemoryShare? Memory { get; set; }

    /// <summary>Gets the memory for rows.</summary>
    public long MemoryBytes =>
        Math.Min(options.Values.Get(TableKeys.MemoryBytes), Math.Max(MemoryBytesMin, Memory?.Limit ?? long.MaxValue));

    /// <summary>Gets the metrics of the tables that the worker owns.</summary>
    public IEnumerable<MetricFamily> Metrics => new TableMetrics(() => Volatile.Read(ref running)?.Tables ?? []).Create();

    /// <summary>Creates the local places, and finds wrong settings without a request.</summary>
    /// <param name="options">The keys.</param>
    /// <param name="name">The name of the worker in the status of its tables.</param>
    /// <param name="time">The clock.</param>
    /// <param name="loggers">The log.</param>
    /// <param name="registry">The registry unless the keys name one; null for the topic <c>_schemas</c>.</param>
    /// <exception cref="ConfigException">A setting is wrong.</exception>
    public static async Task<TableService> PrepareAsync(
        TableOptions options,
        string name,
        TimeProvider time,
        ILoggerFactory loggers,
        SchemaRegistryOptions? registry = null
    )
    {
        var service = new TableService(options, name, time, loggers, registry);
        // Neither connects before it is used, and the address of a node is not known before its start.
        await using KafkaClient unused = KafkaClient.Create(ClientOptions.For("cluster.invalid:9092"), time);
        TablePlaces.Prepare(options, unused.Scheduler);
        try
        {
            new TableWorker(unused, service.WorkerOptions(null)).Dispose();
        }
        catch (TableException e)
        {
            throw ConfigException.Secret($"{TableKeys.Prefix}*", e.Message);
        }

        return service;
    }

    /// <summary>Returns the options with which a command reads tables as a worker would.</summary>
    public static TableWorkerOptions ReaderOptions(TableOptions options, TimeProvider time) =>
        new TableService(options, "reader", time, NullLoggerFactory.Instance, null).WorkerOptions(null);

    /// <summary>Works until it is stopped, and then returns.</summary>
    public async Task RunAsync(ClientOptions connection, CancellationToken stopping)
    {
        ILogger logger = loggers.CreateLogger(TableWorker.MeterName);
        while (!stopping.IsCancellationRequested)
        {
            await using var cluster = new ServerAccess(connection with { LoggerFactory = loggers }, time, stopping);
            Task probe = TablePlaces.ProbeAsync(options, cluster.Client.Scheduler, logger, stopping);
            await WorkAsync(cluster);
            await probe;
            if (stopping.IsCancellationRequested)
                return;
            // An exception that escapes a loop closes the client, which has logged it.
            logger.TableWorkerEnded(RestartPause.TotalSeconds);
            await Task.WhenAny(cluster.Client.Scheduler.Delay(RestartPause, stopping));
        }
    }

    private async Task WorkAsync(IClusterAccess cluster)
    {
        using var own = new ClusterSchemas(cluster);
        using var registry = new SchemaRegistryClient(remoteRegistry ?? own.Options);
        using var worker = new TableWorker(cluster.Client, WorkerOptions(registry));
        Volatile.Write(ref running, worker);
        await worker.RunAsync(cluster.Cancellation);
        Volatile.Write(ref running, null);
    }

    private TableWorkerOptions WorkerOptions(SchemaRegistryClient? registry) =>
        new()
        {
            Name = name,
            AllowedPlaces = options.Places,
            StoreProviders = ProgramStores.Providers,
            StoreKeys = options.StoreKeys,
            Catalogs = options.Catalogs.ToDictionary(static pair => pair.Key, static pair => CatalogOf(pair.Value)),
            Registry = registry,
            MemoryBytesMax = MemoryBytes,
            SessionTimeout = TimeSpan.FromMilliseconds(options.Values.Get(TableKeys.SessionTimeoutMs)),
            LoggerFactory = loggers,
        };

    private static TableCatalogOptions CatalogOf(ConfigValues values) =>
        new()
        {
            Uri = new Uri(values.Get(TableCatalogKeys.Address)!),
            Warehouse = values.Get(TableCatalogKeys.Warehouse),
            Prefix = values.Get(TableCatalogKeys.PathPrefix),
            Namespaces = values.Get(TableCatalogKeys.Namespaces) ?? [],
            Location = values.Get(TableCatalogKeys.Location),
            Token = values.Get(TableCatalogKeys.Token),
            Credential = values.Get(TableCatalogKeys.Credential),
            TokenUri = values.Get(TableCatalogKeys.TokenAddress) is { } address ? new Uri(address) : null,
            Scope = values.Get(TableCatalogKeys.Scope),
            SigningRegion = values.Get(TableCatalogKeys.SigningRegion),
            SigningName = values.Get(TableCatalogKeys.SigningName),
            AccessKeyId = values.Get(TableCatalogKeys.AccessKeyId),
            SecretAccessKey = values.Get(TableCatalogKeys.SecretAccessKey),
            SessionToken = values.Get(TableCatalogKeys.SessionToken),
        };

    private static SchemaRegistryOptions? RegistryOf(ConfigValues values)
    {
        Dictionary<string, string> properties = new()
        {
            [RegistryProperties.Address] = values.Get(TableKeys.RegistryUrl) ?? "",
            [RegistryProperties.Login] = values.Get(TableKeys.RegistryLogin) ?? "",
            [RegistryProperties.Token] = values.Get(TableKeys.RegistryToken) ?? "",
        };
        if (values.Get(TableKeys.RegistryAuthorities) is { Length: > 0 } file)
        {
            properties[$"{RegistryProperties.Prefix}ssl.truststore.type"] = "PEM";
            properties[$"{RegistryProperties.Prefix}ssl.truststore.location"] = file;
        }

        try
        {
            return RegistryProperties.Find(new ClientProperties(properties));
        }
        catch (UsageException e)
        {
            throw ConfigException.Secret(TableKeys.RegistryAuthorities.Name, e.Message);
        }
    }
}
