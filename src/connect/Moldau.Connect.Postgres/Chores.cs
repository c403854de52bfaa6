namespace Moldau.Connect.Postgres;

/// <summary>Does what a task has to do from time to time. Its queries also notice a server that has stopped answering.</summary>
internal sealed class Chores(TaskParts parts)
{
    private static readonly TimeSpan GaugeInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(30);

    private readonly Settings settings = parts.Settings;
    private long? heartbeatAt;
    private long? gaugeAt;

    /// <param name="reachedLsn">How far the stream has come.</param>
    public async Task RunAsync(Position position, long reachedLsn, CancellationToken cancellation)
    {
        if (settings.HeartbeatInterval > TimeSpan.Zero && IsDue(ref heartbeatAt, settings.HeartbeatInterval))
        {
            if (settings.HeartbeatQuery is { } query)
                await parts.Database.ExecuteAsync(query, cancellation);
            parts.Batch.AddHeartbeat(position with { Tables = parts.Watch.States.Stored });
        }
        using CancellationTokenSource limit = new(AnswerMax, parts.Context.Time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        try
        {
            await InspectAsync(reachedLsn, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new RetriableException(
                Invariant($"PostgreSQL has not answered a query of its catalog within {AnswerMax.TotalSeconds} s.")
            );
        }
    }

    private async Task InspectAsync(long reachedLsn, CancellationToken cancellation)
    {
        if (IsDue(ref gaugeAt, GaugeInterval))
        {
            Slot slot = new(parts.Database, settings, parts.Context);
            parts.Context.SetGauge("retained_wal_bytes", await slot.RetainedBytesAsync(cancellation));
        }
        if (!parts.Commits.IsEmpty)
            parts.Commits.Forget(await Visibility.ReadAsync(parts.Database, cancellation));
        if (parts.Watch.IsDue)
            await parts.Watch.RefreshAsync(cancellation);
        await parts.Watch.ExplainNewFilesAsync(reachedLsn, cancellation);
    }

    private bool IsDue(ref long? last, TimeSpan interval)
    {
        // Ticks come a little early or late, which must not double an interval.
        if (last is { } then && parts.Context.Time.GetElapsedTime(then) < interval - (settings.Tick / 2))
            return false;
        last = parts.Context.Time.GetTimestamp();
        return true;
    }
}
