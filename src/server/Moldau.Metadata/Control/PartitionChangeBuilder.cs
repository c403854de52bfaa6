using System.Collections.Immutable;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>Specifies which replicas may be elected as leader.</summary>
internal enum Election
{
    /// <summary>The preferred replica if it is available, even if the current leader is too.</summary>
    Preferred,

    /// <summary>The current leader if it is available, else the first available replica in the ISR, else one in the ELR.</summary>
    Online,

    /// <summary>As <see cref="Online"/>, but a demoted leader is replaced if another replica can lead.</summary>
    Undemoted,

    /// <summary>
    /// As <see cref="Online"/>, but if there is no such replica, any available one. Records that it does not have are lost.
    /// </summary>
    Unclean,
}

/// <summary>
/// Builds the record that changes a partition to a new state. Completes a reassignment when its replicas are in sync, maintains the ELR
/// (KIP-966), elects a leader, and raises the leader epoch if followers must notice the change.
/// </summary>
internal sealed class PartitionChangeBuilder(
    PartitionRegistration partition,
    TopicIdPartition id,
    MetadataVersion version,
    int minIsr,
    bool elrEnabled
)
{
    private ImmutableArray<int> elr = partition.Elr;

    /// <summary>
    /// Gets the size that the ISR needs to commit records: min.insync.replicas, but no more than the partition has replicas. The partitions
    /// of a topic can have different numbers of them.
    /// </summary>
    private int MinIsr => Math.Min(minIsr, AllReplicas.Length);

    /// <summary>Gets the function that returns whether a replica may lead: its broker is active and its directory is online.</summary>
    internal required Func<int, bool> MayLead { get; init; }

    /// <summary>Gets the function that returns the directory of a new replica.</summary>
    internal required Func<int, Uuid> DefaultDirectory { get; init; }

    /// <summary>Gets the demotions. A demoted replica is elected only if no other one can be.</summary>
    internal required DemotionSet Demotions { get; init; }

    internal Election Election { get; init; } = Election.Online;

    internal ImmutableArray<int> Isr { get; set; } = partition.Isr;

    internal ImmutableArray<int> AllReplicas { get; set; } = partition.Replicas;

    internal ImmutableArray<int> Removing { get; set; } = partition.RemovingReplicas;

    internal ImmutableArray<int> Adding { get; set; } = partition.AddingReplicas;

    internal LeaderRecoveryState RecoveryState { get; init; } = partition.RecoveryState;

    /// <summary>Gets a replica that may have lost the end of its log; -1 if there is none.</summary>
    internal int UncleanReplica { get; init; } = -1;

    /// <summary>Gets a replica that has lost its whole log; -1 if there is none.</summary>
    internal int EmptyReplica { get; init; } = -1;

    /// <summary>Gets or sets the function that returns whether an unclean election takes a replica last, because another is longer.</summary>
    internal Func<int, bool> IsShorter { get; set; } = static _ => false;

    /// <summary>Gets a replica with its new directory.</summary>
    internal (int Replica, Uuid Directory)? Directory { get; init; }

    /// <summary>Returns the record; null if nothing changes.</summary>
    internal MetadataRecord? Build()
    {
        var record = new PartitionChangeRecord { TopicId = id.TopicId, PartitionId = id.Partition };
        bool changed = false;
        if (HasLostLastLog)
            Isr = [];
        else if (Isr.Length > 1)
            Isr = Isr.Without(EmptyReplica);
        LeaveOutAbsent();
        CompleteReassignment();
        PopulateElr();
        bool unclean = Elect(record, ref changed);
        if (record.Leader >= 0)
            CompleteAfterElection();
        if (record.Leader == PartitionRegistration.NoLeaderChange && !AllReplicas.ContainsAll(partition.Replicas))
            RaiseLeaderEpoch(record, ref changed);
        SetElr(record, unclean, ref changed);
        if (!unclean && (!Isr.IsEmpty || elrEnabled || HasLostLastLog) && !Isr.SequenceEqual(partition.Isr))
        {
            record.Isr = [.. Isr];
            changed = true;
        }

        if (
            version.BumpsLeaderEpochOnIsrShrink
            && record.Isr is not null
            && record.Leader == PartitionRegistration.NoLeaderChange
            && !Isr.ContainsAll(partition.Isr)
        )
        {
            RaiseLeaderEpoch(record, ref changed);
        }

        SetLastKnownLeader(record, ref changed);
        SetAssignment(record, ref changed);
        if (RecoveryState != partition.RecoveryState)
        {
            record.LeaderRecoveryState = (sbyte)RecoveryState;
            changed = true;
        }

        return changed ? new MetadataRecord(record, version.PartitionChangeRecordVersion) : null;
    }

    /// <summary>
    /// Removes replicas that are not there from the ISR when a partition without a leader gets one: it could not commit records with them.
    /// </summary>
    private void LeaveOutAbsent()
    {
        if (!partition.HasLeader && Isr.Any(MayLead))
            Isr = [.. Isr.Where(MayLead)];
    }

    private void CompleteReassignment()
    {
        if (!new Reassignment(AllReplicas, Adding, Removing).IsComplete(Isr, out ImmutableArray<int> isr))
            return;
        (Isr, AllReplicas, Removing, Adding) = (isr, AllReplicas.Without(Removing.AsSpan()), [], []);
    }

    // An election changes the ISR, which may be all that the reassignment has waited for. No follower may be left whose fetch would make
    // the leader report it.
    private void CompleteAfterElection()
    {
        CompleteReassignment();
        elr = [.. elr.Where(replica => AllReplicas.Contains(replica))];
    }

    /// <summary>
    /// Moves replicas that leave the ISR to the ELR. While the ISR is smaller than min.insync.replicas, no record can be committed, so
    /// these replicas still have all committed records and may lead later.
    /// </summary>
    private void PopulateElr()
    {
        if (!elrEnabled)
        {
            // What remains from the time when ELR was enabled is still needed if the ISR is empty.
            elr = elr.Without(EmptyReplica);
            return;
        }

        if (Isr.Length >= MinIsr)
        {
            elr = [];
            return;
        }

        // Apache Kafka's controller can leave eligible replicas beside an ISR that commits without them.
        if (partition.Isr.Length >= Math.Min(minIsr, partition.Replicas.Length))
            elr = [];

        // Replicas that a reassignment has removed are not eligible.
        ImmutableArray<int> candidates = [.. elr.Concat(partition.Isr).Distinct().Where(replica => AllReplicas.Contains(replica)).Order()];
        elr = candidates.Without(Isr.AsSpan()).Without(UncleanReplica, EmptyReplica);
    }

    /// <summary>Sets the leader, and for an unclean election the ISR. Returns whether the election was unclean.</summary>
    private bool Elect(PartitionChangeRecord record, ref bool changed)
    {
        (int leader, bool unclean) = Choose();
        if (leader == partition.Leader)
            return false;
        record.Leader = leader;
        changed = true;
        if (elr.Contains(leader))
        {
            Isr = [leader];

            // If the leader alone can commit records, the others will lack them.
            elr = MinIsr <= 1 ? [] : elr.Without(leader);
        }
        else if (unclean)
        {
            Isr = [leader];
            record.Isr = [leader];
            if (partition.RecoveryState != LeaderRecoveryState.Recovering)
                record.LeaderRecoveryState = (sbyte)LeaderRecoveryState.Recovering;
            return true;
        }

        return false;
    }

    private (int Leader, bool Unclean) Choose()
    {
        if (Election == Election.Preferred && IsValidLeader(AllReplicas[0]) && !IsDemoted(AllReplicas[0]))
            return (AllReplicas[0], false);
        if (IsValidLeader(partition.Leader) && !(Election == Election.Undemoted && IsDemoted(partition.Leader)))
            return (partition.Leader, false);
        foreach (int replica in AllReplicas)
        {
            if (IsValidLeader(replica) && !IsDemoted(replica))
                return (replica, false);
        }

        if (IsValidLeader(partition.Leader))
            return (partition.Leader, false);
        foreach (int replica in AllReplicas)
        {
            if (IsValidLeader(replica))
                return (replica, false);
        }

        // If ISR and ELR are empty, the last leader has lost the fewest records. Also after ELR was disabled, since nobody else may lead
        // then.
        if (
            elr.IsEmpty
            && Isr.IsEmpty
            && partition.LastKnownElr is [var last]
            && AllReplicas.Contains(last)
            && MayLead(last)
            && !WouldDeleteRecords(last)
        )
            return (last, true);
        if (Election != Election.Unclean)
            return (PartitionRegistration.NoLeader, false);
        foreach (int replica in partition.LastKnownElr.Concat(AllReplicas).OrderBy(IsShorter))
        {
            if (AllReplicas.Contains(replica) && MayLead(replica) && !WouldDeleteRecords(replica))
                return (replica, true);
        }

        return (PartitionRegistration.NoLeader, false);
    }

    /// <summary>
    /// Returns whether a replica must not be elected because its log is lost, and other replicas would delete their records to follow it.
    /// </summary>
    private bool WouldDeleteRecords(int replica) => replica == EmptyReplica && AllReplicas.Length > 1;

    /// <summary>Gets whether the lost log is that of the last leader, which stays in the ISR while it is down if ELR is disabled.</summary>
    private bool HasLostLastLog => !partition.HasLeader && partition.Isr is [var last] && WouldDeleteRecords(last);

    /// <summary>
    /// Gets whether the last leader leaves the ISR, in which it has stayed while ELR was disabled. Nothing else tells who has the records.
    /// </summary>
    private bool HasRemovedLastLeader =>
        elrEnabled && !partition.HasLeader && partition.Isr.Length == 1 && Isr.IsEmpty && partition.LastKnownElr.IsEmpty && !HasLostLastLog;

    private bool IsDemoted(int replica) => Demotions.Covers(partition, replica);

    private bool IsValidLeader(int replica) => (Isr.Contains(replica) || (Isr.IsEmpty && elr.Contains(replica))) && MayLead(replica);

    /// <summary>Raises the leader epoch, by setting the leader again, so that nobody fetches from replicas that were removed.</summary>
    private void RaiseLeaderEpoch(PartitionChangeRecord record, ref bool changed)
    {
        record.Leader = partition.Leader;
        changed = true;
    }

    private void SetElr(PartitionChangeRecord record, bool unclean, ref bool changed)
    {
        // An empty ISR remains from the time when ELR was enabled: the ELR is needed to elect a leader.
        if (unclean || (!elrEnabled && !Isr.IsEmpty))
            elr = [];
        if (elr.SequenceEqual(partition.Elr))
            return;
        record.EligibleLeaderReplicas = [.. elr];
        changed = true;
    }

    /// <summary>
    /// Stores the last leader in the field LastKnownElr while there is none. If its log is lost, the field gets several replicas in the
    /// order in which an unclean election prefers them: those with records first. None of them is elected without being asked for, because
    /// the disk may only be missing.
    /// </summary>
    private void SetLastKnownLeader(PartitionChangeRecord record, ref bool changed)
    {
        if (!version.SupportsElr)
            return;
        ChooseLastKnownLeader(record, ref changed);
        IReadOnlyList<int> known = record.LastKnownElr is { } chosen ? [.. chosen] : partition.LastKnownElr;
        if (known.All(replica => AllReplicas.Contains(replica)))
            return;

        // A cancelled reassignment has removed the last leader. Apache Kafka's controller fails if it finds one here that is no replica.
        // All eligible replicas have what was committed.
        ImmutableArray<int> remaining = [.. known.Where(replica => AllReplicas.Contains(replica))];
        record.LastKnownElr = [.. remaining.IsEmpty ? elr.Take(1) : remaining];
        changed = true;
    }

    private void ChooseLastKnownLeader(PartitionChangeRecord record, ref bool changed)
    {
        if (elrEnabled && record.Leader == PartitionRegistration.NoLeader && partition.HasLeader && partition.LastKnownElr.IsEmpty)
        {
            record.LastKnownElr = [partition.Leader];
            changed = true;
        }
        else if (record.Leader < 0 && HasRemovedLastLeader)
        {
            record.LastKnownElr = [.. partition.Isr];
            changed = true;
        }
        else if (record.Leader >= 0 && !partition.LastKnownElr.IsEmpty)
        {
            record.LastKnownElr = [];
            changed = true;
        }
        else if (record.Leader < 0 && (HasLostLastLog || (partition.LastKnownElr.Contains(EmptyReplica) && AllReplicas.Length > 1)))
        {
            ImmutableArray<int> known = (partition.LastKnownElr.Length > 1 ? partition.LastKnownElr : AllReplicas).Without(EmptyReplica);

            // Replicas that a reassignment adds may have received nothing yet.
            ImmutableArray<int> filled = known.Without(Adding.AsSpan());
            record.LastKnownElr = [.. filled.IsEmpty ? known : filled, EmptyReplica];
            changed = true;
        }
    }

    private void SetAssignment(PartitionChangeRecord record, ref bool changed)
    {
        if (!AllReplicas.IsEmpty)
        {
            ImmutableArray<Uuid> directories = [.. AllReplicas.Select(DirectoryOf)];
            if (version.SupportsDirectories && !directories.SequenceEqual(partition.Directories))
            {
                record.Directories = [.. directories];
                changed = true;
            }

            if (!AllReplicas.SequenceEqual(partition.Replicas))
            {
                record.Replicas = [.. AllReplicas];
                changed = true;
            }
        }

        if (!Removing.SequenceEqual(partition.RemovingReplicas))
        {
            record.RemovingReplicas = [.. Removing];
            changed = true;
        }

        if (!Adding.SequenceEqual(partition.AddingReplicas))
        {
            record.AddingReplicas = [.. Adding];
            changed = true;
        }
    }

    private Uuid DirectoryOf(int replica) =>
        Directory is { } known && known.Replica == replica ? known.Directory : partition.DirectoryOf(replica) ?? DefaultDirectory(replica);
}
