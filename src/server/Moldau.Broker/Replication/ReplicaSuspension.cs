using Microsoft.Extensions.Logging;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Replication;

/// <summary>
/// Suspends replicas while their log directory cannot store records, because its volume is full or does not answer. The controller is told
/// that the replica is in a lost directory (KIP-858): it elects another leader and removes the replica from the ISR, so that producers can
/// go on. The replica returns when the directory can store records again. A damaged leader hands over in the same way, and returns as
/// soon as another replica leads.
/// </summary>
/// <remarks>
/// A replica is suspended only if enough others in the ISR can store records; otherwise it would only lose its readers. Two nodes cannot
/// suspend the last two replicas at once: each asks the other after its own directory has become full, and from then on answers that it is.
/// Thread-safe.
/// </remarks>
/// <param name="store">The log store.</param>
/// <param name="partitions">The partitions on this node.</param>
/// <param name="assignments">Reports directories to the controller.</param>
/// <param name="metadata">The published metadata.</param>
/// <param name="peers">Asks the other brokers.</param>
/// <param name="nodeId">The id of this node.</param>
/// <param name="scheduler">Runs the loop.</param>
internal sealed class ReplicaSuspension(
    LogStore store,
    PartitionTable partitions,
    DirectoryAssignments assignments,
    MetadataCache metadata,
    OtherReplicas peers,
    int nodeId,
    IScheduler scheduler,
    ILogger logger
) : BackgroundLoop(scheduler, "replica-suspension")
{
    /// <summary>The interval of the checks while a directory cannot store records.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    // The partition epochs for which something was reported. The controller answers each report with another epoch, unless it refuses it.
    private readonly Dictionary<(Uuid TopicId, int Partition), int> reported = [];

    /// <summary>Called when a directory may have become unable to store records, or a damaged leader wants to hand over.</summary>
    public void Check()
    {
        if (HasWork)
            Wake();
    }

    private bool HasWork =>
        store.Directories.Any(static directory => !directory.IsOffline && !directory.CanStoreRecords)
        || Suspended(metadata.Image).Any()
        || Hosted(metadata.Image).Any(HandsOver);

    private bool HandsOver(Replica replica) => replica.Partition.Damage.WantsOtherLeader && replica.Registration.Leader == nodeId;

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        if (!HasWork)
        {
            reported.Clear();
            return NextTurn.WhenWoken;
        }

        MetadataImage image = metadata.Image;
        if (image.Features.MetadataVersion is { SupportsDirectories: true })
        {
            Return(image);
            await SuspendAsync(image, stopped);
            await FollowStartsAsync(image);
        }

        return NextTurn.After(CheckInterval);
    }

    private IEnumerable<Replica> Hosted(MetadataImage image) =>
        from partition in partitions.All
        where !partition.Log.Directory.IsOffline && partition.Log.Directory.Id != Uuid.Zero
        let registration = image.Topics.Partition(partition.TopicId, partition.Name.Partition)
        where registration is not null
        select new Replica(partition, registration);

    private IEnumerable<Replica> Suspended(MetadataImage image) =>
        Hosted(image).Where(replica => replica.Registration.DirectoryOf(nodeId) == Uuid.LostDirectory);

    // A partition without a leader needs every replica that has its records, also one that cannot store more.
    private void Return(MetadataImage image)
    {
        int count = 0;
        foreach ((HostedPartition partition, PartitionRegistration registration) in Suspended(image))
        {
            if (partition.Log.CanStoreRecords || !registration.HasLeader)
                count += Report(partition, registration, partition.Log.Directory.Id);
        }

        if (count > 0)
            logger.ReplicasReturned(count);
    }

    // A suspended replica does not fetch, but needs the log start of its leader to free space.
    private async Task FollowStartsAsync(MetadataImage image)
    {
        IEnumerable<Replica> full = Suspended(image)
            .Where(static each => each.Registration.HasLeader && each.Partition.Log.Directory.IsFull);
        foreach (IGrouping<int, Replica> led in full.GroupBy(static each => each.Registration.Leader))
        {
            Dictionary<TopicPartition, long> starts = await peers.FindStartsAsync(
                new BrokerId(led.Key),
                led.Select(static replica => (replica.Partition.Name, replica.Registration.LeaderEpoch))
            );
            foreach ((HostedPartition partition, PartitionRegistration registration) in led)
            {
                if (starts.TryGetValue(partition.Name, out long start) && !partition.Log.Directory.IsBlocked)
                    partition.Follower.LeaderReported(partition.HighWatermark, start, new LeaderEpoch(registration.LeaderEpoch));
            }
        }
    }

    private int Report(HostedPartition partition, PartitionRegistration registration, Uuid directory)
    {
        (Uuid, int) key = (partition.TopicId, partition.Name.Partition);
        if (reported.TryGetValue(key, out int epoch) && epoch == registration.PartitionEpoch)
            return 0;
        reported[key] = registration.PartitionEpoch;
        // The log of a replica that returns is still there.
        assignments.Assign(key, directory, isRescued: directory != Uuid.LostDirectory && !partition.IsReplacement);
        return 1;
    }

    private async Task SuspendAsync(MetadataImage image, CancellationToken stopped)
    {
        List<Replica> stuck =
        [
            .. from replica in Hosted(image)
            where !replica.Partition.Log.CanStoreRecords || HandsOver(replica)
            where replica.Registration is { HasLeader: true, Isr: { Length: > 1 } isr } && isr.Contains(nodeId)
            select replica,
        ];
        if (stuck.Count == 0)
            return;
        Dictionary<int, IReadOnlySet<TopicPartition>> room = await FindRoomAsync(stuck);
        int count = 0;
        do stuck.RemoveAll(TrySuspend);
        while (stuck.Count > 0 && await Scheduler.PauseAsync(LeaderHandOver.Poll, stopped));
        if (count > 0)
            logger.ReplicasSuspended(count);

        // Returns false while a leader waits for its followers. The reason may have ended meanwhile.
        bool TrySuspend(Replica replica)
        {
            (HostedPartition partition, PartitionRegistration registration) = replica;
            // The wait also ends when a follower fails and leaves the ISR. That follower cannot take over.
            PartitionRegistration latest =
                partition.Applied is { } applied && applied.PartitionEpoch > registration.PartitionEpoch ? applied : registration;
            int others = latest.Isr.Count(broker => room.TryGetValue(broker, out var found) && found.Contains(partition.Name));
            bool resigns = others > 0 && HandsOver(replica),
                leaves =
                    others >= Math.Clamp(partition.Replicas.MinInSyncReplicas, 1, registration.Replicas.Length)
                    && !partition.Log.CanStoreRecords;
            if ((resigns || leaves) && !partition.Succession.Prepare())
                return false;
            if (resigns && Report(partition, registration, Uuid.LostDirectory) > 0)
                logger.DamagedLeaderResigns(partition.Name.ToString());
            if (leaves)
                count += Report(partition, registration, Uuid.LostDirectory);
            return true;
        }
    }

    private async Task<Dictionary<int, IReadOnlySet<TopicPartition>>> FindRoomAsync(List<Replica> stuck)
    {
        (int Broker, Task<IReadOnlySet<TopicPartition>> Found)[] asked =
        [
            .. from replica in stuck
            from id in replica.Registration.Isr
            where id != nodeId
            group replica.Partition.Name by id into names
            select (names.Key, peers.FindRoomAsync(new BrokerId(names.Key), names)),
        ];
        Dictionary<int, IReadOnlySet<TopicPartition>> room = [];
        foreach ((int broker, Task<IReadOnlySet<TopicPartition>> found) in asked)
            room[broker] = await found;
        return room;
    }

    private readonly record struct Replica(HostedPartition Partition, PartitionRegistration Registration);
}
