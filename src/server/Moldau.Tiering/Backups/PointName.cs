using System.Globalization;
using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Tiering.Backups;

/// <summary>Represents the key of a restore point, which tells all that is needed to choose and to expire points.</summary>
/// <param name="TimeMs">The time. The point has nothing that happened later.</param>
/// <param name="IsConsistent">Whether each transaction is whole in it, or absent.</param>
/// <param name="History">Identifies the cluster. Each take-over begins another history.</param>
public sealed record PointName(long TimeMs, bool IsConsistent, uint History)
{
    /// <summary>Gets the time of the take-over before which the point was the newest state; 0 for other points.</summary>
    public long TakenOverMs { get; init; }

    /// <summary>Gets the revision. A point is written again when its records have moved to other objects; the highest one counts.</summary>
    public long Revision { get; init; }

    /// <summary>Gets the key.</summary>
    public string Key =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{OwnObjects.BackupPoints}{TimeMs:D20}-{(IsConsistent ? 'c' : 'i')}-{History:x8}-{TakenOverMs}-{Revision}"
        );

    /// <summary>Returns the history of a cluster.</summary>
    public static uint HistoryOf(string clusterId) => Crc32C.Compute(Encoding.UTF8.GetBytes(clusterId));

    /// <summary>Parses a key. Returns null for those of other objects.</summary>
    public static PointName? Parse(string key)
    {
        static long? Number(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long it) ? it : null;
        if (
            key[(key.LastIndexOf('/') + 1)..].Split('-') is not [var time, var kind, var hex, var takenOver, var revision]
            || !uint.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint history)
        )
            return null;
        var name = new PointName(Number(time) ?? 0, kind == "c", history)
        {
            TakenOverMs = Number(takenOver) ?? 0,
            Revision = Number(revision) ?? 0,
        };
        return name.Key == key && name.TimeMs <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? name : null;
    }

    /// <summary>Returns a time as the commands print and take it.</summary>
    public static string Format(long timeMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <inheritdoc/>
    public override string ToString() => Format(TimeMs);
}
