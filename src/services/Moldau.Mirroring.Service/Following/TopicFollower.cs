using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Policies;
using Moldau.Protocol;
using ConfigChange = Moldau.Client.Admin.ConfigChange;

namespace Moldau.Mirroring.Service.Following;

/// <summary>Creates the topics of a survey, adds their partitions and changes their configs. What fails is added to the survey.</summary>
internal static class TopicFollower
{
    // The controller limits the records of one request.
    private const int PartitionsPerRequest = 2000;

    /// <summary>Makes the changes. Returns the topics that were changed, or should have been.</summary>
    public static async Task<HashSet<string>> PassAsync(MirrorHost host, Mirror mirror, TopicSurvey survey, CancellationToken cancellation)
    {
        HashSet<string> changed = [];
        List<NewTopic> creations = [];
        PolicyJudge judge = host.Node.Context.DynamicConfig.JudgeOf(host.Image);
        foreach (SurveyedTopic topic in survey.Copied)
        {
            string name = topic.Source.Name;
            SortedDictionary<string, string> wanted = TopicConfigs.Of(name, topic.Configs, mirror.Definition, survey.NotCopied);
            if (topic.Here is null)
                creations.Add(Define(host, mirror, topic, wanted, judge.Policies.For(name)));
            else if (
                await ChangeAsync(
                    host,
                    survey,
                    topic,
                    ChangesOf(host.ConfigsOf(name), mirror.Definition, topic, wanted, judge),
                    cancellation
                )
            )
                changed.Add(name);
        }

        int partitions = 0;
        foreach (IGrouping<int, NewTopic> chunk in creations.GroupBy(each => (partitions += each.Partitions) / PartitionsPerRequest))
        {
            foreach (TopicCreation result in await host.Here.Admin.Topics.CreateAsync([.. chunk], cancellation: cancellation))
            {
                changed.Add(result.Name);
                if (result.Error is not (ErrorCode.None or ErrorCode.TopicAlreadyExists))
                    survey.Refuse(result.Name, $"it cannot be created here: {result.Message ?? result.Error.KafkaName()}");
            }
        }

        return changed;
    }

    private static List<ConfigChange> ChangesOf(
        IReadOnlyDictionary<string, string> current,
        MirrorDefinition definition,
        SurveyedTopic topic,
        SortedDictionary<string, string> wanted,
        PolicyJudge judge
    )
    {
        List<ConfigChange> changes = TopicConfigs.Changes(current, wanted, judge.DefaultsFor(topic.Source.Name, wanted));
        // A topic keeps the configs that the source has last shown.
        if (topic.Configs.Count == 0)
            changes.RemoveAll(each => !definition.Configs.ContainsKey(each.Name));
        // Not set at the creation, which a controller of 2dbd0536 would then refuse.
        string key = TopicKeys.MirrorRetention.Name;
        string? applies = definition.HasOwnRetention() ? "true" : null;
        if (current.GetValueOrDefault(key) != applies)
            changes.Add(
                new ConfigChange(key, applies is null ? Client.Admin.ConfigOperation.Delete : Client.Admin.ConfigOperation.Set, applies)
            );
        return changes;
    }

    // The configs are created with the topic, so that none of our defaults ever applies to a copied record.
    private static NewTopic Define(
        MirrorHost host,
        Mirror mirror,
        SurveyedTopic topic,
        SortedDictionary<string, string> configs,
        TopicPolicy? policy
    )
    {
        int partitions = topic.Source.Partitions.Count,
            atSource = topic.Source.Partitions.Max(static each => each.Replicas.Count),
            byDefault = Math.Max(host.Node.Options.Values.Get(TopicDefaultKeys.DefaultReplicationFactor), policy?.LeastFactor ?? 1);
        var source = new MirrorSource(mirror.Definition.Name, topic.Source.Id, partitions, [mirror.SourceClusterId, .. topic.Upstream]);
        (configs[TopicKeys.WriteMode.Name], configs[TopicKeys.MirrorSource.Name]) = ("mirror", source.ToString());
        short replicas = mirror.Definition.ReplicationFactor
            ?? (short)Math.Max(byDefault, Math.Min(atSource, host.Image.Cluster.Brokers.Count));
        return new NewTopic(topic.Source.Name, partitions, replicas) { Configs = configs };
    }

    private static async Task<bool> ChangeAsync(
        MirrorHost host,
        TopicSurvey survey,
        SurveyedTopic topic,
        List<ConfigChange> changes,
        CancellationToken cancellation
    )
    {
        (string name, int partitions) = (topic.Source.Name, topic.Source.Partitions.Count);
        bool lacksPartitions = partitions > topic.Here!.Image.Partitions.Count;
        try
        {
            if (changes.Count > 0)
                await host.AlterTopicAsync(name, changes, cancellation);
        }
        catch (KafkaException refusal) when (!refusal.IsRetriable)
        {
            survey.Refuse(name, $"its configs cannot be changed here: {refusal.Message}");
        }

        if (
            lacksPartitions
            && await host.Here.Admin.Topics.AddPartitionsAsync(name, partitions, cancellation: cancellation)
                is { Error: not (ErrorCode.None or ErrorCode.InvalidPartitions) } failed
        )
            survey.Refuse(name, $"its new partitions cannot be added here: {failed.Message ?? failed.Error.KafkaName()}");
        return changes.Count > 0 || lacksPartitions;
    }
}
