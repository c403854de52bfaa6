using System.Globalization;
using Moldau.Insight;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Records the window in the store, and keeps all restore points for the delete delay after it has changed, so that a mistyped value can be
/// taken back. That also holds for a longer window, which keeps fewer points of each hour. Used by one loop, except for
/// <see cref="Report"/>.
/// </summary>
internal sealed class WindowGuard(BackupServices services)
{
    private const string Separator = "-after-";

    // Earlier releases have not recorded their window.
    private const long Unknown = -1;

    private readonly long startedMs = services.NowMs;
    private volatile Shortening? shortening;
    private bool isRecorded;

    /// <summary>Gets whether <see cref="HoldsAsync"/> has work to do although no point is due.</summary>
    public bool IsUnsettled => !isRecorded || shortening is not null;

    /// <summary>Returns the shorter window that is about to take effect; null if there is none.</summary>
    public ShorterWindow? Report() =>
        shortening is { } known && known.DueMs > services.MonotonicMs
            ? new ShorterWindow(services.Options.WindowMs, known.BeforeMs, known.DueMs - services.MonotonicMs)
            : null;

    /// <summary>Records the window of this node unless it is in force. Returns whether no point may be deleted yet.</summary>
    /// <param name="points">The restore points.</param>
    /// <param name="now">The time of the store.</param>
    /// <param name="cancellation">Ends the requests.</param>
    public async Task<bool> HoldsAsync(List<PointName> points, DateTimeOffset now, CancellationToken cancellation)
    {
        long ownMs = services.Options.WindowMs;
        IReadOnlyCollection<ObjectInfo> records = await services.Reader.ListObjectsAsync(OwnObjects.BackupWindow, cancellation);
        Change? change = records.Select(Parse).OfType<Change>().MaxBy(static each => each.At);
        long LeftMs(Change last) =>
            last.BeforeMs == last.WindowMs ? 0 : services.Options.DeleteDelayMs - (long)(now - last.At).TotalMilliseconds;
        if (change?.WindowMs != ownMs)
        {
            // A window that has not taken effect yet was never in force.
            long beforeMs =
                change is not null ? Math.Max(change.WindowMs, LeftMs(change) > 0 ? change.BeforeMs : 0)
                : points.Exists(each => each.TimeMs < startedMs) ? Unknown
                : ownMs;
            change = new Change(ownMs, beforeMs, now);
            string key = string.Create(CultureInfo.InvariantCulture, $"{OwnObjects.BackupWindow}{ownMs}{Separator}{beforeMs}");
            await services.PutAsync(key, "window\n"u8.ToArray(), cancellation);
            await services.DeleteAsync(records.Select(static each => each.Key).Except([key]), cancellation);
        }

        long leftMs = LeftMs(change);
        bool isShorter = leftMs > 0 && change.BeforeMs > ownMs;
        if (isShorter && shortening is null)
            services.Logger.BackupWindowShortened(change.BeforeMs, ownMs, leftMs / 60_000);
        (isRecorded, shortening) = (true, isShorter ? new Shortening(change.BeforeMs, services.MonotonicMs + leftMs) : null);
        return leftMs > 0;
    }

    private static Change? Parse(ObjectInfo record) =>
        record.Key[OwnObjects.BackupWindow.Length..].Split(Separator) is [var window, var before]
        && long.TryParse(window, CultureInfo.InvariantCulture, out long windowMs)
        && long.TryParse(before, CultureInfo.InvariantCulture, out long beforeMs)
            ? new Change(windowMs, beforeMs, record.Modified)
            : null;

    private sealed record Change(long WindowMs, long BeforeMs, DateTimeOffset At);

    private sealed record Shortening(long BeforeMs, long DueMs);
}
