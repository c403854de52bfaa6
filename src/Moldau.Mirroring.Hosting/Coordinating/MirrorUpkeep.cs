using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Mirroring.Hosting.Copying;
using Moldau.Mirroring.Hosting.Following;
using Moldau.Protocol;
using Moldau.Protocol.Transport;

namespace Moldau.Mirroring.Hosting.Coordinating;

/// <summary>Contains what the coordinator has last seen of a mirror's source. Immutable.</summary>
internal sealed record SourceView
{
    /// <summary>Gets why the latest pass has failed; null if it has not.</summary>
    public string? Problem { get; init; }

    public IReadOnlyList<NotCopied> NotCopied { get; init; } = [];

    /// <inheritdoc cref="TopicSurvey.Lacking"/>
    public IReadOnlyList<NotCopied> Lacking { get; init; } = [];

    public IReadOnlyDictionary<Uuid, CopyStop> Recreated { get; init; } = new Dictionary<Uuid, CopyStop>();

    /// <summary>Gets the <see cref="SurveyedTopic.KeepsMs"/> of the copied topics.</summary>
    public IReadOnlyDictionary<string, long?> KeepsMs { get; init; } = new Dictionary<string, long?>();

    /// <summary>Gets the last pass of each follower.</summary>
    public IReadOnlyList<(FollowerStatus Status, IReadOnlyList<NotCopied> NotCopied)> Followers { get; init; } = [];

    /// <summary>Gets the ends that the source has for the partitions of topics with an ending.</summary>
    public IReadOnlyDictionary<TopicPartition, long> LaterEnds { get; init; } = new Dictionary<TopicPartition, long>();
}

/// <summary>
/// Makes everything but the records follow the source of one mirror, on the coordinator, for one revision of its definition: topics, configs,
/// and the <see cref="Followers"/>. It also watches the source for writes to topics that have ended.
/// </summary>
#pragma warning disable CA1001 // The semaphore has no wait handle.
internal sealed class MirrorUpkeep(MirrorHost host, StateLog stateLog, Mirror mirror, SourceView earlier)
    : BackgroundLoop(host.Scheduler, "mirror maintenance", host.Node.Memory)
#pragma warning restore CA1001
{
    private static readonly HashSet<string> NoTopics = [];

    private readonly SemaphoreSlim turn = new(1);
    private readonly IFollower[] followers = [.. Followers.Of(mirror.Definition)];
    private readonly HashSet<string> reported = [];
    private readonly SourceClient source = new(host, mirror);
    private volatile SourceView view = earlier;

    public int Revision => mirror.Revision;

    public string MirrorId => mirror.Id;

    public SourceView View => view;

    // Pausing and ending change no revision.
    private Mirror Current =>
        stateLog.State.Mirrors.GetValueOrDefault(mirror.Definition.Name) is { } now && now.Id == mirror.Id ? now : mirror;

    /// <summary>Runs work with the source, while no pass runs. The token is cancelled when the definition changes.</summary>
    /// <exception cref="KafkaException">The source cannot be used, or the work has failed.</exception>
    public async Task<T> WithSourceAsync<T>(Func<KafkaClient, CancellationToken, Task<T>> work)
    {
        await turn.WaitAsync(CancellationToken.None);
        try
        {
            Stopping.ThrowIfCancellationRequested();
            T result = await work(await source.GetAsync(Stopping), Stopping);
            source.Worked();
            return result;
        }
        catch (Exception failure) when (SourceClient.IsFailure(failure))
        {
            if (source.IsSpentBy(failure))
                await source.DisposeAsync();
            if (failure is KafkaException)
                throw;
            throw MirrorException.Invalid($"the source is not understood: {failure.Message}");
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>Waits for the pass in progress, so that none begun before a pause creates a topic after it. Then starts the next one.</summary>
    public async Task SettleAsync()
    {
        await turn.WaitAsync(CancellationToken.None);
        turn.Release();
        Wake();
    }

    /// <summary>Makes the topics follow. Called within <see cref="WithSourceAsync"/>. Returns the survey, and the topics that it found to differ.</summary>
    public async Task<(TopicSurvey Survey, HashSet<string> Changed)> FollowTopicsAsync(KafkaClient client, CancellationToken cancellation)
    {
        ClusterSnapshot before = client.Snapshot;
        TopicSurvey survey = await TopicSurvey.TakeAsync(host, Current, stateLog.State, client, cancellation);
        source.Compare(before, survey.AtSource.Values);
        HashSet<string> changed = Current.IsPaused ? [] : await TopicFollower.PassAsync(host, Current, survey, cancellation);
        view = view with
        {
            Problem = null,
            NotCopied = survey.NotCopied,
            Lacking = [.. survey.Lacking],
            Recreated = survey.Recreated,
            KeepsMs = survey.Copied.ToDictionary(static each => each.Source.Name, static each => each.KeepsMs),
        };
        return (survey, changed);
    }

    /// <summary>Runs the followers. Called within <see cref="WithSourceAsync"/>. Returns why the final topics cannot be promoted.</summary>
    public async Task<List<string>> FollowAsync(
        KafkaClient client,
        TopicSurvey survey,
        IReadOnlySet<string> final,
        IReadOnlyList<(TopicPartition, long)> finalEnds,
        CancellationToken cancellation
    )
    {
        MirrorTopic[] topics =
        [
            .. survey.Copied.Select(static each => each.Here).OfType<MirrorTopic>().Where(each => stateLog.State.EndingOf(each) is null),
        ];
        var pass = new FollowerPass(host, Current, client, stateLog, topics, final) { FinalEnds = finalEnds };
        List<(FollowerStatus Status, IReadOnlyList<NotCopied> NotCopied)> results = [];
        List<string> waits = [];
        foreach (IFollower follower in followers)
        {
            DateTimeOffset began = host.Time.GetUtcNow();
            try
            {
                FollowerResult result = await follower.PassAsync(pass, cancellation);
                results.Add((new FollowerStatus(follower.Kind, result.Count, began, null), result.NotCopied));
                waits.AddRange(result.Waits);
            }
            catch (KafkaException failure)
            {
                (FollowerStatus? last, IReadOnlyList<NotCopied>? left) = view.Followers.FirstOrDefault(each =>
                    each.Status.Kind == follower.Kind
                );
                results.Add((new FollowerStatus(follower.Kind, last?.Count ?? 0, last?.At, failure.Message), left ?? []));
                waits.Add($"{PluralOf(follower.Kind)} cannot be copied: {failure.Message}");
            }
        }

        view = view with { Followers = results };
        return waits;
    }

    /// <inheritdoc/>
    public override async Task StopAsync()
    {
        await base.StopAsync();
        await turn.WaitAsync(CancellationToken.None);
        foreach (IFollower follower in followers)
            await follower.DisposeAsync();
        await source.DisposeAsync();
        turn.Release();
    }

    /// <inheritdoc/>
    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        long began = host.Time.GetTimestamp();
        try
        {
            await WithSourceAsync(PassAsync);
        }
        catch (KafkaException failure)
        {
            view = view with { Problem = failure.Message };
        }

        ReportProblems();
        // A large source is asked for a fifth of the time at most.
        TimeSpan pause = view.Problem is null ? host.Time.GetElapsedTime(began) * 4 : TimeSpan.Zero;
        return NextTurn.Within(TimeSpan.FromTicks(Math.Clamp(pause.Ticks, Limits.PassInterval.Ticks, Limits.PassInterval.Ticks * 15)));
    }

    private static string PluralOf(CopiedKind kind) =>
        kind == CopiedKind.Group ? "committed offsets"
        : kind == CopiedKind.Acl ? "ACLs"
        : "schemas";

    private async Task<bool> PassAsync(KafkaClient client, CancellationToken cancellation)
    {
        (TopicSurvey survey, _) = await FollowTopicsAsync(client, cancellation);
        if (Current is { IsPaused: false, IsEnded: false })
            await FollowAsync(client, survey, NoTopics, [], cancellation);
        TopicPartition[] ended =
        [
            .. from each in stateLog.State.Endings
            where each.Value.Mirror == mirror.Definition.Name
            let topic = survey.AtSource.GetValueOrDefault(each.Key)
            where topic is not null && topic.Id.ToString() == each.Value.SourceId
            from partition in topic.Partitions
            select new TopicPartition(each.Key, partition.Number),
        ];
        if (ended.Length == 0)
            return true;
        Dictionary<TopicPartition, long> ends = new(view.LaterEnds);
        foreach (ListedOffset end in await client.Admin.Partitions.ListOffsetsAsync(ended, OffsetSpec.Latest, cancellation: cancellation))
        {
            if (end.Error == ErrorCode.None)
                ends[end.Partition] = end.Offset;
        }

        view = view with { LaterEnds = ends };
        return true;
    }

    // Each problem is an event once, and again after it was gone.
    private void ReportProblems()
    {
        string name = mirror.Definition.Name;
        SourceView seen = view;
        CoordinatorState state = stateLog.State;
        List<(string Key, Occurrence Event)> problems = [];
        if (seen.Problem is { } problem && !Current.IsEnded)
            problems.Add(("source", Failing(problem)));
        foreach ((FollowerStatus status, _) in seen.Followers.Where(static each => each.Status.Problem is not null))
            problems.Add((PluralOf(status.Kind), Failing($"{PluralOf(status.Kind)}: {status.Problem}")));
        foreach (NotCopied topic in seen.NotCopied.Where(static each => each.IsProblem))
            problems.Add(($"topic {topic.Name}", Of(EventCatalog.MirrorWaiting, topic.Name).With(EventField.Reason, topic.Reason)));
        foreach (MirrorTopic topic in host.TopicsOf(name).Where(each => seen.Recreated.ContainsKey(each.Id)))
            problems.Add(
                ($"id {topic.Id}", Of(EventCatalog.MirrorStopped, topic.Name).With(EventField.Reason, seen.Recreated[topic.Id].Reason))
            );
        foreach (IGrouping<string, KeyValuePair<TopicPartition, long>> topic in seen.LaterEnds.GroupBy(static each => each.Key.Topic))
        {
            if (
                state.Endings.TryGetValue(topic.Key, out Ending? ending)
                && topic.Sum(each => LateIn(state, ending, each.Key.Partition, each.Value)) is > 0 and var late
            )
                problems.Add(($"late {topic.Key}", Of(EventCatalog.MirrorLateWrites, topic.Key).With(EventField.Records, late)));
        }

        foreach ((_, Occurrence occurrence) in problems.Where(each => !reported.Contains(each.Key)))
            host.Report(occurrence);
        reported.Clear();
        reported.UnionWith(problems.Select(static each => each.Key));

        Occurrence Failing(string reason) => EventCatalog.MirrorFailing.Of(name).With(EventField.Reason, reason);
        Occurrence Of(EventKind kind, string topic) => kind.Of(topic).With(EventField.Mirror, name);
    }

    /// <summary>Returns the offsets that the source has beyond the end of a promoted or failed-over partition.</summary>
    public static long LateIn(CoordinatorState state, Ending ending, int partition, long sourceEnd)
    {
        CopyPosition? position = state.Positions.GetValueOrDefault(new PartitionKey(ending.TopicId, partition));
        long end =
            ending.SourceEnds is { } promoted ? promoted.ElementAtOrDefault(partition)
            : position is null ? 0
            : Math.Max(position.Start, position.FinalEnd ?? long.MaxValue);
        return Math.Max(0, sourceEnd - end);
    }
}
