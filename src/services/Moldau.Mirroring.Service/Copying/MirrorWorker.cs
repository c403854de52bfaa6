using Moldau.Broker.Partitions;
using Moldau.Client;
using Moldau.Client.Waiting;
using Moldau.Insight;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Mirroring.Service.Copying;

/// <summary>
/// Copies the mirror partitions that this node leads. Each turn compares them with the metadata, exchanges positions and definitions with
/// the coordinator, and assigns them to their sources. While the coordinator is away, copying goes on until a position has to change.
/// </summary>
internal sealed class MirrorWorker(MirrorHost host) : BackgroundLoop(host.Scheduler, "mirror worker", host.Node.Memory)
{
    private readonly Dictionary<string, SourceLink> links = new(StringComparer.Ordinal);
    private readonly HashSet<PartitionKey> reported = [];
    private volatile List<PartitionCopy> copies = [];
    private NodeAnswer synced = new([], [], []);
    private long syncedAtMs;
    private TaskCompletionSource nextTurn = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Describes the partitions of a mirror, or of all.</summary>
    public List<PartitionReport> Report(string? mirror)
    {
        long nowMs = host.NowMs;
        return
        [
            .. from copy in copies
            where mirror is null || copy.Source.Mirror == mirror
            select new PartitionReport(copy.Key, copy.Source.Mirror, copy.Name.Topic, copy.ToStatus(nowMs)),
        ];
    }

    /// <summary>Completes after a turn that begins after this call, so that a changed definition is in effect.</summary>
    public Task CatchUpAsync()
    {
        Task turn = Volatile.Read(ref nextTurn).Task;
        Wake();
        return turn.OrCancelled(Stopping);
    }

    /// <inheritdoc/>
    public override async Task StopAsync()
    {
        await base.StopAsync();
        foreach (SourceLink link in links.Values)
            await link.StopAsync();
    }

    /// <inheritdoc/>
    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        TaskCompletionSource turn = Interlocked.Exchange(ref nextTurn, new(TaskCreationOptions.RunContinuationsAsynchronously));
        try
        {
            IReadOnlyList<MirrorTopic> topics = host.TopicsIn(host.Image);
            copies = [.. Led(topics)];
            bool isSynced = copies.Count == 0 || await SyncAsync(stopped);
            await LinkAsync(topics);
            bool isSealing = await UpkeepAsync(stopped);
            ReportProblems();
            return topics.Count == 0 ? NextTurn.WhenWoken
                : !isSynced ? NextTurn.After(Limits.Backoff)
                : NextTurn.Within(isSealing ? Limits.FetchPace : Limits.WorkerTurn);
        }
        finally
        {
            turn.SetResult();
        }
    }

    private IEnumerable<PartitionCopy> Led(IReadOnlyList<MirrorTopic> topics)
    {
        Dictionary<IPartition, PartitionCopy> known = copies.ToDictionary(static each => each.Partition);
        foreach (MirrorTopic topic in topics)
        {
            foreach ((int number, PartitionRegistration registration) in topic.Image.Partitions)
            {
                if (registration.Leader != host.NodeId || host.Find(topic.Id, number) is not { } partition)
                    continue;
                var epoch = new LeaderEpoch(registration.LeaderEpoch);
                if (partition.Leadership.Epoch != epoch)
                    continue;
                yield return known.GetValueOrDefault(partition) is { } copy && copy.Epoch == epoch
                    ? copy
                    : new PartitionCopy(host, topic, partition, epoch, Wake);
            }
        }
    }

    private async Task<bool> SyncAsync(CancellationToken stopped)
    {
        long nowMs = host.NowMs;
        (PartitionCopy Copy, PositionUpdate Update)[] pending =
        [
            .. from copy in copies let update = copy.NextUpdate(nowMs) where update is not null select (copy, update),
        ];
        try
        {
            int coordinator = host.StatePartition?.Leader ?? -1;
            foreach ((PartitionCopy Copy, PositionUpdate Update)[] chunk in pending.Chunk(Limits.PartitionsPerSync).DefaultIfEmpty([]))
            {
                NodeAnswer answer = await new NodeRequest([.. chunk.Select(static each => each.Update)]).SendAsync(
                    host,
                    coordinator,
                    stopped
                );
                (synced, syncedAtMs) = (answer, nowMs);
                Dictionary<PartitionKey, CopyPosition> recorded = answer.Positions.ToDictionary(
                    static each => each.Key,
                    static each => each.Position
                );
                foreach ((PartitionCopy copy, PositionUpdate update) in chunk.Where(each => recorded.ContainsKey(each.Copy.Key)))
                    copy.Recorded(update, recorded[copy.Key], nowMs);
                if (recorded.Count < chunk.Length)
                    return false;
            }

            return true;
        }
        catch (KafkaException failure)
        {
            foreach ((PartitionCopy copy, _) in pending.Where(static each => each.Copy.IsWaitingForCoordinator))
                copy.Failed($"its position cannot be recorded: {failure.Message}");
            return false;
        }
    }

    private async Task LinkAsync(IReadOnlyList<MirrorTopic> topics)
    {
        ILookup<string, PartitionCopy> copied = copies
            .Where(static each => each.Partition.Config.WriteMode == WriteMode.Mirror)
            .ToLookup(static each => each.Source.Mirror);
        Mirror[] running = [.. synced.Mirrors.Where(each => !each.IsPaused && copied.Contains(each.Definition.Name))];
        foreach ((string name, SourceLink link) in links.ToArray())
        {
            if (Array.Exists(running, each => (each.Id, each.Revision) == (link.Mirror.Id, link.Mirror.Revision)))
                continue;
            links.Remove(name);
            await link.StopAsync();
        }

        foreach (PartitionCopy copy in synced.Mirrors.Where(static each => each.IsPaused).SelectMany(each => copied[each.Definition.Name]))
            copy.Paused();
        foreach (Mirror mirror in running)
        {
            string name = mirror.Definition.Name;
            List<PartitionCopy> allowed = Allowed(mirror, copied[name]);
            if (!links.TryGetValue(name, out SourceLink? link))
                links[name] = link = new SourceLink(host, mirror);
            int partitions = topics.Where(each => each.Source.Mirror == name).Sum(static each => each.Image.Partitions.Count);
            link.BytesPerSecond = mirror.Definition.BytesPerSecond is { } all
                ? (long)Math.Max(1, (double)all * allowed.Count / partitions)
                : null;
            link.Schemas?.Note(synced, syncedAtMs);
            link.Assign(allowed);
        }
    }

    private List<PartitionCopy> Allowed(Mirror mirror, IEnumerable<PartitionCopy> led)
    {
        Func<string, string?> objectionTo = mirror.Objections(host);
        List<PartitionCopy> allowed = [];
        foreach (IGrouping<string, PartitionCopy> topic in led.GroupBy(static each => each.Name.Topic))
        {
            if (objectionTo(topic.Key) is not { } objection)
                allowed.AddRange(topic);
            else
                topic.ToList().ForEach(copy => copy.Failed(objection));
        }

        return allowed;
    }

    // Trims and seals. Returns whether a seal has further steps.
    private async Task<bool> UpkeepAsync(CancellationToken stopped)
    {
        Dictionary<string, long?> trimming = synced.Mirrors.ToDictionary(static each => each.Definition.Name, TrimsBeforeMs);
        bool isSealing = false;
        IEnumerable<(PartitionCopy Copy, long? Start)> due = copies
            .Select(copy => (Copy: copy, Start: copy.NextTrim(trimming.GetValueOrDefault(copy.Source.Mirror))))
            .Where(static each =>
                (each.Start is not null || each.Copy.Partition.Config.WriteMode == WriteMode.Sealed)
                && !each.Copy.Partition.Check(ReplicaUse.Buffer).IsRefused
            );
        return await DiskWork.RunAsync(host, due, static each => each.Copy, TrimAndSeal, stopped) && isSealing;

        // All starts are raised first, because making one durable writes those of the whole directory.
        void TrimAndSeal(IEnumerable<(PartitionCopy Copy, long? Start)> disk)
        {
            ErrorCode[] errors =
            [
                .. disk.Select(static each =>
                    each.Start is { } start ? each.Copy.Partition.Writer.TrimCopied(start, each.Copy.Epoch) : ErrorCode.None
                ),
            ];
            foreach (((PartitionCopy copy, long? start), ErrorCode raised) in disk.Zip(errors))
            {
                ErrorCode error = start is null || raised != ErrorCode.None ? raised : copy.Partition.Writer.PersistLogStart();
                if (error != ErrorCode.None)
                    copy.Failed($"the log here cannot be trimmed: {error.KafkaName()}");
                if (copy.Partition.Config.WriteMode == WriteMode.Sealed && !Seal(copy))
                    isSealing = true;
            }
        }
    }

    // The ending has the gap, and may arrive after the write mode.
    private bool Seal(PartitionCopy copy) =>
        synced.Endings is not { } endings
            ? copy.Seal(null)
            : endings.GetValueOrDefault(copy.Key.TopicId) is { } ending && copy.Seal(ending);

    // A job that purges its input, as Kafka Streams does, needs that input here until its offsets have followed.
    private long? TrimsBeforeMs(Mirror mirror)
    {
        long? ageMs = synced.Ages is null ? 0 : synced.Ages.GetValueOrDefault(mirror.Definition.Name).OffsetsMs;
        return !mirror.Definition.FollowsTrims() ? null
            : ageMs == 0 ? long.MaxValue
            : Math.Max(syncedAtMs - ageMs ?? 0, host.NowMs - (long)Limits.TrimWait.TotalMilliseconds);
    }

    // One event for each topic and reason, since the partitions of a topic mostly fail together.
    private void ReportProblems()
    {
        long nowMs = host.NowMs;
        (PartitionCopy Copy, string Reason)[] lasting =
        [
            .. from copy in copies let reason = copy.LastingProblem(nowMs) where reason is not null select (copy, reason),
        ];
        foreach (
            (PartitionCopy copy, string reason) in lasting
                .Where(each => !reported.Contains(each.Copy.Key))
                .DistinctBy(static each => (each.Copy.Name.Topic, each.Reason))
        )
            host.Report(copy.Describe(EventCatalog.MirrorWaiting, reason));
        reported.Clear();
        reported.UnionWith(lasting.Select(static each => each.Copy.Key));
    }
}
