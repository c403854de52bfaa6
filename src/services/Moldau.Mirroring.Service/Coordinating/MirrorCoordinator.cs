using System.Collections.Immutable;
using Moldau.Broker.Partitions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Mirroring.Service.Copying;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;
using ConfigChange = Moldau.Client.Admin.ConfigChange;
using ConfigOperation = Moldau.Client.Admin.ConfigOperation;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>
/// Manages all mirrors, on the broker that leads <c>_moldau_mirrors</c> and for one epoch of it. Each turn brings the cluster in line with
/// the <see cref="StateLog"/>, so that a later coordinator completes whatever was decided. It never waits for a source.
/// </summary>
internal sealed class MirrorCoordinator(MirrorHost host, IPartition partition, LeaderEpoch epoch, ReservedNames reserved)
    : BackgroundLoop(host.Scheduler, "mirror coordinator", host.Node.Memory)
{
    private const int ChangesAtOnce = 64;

    private volatile ImmutableSortedDictionary<string, MirrorUpkeep> upkeeps = ImmutableSortedDictionary.Create<string, MirrorUpkeep>(
        StringComparer.Ordinal
    );
    private volatile string? unavailable = "the coordinator of the mirrors is reading their state";
    private string? lastFailure;

    public IPartition Partition => partition;

    public LeaderEpoch Epoch => epoch;

    public StateLog StateLog { get; } = new(host, partition, epoch);

    /// <summary>Throws a retriable exception until the state log is loaded.</summary>
    public void CheckLoaded()
    {
        if (unavailable is { } reason)
            throw new MirrorException(ErrorCode.CoordinatorLoadInProgress, reason);
    }

    /// <summary>Returns what the coordinator has seen of a mirror's source.</summary>
    public SourceView ViewOf(Mirror mirror) =>
        upkeeps.GetValueOrDefault(mirror.Definition.Name) is { } known && known.MirrorId == mirror.Id ? known.View : new();

    /// <summary>Returns the <see cref="MirrorUpkeep.PointWaitMs"/> of each mirror.</summary>
    public IEnumerable<(string Mirror, long? WaitMs)> PointWaits() => upkeeps.Select(static each => (each.Key, each.Value.PointWaitMs));

    /// <summary>Returns the upkeep of a mirror's current definition.</summary>
    public MirrorUpkeep UpkeepOf(Mirror mirror) =>
        upkeeps.GetValueOrDefault(mirror.Definition.Name) is { } known && (known.MirrorId, known.Revision) == (mirror.Id, mirror.Revision)
            ? known
            : throw new MirrorException(ErrorCode.CoordinatorLoadInProgress, "the mirror is being started");

    /// <summary>Records the positions of a worker. One of a replaced leader, or of a topic that is no mirror topic, is left out.</summary>
    public async Task<NodeAnswer> SyncAsync(IReadOnlyList<PositionUpdate> updates)
    {
        List<RecordedPosition> accepted = [];
        if (updates.Count > 0)
            await StateLog.ChangeAsync(state => Accept(state, updates, accepted), Stopping);
        if (accepted.Exists(static each => each.Position.IsSealed))
            Wake();
        CoordinatorState now = StateLog.State;
        return new NodeAnswer([.. now.Mirrors.Values], accepted, [])
        {
            Ages = upkeeps.ToDictionary(static each => each.Key, static each => each.Value.Ages),
            Endings = host.TopicsIn(host.Image).Select(now.EndingOf).OfType<Ending>().ToDictionary(static each => each.TopicId),
        };
    }

    /// <summary>Has the schemas of a mirror copied now, with those that some ids may stand for, and tells how old the copied ones are.</summary>
    public NodeAnswer HurrySchemas(string mirror, IReadOnlyList<int> ids)
    {
        MirrorUpkeep? upkeep = upkeeps.GetValueOrDefault(mirror);
        bool hasUnknownIds = upkeep?.SchemaFollower?.Used.Add(ids) ?? true;
        upkeep?.Schemas?.Wake();
        return new NodeAnswer([], [], [])
        {
            Ages = new Dictionary<string, FollowerAges> { [mirror] = upkeep?.Ages ?? default },
            HasUnknownIds = ids.Count == 0 ? null : hasUnknownIds,
        };
    }

    /// <summary>Reads the ends of a paused mirror's source, which no worker fetches from.</summary>
    public Task RefreshEndsAsync(Mirror mirror) =>
        mirror is { IsPaused: true, IsEnded: false } && upkeeps.GetValueOrDefault(mirror.Definition.Name) is { View.Problem: null } upkeep
            ? upkeep.Ends.RefreshAsync()
            : Task.CompletedTask;

    /// <inheritdoc/>
    public override async Task StopAsync()
    {
        await base.StopAsync();
        foreach (MirrorUpkeep upkeep in upkeeps.Values)
            await upkeep.StopAsync();
    }

    /// <inheritdoc/>
    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        try
        {
            await StateLog.ChangeAsync(Tidy, stopped);
            await StartUpkeepsAsync();
            unavailable = null;
            bool isEnding = await EndAsync(stopped);
            bool isReserving = await ReserveAsync(stopped);
            lastFailure = null;
            return isEnding || isReserving ? NextTurn.Within(Limits.WorkerTurn) : NextTurn.WhenWoken;
        }
        catch (KafkaException failure)
        {
            if (unavailable is not null)
                unavailable = failure.Message;
            if (lastFailure != (lastFailure = failure.Message))
                host.Report(EventCatalog.MirrorFailing.Of("*").With(EventField.Reason, failure.Message));
            return NextTurn.After(Limits.Backoff);
        }
    }

    private List<StateRecord> Accept(CoordinatorState state, IReadOnlyList<PositionUpdate> updates, List<RecordedPosition> accepted)
    {
        Dictionary<string, MirrorTopic> topics = host.TopicsIn(host.Image)
            .ToDictionary(static each => each.Id.ToString(), StringComparer.Ordinal);
        List<StateRecord> records = [];
        foreach ((PartitionKey key, int leaderEpoch, CopyPosition? sent) in updates)
        {
            CopyPosition? known = state.Positions.GetValueOrDefault(key);
            if (!topics.TryGetValue(key.TopicId, out MirrorTopic? topic) || leaderEpoch < known?.LeaderEpoch)
                continue;
            if (sent?.Revision < known?.Revision)
            {
                // The worker has missed the answer about its stop, which has got consent since. It asks for that next.
                if (sent!.Stop is { } stop && known!.Stop == stop with { IsAccepted = true })
                    accepted.Add(new RecordedPosition(key, known));
                continue;
            }

            var first = new CopyPosition(leaderEpoch);
            // Whatever the source has deleted of a partition that was added later is a loss.
            if (key.Partition >= topic.Source.Partitions)
                first = first with { Start = 0, IsBegun = true, StartsAtTime = false };
            CopyPosition next = sent
                ?? (known?.LeaderEpoch == leaderEpoch ? known : (known ?? first) with { LeaderEpoch = leaderEpoch, IsSealed = false });
            if (!ReferenceEquals(next, known))
                records.Add(StateRecord.Of(key, next with { Mirror = topic.Source.Mirror }));
            accepted.Add(new RecordedPosition(key, next));
        }

        return records;
    }

    // A record is written only for what this node's metadata have, and a later coordinator's metadata are at least as new.
    private IEnumerable<StateRecord> Tidy(CoordinatorState state)
    {
        IReadOnlyList<MirrorTopic> topics = host.TopicsIn(host.Image);
        HashSet<string> needed =
        [
            .. topics.Select(static each => each.Id.ToString()),
            .. state.Endings.Values.Select(static each => each.TopicId),
        ];
        foreach (PartitionKey key in state.Positions.Keys.Where(key => !needed.Contains(key.TopicId)))
        {
            yield return StateRecord.Of(key, null);
            // The records of a deleted copy were a part of the point.
            if (state.Positions[key] is { Mirror: { } mirror, FinalEnd: null })
                yield return StateRecord.Point(mirror, null);
        }

        // A failover does not wait for the pass in progress, which may still create a topic.
        foreach (MirrorTopic late in topics.Where(each => state.EndingOf(each) is null))
        {
            if (state.Mirrors.GetValueOrDefault(late.Source.Mirror) is { IsEnded: true, Revision: > 0 })
                yield return StateRecord.Of(late.Name, Ending.Of(late, host.Time.GetUtcNow(), sourceEnds: null));
        }

        // Topics outlive a deleted state log. With this entry they are shown, and can be failed over.
        foreach (MirrorSource orphan in topics.Select(static each => each.Source).DistinctBy(static each => each.Mirror))
        {
            if (!state.Mirrors.ContainsKey(orphan.Mirror))
                yield return StateRecord.Of(
                    new Mirror("lost", 0, new MirrorDefinition(orphan.Mirror, "", []), "", orphan.Clusters[0]) { IsEnded = true }
                );
        }
    }

    private async Task StartUpkeepsAsync()
    {
        ImmutableSortedDictionary<string, Mirror> mirrors = StateLog.State.Mirrors;
        foreach (string name in upkeeps.Keys.Union(mirrors.Keys).ToArray())
        {
            (MirrorUpkeep? running, Mirror? mirror) = (upkeeps.GetValueOrDefault(name), mirrors.GetValueOrDefault(name));
            if ((running?.MirrorId, running?.Revision) == (mirror?.Id, mirror?.Revision))
                continue;
            if (running is not null)
                await running.StopAsync();
            upkeeps = mirror is null
                ? upkeeps.Remove(name)
                : upkeeps.SetItem(name, new MirrorUpkeep(host, StateLog, mirror, ViewOf(mirror)));
            upkeeps.GetValueOrDefault(name)?.Wake();
        }
    }

    // Seals the topics that have an ending, and opens them when every leader has finished. Returns whether there are any.
    private async Task<bool> EndAsync(CancellationToken stopped)
    {
        CoordinatorState state = StateLog.State;
        MirrorTopic[] ending = [.. host.TopicsIn(host.Image).Where(each => state.EndingOf(each) is not null)];
        foreach (MirrorTopic[] chunk in ending.Chunk(ChangesAtOnce))
        {
            foreach (Task change in Array.ConvertAll(chunk, AdvanceAsync))
                await change;
        }

        return ending.Length > 0;

        async Task AdvanceAsync(MirrorTopic topic)
        {
            if (topic.Mode == WriteMode.Mirror)
                await host.AlterTopicAsync(topic.Name, [new(TopicKeys.WriteMode.Name, ConfigOperation.Set, "sealed")], stopped);
            else if (IsSealed(state, topic))
                await host.AlterTopicAsync(
                    topic.Name,
                    [.. host.ConfigsOf(topic.Name).Keys.Where(MirrorRules.IsKey).Select(Without)],
                    stopped
                );
        }
    }

    // The metadata has the names, so that a broker knows them before it serves its first request. Returns whether there are any.
    private async Task<bool> ReserveAsync(CancellationToken stopped)
    {
        MetadataImage image = host.Image;
        string[] recorded = MirrorRules.ReservedIn(image);
        int length = 0;
        string[] awaited =
        [
            .. recorded
                .Union(reserved.Deleted)
                .Where(topic => image.Topics.Find(topic) is null && upkeeps.Values.Any(each => each.MayCopy(topic)))
                .TakeWhile(topic => (length += topic.Length + 1) <= short.MaxValue),
        ];
        if (!awaited.SequenceEqual(recorded))
        {
            string key = TopicKeys.MirrorReserved.Name;
            ConfigChange change = awaited.Length == 0 ? Without(key) : new(key, ConfigOperation.Set, string.Join(',', awaited));
            await host.AlterTopicAsync(ServiceTopics.Mirrors, [change], stopped);
        }

        return awaited.Length > 0;
    }

    private static ConfigChange Without(string key) => new(key, ConfigOperation.Delete, null);

    // By each present leader, which after an unclean election may have another log than the one that was sealed.
    private static bool IsSealed(CoordinatorState state, MirrorTopic topic) =>
        topic.Image.Partitions.All(each =>
            state.PositionOf($"{topic.Id}", each.Key) is { IsSealed: true } position && position.LeaderEpoch == each.Value.LeaderEpoch
        );
}
