namespace Moldau.Connect.Postgres;

/// <summary>Decides when a snapshot with an existing slot may begin: once the stream has sent the changes that are older.</summary>
/// <remarks>They would otherwise follow the rows, and after a migration overwrite them with rows that no longer exist in that form.</remarks>
internal sealed class CatchUp(TaskParts parts, OpenWriters writers, long lsn)
{
    // The changes during a long catch-up are old too. A stream that never catches up still gets its snapshot.
    private const int RoundsMax = 5;

    private static readonly TimeSpan ShortRound = TimeSpan.FromSeconds(5);

    private long goal = lsn;
    private long roundAt = parts.Context.Time.GetTimestamp();
    private int rounds;
    private bool isResting;

    /// <summary>Gets the LSN at which the stream is to stop for <see cref="IsOverAsync"/>, or null until the next tick.</summary>
    public long? Watermark => isResting ? null : goal;

    public static async Task<CatchUp> BeginAsync(TaskParts parts, CancellationToken cancellation)
    {
        IEnumerable<Table> stores = parts.Watch.Survey.Captured.SelectMany(static table => table.Stores);
        OpenWriters writers = await OpenWriters.FindAsync(parts.Database, stores, cancellation);
        return new(parts, writers, await parts.Database.CurrentLsnAsync(cancellation));
    }

    public void Tick() => isResting = false;

    /// <param name="reachedLsn">How far the stream has come, or 0 within a transaction.</param>
    public async Task<bool> IsOverAsync(long reachedLsn, CancellationToken cancellation)
    {
        if (isResting || reachedLsn < goal)
            return false;
        string? wait = await writers.FindWaitAsync(parts.Database, cancellation);
        if (wait is null && !await Visibility.AwaitAsync(parts.Database, parts.Commits.ToArray(), parts.Context.Time, cancellation))
            wait = $"The snapshot waits, because {Visibility.Delay}.";
        parts.Context.ReportWait(wait);
        isResting = wait is not null;
        Visibility now = await Visibility.ReadAsync(parts.Database, cancellation);
        bool wasLong = rounds < RoundsMax && parts.Context.Time.GetElapsedTime(roundAt) > ShortRound;
        if (wasLong)
            rounds++;
        goal = now.Lsn;
        roundAt = parts.Context.Time.GetTimestamp();
        return !isResting && !wasLong;
    }
}
