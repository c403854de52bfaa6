using static Moldau.Simulation.Tests.Faults.Promise;

namespace Moldau.Simulation.Tests.Faults;

/// <summary>Lists the faults that Moldau tolerates or detects. The list is closed: a further fault gets a line, and not a mechanism.</summary>
internal static class FaultModel
{
    /// <summary>Gets the rows.</summary>
    public static IReadOnlyList<Fault> All { get; } =
    [
        new(Tolerated, "Any number of processes are killed", "Other replicas lead. A restarted broker has lost nothing.")
        {
            Play = static run => run.Machines.KillAsync(),
            Tests = typeof(Clusters.ClusterTests),
        },
        new(Tolerated, "All nodes lose power at once", "The cluster serves when a majority of the nodes is back.")
        {
            Play = static run => run.Machines.CutPowerAsync(),
            Tests = typeof(Clusters.PowerFailureTests),
        },
        new(Tolerated, "A process freezes", "Its partitions get other leaders, and epochs stop its late writes.")
        {
            Play = static run => run.Machines.FreezeAsync(),
        },
        new(Tolerated, "A node is cut off, in one direction or both", "The majority goes on.")
        {
            Play = static run => run.Machines.CutOffAsync(),
        },
        new(Tolerated, "A clock jumps by up to an hour", "Elections and sessions use a monotonic clock. Retention follows the wrong time.")
        {
            Play = static run => run.Machines.MoveClockAsync(),
        },
        new(Tolerated, "All controllers are down", "Brokers go on serving, without elections or metadata changes.")
        {
            Play = static run => run.Machines.StopControllersAsync(),
            Tests = typeof(Outages.OutageTests),
        },
        new(Tolerated, "A broker or a disk is much slower than the others", "The controller demotes it.")
        {
            Tests = typeof(Demoting.DemotionTests),
        },
        new(
            Tolerated,
            "A volume stalls for seconds",
            "The controller [demotes it](failover.md#stalled-volumes). If most volumes stall, writes wait."
        )
        {
            Tests = typeof(Demoting.StallTests),
        },
        new(Tolerated, "A follower from which consumers read leaves the ISR", "It sends its consumers to the leader.")
        {
            Tests = typeof(Clusters.RackConsumerTests),
        },
        new(
            Tolerated,
            "Nodes return with each other's addresses, and DNS follows later",
            "Each connection between nodes checks which node has answered. A client that does not check (KIP-1242), such as the .NET client, has to reconnect."
        )
        {
            Play = static run => run.Machines.SwapAddressesAsync(),
            Tests = typeof(Outages.AddressTests),
        },
        new(Tolerated, "DNS is down", "A running node connects to the last address of a name.")
        {
            Play = static run => run.Machines.StopDnsAsync(),
            Tests = typeof(Outages.AddressTests),
        },
        new(Tolerated, "A write or a flush fails", "The log directory is offline until the node restarts, and other replicas lead.")
        {
            Play = static run => run.Disks.FailFlushAsync(),
        },
        new(Tolerated, "A disk is full for a while", "Other replicas lead, and the broker catches up when it has space.")
        {
            Play = static run => run.Disks.FillAsync(),
        },
        new(Tolerated, "A data disk is replaced while other replicas are in sync", "The broker copies its replicas again.")
        {
            Play = static run => run.Disks.ReplaceAsync(),
        },
        new(
            Tolerated,
            "A voter gets a new disk while another one lags, and any node stops before they have caught up",
            "The new disk neither votes nor leads until it has the committed metadata, also after a restart. The quorum waits for the voter that has it."
        )
        {
            Play = static run =>
                new ReplacedVoter(run, isAhead: run.Random.Chance(500), cutsPower: run.Random.Chance(750))
                {
                    IsApart = run.Random.Chance(500),
                }.PlayAsync(),
            NeedsThreeVoters = true,
        },
        new(
            Tolerated,
            "Files are corrupt or missing, and each batch has an intact copy somewhere",
            "The damage is [repaired](corruption.md) from another replica, the quorum or object storage."
        )
        {
            Play = static run => run.Disks.FlipAsync(),
            Tests = typeof(Corruption.CorruptionTests),
        },
        new(Tolerated, "One node is rolled back while the others run and are in sync", "The node leaves the ISRs, and catches up.")
        {
            Play = static run => run.Disks.RollBackAsync(),
            Tests = typeof(Rewinds.RewindTests),
        },
        new(
            Tolerated,
            "After a graceful shutdown, the journal's own volume is replaced by an empty, a foreign or an older one",
            "The node needs nothing from it, and replays nothing."
        )
        {
            Tests = typeof(JournalVolumeTests),
        },
        new(
            Tolerated,
            "The journal's own volume, or the volume of its logs, is rolled back within one run while the other replicas are in sync",
            "The node replays what applies, and [copies the rest](recovery.md#the-journal-is-lost) from the other replicas."
        )
        {
            Tests = typeof(JournalVolumeTests),
        },
        new(
            Tolerated,
            "All volumes of an idle cluster are restored from snapshots taken seconds apart",
            "Metadata records that change nothing are dropped."
        )
        {
            Play = static run => run.Snapshots.RestoreIdleAsync(),
        },
        new(Tolerated, "Object storage fails for a while", "Uploads and reads of tiered records wait. Local records are served.")
        {
            Tests = typeof(Tiers.TierTests),
        },
        new(
            Detected,
            "All volumes are restored from staggered snapshots, and the metadata changed between them",
            "A node with changes that the quorum lacks stops and lists them. See [the runbook](../runbooks/volume-snapshots.md)."
        )
        {
            Play = static run => run.Snapshots.RestoreBusyAsync(),
        },
        new(
            Detected,
            "The only eligible replica of a partition is rolled back to before a restart",
            "The node serves, and [holds back that partition](../runbooks/held-partitions.md)."
        )
        {
            Play = static run => run.Disks.RollBackOnlyReplicaAsync(),
            Tests = typeof(Rewinds.HeldPartitionTests),
        },
        new(
            Detected,
            "The last in-sync replica loses the end of its log while another replica is away or unreadable",
            "The partition is [held back](../runbooks/held-partitions.md) until that replica returns."
        )
        {
            Tests = typeof(Recovery.EmptyReplicaRemedyTests),
        },
        new(
            Detected,
            "The last in-sync replica loses its disk",
            "The partition waits for an [unclean election](recovery.md#a-partition-has-no-leader). An only replica is filled from the backup or begins empty, with a warning."
        )
        {
            Tests = typeof(Recovery.LostDiskRemedyTests),
        },
        new(
            Detected,
            "After a crash, the journal's own volume is not mounted, empty, another node's, or from another run",
            "The node [does not start](recovery.md#the-journals-volume-is-missing) until you mount the right volume, or give the journal up."
        )
        {
            Tests = typeof(JournalVolumeTests),
        },
        new(
            Detected,
            "All copies of a batch are corrupt",
            "Consumers get an error there until you [accept the gap](../runbooks/corruption.md)."
        )
        {
            Tests = typeof(Corruption.AcceptedGapRemedyTests),
        },
        new(
            Detected,
            "The last writes before a power failure are damaged, and all intact replicas stay away",
            "The damaged replica may lead, unless recovery is [strict](recovery.md#strict-recovery). The others keep the missing records in a stray folder."
        )
        {
            Tests = typeof(Recovery.LostEndTests),
        },
        new(
            Detected,
            "Most voters are lost, rolled back or formatted again; or a rolled-back voter elects one that lags",
            "The quorum has no leader, or the nodes with later metadata [stop](recovery.md#continue-with-older-metadata)."
        )
        {
            Tests = typeof(Rewinds.VoterRemedyTests),
        },
        new(
            Detected,
            "A node is rolled back, and only its backup has anything later",
            "Partitions with later records are [held back](../runbooks/held-partitions.md). If the backup has later metadata, the node [does not start](recovery.md#a-node-does-not-start)."
        )
        {
            Tests = typeof(Recovery.OtherHistoryRemedyTests),
        },
        new(
            Outside,
            "All copies go back in time together, without a backup. That includes an only replica, or its journal, that is rolled back within one run of its broker",
            "The cluster serves the earlier state, and uses offsets again."
        ),
        new(
            Outside,
            "The quorum elects a leader between staggered snapshots",
            "A node with a later epoch may find no leader. Follow [the runbook](../runbooks/volume-snapshots.md#if-a-node-stops)."
        ),
        new(
            Outside,
            "A write has `acks=0` or `acks=1`, durability is `pagecache`, or an election is unclean",
            "Records can be lost as in Apache Kafka."
        ),
        new(
            Outside,
            "A disk ignores flushes, memory is faulty, or somebody recomputes checksums",
            "Lost or changed records may go unnoticed."
        ),
        new(
            Outside,
            "A file and its checksum or copy are damaged together on one node",
            "See the [limits of repairs](corruption.md#limits)."
        ),
    ];

    /// <summary>Gets the rows that the seeds of <see cref="FaultScenario"/> take in turn.</summary>
    public static IReadOnlyList<Fault> Played { get; } = [.. All.Where(static fault => fault.Play is not null)];

    /// <summary>Gets the table in Markdown.</summary>
    public static string Table =>
        "| Promise | Fault | What happens | Simulated by |\n|---|---|---|---|\n" + string.Concat(All.Select(RowOf));

    private static string RowOf(Fault fault)
    {
        string?[] tests = [fault.Play is null ? null : nameof(FaultModelTests), fault.Tests?.Name];
        string names = string.Join(", ", tests.OfType<string>().Select(static name => $"`{name}`"));
        return $"| {fault.Promise} | {fault.Description} | {fault.Outcome} | {names} |\n";
    }
}
