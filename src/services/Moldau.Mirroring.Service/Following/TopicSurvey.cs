using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Mirroring.Service.Coordinating;
using Moldau.Mirroring.Service.Copying;
using Moldau.Mirroring.Service.Sources;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service.Following;

/// <summary>Represents a topic of the source that is copied.</summary>
/// <param name="Source">The topic at the source.</param>
/// <param name="Configs">Its configs there; none if the source does not show them.</param>
/// <param name="Here">Its copy; null if that has to be created.</param>
internal sealed record SurveyedTopic(TopicMetadata Source, IReadOnlyList<ConfigEntry> Configs, MirrorTopic? Here)
{
    /// <summary>Gets the clusters from which the source copies the topic.</summary>
    public IReadOnlyList<string> Upstream => MirrorSource.Parse(ValueOf(TopicKeys.MirrorSource.Name))?.Clusters ?? [];

    /// <summary>Gets how long the source keeps records and tombstones; null if for ever.</summary>
    public long? KeepsMs => ((long?[])[LimitOf("delete", "retention.ms"), LimitOf("compact", "delete.retention.ms")]).Min();

    public bool IsCompacted => ValueOf("cleanup.policy")?.Contains("compact", StringComparison.Ordinal) == true;

    private long? LimitOf(string policy, string key) =>
        ValueOf("cleanup.policy")?.Contains(policy, StringComparison.Ordinal) == true
        && long.TryParse(ValueOf(key), CultureInfo.InvariantCulture, out long ms)
        && ms >= 0
            ? ms
            : null;

    private string? ValueOf(string key) => Configs.FirstOrDefault(each => each.Name == key)?.Value;
}

/// <summary>Compares the topics of a source with those here. It changes nothing.</summary>
internal sealed class TopicSurvey
{
    private const int ConfigsPerRequest = 500;

    private readonly Dictionary<string, string> conflicts = new(StringComparer.Ordinal);

    // The topics with a copy or an ending.
    private readonly HashSet<string> known = new(StringComparer.Ordinal);

    /// <summary>Gets the id of the source.</summary>
    public string ClusterId { get; private init; } = "";

    /// <summary>Gets the topics of the source that the patterns select or that have an ending, by name.</summary>
    public Dictionary<string, TopicMetadata> AtSource { get; } = new(StringComparer.Ordinal);

    public List<SurveyedTopic> Copied { get; } = [];

    public List<NotCopied> NotCopied { get; } = [];

    /// <summary>Gets the topics that the source has, that are refused, and of which this mirror has never had a copy.</summary>
    public IEnumerable<NotCopied> Lacking =>
        NotCopied.Where(each => each.IsProblem && AtSource.ContainsKey(each.Name) && !known.Contains(each.Name));

    /// <summary>Gets the topics that lack their copy or partitions of it, for the status of a paused mirror.</summary>
    public IEnumerable<NotCopied> Pending =>
        from each in Copied
        let partitions = each.Here?.Image.Partitions.Count ?? 0
        where partitions < each.Source.Partitions.Count
        let lacking = partitions == 0 ? "it has no copy" : $"its copy lacks the partitions from {partitions}"
        select new NotCopied(CopiedKind.Topic, each.Source.Name, $"{lacking}, because the mirror is paused") { IsPending = true };

    /// <summary>Gets the topics that come from this cluster.</summary>
    public List<string> Circular { get; } = [];

    /// <summary>Gets the stops of the topics that were created again at the source, by their id here.</summary>
    public Dictionary<Uuid, CopyStop> Recreated { get; } = [];

    /// <summary>Asks the source.</summary>
    /// <param name="host">The broker.</param>
    /// <param name="mirror">The mirror.</param>
    /// <param name="state">Has the endings.</param>
    /// <param name="source">A client from <see cref="SourceClient"/>.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <param name="replaced">The topics whose copies are about to be deleted, and count as absent.</param>
    public static async Task<TopicSurvey> TakeAsync(
        MirrorHost host,
        Mirror mirror,
        CoordinatorState state,
        KafkaClient source,
        CancellationToken cancellation,
        HashSet<string>? replaced = null
    )
    {
        var survey = new TopicSurvey { ClusterId = source.Snapshot.ClusterId! };
        Predicate<string> selects = MirrorDefinition.Selecting(mirror.Definition.Topics);
        foreach (ListedTopic topic in await source.Admin.Topics.ListNamesAsync(cancellation))
        {
            if (!topic.IsInternal && (selects(topic.Name) || state.Endings.GetValueOrDefault(topic.Name)?.Mirror == mirror.Definition.Name))
                survey.AtSource[topic.Name] = topic.Describe();
        }

        List<(TopicMetadata Source, MirrorTopic? Here)> candidates = survey.Compare(host, mirror, state, selects, replaced ?? []);
        foreach ((TopicMetadata Source, MirrorTopic? Here)[] chunk in candidates.Chunk(ConfigsPerRequest))
        {
            IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> configs = await SourceProbe.ConfigsAsync(
                source,
                [.. chunk.Select(static each => each.Source.Name)],
                keys: null,
                cancellation
            );
            foreach ((TopicMetadata topic, MirrorTopic? here) in chunk)
                survey.Add(topic, configs.GetValueOrDefault(topic.Name), here, host.Node.ClusterId);
        }

        return survey;
    }

    /// <summary>Adds a topic that needs attention.</summary>
    public void Refuse(string topic, string reason) => NotCopied.Add(new NotCopied(CopiedKind.Topic, topic, reason) { IsProblem = true });

    private void Skip(CopiedKind kind, string topic, string reason) => NotCopied.Add(new NotCopied(kind, topic, reason));

    private void AddRecreated(MirrorTopic here, string evidence) =>
        Recreated[here.Id] = new CopyStop(StopKind.Recreated, 0, $"{SourceFetcher.OtherTopic}, {evidence}");

    private List<(TopicMetadata, MirrorTopic?)> Compare(
        MirrorHost host,
        Mirror mirror,
        CoordinatorState state,
        Predicate<string> selects,
        HashSet<string> replaced
    )
    {
        MetadataImage image = host.Image;
        string name = mirror.Definition.Name;
        Dictionary<string, MirrorTopic> copies = host.TopicsIn(image).ToDictionary(static each => each.Name, StringComparer.Ordinal);
        Func<string, string?> objectionTo = mirror.Objections(host);
        List<(TopicMetadata, MirrorTopic?)> candidates = [];
        IEnumerable<string> named = mirror
            .Definition.Topics.Select(static each => each.Trim())
            .Where(each => each.AsSpan().IndexOfAny("*?!") < 0 && selects(each));
        foreach (
            string topic in AtSource
                .Keys.Union(copies.Values.Where(each => each.Source.Mirror == name).Select(static each => each.Name))
                .Union(named)
        )
        {
            MirrorTopic? here = copies.GetValueOrDefault(topic);
            if (here?.Source.Mirror == name || state.Endings.ContainsKey(topic))
                known.Add(topic);
            if (state.Endings.GetValueOrDefault(topic) is { } ending && ending.Mirror == name)
            {
                if (!mirror.IsEnded && image.Topics.Find(topic) is null)
                    Skip(
                        CopiedKind.Topic,
                        topic,
                        $"it has ended and was deleted here; 'moldau mirror continue {name} --topics {topic}' copies it again"
                    );
                else if (
                    here is null
                    && AtSource.TryGetValue(topic, out TopicMetadata? later)
                    && Outgrown(ending, later, state) is { } reason
                )
                    Refuse(topic, reason);
                continue;
            }

            if (ServiceTopics.Contains(topic, host.Node.Options.Values.Get(MoldauKeys.AuditTopic)))
                Skip(CopiedKind.Topic, topic, "it belongs to a built-in service; schemas are copied with --schemas");
            else if (Conflict(mirror, topic, here, image) is { } conflict)
                conflicts[topic] = conflict;
            else if (objectionTo(topic) is { } objection)
                NotCopied.Add(new NotCopied(CopiedKind.Topic, topic, objection) { IsProblem = true, IsDenied = selects(topic) });
            else if (!AtSource.TryGetValue(topic, out TopicMetadata? there))
                Refuse(topic, "the source does not have it, or hides it from the mirror's user");
            else if (there.Error != ErrorCode.None || there.Partitions.Count == 0)
                Refuse(topic, $"the source answers {there.Error.KafkaName()}");
            else if (replaced.Contains(topic))
                candidates.Add((there, null));
            else if (here is not null && SourceChecks.IsRecreated(here.Source.TopicId, there.Id))
                AddRecreated(here, $"with the id {there.Id}");
            else if (here?.Source.TopicId == Uuid.Zero && there.Partitions.Count < here.Image.Partitions.Count)
                AddRecreated(here, "with fewer partitions");
            else
                candidates.Add((there, here));
        }

        // A circle looks like a conflict. Only the configs at the source tell them apart.
        foreach ((string topic, string conflict) in conflicts.Where(each => !AtSource.ContainsKey(each.Key)))
            Refuse(topic, conflict);
        return [.. candidates, .. conflicts.Keys.Where(AtSource.ContainsKey).Select(topic => (AtSource[topic], (MirrorTopic?)null))];
    }

    // Late writes are counted for the partitions of the copy. These are the other places that the source's clients can write to.
    private static string? Outgrown(Ending ending, TopicMetadata there, CoordinatorState state) =>
        there.Error != ErrorCode.None ? null
        : there.Id.ToString() != ending.SourceId && ending.SourceId != Uuid.Zero.ToString()
            ? "its copy has ended, and the source has another topic with this name"
        : there.Partitions.Where(each => !state.Positions.ContainsKey(new PartitionKey(ending.TopicId, each.Number))).ToArray()
            is { Length: > 0 } added
            ? $"its copy has ended without the partitions from {added.Min(static each => each.Number)}, which the source has added"
        : null;

    private static string? Conflict(Mirror mirror, string topic, MirrorTopic? here, MetadataImage image) =>
        here is not null
            ? (here.Source.Mirror == mirror.Definition.Name ? null : $"the mirror '{here.Source.Mirror}' copies a topic of this name")
        : image.Topics.Find(topic) is not null ? "this cluster has a topic of this name that is no copy of it"
        : mirror.IsEnded ? "the source has got it after the mirror had ended"
        : null;

    private void Add(TopicMetadata topic, IReadOnlyList<ConfigEntry>? configs, MirrorTopic? here, string ownClusterId)
    {
        var surveyed = new SurveyedTopic(topic, configs ?? [], here);
        if (surveyed.Upstream.Contains(ownClusterId))
        {
            Circular.Add(topic.Name);
            Refuse(topic.Name, "the source copies it from this cluster, and mirrors in a circle are refused");
        }
        else if (conflicts.TryGetValue(topic.Name, out string? conflict))
            Refuse(topic.Name, conflict);
        else
            Copied.Add(surveyed);
        if (configs is null)
            Skip(CopiedKind.Config, topic.Name, "the source does not show it; grant the mirror's user DescribeConfigs, or use --config");
        if (topic.Id == Uuid.Zero)
            Skip(CopiedKind.Config, topic.Name, "the source has no topic id, so a topic that is created again shows only by its records");
    }
}
