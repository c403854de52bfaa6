using System.Text.Json.Nodes;
using Moldau.Insight;

namespace Moldau.Operations.Diagnosing;

/// <summary>Represents the age, the window and the last verification of a backup, from the reports of its brokers.</summary>
/// <param name="Store">The address of the object store.</param>
/// <param name="AgeMs">The age of the newest complete state; null if there is none.</param>
/// <param name="Points">The restore points; null if no broker that has reported takes them.</param>
/// <param name="VerifiedAgoMs">The time since all brokers have verified their partitions; null if one has not since its start.</param>
internal sealed record BackupStatus(string? Store, long? AgeMs, PointsReport? Points, long? VerifiedAgoMs)
{
    /// <summary>Returns the status; null if no broker keeps a backup.</summary>
    public static BackupStatus? Of(IEnumerable<NodeReport> reports) =>
        reports.Select(static report => report.Backup).OfType<BackupReport>().ToArray() is [var first, ..] all
            ? new BackupStatus(
                first.Store,
                all.Min(static each => each.AgeMs),
                all.Select(static each => each.Points).FirstOrDefault(static points => points is not null),
                all.Any(static each => each.VerifiedAgoMs is null) ? null : all.Max(static each => each.VerifiedAgoMs)
            )
            : null;

    /// <summary>Returns the document for scripts, which depend on its names.</summary>
    public JsonObject ToJson() =>
        new()
        {
            ["store"] = Store,
            ["ageMs"] = AgeMs,
            ["windowMs"] = Points?.WindowMs,
            ["oldestPointAgeMs"] = Points?.OldestAgeMs,
            ["consistentPointAgeMs"] = Points?.ConsistentAgeMs,
            ["verifiedAgoMs"] = VerifiedAgoMs,
        };

    /// <summary>Returns the status as a sentence.</summary>
    public override string ToString()
    {
        string?[] facts =
        [
            AgeMs is { } ageMs ? $"{Phrases.Time(ageMs)} old" : "nothing saved yet",
            Points is { OldestAgeMs: { } oldestMs }
                ? $"restore points reach back {Phrases.Time(oldestMs)} (window: {Phrases.Time(Points.WindowMs)})"
                : null,
            VerifiedAgoMs is { } agoMs ? $"verified {Phrases.Time(agoMs)} ago" : "not verified since the last start of a broker",
        ];
        return $"Backup in {Store}: {string.Join("; ", facts.OfType<string>())}.";
    }
}
