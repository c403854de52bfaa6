using Moldau.Broker.Backups.Points;
using Moldau.Broker.Backups.Verifying;
using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Runs the backup of a broker. A round begins when a restore point has cut the partitions; without points, at multiples of the interval.
/// Between two rounds the node reads what the others have written, and the first node collects garbage.
/// </summary>
internal sealed class NodeBackup(BackupServices services, RoundWriter writer, MetadataSaver topics, BrokerSession session, int nodeId)
    : BackgroundLoop(services.Scheduler, "backup"),
        IMetadataObserver
{
    // Bounds each list of a report.
    private const int ReportedMax = 10_000;

    // After so many rounds in a row, a node has read the store since its first one, and all that share the store have had rounds too.
    private const int SettledRounds = 3;

    // How long a node that stops takes for its last round.
    private static readonly TimeSpan StopTime = TimeSpan.FromSeconds(5);

    // How long it takes for a last restore point before.
    private static readonly TimeSpan LastPointTime = TimeSpan.FromSeconds(2);

    private readonly BackupCollector collector = new(services);
    private readonly BackupAge age = new(services.Scheduler.Time);
    private Task collecting = Task.CompletedTask;
    private PointCuts? ordered;
    private volatile bool isWanted = true,
        isLast;
    private volatile int ledByKafka;
    private volatile bool isStarted;
    private volatile MetadataImage observed = MetadataImage.Empty;
    private volatile int failedRounds,
        writtenRounds;
    private volatile string? roundFailure;
    private bool isBehind,
        hasLostStore;

    /// <summary>Gets what carries out the steps of restore points.</summary>
    public required PointMember Member { get; init; }

    /// <summary>Gets what takes restore points.</summary>
    public required PointTaker Points { get; init; }

    /// <summary>Gets what verifies the backup.</summary>
    public required BackupVerifier Verifier { get; init; }

    /// <summary>Gets the state in the store, as it was read or written last.</summary>
    public BackupState State => writer.State;

    /// <summary>Gets the age of the newest complete state; the time since the start while the store has none.</summary>
    public long AgeMs => age.Ms;

    /// <summary>Gets the number of partitions with which the backup has never caught up.</summary>
    public int UnsavedPartitions => age.Coverage?.UnsavedPartitions ?? 0;

    /// <summary>Gets the number of partitions whose leader is a broker of Apache Kafka, which saves nothing.</summary>
    public int LedByKafka => ledByKafka;

    // After a start the state is as old as the stop was long, until the other nodes have had their rounds too.
    private bool IsTooOld => Math.Min(AgeMs, age.UptimeMs) > services.Options.AgeMs;

    /// <summary>Starts the rounds, the restore points and the verification.</summary>
    public void Start(IMarkerHolds markers)
    {
        isStarted = true;
        Wake();
        Member.Start(markers, cuts =>
        {
            Interlocked.Exchange(ref ordered, cuts)?.End();
            Request();
        });
        Points.Start(() => observed);
        Verifier.Start(Describe);
    }

    /// <inheritdoc/>
    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (!ReferenceEquals(delta.Image.Topics, image.Topics))
            topics.History.NoteDeleted(delta.Topics().Deleted);
        // Before the start, the node replays deletions of long ago.
        bool hasDeleted = isStarted && services.Options.DeletedTopicMs > 0 && delta.Topics().Deleted.Any();
        if (hasDeleted)
            topics.NoteDeleted(PortableMetadata.TopicsOf(delta.Image, delta.Topics().Deleted));
        observed = image;
        if (hasDeleted)
            Request();
    }

    /// <summary>Returns whether this node has yet to save the deletion of a topic.</summary>
    public bool IsSavingDeleted(string name) => topics.IsUnsaved(topic => topic.Name == name);

    /// <summary>Returns whether the tier must keep the segments of a deleted topic. It must until the backup is known.</summary>
    public bool Keeps(Uuid topicId) =>
        observed.Topics.Find(topicId) is not null
        || topics.IsUnsaved(topic => topic.Id == topicId)
        || State.Metadata?.Topics.Any(topic => topic.Id == topicId) != false;

    /// <summary>
    /// Returns whether the backup has records of a partition that its leader has lost, or is not known yet. The tier must keep
    /// its segments then.
    /// </summary>
    public bool Holds(HostedPartition partition) => State.Metadata is null || writer.FindHeld(partition) is not null;

    /// <summary>
    /// Gives up the saved records that a leader has lost, if the order names all of them. The partition is then saved again.
    /// </summary>
    public void GiveUp(GapOrder order)
    {
        HostedPartition? partition = writer.Led.FirstOrDefault(each => each.Name == new TopicPartition(order.Topic, order.Partition));
        if (partition is null || writer.FindHeld(partition) is not { } held || order.From > held.StartOffset || order.To < held.EndOffset)
            return;
        services.EmptyLeaders.GiveUp(held);
        Request();
    }

    /// <summary>Returns the state of the backup for the doctor. Takes time in proportion to the partitions.</summary>
    public BackupReport Report()
    {
        BackupState state = State;
        IEnumerable<HeldBackup> held = writer
            .Led.Select(writer.FindHeld)
            .OfType<SavedLog>()
            .Select(static log => new HeldBackup(log.Partition.Topic, log.Partition.Partition, log.StartOffset, log.EndOffset));
        IEnumerable<string> damaged =
            from log in collector.Damaged
            where state.Find(log.Partition)?.Log.Catalog == log.Catalog
            select log.Partition.ToString();
        return new BackupReport
        {
            Store = services.Url,
            AgeMs = age.Coverage is null ? null : AgeMs,
            IsBehind = IsTooOld,
            Oldest = age.Coverage?.Oldest?.ToString(),
            FailedRounds = failedRounds,
            Failure = roundFailure
                ?? (
                    services.LastFailure is { } last && services.MonotonicMs - last.MonotonicMs < services.Options.AgeMs
                        ? last.Message
                        : null
                ),
            LostStore = services.Claim.Objection,
            CarriesSecrets = topics.CarriesSecrets(state),
            DependentPartitions = writer.Led.Count(services.NeedsOrigin),
            Held = [.. held.Take(ReportedMax)],
            Damaged = [.. damaged.Union(services.Lost.Faults.Select(static each => each.Partition.ToString())).Take(ReportedMax)],
            DamagedPoints = collector.DamagedPoints,
            VerifiedAgoMs = Verifier.VerifiedAgoMs,
            IsUnverified =
                (Verifier.VerifiedAgoMs ?? age.UptimeMs) > 3L * Math.Max(services.Options.VerifyIntervalMs, services.Options.AgeMs),
            PointsWaitFor = services.Options.WindowMs > 0 ? [.. PointTaker.Absent(observed)] : [],
            Points = Points.Report(),
            ShorterWindow = collector.Window.Report(),
            Run = writtenRounds >= SettledRounds ? $"{writer.Run}" : null,
            SeenRuns = [.. state.LastRounds.Keys.Take(ReportedMax).Select(static run => $"{run}")],
        };
    }

    /// <summary>Called before the log of a deleted topic is closed. Blocking.</summary>
    public void Deleting(HostedPartition partition)
    {
        if (services.Options.DeletedTopicMs > 0 && isStarted && !IsStopped)
            writer.HoldRest(partition);
    }

    /// <summary>Ends the backup, after a last round if the node stops in order.</summary>
    public async Task StopAsync(bool clean)
    {
        if (clean)
        {
            await Points.FinishAsync().EndsWithinAsync(LastPointTime, services.Scheduler);
            isLast = true;
            writer.Hurry();
            Request();
            await Idle.EndsWithinAsync(StopTime, services.Scheduler);
        }

        isLast = true;
        await Task.WhenAll(StopAsync(), Points.StopAsync(), Verifier.StopAsync());
        await collecting;
        await writer.StopAsync();
    }

    /// <summary>Warns if a node that stops has records that the backup lacks.</summary>
    public void ReportUnsaved()
    {
        if (writer.FindUnsaved() is [var first, ..] all)
            services.Logger.LastRoundIncomplete(all.Count, first);
    }

    private void Request()
    {
        isWanted = true;
        if (isStarted)
            Wake();
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        int intervalMs = services.Options.IntervalMs;
        bool isDone = isLast;
        isWanted = false;
        bool takesPoints = services.TakesPoints = services.Options.WindowMs > 0 && !PointTaker.Absent(observed).Any();
        long nextMs = takesPoints ? services.NowMs + intervalMs : (services.NowMs / intervalMs + 1) * intervalMs;
        PointCuts? cuts = Interlocked.Exchange(ref ordered, null);
        // Without a session the node has probably been replaced, and would save what its successors save.
        bool isWritten = !session.HasEnded && await TryRoundAsync(isDone, cuts);
        cuts?.End();
        Review();
        if (isDone)
        {
            // A point that is ordered later gets no round.
            _ = StopAsync();
            return NextTurn.WhenWoken;
        }

        if (isWritten && await PauseAsync(Until(nextMs - intervalMs / 6)) && !isWanted && !isLast)
            await LookAsync();
        // The next point asks for a round in time, unless the broker that takes it has failed.
        return isWanted || isLast
            ? NextTurn.Now
            : Until(isWritten ? nextMs + (takesPoints ? intervalMs / 4 : 0) : Math.Min(nextMs, services.NowMs + intervalMs / 4));
    }

    private async Task WriteRoundAsync(bool isFinal, PointCuts? cuts)
    {
        TimeSpan patience = isFinal ? StopTime / 2 : TimeSpan.FromMilliseconds(services.Options.IntervalMs * 2.0 / 3);
        try
        {
            await writer.WriteAsync(() => observed, patience, isFinal, cuts, Stopping);
        }
        catch (BackupException)
        {
            // A damaged round would fail all further ones.
            await StateRepair.RunAsync(services, State, Stopping);
            throw;
        }
    }

    private async Task<bool> TryRoundAsync(bool isFinal, PointCuts? cuts)
    {
        bool isWritten = await TryAsync("A round of the backup", () => WriteRoundAsync(isFinal, cuts));
        roundFailure = isWritten ? null : services.LastFailure?.Message;
        (failedRounds, writtenRounds) = isWritten ? (0, writtenRounds + 1) : (failedRounds + 1, 0);
        string? objection = services.Claim.Objection;
        if (objection is not null && !hasLostStore)
            services.Logger.StoreLost(objection);
        hasLostStore = objection is not null;
        return isWritten;
    }

    // The clock may be set back.
    private NextTurn Until(long timeMs) => NextTurn.WithinMs(Math.Min(timeMs - services.NowMs, services.Options.IntervalMs) + 1);

    private async Task LookAsync()
    {
        if (!await TryAsync("Reading the backup", ReadAsync))
            return;
        Review();
        BackupState state = State;
        long aliveMs = services.NowMs - services.Options.AgeMs;
        IEnumerable<int> saving = from round in state.LastRounds.Values where round.TimeMs > aliveMs select round.NodeId;
        bool isInCharge = LowestId.IsInCharge(nodeId, saving.Append(nodeId));
        // Recovered metadata may lack partitions that the operator has yet to add again.
        if (isInCharge && collecting.IsCompleted && state.Metadata is not null && TopicSettings.RewindOf(observed) is null)
            collecting = services.Scheduler.Start("backup garbage", () =>
                TryAsync("Deleting from the backup", () => collector.RunAsync(state, Stopping))
            );
    }

    private async Task ReadAsync()
    {
        await writer.RefreshAsync(Stopping);
        if (services.Options.WindowMs == 0 && services.MayHavePoints)
            services.MayHavePoints = (await services.Reader.ListRevisionsAsync(Stopping)).Count > 0;
    }

    private Task<bool> TryAsync(string what, Func<Task> work) => services.TryAsync(what, work, Stopping);

    private string Describe() =>
        $"its newest complete state is {AgeMs / 1000} s old"
        + (Points.Report()?.OldestAgeMs is { } oldestMs ? $", and its oldest restore point {oldestMs / 60_000} min" : "");

    private void Review()
    {
        // The rounds of a cluster that has taken the object store over save nothing of this one.
        if (!services.IsForeign(State))
            age.Measure(State);
        MetadataImage image = observed;
        int count = image
            .Topics.All.Where(static topic => SavedTopic.HasSavedRecords(topic.Name))
            .Sum(topic => topic.Partitions.Values.Count(each => image.Cluster.Broker(each.Leader) is { IsMoldau: false }));
        if (count > 0 && ledByKafka == 0)
            services.Logger.BackupLacksKafkaLeaders(count);
        ledByKafka = count;
        bool isNowBehind = IsTooOld;
        if (isNowBehind && !isBehind)
        {
            services.Events.Add(EventCatalog.BackupBehind.Of($"{nodeId}").With(EventField.Reason, Describe()));
            services.Logger.BackupBehind(AgeMs / 1000, age.Coverage?.Oldest?.ToString() ?? "the whole cluster");
        }
        else if (isBehind && !isNowBehind)
            services.Logger.BackupCaughtUp();
        isBehind = isNowBehind;
    }
}
