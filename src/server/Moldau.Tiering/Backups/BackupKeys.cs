using System.Globalization;
using Moldau.Protocol;
using Moldau.Tiering.Objects;

namespace Moldau.Tiering.Backups;

/// <summary>Names the objects of a backup. No key is ever written twice, so that a write that arrives late replaces nothing.</summary>
public static class BackupKeys
{
    private const int IdChars = 22,
        OffsetChars = 20;

    // Version 8 in the place of a UUID's version. The ids of the tier are random ones, of version 4.
    private const long OwnMask = unchecked((long)0xFFFF_0000_0000_F000),
        OwnMark = 0x4D42_0000_0000_8000;

    /// <summary>Gets the content of the objects below <see cref="OwnObjects.BackupReleased"/>.</summary>
    public static ReadOnlyMemory<byte> Mark { get; } = "released\n"u8.ToArray();

    /// <summary>Returns the key of a round.</summary>
    public static string Round(RoundHeader header) => $"{OwnObjects.BackupRounds}{Number(header.TimeMs)}-{header.NodeId}-{Hex(header.Run)}";

    /// <summary>Returns a key for metadata. They can change at one offset, when a deleted topic expires.</summary>
    public static string Metadata(long offset, long timeMs, int nodeId) => $"{MetadataAt(offset)}{Number(timeMs)}-{nodeId}";

    /// <summary>Returns the prefix of the keys of the metadata at an offset.</summary>
    public static string MetadataAt(long offset) => $"{OwnObjects.BackupMetadata}{Number(offset)}-";

    /// <summary>Returns when metadata were written; null if the key does not tell.</summary>
    public static long? TimeOfMetadata(string key) =>
        key.Split('-') is [_, _, var text, _] && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long time)
            ? time
            : null;

    /// <summary>Returns whether a key is that of a later round of the same run.</summary>
    public static bool IsLaterRound(string key, RoundHeader than) =>
        key.EndsWith(Hex(than.Run), StringComparison.Ordinal) && string.CompareOrdinal(key, than.Key) > 0;

    /// <summary>Returns whether a key is that of a round that has begun after a time, on one node or on any.</summary>
    public static bool IsLaterRound(string key, long thanMs, int? nodeId = null) =>
        key[OwnObjects.BackupRounds.Length..].Split('-') is [var time, var node, _]
        && (nodeId is null || node == $"{nodeId}")
        && string.CompareOrdinal(time, Number(thanMs)) > 0;

    /// <summary>Returns the key of the mark for an outage.</summary>
    public static string Outage(long sinceMs) => OwnObjects.BackupOutages + Number(sinceMs);

    /// <summary>Returns the key of the record that a deleted topic is restored under its id.</summary>
    public static string Return(long timeMs, Uuid topicId) => $"{OwnObjects.BackupReturns}{Number(timeMs)}-{Hex(topicId)}";

    /// <summary>Returns when an outage began; null for other keys.</summary>
    public static long? TimeOfOutage(string key) => TimeBelow(OwnObjects.BackupOutages, key);

    /// <summary>Returns when a deleted topic was restored; null for other keys.</summary>
    public static long? TimeOfReturn(string key) => TimeBelow(OwnObjects.BackupReturns, key);

    /// <summary>Returns the key of a bundle.</summary>
    public static string Bundle(BundleName name) => $"{OwnObjects.BackupBundles}{Number(name.TimeMs)}-{name.Random:x16}";

    /// <summary>Returns a key for a list of garbage.</summary>
    public static string GarbageList(long timeMs, long random) => $"{OwnObjects.BackupGarbageLists}{Number(timeMs)}-{random:x16}";

    /// <summary>Returns the key of the partitions that a cluster has taken over.</summary>
    public static string TakeOver(string clusterId) => $"{OwnObjects.BackupTakeOvers}{PointName.HistoryOf(clusterId):x8}";

    /// <summary>Returns the key of the records for a new topic.</summary>
    public static string Copy(Uuid newTopicId) => OwnObjects.BackupCopies + Hex(newTopicId);

    /// <summary>Parses the key of any object of a segment, below any folder. Returns null for all other keys.</summary>
    public static SegmentKey? ParseSegment(string key) =>
        SegmentKey.TryParse(string.Join('/', key.Split('/').TakeLast(3)), out SegmentKey parsed) ? parsed : null;

    /// <summary>Returns the keys of a segment's objects without their suffix, from its mark; null for other keys.</summary>
    public static string? PathOfReleased(string key) =>
        key.StartsWith(OwnObjects.BackupReleased, StringComparison.Ordinal) ? key[OwnObjects.BackupReleased.Length..] : null;

    /// <summary>Returns when a bundle or a list of garbage was begun; null for other keys.</summary>
    public static long? TimeOf(string key) => TimeBelow(OwnObjects.BackupBundles, key) ?? TimeBelow(OwnObjects.BackupGarbageLists, key);

    /// <summary>
    /// Returns an id for an own segment or a catalog. It tells the version of the description for which the object is written.
    /// </summary>
    public static Uuid OwnId(LogVersion version, long random) =>
        new(OwnMark | (random & ~OwnMask), ((long)version.LeaderEpoch << 32) | (uint)version.Sequence);

    /// <summary>Returns whether a segment was written by the backup, and not by the tier.</summary>
    public static bool IsOwn(Uuid id) => (id.MostSignificant & OwnMask) == OwnMark;

    /// <summary>Returns the version of the description for which an own segment or a catalog was written.</summary>
    public static LogVersion VersionOf(Uuid ownId) => new((int)(ownId.LeastSignificant >> 32), (int)ownId.LeastSignificant);

    /// <summary>Returns the key of a catalog. It ends as the keys of segments do.</summary>
    public static string Catalog(RemotePartition partition, Uuid ownId) =>
        $"{OwnObjects.BackupCatalogs}{partition.TopicId}/{partition.Partition}/{Number(0)}-{ownId}.catalog";

    /// <summary>
    /// Parses the key of a catalog or of an object of an own segment. Returns null for all others, such as those of the tier.
    /// </summary>
    public static OwnObject? ParseOwn(string key)
    {
        string[] parts = (
            key.StartsWith(OwnObjects.BackupCatalogs, StringComparison.Ordinal) ? key[OwnObjects.BackupCatalogs.Length..] : key
        ).Split('/');
        return
            parts is [{ Length: >= IdChars } topic, var number, { Length: > OffsetChars + 1 + IdChars } name]
            && Uuid.TryParse(topic[^IdChars..], out Uuid topicId)
            && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            && Uuid.TryParse(name.Substring(OffsetChars + 1, IdChars), out Uuid id)
            && IsOwn(id)
            ? new OwnObject(topicId, partition, id, VersionOf(id))
            : null;
    }

    private static long? TimeBelow(string prefix, string key) =>
        key.StartsWith(prefix, StringComparison.Ordinal)
        && long.TryParse(key[prefix.Length..].Split('-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out long time)
            ? time
            : null;

    private static string Number(long value) => value.ToString("D20", CultureInfo.InvariantCulture);

    // Not base64, because some file systems ignore case.
    private static string Hex(Uuid id) => $"{id.MostSignificant:x16}{id.LeastSignificant:x16}";
}

/// <summary>Describes a catalog, or an object of a segment that the backup has written.</summary>
/// <param name="TopicId">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Id">The id of the segment or catalog.</param>
/// <param name="Version">The version of the description for which it was written.</param>
public readonly record struct OwnObject(Uuid TopicId, int Partition, Uuid Id, LogVersion Version);
