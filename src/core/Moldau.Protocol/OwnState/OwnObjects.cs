namespace Moldau.Protocol;

/// <summary>Names what Moldau keeps in an object store, beside the segments of tiered topics and of the backup.</summary>
public static class OwnObjects
{
    /// <summary>The prefix of what a cluster keeps about itself. It is never read from another cluster's bucket.</summary>
    public const string Root = "moldau/";

    /// <summary>The id of the <see href="../design/object-storage.md#owner">only cluster that writes</see> below this prefix.</summary>
    public const string Owner = "moldau/owner";

    /// <summary>The prefix of the <see href="backups.md">backup</see>.</summary>
    public const string Backup = "moldau/backup/";

    /// <summary>The bundles: the ends of logs, which no saved segment has yet.</summary>
    /// <example>moldau/backup/tails/NAME</example>
    public const string BackupBundles = "moldau/backup/tails/";

    /// <summary>The lists of the saved segments of a partition.</summary>
    /// <example>moldau/backup/catalogs/NAME</example>
    public const string BackupCatalogs = "moldau/backup/catalogs/";

    /// <summary>Written and deleted by a take-over, to learn the time of the object store.</summary>
    public const string BackupClock = "moldau/backup/clock";

    /// <summary>The parts of restore points from which new topics are being filled.</summary>
    /// <example>moldau/backup/copies/NAME</example>
    public const string BackupCopies = "moldau/backup/copies/";

    /// <summary>Damaged rounds that brokers have quarantined.</summary>
    /// <example>moldau/backup/damaged/NAME</example>
    public const string BackupDamaged = "moldau/backup/damaged/";

    /// <summary>The lists of objects that are no longer needed.</summary>
    /// <example>moldau/backup/garbage/NAME</example>
    public const string BackupGarbageLists = "moldau/backup/garbage/";

    /// <summary>Marks for the times from which restore points were missed.</summary>
    /// <example>moldau/backup/outages/NAME</example>
    public const string BackupOutages = "moldau/backup/outages/";

    /// <summary>The restore points.</summary>
    /// <example>moldau/backup/points/NAME</example>
    public const string BackupPoints = "moldau/backup/points/";

    /// <summary>Marks on the segments that tiered storage has given up, and has left to the backup to delete.</summary>
    /// <example>moldau/backup/released/NAME</example>
    public const string BackupReleased = "moldau/backup/released/";

    /// <summary>Records of deleted topics that were restored under their ids.</summary>
    /// <example>moldau/backup/returns/NAME</example>
    public const string BackupReturns = "moldau/backup/returns/";

    /// <summary>What a take-over of a damaged backup leaves. While it exists, nothing older is garbage.</summary>
    /// <example>moldau/backup/salvage/NAME</example>
    public const string BackupSalvage = "moldau/backup/salvage/";

    /// <summary>What the backup consists of: rounds and metadata.</summary>
    /// <example>moldau/backup/state/NAME</example>
    public const string BackupState = "moldau/backup/state/";

    /// <summary>The metadata. The last key in ordinal order has the newest.</summary>
    /// <example>moldau/backup/state/metadata-NAME</example>
    public const string BackupMetadata = "moldau/backup/state/metadata-";

    /// <summary>What a broker has saved in one round.</summary>
    /// <example>moldau/backup/state/round-NAME</example>
    public const string BackupRounds = "moldau/backup/state/round-";

    /// <summary>The partitions that a restored cluster has taken over.</summary>
    /// <example>moldau/backup/take-overs/NAME</example>
    public const string BackupTakeOvers = "moldau/backup/take-overs/";

    /// <summary>
    /// The window of the restore points: the key has the one in force and the one before, and its time is that of the change.
    /// </summary>
    /// <example>moldau/backup/window/NAME</example>
    public const string BackupWindow = "moldau/backup/window/";

    /// <summary>Written and deleted by a check of the object store.</summary>
    /// <example>moldau-check/NAME</example>
    public const string CheckPrefix = "moldau-check/";

    /// <summary>In a directory or HDFS: a folder whose name is too long, and goes on in the next folder.</summary>
    /// <example>NAME+moldau-continued/</example>
    public const string ContinuedSuffix = "+moldau-continued/";

    /// <summary>In a directory or HDFS: an unfinished upload.</summary>
    /// <example>NAME.moldau-upload</example>
    public const string UploadSuffix = ".moldau-upload";
}
