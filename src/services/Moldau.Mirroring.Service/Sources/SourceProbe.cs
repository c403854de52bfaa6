using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Connections;
using Moldau.Mirroring.Service.Following;
using Moldau.Mirroring.Service.Following.Offsets;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service.Sources;

/// <summary>Finds out which optional features a source lacks. A mirror needs only what a consumer needs.</summary>
internal static class SourceProbe
{
    private const int TopicsShown = 5;
    private const string OnlyCompared =
        "is noticed only by comparing the last copied record; without that record the copy is reported as unconfirmed";

    /// <summary>Returns the configs of the topics for which a cluster shows them.</summary>
    public static async Task<IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>>> ConfigsAsync(
        KafkaClient client,
        IReadOnlyCollection<string> topics,
        IReadOnlyCollection<string>? keys,
        CancellationToken cancellation
    )
    {
        try
        {
            return await client.Admin.Configs.DescribeKeysAsync(topics, keys, cancellation);
        }
        catch (UnsupportedApiException)
        {
            return new Dictionary<string, IReadOnlyList<ConfigEntry>>();
        }
    }

    /// <summary>Returns the <see cref="MirrorPreview.Warnings"/> of a definition.</summary>
    public static async Task<List<string>> RunAsync(
        KafkaClient client,
        MirrorDefinition definition,
        TopicSurvey survey,
        CancellationToken cancellation
    )
    {
        KafkaConnection connection = await client.Cluster.AnyAsync(false, cancellation);
        List<string> found = [];
        if (
            Lacks(ApiKey.OffsetForLeaderEpoch)
            || survey.Copied.Exists(static topic => topic.Source.Partitions.All(static each => each.LeaderEpoch < 0))
        )
            found.Add($"the source has no leader epochs (OffsetForLeaderEpoch), so a loss of records there {OnlyCompared}");
        found.AddRange(OfTopics(definition, survey));
        if (Lacks(ApiKey.ListGroups))
            found.Add(
                "the source does not list its groups (ListGroups), so offsets follow only for the groups that --groups names in full"
            );
        if (Lacks(ApiKey.DescribeGroups))
            found.Add("the source does not describe its groups (DescribeGroups), so a promotion cannot wait for their members");
        if (definition.Acls && Lacks(ApiKey.DescribeAcls))
            found.Add("the source does not list ACLs (DescribeAcls), so none are copied, and a promotion waits until --acls is false");
        found.AddRange(await OfGroupsAsync(new GroupRequests(client, cancellation), MirrorDefinition.SelectingGroups(definition.Groups)));
        return found;

        bool Lacks(ApiKey api) => connection.Versions.Pick(api, short.MaxValue) is null;
    }

    private static IEnumerable<string> OfTopics(MirrorDefinition definition, TopicSurvey survey)
    {
        if (survey.Copied.Exists(static each => each.Source.Id == Uuid.Zero))
            yield return $"the source has no topic ids, so a topic that is created again {OnlyCompared}";
        if (Names(static each => each.Configs.Count == 0) is { } hidden)
            yield return $"the source does not show the configs of {hidden} (DescribeConfigs), so new copies get no retention and no compaction unless --config sets them";
        if (definition.Since is not null && Names(static each => each is { IsCompacted: true, Here: null }) is { } compacted)
            yield return $"the compacted {compacted} will lack all keys that were last written before --since; copy changelogs from the beginning";
        foreach (string entry in definition.ExcludedFromPoint)
        {
            Predicate<TopicPartition> matches = (definition with { ExcludedFromPoint = [entry] }).Exclusions();
            if (!survey.AtSource.Values.Any(topic => topic.Partitions.Any(each => matches(new TopicPartition(topic.Name, each.Number)))))
                yield return $"the exclusion '{entry}' matches no partition of the mirror; a single partition is TOPIC:PARTITION";
        }

        string? Names(Predicate<SurveyedTopic> selects) =>
            survey.Copied.FindAll(selects) is { Count: > 0 } topics
                ? string.Join(", ", topics.Take(TopicsShown).Select(static each => each.Source.Name))
                    + (topics.Count > TopicsShown ? $" and {topics.Count - TopicsShown} more" : "")
                : null;
    }

    private static async Task<List<string>> OfGroupsAsync(GroupRequests groups, NamePatterns patterns)
    {
        List<string> found = (await groups.FindHiddenAsync(patterns)).ConvertAll(static pattern =>
            $"the source hides groups that match '{pattern}', so their offsets do not follow, and a promotion waits; "
            + "grant the mirror's user Describe on them, or change --groups"
        );
        // A source that has never had a group lacks the topic too.
        ErrorCode error = patterns.IsEmpty ? ErrorCode.None : (await groups.DescribeOffsetsTopicAsync()).Error;
        if (error == ErrorCode.TopicAuthorizationFailed || (error != ErrorCode.None && (await groups.ListAsync()).Groups.Count > 0))
            found.Add("the source hides __consumer_offsets, so a promotion cannot tell that a group coordinator is down");
        return found;
    }
}
