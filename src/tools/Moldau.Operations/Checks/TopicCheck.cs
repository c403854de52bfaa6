using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.Operations.Checks;

/// <summary>Combines the checks of the creation, change and deletion of topics.</summary>
internal static class TopicCheck
{
    /// <summary>Warns of the configs of topics that were created, or validated.</summary>
    /// <param name="check">The check.</param>
    /// <param name="configs">The configs that were asked for.</param>
    /// <param name="results">The answer of the cluster.</param>
    /// <param name="factor">The replication factor that was asked for; negative for the default.</param>
    public static void OfCreation(
        ChangeCheck check,
        IReadOnlyDictionary<string, string> configs,
        IReadOnlyList<TopicCreation> results,
        int factor
    )
    {
        TopicCreation[] created = [.. results.Where(static each => each.Error == ErrorCode.None)];
        if (created.Length == 0)
            return;
        ValueCheck.WarnOfLimits(check, configs);
        ValueCheck.WarnOfMinIsr(
            check,
            configs.GetValueOrDefault(ValueCheck.MinIsr),
            created.Select(each => (each.Name, factor > 0 ? factor : each.ReplicationFactor))
        );
    }

    /// <summary>Warns before a topic gets other configs, more partitions or another replication factor.</summary>
    public static Task BeforeChangeAsync(
        ChangeCheck check,
        string name,
        IReadOnlyList<ConfigChange> changes,
        int? partitions = null,
        int? factor = null
    ) => check.RunAsync(ConfigCheck.Question, async () =>
        {
            // The change itself reports a topic that is missing.
            TopicMetadata topic = (await check.Cluster.Admin.Topics.DescribeAsync([name], check.Cluster.Cancellation))[0];
            if (topic.Error != ErrorCode.None)
                return;
            var readers = new TopicReaders(check);
            await new ConfigCheck(check, readers).RunAsync(new ConfigResource(ConfigResourceType.Topic, name), changes, factor);
            await readers.BeforeGrowthAsync(name, topic.Partitions.Count, partitions ?? 0);
        });

    /// <summary>Warns before topics are deleted.</summary>
    public static async Task BeforeDeletionAsync(ChangeCheck check, IReadOnlyCollection<string> names)
    {
        var readers = new TopicReaders(check);
        foreach (string name in names)
            await readers.BeforeDeletionAsync(name);
        await LiveClients.WarnAsync(
            check,
            client => !client.IsNode && client.Topics.Any(each => names.Contains(each.Topic)),
            "these connected clients use what is deleted, and may create it again"
        );
    }
}
