using Moldau.Broker.Configuration;
using Moldau.Broker.Partitions;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Healing;
using Moldau.Broker.Quorum.Membership;
using Moldau.Broker.Recovery.Starting;
using Moldau.Storage;

namespace Moldau.Broker.Node.Parts;

/// <summary>Opens the log directories and the logs in them. The properties are set by the start.</summary>
internal sealed class StoragePart(NodeContext node, IProgress<RecoveryProgress>? progress) : NodePart
{
    /// <summary>Raised when a log directory has failed or its cordoned state may have changed.</summary>
    public event Action? DirectoriesChanged;

    /// <summary>Raised when writes to a log directory hang, and when they no longer do.</summary>
    public event Action<LogDirectory>? DirectoryBlocked;

    public LogEvents Events => field ??= new LogEvents(Partitions, RaftNode.Partition, node.Fatal, node.Logger);

    public NodeIdentity Identity { get; private set; } = null!;

    public LogStore Store { get; private set; } = null!;

    /// <summary>Gets whether the log directories had the log of a partition at the start.</summary>
    public bool HadReplicas { get; private set; }

    /// <summary>Gets the hosted partitions.</summary>
    public PartitionTable Partitions { get; } = new();

    private readonly HashSet<LogDirectory> blocked = [];

    public override async Task StartAsync(CancellationToken cancellation)
    {
        Identity = await NodeIdentity.OpenAsync(node.Options, node.Files, node.Scheduler, () =>
            new ClusterFinder(node).FindAsync(cancellation)
        );
        Store = await OpenAsync();
        HadReplicas = Store.UntouchedPartitions.Any() || Store.Logs.Any(static log => log.Partition != RaftNode.Partition);
        Events.Store = Store;
        Events.DirectoryFailed += () => DirectoriesChanged?.Invoke();
        Events.DirectoryBlocked += Blocked;
        Events.OtherFileDamaged += node.Damage.Report;
        Store.Listener = Events;
        Cordon(node.Options);
        node.DynamicConfig.WhenChanged(Apply);
        // The others may have committed metadata with this id while the node was down. An empty log must not lead a cluster with the same
        // id, because the others would follow it and delete theirs.
        bool isOldProposal = Identity is { Membership: ClusterMembership.Proposed, WasFormatted: true } && !node.IsRestarted;
        if (isOldProposal && Store.Find(RaftNode.Partition) is not { LogEndOffset.Value: > 0 })
            node.ClusterFound(new FoundCluster(RandomIds.Next(node.Scheduler).ToString(), ClusterMembership.Proposed));
    }

    public override void Sweep() => Store.ForgetClosedFiles();

    public override Task StopAsync(bool clean) => Store is null ? Task.CompletedTask : Store.CloseAsync(clean, node.BrokerEpoch);

    // More threads may have been caught by the disk since the last call.
    private void Blocked(LogDirectory directory)
    {
        if (directory.IsBlocked)
            node.Transport.ReplaceBlockedThreads();
        bool isNew;
        // Each directory is watched by a loop of its own.
        lock (blocked)
            isNew = directory.IsBlocked ? blocked.Add(directory) : blocked.Remove(directory);
        if (isNew)
            DirectoryBlocked?.Invoke(directory);
    }

    private async Task<LogStore> OpenAsync()
    {
        try
        {
            LogStoreOptions configured = StorageOptions.AtStart(node.Options, hasTier: node.Store is not null);
            LogStoreOptions options = configured with
            {
                Memory = node.Memory,
                Inspect = MetadataInspection.For(node.Files, QuorumPart.OptionsOf(node.Options, Identity)),
            };
            return await LogStore.OpenAsync(options, node.Files, node.Scheduler, node.Logger, progress);
        }
        catch (Exception refusal) when (refusal is DuplicateLogException or JournalVolumeException)
        {
            throw new NodeStartException(refusal.Message, refusal);
        }
        catch (JournalMissingException missing)
        {
            throw new NodeStartException(
                $"{missing.Message} If the journal is lost for good, the node can start without it, and copies what it lacks from other "
                    + $"replicas if there are any. To give the journal up, set {LossOverrides.SettingForJournal(missing.Code)}",
                missing
            );
        }
    }

    private void Apply(NodeOptions next)
    {
        Store.ProducerExpirationMs = StorageOptions.ProducerExpirationMs(next.Values);
        Store.Cleaner = StorageOptions.Cleaner(next.Values);
        Store.Scrubber.Options = StorageOptions.Scrub(next.Values);
        Store.ThreadsPerDirectory = StorageOptions.ThreadsPerDirectory(next.Values);
        Cordon(next);
    }

    private void Cordon(NodeOptions next)
    {
        foreach (LogDirectory directory in Store.Directories)
            directory.IsCordoned = next.IsCordoned(directory.Path);
        DirectoriesChanged?.Invoke();
    }
}
