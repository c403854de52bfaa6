using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Mirroring.Service.Following;
using Moldau.Mirroring.Service.Following.Acls;
using Moldau.Mirroring.Service.Following.Offsets;
using Moldau.Mirroring.Service.Following.Schemas;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>Contains what the coordinator has last seen of a mirror's source. Immutable.</summary>
internal sealed record SourceView
{
    /// <summary>Gets when this coordinator began to follow the current definition; null if it has not.</summary>
    public long? StartedMs { get; init; }

    /// <summary>Gets why the latest pass has failed; null if it has not.</summary>
    public string? Problem { get; init; }

    public IReadOnlyList<NotCopied> NotCopied { get; init; } = [];

    /// <inheritdoc cref="TopicSurvey.Lacking"/>
    public IReadOnlyList<NotCopied> Lacking { get; init; } = [];

    public IReadOnlyDictionary<Uuid, CopyStop> Recreated { get; init; } = new Dictionary<Uuid, CopyStop>();

    /// <summary>Gets the <see cref="SurveyedTopic.KeepsMs"/> of the copied topics.</summary>
    public IReadOnlyDictionary<string, long?> KeepsMs { get; init; } = new Dictionary<string, long?>();

    /// <summary>Gets the last pass of each follower.</summary>
    public IReadOnlyList<FollowerView> Followers { get; init; } = [];

    /// <inheritdoc cref="EndWatch.Ends"/>
    public IReadOnlyDictionary<PartitionKey, long> Ends { get; init; } = new Dictionary<PartitionKey, long>();

    /// <summary>Gets the test for the ids that this cluster's registry is known to have.</summary>
    public Predicate<int> HasSchema { get; init; } = static _ => false;
}

/// <summary>
/// Makes everything but the records follow the source of one mirror, on the coordinator, for one revision of its definition. Its own loop
/// copies topics and configs. It owns a <see cref="FollowerLoop"/> each for ACLs, schemas and offsets, the <see cref="OffsetRenewal"/>
/// and the <see cref="EndWatch"/>.
/// </summary>
internal sealed class MirrorUpkeep : BackgroundLoop
{
    private readonly MirrorHost host;
    private readonly StateLog stateLog;
    private readonly Mirror mirror;
    private readonly Predicate<string> selects;
    private readonly HashSet<string> reported = [];
    private readonly OffsetRenewal renewal;
    private volatile SourceView view;
    private volatile TopicSurvey? latest;

    public MirrorUpkeep(MirrorHost host, StateLog stateLog, Mirror mirror, SourceView earlier)
        : base(host.Scheduler, "mirror maintenance", host.Node.Memory)
    {
        (this.host, this.stateLog, this.mirror, view) = (host, stateLog, mirror, earlier with { StartedMs = host.NowMs });
        selects = MirrorDefinition.Selecting(mirror.Definition.Topics);
        (Source, Comparisons) = (new SharedSource(host, mirror, Stopping), new SharedSource(host, mirror, Stopping));
        Ends = new EndWatch(host, stateLog, this, earlier.Ends);
        Loops =
        [
            .. from each in FollowersOf(mirror.Definition)
            select new FollowerLoop(host, this, each, earlier.Followers.FirstOrDefault(known => known.Status.Kind == each.Kind)),
        ];
        renewal = new OffsetRenewal(host, this, stateLog, (OffsetFollower)Offsets.Follower);
    }

    public int Revision => mirror.Revision;

    public string MirrorId => mirror.Id;

    /// <summary>Gets the client of the passes over topics. No such pass runs while somebody else uses it.</summary>
    public SharedSource Source { get; }

    /// <summary>Gets the client of comparisons.</summary>
    public SharedSource Comparisons { get; }

    public EndWatch Ends { get; }

    public IReadOnlyList<FollowerLoop> Loops { get; }

    public FollowerLoop Offsets => Loops[^1];

    public FollowerLoop? Schemas => Loops.FirstOrDefault(static each => each.Follower is SchemaFollower);

    public SchemaFollower? SchemaFollower => Schemas?.Follower as SchemaFollower;

    /// <summary>Gets the latest survey; null before the first.</summary>
    public TopicSurvey? Survey => latest;

    /// <summary>Gets whether the followers make their ordinary passes.</summary>
    public bool IsFollowing => latest is not null && Current is { IsPaused: false, IsEnded: false };

    public SourceView View =>
        view with
        {
            Followers = [.. Loops.Select(static each => each.View)],
            Ends = Ends.Ends,
            HasSchema = id => SchemaFollower?.Has(id) == true,
        };

    /// <summary>Gets the mirror as it is now. Pausing and ending change no revision.</summary>
    public Mirror Current =>
        stateLog.State.Mirrors.GetValueOrDefault(mirror.Definition.Name) is { } now && now.Id == mirror.Id ? now : mirror;

    /// <summary>Gets what the workers wait for. Without groups, no trim waits for offsets.</summary>
    public FollowerAges Ages =>
        new(host.NowMs - Schemas?.CopiedAtMs, Offsets.View.Result is { Count: 0 } ? 0 : host.NowMs - Offsets.CopiedAtMs)
        {
            SweptMs = host.NowMs - SchemaFollower?.Used.SweptAtMs,
        };

    /// <summary>Gets the <see cref="MirrorPoint.WaitMs"/>; null if the mirror has no topic whose offsets follow.</summary>
    public long? PointWaitMs =>
        !Current.IsEnded && host.TopicsOf(mirror.Definition.Name).Exists(each => stateLog.State.EndingOf(each) is null)
            ? host.NowMs - (stateLog.State.PointOf(Current) ?? view.StartedMs)
            : null;

    /// <summary>Returns whether the mirror selects a topic that its source has, or may have while it cannot be asked.</summary>
    public bool MayCopy(string topic) =>
        !Current.IsEnded && selects(topic) && (view.Problem is not null || latest?.AtSource.ContainsKey(topic) != false);

    /// <summary>Waits for the passes in progress, so that none begun before a pause changes anything after it. Then starts the next.</summary>
    public async Task SettleAsync()
    {
        foreach (SharedSource source in Loops.Select(static each => each.Source).Prepend(Source))
            await source.SettleAsync();
        Wake();
        WakeFollowers();
    }

    /// <summary>Makes the topics follow, with a client of <see cref="Source"/>. Returns the survey, and the topics that have differed.</summary>
    public async Task<(TopicSurvey Survey, HashSet<string> Changed)> FollowTopicsAsync(KafkaClient client, CancellationToken cancellation)
    {
        SourceClient[] clients = [Source.Client, Comparisons.Client, Ends.Source.Client, Offsets.Source.Client];
        ClusterSnapshot?[] before = Array.ConvertAll(clients, static each => each.Snapshot);
        TopicSurvey survey = await TopicSurvey.TakeAsync(host, Current, stateLog.State, client, cancellation);
        foreach ((SourceClient each, ClusterSnapshot? known) in clients.Zip(before))
            each.Compare(known, survey.AtSource.Values);
        HashSet<string> changed = Current.IsPaused ? [] : await TopicFollower.PassAsync(host, Current, survey, cancellation);
        bool isFirst = latest is null;
        latest = survey;
        Ends.Wake();
        if (isFirst || changed.Count > 0)
            WakeFollowers();
        view = view with
        {
            Problem = null,
            NotCopied = Current.IsPaused ? [.. survey.NotCopied, .. survey.Pending] : survey.NotCopied,
            Lacking = [.. survey.Lacking],
            Recreated = survey.Recreated,
            KeepsMs = survey.Copied.ToDictionary(static each => each.Source.Name, static each => each.KeepsMs),
        };
        return (survey, changed);
    }

    /// <summary>Returns what an ordinary pass of a follower works with, once there is a survey.</summary>
    public FollowerPass PassWith(KafkaClient client)
    {
        TopicSurvey survey = latest!;
        HashSet<string> copied = [.. survey.Copied.Select(static each => each.Source.Name)];
        List<MirrorTopic> topics = host.TopicsOf(mirror.Definition.Name)
            .FindAll(each => copied.Contains(each.Name) && stateLog.State.EndingOf(each) is null);
        return new FollowerPass(host, Current, client, stateLog, topics, survey)
        {
            SchemasAtMs = Schemas is { } schemas ? schemas.CopiedAtMs : long.MaxValue,
        };
    }

    /// <inheritdoc/>
    public override async Task StopAsync()
    {
        // All are cancelled first, because a promotion holds two of the clients.
        Task[] stopping = [base.StopAsync(), Ends.StopAsync(), renewal.StopAsync(), .. Loops.Select(static each => each.StopAsync())];
        foreach (Task stopped in stopping)
            await stopped;
        await Source.CloseAsync();
        await Comparisons.CloseAsync();
    }

    /// <inheritdoc/>
    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        renewal.Wake();
        long began = host.Time.GetTimestamp();
        try
        {
            await Source.UseAsync(FollowTopicsAsync);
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

    // In the order of their passes.
    private static IEnumerable<IFollower> FollowersOf(MirrorDefinition definition)
    {
        NamePatterns groups = MirrorDefinition.SelectingGroups(definition.Groups);
        if (definition.Acls)
            yield return new AclFollower(groups);
        if (definition.Schemas is { } schemas)
            yield return new SchemaFollower(schemas);
        // Last, so that a promotion has the latest offsets. Also without groups to copy, since it waits for the source's consumers.
        yield return new OffsetFollower(groups);
    }

    private void WakeFollowers()
    {
        foreach (FollowerLoop loop in Loops)
            loop.Wake();
    }

    // Each problem is an event once, and again after it was gone.
    private void ReportProblems()
    {
        string name = mirror.Definition.Name;
        SourceView seen = View;

        List<(string Key, Occurrence Event)> problems = [];
        if (seen.Problem is { } problem && !Current.IsEnded)
            problems.Add(("source", Failing(problem)));
        foreach ((FollowerStatus status, _) in seen.Followers.Where(each => each.Status.Problem is not null && seen.Problem is null))
            problems.Add((FollowerLoop.PluralOf(status.Kind), Failing($"{FollowerLoop.PluralOf(status.Kind)}: {status.Problem}")));
        foreach (NotCopied topic in seen.NotCopied.Where(static each => each.IsProblem))
            problems.Add(($"topic {topic.Name}", Of(EventCatalog.MirrorWaiting, topic.Name).With(EventField.Reason, topic.Reason)));
        foreach (MirrorTopic topic in host.TopicsOf(name).Where(each => seen.Recreated.ContainsKey(each.Id)))
            problems.Add(
                ($"id {topic.Id}", Of(EventCatalog.MirrorStopped, topic.Name).With(EventField.Reason, seen.Recreated[topic.Id].Reason))
            );

        foreach ((_, Occurrence occurrence) in problems.Where(each => !reported.Contains(each.Key)))
            host.Report(occurrence);
        reported.Clear();
        reported.UnionWith(problems.Select(static each => each.Key));

        Occurrence Failing(string reason) => EventCatalog.MirrorFailing.Of(name).With(EventField.Reason, reason);
        Occurrence Of(EventKind kind, string topic) => kind.Of(topic).With(EventField.Mirror, name);
    }
}
