using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Runtime;
using Moldau.Tables.Catalogs;
using Moldau.Tables.Definitions;
using Moldau.Tables.Places;

namespace Moldau.Tables.Working;

/// <summary>Holds what the tables of a worker share. Thread-safe.</summary>
internal sealed class WorkerContext : IDisposable
{
    private const int Mebibyte = 1024 * 1024;

    private readonly Dictionary<string, RestClient> catalogs = [];

    /// <exception cref="TableException">An option is not valid.</exception>
    public WorkerContext(KafkaClient client, TableWorkerOptions options)
    {
        if (options.MemoryBytesMax < 8 * Mebibyte)
            throw new TableException(TableFailure.Invalid, "the memory for tables must be at least 8 MiB");
        (Client, Options, Topics) = (client, options, new TableTopics(client));
        Logger = options.LoggerFactory.CreateLogger("Moldau.Tables");
        (Owners, Retention) = (new OwnerAccess(this), new RetentionCheck(this));
        Places = new AllowedPlaces(options, client.Scheduler);
        try
        {
            foreach ((string name, TableCatalogOptions catalog) in options.Catalogs)
                catalogs[name] = new RestClient(name, catalog, client.Scheduler, options.StoreProviders);
        }
        catch (TableException)
        {
            Dispose();
            throw;
        }
    }

    public KafkaClient Client { get; }

    public TableWorkerOptions Options { get; }

    public TableTopics Topics { get; }

    /// <summary>Gets whether tables are only looked at, so that loading one repairs nothing.</summary>
    public bool IsReadOnly { get; init; }

    public ILogger Logger { get; }

    public AllowedPlaces Places { get; }

    public OwnerAccess Owners { get; }

    public RetentionCheck Retention { get; }

    /// <summary>Gets or sets the ledger that the worker has last saved. It outlasts the worker's consumers and its producer.</summary>
    public TableLedger? SavedLedger { get; set; }

    /// <summary>Gets the turns of merges, of which one runs at a time.</summary>
    public Turnstile Merges { get; } = new();

    public IScheduler Scheduler => Client.Scheduler;

    public Pacing Pacing => Options.Pacing;

    public DateTimeOffset Now => Scheduler.Time.GetUtcNow();

    public int RunningTables { get; set; }

    /// <summary>Gets the size at which a batch is written: a quarter of a table's memory, which also holds spare capacity, files and a merge.</summary>
    public int BatchBytesMax => (int)Math.Clamp(Options.MemoryBytesMax / Math.Max(1, RunningTables) / 4, Mebibyte, 128 * Mebibyte);

    /// <summary>Runs work that takes processor time, away from the threads of sockets and from the thread pool.</summary>
    public Task ComputeAsync(Action work) => Scheduler.RunBlockingOn("tables", work);

    /// <inheritdoc cref="ComputeAsync(Action)"/>
    public Task<T> ComputeAsync<T>(Func<T> work) => Scheduler.ComputeOn("tables", work);

    /// <summary>Returns a random number above zero.</summary>
    public long NextId()
    {
        Span<byte> random = stackalloc byte[sizeof(long)];
        Scheduler.FillRandom(random);
        return Math.Max(1, BitConverter.ToInt64(random) & long.MaxValue);
    }

    /// <exception cref="TableException">The destination is not allowed.</exception>
    public ICatalog OpenCatalog(string destination)
    {
        if (CatalogAddress.Find(destination) is not { } address)
            return new FolderCatalog(this, new TableFolder(this, Location.ParseDestination(destination)));
        return catalogs.TryGetValue(address.Catalog, out RestClient? client)
            ? new RestCatalog(this, client, address)
            : throw new TableException(TableFailure.NotAllowed, $"the worker has no catalog '{address.Catalog}': add it to its options");
    }

    public void Dispose()
    {
        Places.Dispose();
        foreach (RestClient catalog in catalogs.Values)
            catalog.Dispose();
    }
}
