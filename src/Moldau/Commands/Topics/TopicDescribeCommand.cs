using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Commands.Insight;
using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Insight;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Security.Sasl;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic describe</c>.</summary>
internal static class TopicDescribeCommand
{
    private static readonly Argument<string[]> Names = new("NAME")
    {
        Description = $"The topics, or patterns such as {NamePatterns.Syntax}.",
        Arity = ArgumentArity.OneOrMore,
    };

    // The leaders have just answered. One that has not read the metadata of its tier yet is not waited for.
    private static readonly TimeSpan TierWait = TimeSpan.FromSeconds(3);

    public static Command Create() =>
        Session
            .SetAction(new Command("describe", "Show the partitions, leaders, offsets and configuration of topics.") { Names }, RunAsync)
            .WithExamples("moldau topic describe lines", "moldau topic describe 'orders-*'");

    private static async Task<int> RunAsync(Session session)
    {
        int code = ExitCode.Success;
        var descriptions = new JsonArray();
        Task<ClusterInsight>? reports = null;
        HashSet<int> silent = [];
        string[] names = await NamePatterns.ExpandAsync(session, session.Parsed.GetValue(Names)!);
        foreach (TopicMetadata topic in await session.Admin.Topics.DescribeAsync(names, session.Cancellation))
        {
            if (topic.Error != ErrorCode.None)
            {
                Terminal.Error($"topic '{topic.Name}': {AccessErrors.Explain(topic.Error, ApiKey.Metadata)}");
                code = ExitCode.Failure;
                continue;
            }

            Listing partitions = await TopicTables.PartitionsAsync(session, topic, silent, Terminal.Warning);
            List<ConfigEntry> configs = await OwnSettingsAsync(session, topic.Name);
            TopicTier? tier = TopicTier.IsEnabled(configs)
                ? await TopicTier.ReadAsync(session, topic, reports ??= InsightReading.ReadAsync(session, InsightParts.Tier), TierWait)
                : null;
            if (session.Json)
                descriptions.Add((JsonNode)ToJson(topic, partitions, configs, tier));
            else
                Write(topic, partitions, configs, tier);
        }

        if (session.Json)
            JsonText.Write(descriptions);
        return code;
    }

    private static async Task<List<ConfigEntry>> OwnSettingsAsync(Session session, string topic) =>
        [.. (await DescribedTopic.ConfigsAsync(session, topic)).Where(static entry => entry.Source == ConfigSource.DynamicTopic)];

    private static void Write(TopicMetadata topic, Listing partitions, List<ConfigEntry> configs, TopicTier? tier)
    {
        Console.Out.WriteLine($"Topic {topic.Name}  id {topic.Id}{(topic.IsInternal ? "  internal" : "")}");
        foreach (ConfigEntry entry in configs)
            Console.Out.WriteLine($"  {entry.Name}={entry.Value}");
        partitions.WriteText();
        if (tier is null)
            return;
        Console.Out.WriteLine(SafeText.OneLine($"Tiered storage{(tier.Store is null ? "" : $"  {tier.Store}")}"));
        tier.Partitions.WriteNames();
        foreach (string gap in tier.Gaps)
            Terminal.Warning(SafeText.OneLine(gap));
    }

    private static JsonObject ToJson(TopicMetadata topic, Listing partitions, List<ConfigEntry> configs, TopicTier? tier)
    {
        var values = new JsonObject();
        foreach (ConfigEntry entry in configs)
            values.Add(entry.Name, entry.Value);
        var description = new JsonObject
        {
            ["name"] = topic.Name,
            ["id"] = topic.Id.ToString(),
            ["internal"] = topic.IsInternal,
            ["configs"] = values,
            ["partitions"] = partitions.ToJson(),
        };
        if (tier is not null)
            description["tier"] = new JsonObject { ["store"] = tier.Store, ["partitions"] = tier.Partitions.ToJson() };
        return description;
    }
}
