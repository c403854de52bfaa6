using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Insight;
using Moldau.Broker.Tiering.Cache;
using Moldau.Broker.Tiering.Metadata;
using Moldau.Broker.Tiering.Objects;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.ObjectStores;
using Moldau.Runtime;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>Represents what the tiered partitions of a node share.</summary>
internal sealed class TierServices(DynamicConfig config, IScheduler scheduler, ILogger logger)
{
    public required EventLog Events { get; init; }

    public required RemoteLogTopic Metadata { get; init; }

    public required SegmentObjects Objects { get; init; }

    public required ColdReads Reads { get; init; }

    public required StoreClaim Claim { get; init; }

    public required CopyProbe Probe { get; init; }

    public required LeadershipCheck Leadership { get; init; }

    public required IRemoteRepair Repair { get; init; }

    public required MemoryBudget Memory { get; init; }

    /// <summary>Gets or sets the backup; null without one.</summary>
    public ITierBackup? Backup { get; set; }

    /// <summary>Gets the store if it reads from origins and writes to one of its own; otherwise null.</summary>
    public IObjectStore? StoreWithOrigins { get; init; }

    public IScheduler Scheduler => scheduler;

    public ILogger Logger => logger;

    /// <summary>Gets the configuration in effect.</summary>
    public ConfigValues Settings => config.Current.Values;

    public int NodeId => config.Current.NodeId;

    public long NowMs => scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public Slots Copies { get; } = SlotsOf(config, RemoteStorageKeys.RemoteLogManagerCopierThreadPoolSize);

    /// <summary>Gets the slots for reading copies back. They keep pace with the copies.</summary>
    public Slots ReadBacks { get; } = SlotsOf(config, RemoteStorageKeys.RemoteLogManagerCopierThreadPoolSize);

    public Slots Deletions { get; } = SlotsOf(config, RemoteStorageKeys.RemoteLogManagerExpirationThreadPoolSize);

    /// <summary>Gets the slots for the work on the disk that lets local retention remove what the tier has.</summary>
    public Slots Confirmations { get; } = SlotsOf(config, RemoteStorageKeys.RemoteLogManagerFollowerThreadPoolSize);

    /// <summary>Gets the slots for the downloads with which replicas start from the tier.</summary>
    public Slots Starts { get; } = SlotsOf(config, RemoteStorageKeys.RemoteLogReaderThreads);

    public required TransferQuota CopyQuota { get; init; }

    /// <summary>Gets the pauses after failures.</summary>
    public Backoff Retries { get; } =
        new(
            scheduler,
            Milliseconds(config.Current.Values.Get(RemoteStorageKeys.RemoteLogManagerTaskRetryBackoffMs)),
            Milliseconds(config.Current.Values.Get(RemoteStorageKeys.RemoteLogManagerTaskRetryBackoffMaxMs))
        );

    /// <summary>Returns a time that a timer can wait.</summary>
    public static TimeSpan Milliseconds(long ms) => TimeSpan.FromMilliseconds(Math.Min(ms, int.MaxValue / 2));

    /// <summary>Reports a failure as an event. Its reason is short, so it has the store's own error without what wraps it.</summary>
    public void Failed(string what, RemotePartition partition, Exception failure) =>
        Events.Add(
            EventCatalog
                .TierFailed.Of(partition.Topic)
                .With(EventField.Work, what)
                .With(EventField.Partition, partition.Partition)
                .With(EventField.Reason, (failure.InnerException as ObjectStoreException ?? failure).Message)
        );

    /// <summary>Deletes a segment: first for readers, then its objects, then its metadata. Can be repeated after a failure.</summary>
    /// <exception cref="TierException">The store or the metadata topic has failed.</exception>
    public async Task DeleteAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        await Claim.EnsureAsync(cancellation);
        if (segment.State != RemoteSegmentState.DeleteStarted)
            await RecordAsync(segment, RemoteSegmentState.DeleteStarted, cancellation);
        await DiscardAsync(segment, cancellation);
        await RecordAsync(segment, RemoteSegmentState.DeleteFinished, cancellation);
        Reads.Forget(segment);
    }

    /// <summary>Deletes the objects of a segment that the tier no longer has, or leaves that to the backup.</summary>
    /// <exception cref="TierException">The store has failed.</exception>
    public Task DiscardAsync(RemoteSegment segment, CancellationToken cancellation) =>
        Backup is { HasRestorePoints: true } backup
            ? Objects.ReleaseAsync(segment, backup.ReleaseAsync, cancellation)
            : Objects.DeleteAsync(segment, cancellation);

    /// <summary>Records the new state of a segment.</summary>
    /// <exception cref="TierException">The record may or may not have been written.</exception>
    public Task RecordAsync(RemoteSegment segment, RemoteSegmentState state, CancellationToken cancellation) =>
        Metadata.WriteAsync(segment with { State = state, BrokerId = NodeId, EventTimeMs = NowMs }, cancellation);

    private static Slots SlotsOf(DynamicConfig config, ConfigKey<int> key) => new(() => config.Current.Values.Get(key));
}
