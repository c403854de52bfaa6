namespace Moldau.Protocol;

/// <summary>Names the files that Moldau adds to the folder of a partition.</summary>
public static class OwnLogFiles
{
    /// <summary>
    /// Intact batches that a start has cut off behind a torn write, until the replica
    /// <see href="../design/crash-recovery.md#comparing-tails">leads or has caught up</see>.
    /// </summary>
    /// <example>moldau.behind-hole.FROM.TO</example>
    public const string BehindHolePrefix = "moldau.behind-hole.";

    /// <summary>The offsets that are <see href="corruption.md">damaged</see>, until they are repaired.</summary>
    public const string Damage = "moldau.damage";

    /// <summary>A second copy of <c>moldau.damage</c>.</summary>
    public const string DamageCopy = "moldau.damage-copy";

    /// <summary>A record of aborted transactions from before the manifests, which is read and removed.</summary>
    public const string EarlierAborted = "moldau.aborted";

    /// <summary>The list of segments from before the manifests, which is read and removed.</summary>
    public const string EarlierSegments = "moldau.segments";

    /// <summary>The topic id from before the manifests, which is read and removed.</summary>
    /// <example>moldau.topic-id.ID</example>
    public const string EarlierTopicIdPrefix = "moldau.topic-id.";

    /// <summary>An empty file that marks a log that stays closed after Apache Kafka has run on it, until it is opened.</summary>
    public const string Foreign = "moldau.foreign";

    /// <summary>
    /// An empty file: the journal may be replayed into this folder. Every program that opens the log deletes it. After replaying the
    /// journal, Moldau does so later, at the latest when it stops.
    /// </summary>
    /// <example>ID.INCARNATION.moldau-journal.cleaned</example>
    public const string JournalMarkSuffix = ".moldau-journal.cleaned";

    /// <summary>
    /// The <see href="../design/damage.md#manifest">manifest</see>: topic id, log start and its leader epoch, how far the log
    /// is compacted, leader epochs, and the size and checksum of each closed segment. Empty while there is only the first segment.
    /// </summary>
    /// <example>moldau.manifest.ID</example>
    public const string ManifestPrefix = "moldau.manifest.";

    /// <summary>An empty file in a <c>…-future</c> folder that marks the copy of a move between directories as complete.</summary>
    public const string MoveComplete = "move-complete";

    /// <summary>A producer snapshot that a checkpoint is writing. A start deletes it.</summary>
    public const string ProducersDraft = "moldau.producers.tmp";

    /// <summary>Saved records that a refill is reading. A start deletes the file.</summary>
    public const string RefillScratch = "salvage.tmp";

    /// <summary>The batches that a repair has collected for a segment. A start deletes the file.</summary>
    /// <example>OFFSET.repair.tmp</example>
    public const string RepairSuffix = ".repair.tmp";
}
