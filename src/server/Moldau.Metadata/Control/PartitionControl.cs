using System.Collections.Immutable;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>Changes partitions when brokers or their directories become available or unavailable.</summary>
internal sealed class PartitionControl(ControllerState state, ConfigControl configs)
{
    private const int NoBroker = PartitionRegistration.NoLeader;

    /// <summary>Appends the records that fence a broker. It is first removed from every ISR.</summary>
    internal void AddFenced(BrokerRegistration broker, List<MetadataRecord> records)
    {
        AddUpdates(state.Index.InIsr(broker.Id), records, remove: broker.Id);
        records.Add(
            new MetadataRecord(
                new BrokerRegistrationChangeRecord
                {
                    BrokerId = broker.Id,
                    BrokerEpoch = broker.Epoch,
                    Fenced = 1,
                },
                0
            )
        );
    }

    /// <summary>Appends the records that unfence a broker. It becomes the leader of partitions that had no other candidate.</summary>
    /// <param name="broker">The broker.</param>
    /// <param name="offline">Its failed directories, whose replicas cannot lead.</param>
    /// <param name="records">The list to which the records are appended.</param>
    internal void AddUnfenced(BrokerRegistration broker, ImmutableArray<Uuid> offline, List<MetadataRecord> records)
    {
        records.Add(
            new MetadataRecord(
                new BrokerRegistrationChangeRecord
                {
                    BrokerId = broker.Id,
                    BrokerEpoch = broker.Epoch,
                    Fenced = -1,
                },
                0
            )
        );
        AddUpdates(state.Index.LeaderlessOn(broker.Id).Where(id => !IsIn(offline, id, broker.Id)), records, add: broker.Id);
    }

    /// <summary>
    /// Appends the records that begin a controlled shutdown: the broker leaves every ISR, and its partitions get other leaders.
    /// </summary>
    internal void AddControlledShutdown(BrokerRegistration broker, List<MetadataRecord> records)
    {
        if (!broker.InControlledShutdown)
        {
            records.Add(
                new MetadataRecord(
                    new BrokerRegistrationChangeRecord
                    {
                        BrokerId = broker.Id,
                        BrokerEpoch = broker.Epoch,
                        InControlledShutdown = 1,
                    },
                    1
                )
            );
        }

        AddUpdates(state.Index.InIsr(broker.Id), records, remove: broker.Id);
    }

    /// <summary>
    /// Appends the records that unregister a broker. It is first removed from every ISR. As in Kafka, it stays eligible where the ISR is
    /// too small.
    /// </summary>
    internal void AddUnregistered(BrokerRegistration broker, List<MetadataRecord> records)
    {
        AddUpdates(state.Index.InIsr(broker.Id), records, remove: broker.Id);
        AddUpdates(state.Index.InElr(broker.Id), records, remove: broker.Id);
        records.Add(new MetadataRecord(new UnregisterBrokerRecord { BrokerId = broker.Id, BrokerEpoch = broker.Epoch }, 0));
    }

    /// <summary>
    /// Appends the records for a broker that has restarted and still has all its records. It is removed from every ISR in which there is
    /// another broker that can go on without it. While none is known to be there, as after a power failure, it stays: nothing can have been
    /// committed without it, and it may be the only one that returns.
    /// </summary>
    /// <param name="broker">The broker.</param>
    /// <param name="isThere">Returns whether a broker is not fenced and sends heartbeats.</param>
    /// <param name="records">The list to which the records are appended.</param>
    internal void AddIntact(int broker, Func<BrokerRegistration, bool> isThere, List<MetadataRecord> records)
    {
        HashSet<int> there = [.. state.Cluster.Brokers.Values.Where(isThere).Select(static each => each.Id)];
        there.Remove(broker);
        foreach (TopicIdPartition id in state.Index.InIsr(broker))
        {
            bool isNeeded = state.Topics.Partition(id.TopicId, id.Partition)!.Isr is { Length: > 1 } isr && !isr.Any(there.Contains);
            if (isNeeded)
                AddUpdates([id], records, restarting: broker);
            else
                AddUpdates([id], records, remove: broker);
        }
    }

    /// <summary>
    /// Appends the records for a broker that has restarted and may have lost records. It is removed from every ISR and ELR.
    /// </summary>
    internal void AddUnclean(int broker, List<MetadataRecord> records)
    {
        if (!state.ElrEnabled)
        {
            AddUpdates(state.Index.InIsr(broker), records, remove: broker);
            return;
        }

        AddUpdates(state.Index.InIsr(broker), records, unclean: broker);
        AddUpdates(state.Index.InElr(broker), records, unclean: broker);
    }

    /// <summary>Appends the records that remove the replicas in failed directories of an active broker from the ISR.</summary>
    internal void AddOfflineReplicas(BrokerRegistration broker, ImmutableArray<Uuid> offline, List<MetadataRecord> records)
    {
        if (broker.Directories.Any(offline.Contains))
            AddUpdates(state.Index.InIsr(broker.Id).Where(id => IsIn(offline, id, broker.Id)), records, remove: broker.Id);
    }

    /// <summary>Appends the record that takes the leadership and the places in the ISR from demoted replicas, where possible.</summary>
    internal void AddDemoted(TopicIdPartition id, List<MetadataRecord> records)
    {
        TopicImage topic = state.Topics.Find(id.TopicId)!;
        PartitionRegistration partition = topic.Partition(id.Partition)!;
        int minIsr = configs.DemotionMinIsr(topic.Name);
        PartitionChangeBuilder change = BuilderFor(topic, id.Partition, partition, Election.Undemoted);
        ImmutableArray<int> remaining = partition.Isr.RemoveAll(member => state.Demotions.KeepsOut(partition, member, minIsr));
        if (remaining.All(change.MayLead))
            change.Isr = remaining;
        if (change.Build() is { } record)
            records.Add(record);
    }

    /// <summary>Appends the record of the directories that remain if some have failed.</summary>
    internal static void AddOfflineDirectories(BrokerRegistration broker, ImmutableArray<Uuid> offline, List<MetadataRecord> records)
    {
        if (!broker.Directories.Any(offline.Contains))
            return;
        records.Add(
            new MetadataRecord(
                new BrokerRegistrationChangeRecord
                {
                    BrokerId = broker.Id,
                    BrokerEpoch = broker.Epoch,
                    LogDirs = [.. broker.Directories.Where(directory => !offline.Contains(directory))],
                },
                2
            )
        );
    }

    /// <summary>Appends a record for each partition that changes.</summary>
    /// <param name="partitions">The partitions, in the order of the records.</param>
    /// <param name="records">The list to which the records are appended.</param>
    /// <param name="remove">A broker that is removed from the ISR and must not lead.</param>
    /// <param name="add">A broker that may lead although it is still fenced.</param>
    /// <param name="unclean">A broker that is removed from ISR and ELR because it may have lost records.</param>
    /// <param name="restarting">A broker that stays in the ISR, but cannot lead yet.</param>
    internal void AddUpdates(
        IEnumerable<TopicIdPartition> partitions,
        List<MetadataRecord> records,
        int remove = NoBroker,
        int add = NoBroker,
        int unclean = NoBroker,
        int restarting = NoBroker
    )
    {
        foreach (TopicIdPartition id in partitions)
        {
            TopicImage topic = state.Topics.Find(id.TopicId)!;
            PartitionRegistration partition = topic.Partition(id.Partition)!;
            var change = new PartitionChangeBuilder(partition, id, state.MetadataVersion, configs.MinIsr(topic.Name), state.ElrEnabled)
            {
                MayLead = replica =>
                    replica != remove
                    && replica != unclean
                    && replica != restarting
                    && (replica == add || state.Cluster.IsActive(replica))
                    && IsInOnlineDirectory(partition, replica),
                Demotions = state.Demotions,
                DefaultDirectory = DefaultDirectory,
                Election = ElectionFor(topic.Name),
                UncleanReplica = unclean,
                Isr = partition.Isr.Without(remove, unclean),
            };
            if (change.Build() is { } record)
                records.Add(record);
        }
    }

    /// <summary>Returns a builder for the change of a partition.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="number">The number of the partition.</param>
    /// <param name="partition">The partition before the change.</param>
    /// <param name="election">The replicas that may be elected.</param>
    /// <param name="recovery">The new recovery state; null: unchanged.</param>
    /// <param name="moved">A replica and its new directory.</param>
    /// <param name="emptyReplica">A replica that has lost its whole log.</param>
    internal PartitionChangeBuilder BuilderFor(
        TopicImage topic,
        int number,
        PartitionRegistration partition,
        Election election,
        LeaderRecoveryState? recovery = null,
        (int Replica, Uuid Directory)? moved = null,
        int emptyReplica = NoBroker
    ) =>
        new(partition, new TopicIdPartition(topic.Id, number), state.MetadataVersion, configs.MinIsr(topic.Name), state.ElrEnabled)
        {
            MayLead = replica =>
                state.Cluster.Broker(replica) is { IsActive: true } broker
                && (
                    moved is { } to && to.Replica == replica
                        ? broker.HasOnlineDirectory(to.Directory)
                        : IsInOnlineDirectory(partition, replica)
                ),
            Demotions = state.Demotions,
            DefaultDirectory = DefaultDirectory,
            Election = election,
            RecoveryState = recovery ?? partition.RecoveryState,
            Directory = moved,
            EmptyReplica = emptyReplica,
        };

    /// <summary>Returns the kind of election that the configuration of a topic allows.</summary>
    internal Election ElectionFor(string topic) => configs.AllowsUncleanElection(topic) ? Election.Unclean : Election.Online;

    /// <summary>Returns the directory to record for a new replica on a broker.</summary>
    internal Uuid DefaultDirectory(int broker) => state.Cluster.Broker(broker)?.DefaultDirectory ?? Uuid.UnassignedDirectory;

    private bool IsIn(ImmutableArray<Uuid> directories, TopicIdPartition id, int broker) =>
        !directories.IsEmpty
        && directories.Contains(state.Topics.Partition(id.TopicId, id.Partition)!.DirectoryOf(broker) ?? Uuid.UnassignedDirectory);

    private bool IsInOnlineDirectory(PartitionRegistration partition, int replica)
    {
        // A new replica has no directory yet. The broker will choose an online one.
        Uuid directory = partition.DirectoryOf(replica) ?? Uuid.UnassignedDirectory;
        return state.Cluster.Broker(replica)?.HasOnlineDirectory(directory) ?? false;
    }
}
