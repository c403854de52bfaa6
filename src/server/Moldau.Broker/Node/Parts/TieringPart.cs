using Moldau.Broker.Backups;
using Moldau.Broker.Configuration;
using Moldau.Broker.Publishing;
using Moldau.Broker.Recovery.Remote;
using Moldau.Broker.Recovery.Sources;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Cache;
using Moldau.Broker.Tiering.Monitoring;
using Moldau.Broker.Tiering.Objects;
using Moldau.Metadata.Configuration;
using Moldau.ObjectStores;
using Moldau.Storage;

namespace Moldau.Broker.Node.Parts;

/// <summary>Copies segments to the object store of a broker, and serves them from there. The properties are set by the start.</summary>
internal sealed class TieringPart(NodeContext node, IObjectStore store, StoragePart storage, ReplicationPart replication) : NodePart
{
    private const long CacheBytesMax = 4L << 30;
    private const int CacheShareOfVolume = 10;

    public Tier Tier { get; private set; } = null!;

    public TierServices Services { get; private set; } = null!;

    public TierRepair Repair { get; } = new(node.Damage, replication.NewRepairSources(), node.Scheduler, node.Memory);

    public TierMonitor Monitor { get; private set; } = null!;

    public TransferQuota FetchQuota { get; private set; } = null!;

    public override IEnumerable<IMetadataObserver> MetadataObservers => [Tier];

    public override Task StartAsync(CancellationToken cancellation)
    {
        FetchQuota = Quota(
            RemoteStorageKeys.RemoteLogManagerFetchMaxBytesPerSecond,
            RemoteStorageKeys.RemoteLogManagerFetchQuotaWindowNum,
            RemoteStorageKeys.RemoteLogManagerFetchQuotaWindowSizeSeconds
        );
        var objects = new SegmentObjects(store, SegmentObjectOptions.From(node.Options.Values), node.Scheduler);
        Services = new TierServices(node.DynamicConfig, node.Scheduler, node.Logger)
        {
            Events = node.Events,
            Metadata = node.RemoteMetadata!,
            Objects = objects,
            Reads = new ColdReads(objects, CacheOptions(), node.Files, node.Scheduler, node.Logger),
            Claim = new StoreClaim(store, () => storage.Identity.ClusterId, node.Scheduler.Time)
            {
                IsReadOnly = StoreOptions.IsReadOnly(node.Options.Values),
                FindSaved = async cancellation => (await new BackupReader(store).ReadMetadataAsync(cancellation)).Metadata?.ClusterId,
            },
            StoreWithOrigins =
                node.Options.Values.Get(BackupConfigKeys.Origins) is { Count: > 0 } && !StoreOptions.IsReadOnly(node.Options.Values)
                    ? store
                    : null,
            Probe = new CopyProbe(objects, node.Scheduler.Time),
            Leadership = node.Leadership,
            Memory = node.Memory,
            Repair = Repair,
            CopyQuota = Quota(
                RemoteStorageKeys.RemoteLogManagerCopyMaxBytesPerSecond,
                RemoteStorageKeys.RemoteLogManagerCopyQuotaWindowNum,
                RemoteStorageKeys.RemoteLogManagerCopyQuotaWindowSizeSeconds
            ),
        };
        node.ColdCache.Reads = Services.Reads;
        Tier = new Tier(Services, storage.Partitions, node.Metadata, node.IncarnationId);
        node.RepairSources.Add(new TierRepairSource(Tier, Services));
        node.RemoteMetadata!.Changed += partition => Tier.Find(partition.TopicId, partition.Partition)?.Wake();
        Monitor = new TierMonitor(Tier, Services, store.Address);
        return Task.CompletedTask;
    }

    public override async Task StopAsync(bool clean)
    {
        if (Tier is null)
            return;
        await Monitor.DisposeAsync();
        await Tier.StopAsync();
        await Services.Reads.DisposeAsync();
    }

    private static bool Works(LogDirectory directory) => !directory.IsOffline && !directory.IsHanging;

    private static string CacheFolderIn(LogDirectory directory) => Path.Join(directory.Path, LogDirectory.TierCacheFolder);

    private TransferQuota Quota(ConfigKey<long> limit, ConfigKey<int> windows, ConfigKey<int> windowSeconds) =>
        new(
            () => node.DynamicConfig.Current.Values.Get(limit),
            node.Options.Values.Get(windows),
            TimeSpan.FromSeconds(node.Options.Values.Get(windowSeconds)),
            node.Scheduler
        );

    private ColdReadOptions CacheOptions()
    {
        LogDirectory directory = storage.Store.Directories.First(static each => !each.IsOffline);
        LogDirectory? Other() => Works(directory) ? null : storage.Store.Directories.FirstOrDefault(Works);
        return new ColdReadOptions
        {
            Folder = CacheFolderIn(directory),
            OtherFolder = () => Other() is { } other ? CacheFolderIn(other) : null,
            MaxBytes = Math.Min(CacheBytesMax, directory.TotalBytes / CacheShareOfVolume),
            MaxFiles = node.Options.CachedLogFilesMax is { } logFiles ? Math.Clamp(logFiles / 4, 16, 512) : 1024,
            Throttle = FetchQuota.TakeAsync,
            Memory = node.Memory,
            IsFull = node.ColdCache.ReportFull,
            HasSpace = () => (Other() ?? directory).HasAmpleRoom,
        }.With(() => node.DynamicConfig.Current.Values);
    }
}
