namespace Moldau.Protocol;

/// <summary>Names the files that Moldau adds to a log directory.</summary>
public static class OwnFiles
{
    /// <summary>
    /// Beside the metadata log: when clients have last written and read each topic on this broker, for
    /// <see href="../tasks/teams.md#see-what-each-team-uses">moldau usage</see>. It may be deleted.
    /// </summary>
    public const string Activity = "moldau-activity";

    /// <summary>
    /// Beside the metadata log: the address of the last run, so that a copy of the directory does not start beside its original.
    /// </summary>
    public const string Address = "moldau-address";

    /// <summary>
    /// Beside the metadata log: the backup's metadata that this node has accepted last. It shows that the cluster continues that backup,
    /// even if it has deleted all its topics.
    /// </summary>
    public const string BackupHistory = "moldau-backup";

    /// <summary>
    /// The time of the last save to the backup, the time of the last save that the high watermark checkpoints cover, and a checksum of the
    /// settings. They show <see href="recovery.md#a-node-does-not-start">a directory that has gone back in time</see>.
    /// </summary>
    public const string BackupRound = "moldau.backup-round";

    /// <summary>
    /// The last registration of the broker. It shows whether a crash has lost anything, and whether the directory
    /// <see href="recovery.md#a-partition-is-held-back">is an older copy</see>.
    /// </summary>
    public const string BrokerEpoch = "moldau.broker-epoch";

    /// <summary>In <c>remote-log-index-cache</c>: cached parts of tiered segments. They may be deleted.</summary>
    /// <example>NAME.cold.tmp</example>
    public const string CacheSuffix = ".cold.tmp";

    /// <summary>A copy of the log start offsets from before the manifests, which is only read.</summary>
    public const string EarlierLogStarts = "moldau.log-start-offset-checkpoint";

    /// <summary>
    /// An empty file that marks a directory that has failed. The next startup writes unflushed records again, also with
    /// <c>moldau.durability=pagecache</c>, and removes the file. The broker then registers as one that may have lost records.
    /// </summary>
    public const string FailedFlush = "moldau.failed-flush";

    /// <summary>
    /// Beside the metadata log: the SCRAM users that a container's variables have named, so that a user who has left them is reported.
    /// </summary>
    public const string GivenUsers = "moldau-given-users";

    /// <summary>
    /// Marks a replica that is <see href="recovery.md#a-partition-is-held-back">held back</see>. The note says whether it waits for other
    /// replicas or for the operator, and has the code of the incident.
    /// </summary>
    /// <example>moldau.held.ID.PARTITION.NOTE</example>
    public const string HeldPrefix = "moldau.held.";

    /// <summary>
    /// Beside the metadata log: the <see href="cluster-wide-settings.md">settings</see> that this broker has inherited from its cluster.
    /// </summary>
    public const string InheritedSettings = "inherited.properties";

    /// <summary>
    /// The ring of files that holds <see href="disks.md#the-journal">the journal</see> of a running or crashed node. With
    /// <c>moldau.journal.dir</c> the ring is there, and the log directory has only a file 0 that identifies it.
    /// </summary>
    /// <example>moldau.journal-NUMBER</example>
    public const string JournalPrefix = "moldau.journal-";

    /// <summary>
    /// An empty file that marks a directory whose journal was corrupt or missing, until the broker has compared its logs with their other
    /// replicas.
    /// </summary>
    public const string LostJournal = "moldau.lost-journal";

    /// <summary>
    /// An empty file that marks the metadata directory of a broker that has started without all of its metadata log, until its logs have
    /// their <c>moldau.uncompared</c> marks.
    /// </summary>
    public const string LostMetadata = "moldau.lost-metadata";

    /// <summary>A copy of <c>meta.properties</c> with a checksum.</summary>
    public const string MetaCopy = "moldau.meta";

    /// <summary>An empty file that says that <c>moldau.promises</c> must exist, on a node that is not the only voter.</summary>
    public const string Promised = "moldau.promised";

    /// <summary>
    /// How far the metadata log is durable and committed, whether it is <see href="../design/replaced-voters.md">on a new disk</see>, and a
    /// copy of <c>quorum-state</c>.
    /// </summary>
    public const string Promises = "moldau.promises";

    /// <summary>The offsets up to which a corrupt journal showed the logs to be flushed; exists only during a start.</summary>
    public const string ProvenEnds = "moldau.proven-ends";

    /// <summary>Damaged bytes that were replaced. They may be deleted.</summary>
    /// <example>moldau.quarantine.NAME</example>
    public const string QuarantinePrefix = "moldau.quarantine.";

    /// <summary>
    /// Marks a log that is being <see href="recovery.md#what-a-refill-brings-back">filled from the backup</see>, until it is served.
    /// </summary>
    /// <example>moldau.refill.ID.PARTITION</example>
    public const string RefillPrefix = "moldau.refill.";

    /// <summary>An empty file that says that the journal must exist.</summary>
    public const string ReplayRequired = "moldau.replay-required";

    /// <summary>The settings of a restored node, with which <c>moldau start --data</c> needs no other option.</summary>
    public const string RestoredSettings = "restored.properties";

    /// <summary>
    /// Marks the log of a <see href="recovery.md#a-volume-returns">volume that has returned</see>, or one that
    /// <see href="recovery.md#the-backup-is-ahead-after-a-crash">was shorter than the backup</see>, until it has been compared with its
    /// leader or the backup.
    /// </summary>
    /// <example>moldau.returned.ID.PARTITION</example>
    public const string ReturnedPrefix = "moldau.returned.";

    /// <summary>
    /// In <c>__cluster_metadata-0</c>: intact records of a <see href="recovery.md#the-metadata-log-is-damaged">damaged metadata log</see>,
    /// until it is repaired.
    /// </summary>
    /// <example>moldau.salvage_NAME</example>
    public const string SalvagePrefix = "moldau.salvage_";

    /// <summary>The position of the scrubber.</summary>
    public const string Scrub = "moldau.scrub";

    /// <summary>
    /// Beside the metadata log: that the cluster has become the owner of an object store. The node then does not take an empty store for a
    /// new one.
    /// </summary>
    public const string StoreOwned = ".moldau_store";

    /// <summary>
    /// Marks a log that may have records from before a node or the cluster <see href="recovery.md#continue-with-older-metadata">lost
    /// metadata</see>, until all its replicas have been in sync.
    /// </summary>
    /// <example>moldau.uncompared.ID.PARTITION</example>
    public const string UncomparedPrefix = "moldau.uncompared.";

    /// <summary>Marks the directory of <c>moldau restore</c> until it is complete, and lists what is being downloaded.</summary>
    public const string UnfinishedRestore = "restore-is-unfinished";

    /// <summary>An empty file that marks the directory of an initial voter until its broker first registers.</summary>
    public const string Unused = "moldau.unused";
}
