using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>
/// Finds the times that a clock which was ahead has left in a backup. They stay after the clock is corrected, and would make a restore
/// choose an older point, or claim records that the backup has never got.
/// </summary>
/// <param name="reader">Reads the backup.</param>
/// <param name="nowMs">The time on this machine.</param>
internal sealed class BackupTimes(BackupReader reader, long nowMs)
{
    /// <summary>Returns why the times of the newest state say nothing, as sentences; null if they are plausible.</summary>
    public async Task<string?> FindDoubtAsync(BackupState state, CancellationToken cancellation)
    {
        Dictionary<string, long> written = await ListAsync(OwnObjects.BackupRounds, cancellation);
        return state.LastRounds.Values.FirstOrDefault(round => IsAhead(round.TimeMs, round.Key, written)) is { } ahead
            ? Explain("The newest state", ahead.TimeMs, written.Values.DefaultIfEmpty(nowMs).Max())
            : null;
    }

    /// <summary>Returns why the time of a restore point says nothing, as sentences; null if it is plausible.</summary>
    public async Task<string?> FindDoubtAsync(PointName point, CancellationToken cancellation)
    {
        Dictionary<string, long> written = await ListAsync(OwnObjects.BackupPoints, cancellation);
        return IsAhead(point.TimeMs, point.Key, written)
            ? Explain("The restore point", point.TimeMs, written.GetValueOrDefault(point.Key, nowMs))
            : null;
    }

    /// <summary>
    /// Returns the points that may stand for a time. Left out are those with later times than the point that was taken last, which their
    /// contents show without any clock.
    /// </summary>
    /// <param name="points">All restore points.</param>
    /// <param name="newest">The newest state.</param>
    /// <param name="askedMs">The time that the operator has given. A point of exactly that time stays.</param>
    /// <param name="cancellation">Ends the reads.</param>
    public async Task<List<PointName>> InOrderAsync(
        List<PointName> points,
        BackupState newest,
        long? askedMs,
        CancellationToken cancellation
    )
    {
        long limitMs = (newest.PointsUpToMs > 0 ? Math.Min(newest.PointsUpToMs, nowMs) : nowMs) + newest.TargetAgeMs;
        if (PointRules.Find(points, limitMs, allowsInconsistent: true) is not { } taken)
            return points;
        bool IsLater(PointName point) => point.TimeMs > limitMs && point.History == taken.History && point.TakenOverMs == 0;
        return points.FindLast(IsLater) is { } last && await IsBeforeAsync(last, taken, cancellation)
            ? points.FindAll(point => !IsLater(point) || point.TimeMs == askedMs)
            : points;
    }

    private string Explain(string subject, long timeMs, long writtenMs) =>
        $"{subject} does not tell up to when it is complete, because a clock was wrong: it names the time {PointName.Format(timeMs)}, but "
        + $"was written by {PointName.Format(Math.Min(writtenMs, nowMs))}. Whatever the cluster has accepted since then is missing.";

    // The clock of the object store still shows a wrong time when that time has passed.
    private bool IsAhead(long timeMs, string key, Dictionary<string, long> written) =>
        PointRules.IsFuture(timeMs, Math.Min(nowMs, written.GetValueOrDefault(key, nowMs)));

    private async Task<Dictionary<string, long>> ListAsync(string prefix, CancellationToken cancellation) =>
        (await reader.ListObjectsAsync(prefix, cancellation)).ToDictionary(
            static each => each.Key,
            static each => each.Modified.ToUnixTimeMilliseconds()
        );

    private async Task<bool> IsBeforeAsync(PointName name, PointName other, CancellationToken cancellation)
    {
        try
        {
            RestorePoint first = await reader.ReadPointAsync(name, cancellation),
                second = await reader.ReadPointAsync(other, cancellation);
            // The metadata log of a single node stands still while only records are written.
            return first.Metadata.Offset == second.Metadata.Offset
                ? first.Logs.Join(second.Logs, Key, Key, static (one, next) => next.Version.IsAfter(one.Version)).Contains(true)
                : first.Metadata.Offset < second.Metadata.Offset;
        }
        catch (Exception failure) when (BackupReader.IsUnreadable(failure))
        {
            // The choice reports that, if it needs the point.
            return false;
        }

        static (Uuid, int) Key(SavedLog log) => log.Key;
    }
}
