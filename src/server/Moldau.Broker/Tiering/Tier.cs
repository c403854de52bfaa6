using System.Collections.Concurrent;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Holds the tiered partitions of a node. It follows the metadata, and gives each of them a turn every
/// <c>remote.log.manager.task.interval.ms</c>, and when its leader, its configuration or its remote segments have changed.
/// </summary>
internal sealed class Tier(TierServices services, PartitionTable hosted, MetadataCache metadata, Uuid incarnation) : IMetadataObserver
{
    private readonly ConcurrentDictionary<(Uuid TopicId, int Partition), TieredPartition> partitions = new();
    private readonly OrphanedSegments orphans = new(services, metadata);
    private readonly List<Task> tasks = [];
    private BackgroundLoop? turns,
        sweeps;
    private bool isStarted;

    /// <summary>Gets the partitions, ordered by topic and number.</summary>
    public IEnumerable<TieredPartition> Partitions =>
        partitions.Values.OrderBy(static each => each.Name.Topic, StringComparer.Ordinal).ThenBy(static each => each.Name.Partition);

    private TimeSpan Interval => TierServices.Milliseconds(services.Settings.Get(RemoteStorageKeys.RemoteLogManagerTaskIntervalMs));

    /// <summary>Returns a tiered partition; null if there is none.</summary>
    public TieredPartition? Find(Uuid topicId, int partition) => partitions.GetValueOrDefault((topicId, partition));

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (ReferenceEquals(delta.Image.Topics, image.Topics) && ReferenceEquals(delta.Image.Configs, image.Configs) && isStarted)
            return;
        TopicsDelta topics = delta.Topics();
        foreach (TopicImage topic in topics.Deleted)
        {
            orphans.AddDeleted(topic.Id);
            sweeps?.Wake();
        }

        if (!isStarted)
        {
            // The partitions are opened when the metadata has the registration of this run.
            if (image.Cluster.Broker(services.NodeId)?.IncarnationId == incarnation)
                Start();
            return;
        }

        LocalReplicaChanges changes = topics.LocalChanges(services.NodeId);
        PartitionsOpened([.. changes.Deletes, .. changes.Leaders, .. changes.Followers]);
        foreach (ConfigResource resource in delta.ChangedConfigs().Where(static each => each.Type == ConfigResourceType.Topic))
        {
            if (image.Topics.Find(resource.Name) is not { } topic)
                continue;
            foreach ((int partition, _) in topic.Partitions)
                Update(topic.Id, partition);
        }
    }

    public void PartitionsOpened(IReadOnlyList<PartitionChange> partitions)
    {
        foreach (PartitionChange change in partitions)
            Update(change.TopicId, change.Partition);
    }

    /// <summary>Ends all work. Called after the last change of the metadata.</summary>
    public Task StopAsync() =>
        Task.WhenAll([
            turns?.StopAsync() ?? Task.CompletedTask,
            sweeps?.StopAsync() ?? Task.CompletedTask,
            .. tasks,
            .. Partitions.Select(static each => each.StopAsync()),
        ]);

    private void Start()
    {
        isStarted = true;
        foreach (HostedPartition partition in hosted.All)
            Update(partition.TopicId, partition.Name.Partition);
        turns = BackgroundLoop.Every(services.Scheduler, "tier", () => Interval, WakeAllAsync, services.Memory);
        sweeps = BackgroundLoop.Every(services.Scheduler, "orphaned segments", () => Interval, orphans.RunAsync, services.Memory);
        sweeps.Wake();
    }

    private void Update(Uuid topicId, int number)
    {
        TieredPartition? known = Find(topicId, number);
        // A log that is no longer tiered may still have segments to delete, also after its keys were removed.
        bool isNeeded =
            hosted.TryGet(topicId, number, out HostedPartition? replica)
            && (
                replica.Log.Config is { IsTiered: true } or { DeletesTierOnDisable: true }
                || (known?.Hosted == replica && known.View is not { Remote.Segments.IsEmpty: true })
            );
        if (known is not null && (!isNeeded || known.Hosted != replica))
        {
            partitions.TryRemove((topicId, number), out _);
            known.Hosted.Remote = null;
            tasks.RemoveAll(static task => task.IsCompleted);
            tasks.Add(known.StopAsync());
            known = null;
        }

        if (!isNeeded)
            return;
        known ??= partitions[(topicId, number)] = new TieredPartition(replica!, services);
        replica!.Remote = replica.Log.Config.IsTiered ? replica.Remote ?? new RemotePart(known) : null;
        known.Changed();
    }

    private Task WakeAllAsync(CancellationToken stopped)
    {
        foreach (TieredPartition partition in Partitions)
            partition.Wake();
        return Task.CompletedTask;
    }
}
