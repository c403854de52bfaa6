using Moldau.DataFiles;
using Moldau.ObjectStores;
using Moldau.Tables.Catalogs;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Places;
using Moldau.Tables.Working;

namespace Moldau.Tables.Lake;

/// <summary>Represents an Iceberg table with its catalog and its folder. Thread-safe: the writer and the upkeep commit in turns.</summary>
internal sealed class LakeTable
{
    private const int AttemptsMax = 12;

    private readonly ICatalog catalog;
    private readonly Turnstile turns = new();
    private volatile TableMetadata metadata;

    /// <exception cref="TableException">The table is not in an allowed place.</exception>
    public LakeTable(WorkerContext context, ICatalog catalog, TableMetadata metadata)
    {
        (Context, this.catalog, this.metadata) = (context, catalog, metadata);
        Folder = new TableFolder(
            context,
            Location.Find(metadata.Location)
                ?? throw new TableException(TableFailure.NotAllowed, "the table has a location that is no allowed folder")
        );
        Deleted = new PositionDeletes(this);
    }

    public WorkerContext Context { get; }

    public TableFolder Folder { get; }

    /// <summary>Gets the turns of all that refers to rows by their files, or moves them: merges, upserts and rewrites of a column.</summary>
    public Turnstile Rewrites { get; } = new();

    /// <summary>Gets the turns of the expiry of snapshots, which reads the files that it then deletes.</summary>
    public Turnstile Expiries { get; } = new();

    public CatalogLimits Limits => catalog.Limits;

    /// <summary>Gets the deleted rows, as of the last inventory.</summary>
    public PositionDeletes Deleted { get; }

    /// <summary>Gets or sets the time until which merges leave files with deleted rows alone.</summary>
    public DateTimeOffset KeepsDeletedRowsUntil { get; set; }

    /// <summary>Gets the metadata that was last read or written.</summary>
    public TableMetadata Metadata => metadata;

    public Task<TableMetadata> RefreshAsync(CancellationToken cancellation) => turns.RunAsync(() => LoadAsync(cancellation), cancellation);

    /// <summary>
    /// Commits a change. After a conflict or an unknown outcome it reads the table and plans again, so a plan must recognize its own effect.
    /// </summary>
    /// <param name="plan">Returns the change for some metadata; null if that needs none.</param>
    /// <returns>Metadata that has the change.</returns>
    public Task<TableMetadata> CommitAsync(Func<TableMetadata, Task<MetadataChange?>> plan, CancellationToken cancellation) =>
        turns.RunAsync(
            async () =>
            {
                for (int attempt = 1; attempt <= AttemptsMax; attempt++)
                {
                    if (await TryCommitAsync(plan, attempt, cancellation) is { } committed)
                        return metadata = committed;
                    // At random, so that two writers do not meet again.
                    await Context.Scheduler.Delay(Context.Pacing.PauseAfter(attempt) * (Context.NextId() % 100) / 800, cancellation);
                }
                throw new TableException(
                    catalog is RestCatalog ? TableFailure.Catalog : TableFailure.Store,
                    $"{AttemptsMax} commits to {Folder.Location} in a row were refused or got no answer; the log has the reasons"
                );
            },
            cancellation
        );

    /// <summary>Returns the manifests of a snapshot.</summary>
    public async Task<List<ManifestFile>> ReadManifestsAsync(Snapshot? snapshot, CancellationToken cancellation)
    {
        if (snapshot is null)
            return [];
        byte[] file = await Folder.GetAsync(Folder.KeyOf(snapshot.ManifestList), cancellation);
        return await Context.ComputeAsync(() => ManifestFile.ReadList(file));
    }

    /// <summary>Passes the live files of a manifest to a function, on a thread for computing.</summary>
    public async Task ScanAsync(ManifestFile manifest, Action<ManifestEntry> read, CancellationToken cancellation)
    {
        if (manifest.LiveFiles == 0)
            return;
        byte[] file = await Folder.GetAsync(Folder.KeyOf(manifest.Path), cancellation);
        await Context.ComputeAsync(() => AvroContainer.Read(file, record =>
            {
                if (ManifestEntry.Parse(record, manifest) is { IsLive: true } entry)
                    read(entry);
            }));
    }

    /// <summary>Returns the manifests of some snapshots, by their paths.</summary>
    public async Task<Dictionary<string, ManifestFile>> CollectManifestsAsync(
        IEnumerable<Snapshot> snapshots,
        CancellationToken cancellation
    )
    {
        Dictionary<string, ManifestFile> all = [];
        foreach (Snapshot snapshot in snapshots)
        {
            foreach (ManifestFile manifest in await ReadManifestsAsync(snapshot, cancellation))
                all.TryAdd(manifest.Path, manifest with { Partitions = null });
        }
        return all;
    }

    private async Task<TableMetadata?> TryCommitAsync(
        Func<TableMetadata, Task<MetadataChange?>> plan,
        int attempt,
        CancellationToken cancellation
    )
    {
        try
        {
            TableMetadata planned = attempt == 1 ? metadata : await LoadAsync(cancellation);
            return await plan(planned) is { } change ? await catalog.CommitAsync(planned, change, cancellation) : planned;
        }
        catch (ObjectStoreException e) when (IsPassing(e.Failure, attempt))
        {
            Context.Logger.Retrying(Folder.Location.ToString(), e.Message);
            return null;
        }

        // A file is missing if the metadata is so old that its snapshot has expired.
        static bool IsPassing(ObjectStoreFailure failure, int attempt) =>
            failure is ObjectStoreFailure.Unavailable or ObjectStoreFailure.Throttled
                ? attempt < AttemptsMax / 2
                : failure == ObjectStoreFailure.NoSuchObject && attempt < 3;
    }

    private async Task<TableMetadata> LoadAsync(CancellationToken cancellation) =>
        metadata =
            await catalog.LoadAsync(cancellation) is { } loaded
            && loaded.Uuid == metadata.Uuid
            && Folder.Location.IsSameAs(Location.Find(loaded.Location))
                ? loaded
                : throw new SupersededException("the table was dropped, replaced or moved");
}
