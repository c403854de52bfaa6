using System.Security.Cryptography;
using Moldau.Broker.Peers;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Runtime;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Points;

/// <summary>Takes a restore point in each interval while this is the active broker with the <see cref="LowestId"/>.</summary>
internal sealed class PointTaker(
    BackupServices services,
    RoundWriter writer,
    MetadataSaver metadata,
    PointMember local,
    BrokerChannel channel
) : BackgroundLoop(services.Scheduler, "restore points")
{
    private Func<MetadataImage> published = null!;
    private volatile Progress? progress;
    private volatile bool isLast;
    private (PointName Name, byte[] Hash)? written;
    private long readBackMs;
    private bool isReported;

    /// <summary>
    /// Returns the brokers that take no part in restore points, because they keep none or run Apache Kafka. A broker that a restore has
    /// made, and that has never run, does not count.
    /// </summary>
    public static IEnumerable<int> Absent(MetadataImage image) =>
        from broker in image.Cluster.Brokers.Values
        where !broker.Listeners.IsEmpty && !broker.SupportedFeatures.ContainsKey(FeatureCatalog.RestorePoints)
        select broker.Id;

    /// <summary>Returns the restore points as this broker knows them; null unless it takes them. Thread-safe.</summary>
    public PointsReport? Report() =>
        progress is { } known
            ? new PointsReport
            {
                WindowMs = services.Options.WindowMs,
                OldestAgeMs = services.NowMs - known.OldestMs,
                ConsistentAgeMs = services.MonotonicMs - known.ConsistentMs,
                Obstacle = services.MonotonicMs - (known.ConsistentMs ?? known.SinceMs) > services.Options.AgeMs ? known.Obstacle : null,
            }
            : null;

    private NextTurn AtNextInterval => NextTurn.WithinMs(services.Options.IntervalMs - services.NowMs % services.Options.IntervalMs + 1);

    /// <summary>Begins to take points.</summary>
    /// <param name="published">Returns the current metadata.</param>
    public void Start(Func<MetadataImage> published)
    {
        this.published = published;
        Schedule(AtNextInterval);
    }

    /// <summary>Takes a last point. Completes when that is done. Thread-safe.</summary>
    public Task FinishAsync()
    {
        isLast = true;
        if (published is not null)
            Wake();
        return Idle;
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        bool isDone = isLast;
        MetadataImage image = published();
        IEnumerable<int> active = from broker in image.Cluster.Brokers.Values where broker.IsActive select broker.Id;
        if (!LowestId.IsInCharge(services.NodeId, active) || Absent(image).Any())
            progress = null;
        else
        {
            progress ??= new Progress(services.MonotonicMs);
            if (!await services.TryAsync("Taking a restore point", () => TakeAsync(stopped), stopped))
                progress = progress with { Obstacle = services.LastFailure?.Message };
            Review();
        }

        return isDone ? NextTurn.WhenWoken : AtNextInterval;
    }

    // Equal for points between which nothing has changed. A partition that has fallen behind is a change.
    private static byte[] HashOf(RestorePoint point, bool isConsistent) =>
        SHA256.HashData(
            BackupCodec.Encode(
                point with
                {
                    BeganMs = isConsistent ? 1 : 0,
                    Metadata = point.Metadata with { Offset = 0 },
                    Logs = [.. point.Logs.Select(log => log.SavedAtMs >= point.BeganMs ? log with { SavedAtMs = -1 } : log)],
                }
            )
        );

    private async Task TakeAsync(CancellationToken cancellation)
    {
        int[] brokers = [.. published().Cluster.Brokers.Values.Where(static broker => !broker.Fenced).Select(static broker => broker.Id)];
        var attempt = new PointAttempt(services, local, channel, brokers);
        (long beganMs, long monotonicMs) = (services.NowMs, services.MonotonicMs);
        await attempt.CutAsync();
        bool isConfirmed = await writer.Leadership.CatchUpAsync(cancellation, PointMember.StepTime);
        (MetadataImage image, long timeMs) = (published(), services.NowMs);
        await attempt.CollectAsync(cancellation);
        // The round has reported its failure. Without the quorum, this broker's metadata may be old.
        if (!attempt.IsSavedHere || !isConfirmed)
        {
            progress = progress! with
            {
                Obstacle = isConfirmed ? $"broker {services.NodeId} has not written its round" : "the KRaft quorum has not answered",
            };
            return;
        }

        string? obstacle = attempt.FindObstacle(image);
        // Read again: the previous taker of the points reports the time of its last point only in its round for this attempt.
        BackupState state =
            obstacle is null && progress!.OldestMs is not null
                ? writer.State
                : await services.Reader.RefreshAsync(writer.State, cancellation);
        SavedMetadata saved = metadata.DescribePoint(state, image);
        IEnumerable<SavedLog?> logs =
            from topic in image.Topics.All
            from number in Enumerable.Range(0, topic.Partitions.Count)
            select attempt.Find(topic, number) is { } cut ? cut with { SavedAtMs = beganMs }
            : state.Find(topic.Id, number) is { } other ? state.Detach(other)
            : null;
        // What was read after the cuts may show a later mistake, so the point must not stand for the time before it.
        timeMs = obstacle is not null ? services.NowMs : timeMs;
        var name = new PointName(timeMs, obstacle is null || !saved.HasTransactions, PointName.HistoryOf(saved.ClusterId));
        var point = new RestorePoint(beganMs, saved, [.. logs.OfType<SavedLog>()]) { HasGapRecords = true };
        long oldestMs = await WriteAsync(name, point, state, cancellation);
        progress = progress! with
        {
            OldestMs = oldestMs,
            Obstacle = obstacle,
            ConsistentMs = name.IsConsistent ? monotonicMs : progress.ConsistentMs,
        };
    }

    // Returns the time of the oldest point. An idle cluster writes none: its newest one stands for all times since.
    private async Task<long> WriteAsync(PointName name, RestorePoint point, BackupState state, CancellationToken cancellation)
    {
        List<PointName> points = await services.Reader.ListPointsAsync(cancellation);
        byte[] hash = HashOf(point, name.IsConsistent);
        bool isRepeated =
            written is { } last
            && last.Hash.AsSpan().SequenceEqual(hash)
            && points is [.., var newest]
            && newest with { Revision = 0 } == last.Name
            && await IsIntactAsync(newest, cancellation);
        if (!isRepeated)
        {
            services.RequireRecent("a restore point", point.BeganMs);
            await MarkOutageAsync(points, state, point.BeganMs, cancellation);
            await services.PutAsync(name.Key, BackupCodec.Encode(point), cancellation);
            written = (name, hash);
        }

        services.PointsUpToMs = point.BeganMs;
        return points is [var oldest, ..] ? oldest.TimeMs : name.TimeMs;
    }

    // Before the point that ends an outage, so that no restore takes that time for an idle one. Later times are those of a wrong clock.
    private async Task MarkOutageAsync(List<PointName> points, BackupState state, long beganMs, CancellationToken cancellation)
    {
        if (PointRules.Find(points, beganMs, allowsInconsistent: true) is not { } last)
            return;
        long[] known = [last.TimeMs, services.PointsUpToMs, state.PointsUpToMs];
        long dueMs = known.Where(each => each <= beganMs).Max() + services.Options.IntervalMs;
        if (beganMs - dueMs > services.Options.IntervalMs / 2)
            await services.PutAsync(BackupKeys.Outage(dueMs), "outage\n"u8.ToArray(), cancellation);
    }

    // A point that stands for a long time is read back as often as the rest of the backup is verified.
    private async Task<bool> IsIntactAsync(PointName name, CancellationToken cancellation)
    {
        if (services.NowMs - Math.Max(name.TimeMs, readBackMs) < services.Options.VerifyIntervalMs)
            return true;
        bool isIntact = await services.Reader.GetAsync(name.Key, cancellation) is { } content && BackupCodec.IsIntact(content);
        readBackMs = isIntact ? services.NowMs : 0;
        return isIntact;
    }

    private void Review()
    {
        string? obstacle = Report()?.Obstacle;
        if (obstacle is not null && !isReported)
        {
            services.Events.Add(
                EventCatalog
                    .BackupBehind.Of($"{services.NodeId}")
                    .With(EventField.Reason, $"it gets no consistent restore point, because {obstacle}")
            );
        }

        isReported = obstacle is not null;
    }

    // Only the oldest point has a time of the wall clock.
    private sealed record Progress(long SinceMs)
    {
        public long? OldestMs { get; init; }

        public long? ConsistentMs { get; init; }

        public string? Obstacle { get; init; }
    }
}
