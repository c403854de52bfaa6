using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic describe</c>.</summary>
internal static class TopicDescribeCommand
{
    private static readonly Argument<string[]> Names = new("NAME")
    {
        Description = $"The topics, or patterns such as {NamePatterns.Syntax}.",
        Arity = ArgumentArity.OneOrMore,
    };

    public static Command Create() =>
        Session
            .SetAction(new Command("describe", "Show the partitions, leaders, offsets and configuration of topics.") { Names }, RunAsync)
            .WithExamples("moldau topic describe lines", "moldau topic describe 'orders-*'");

    private static async Task<int> RunAsync(Session session)
    {
        int code = ExitCode.Success;
        var descriptions = new JsonArray();
        string[] names = await NamePatterns.ExpandAsync(session, session.Parsed.GetValue(Names)!);
        foreach (TopicMetadata topic in await session.Admin.Topics.DescribeAsync(names, session.Cancellation))
        {
            if (topic.Error != ErrorCode.None)
            {
                Terminal.Error($"topic '{topic.Name}': {AccessErrors.Explain(topic.Error, ApiKey.Metadata)}");
                code = ExitCode.Failure;
                continue;
            }

            Listing partitions = await TopicTables.PartitionsAsync(session, topic);
            List<ConfigEntry> configs =
            [
                .. (
                    await session.Admin.Configs.DescribeAsync(
                        new ConfigResource(ConfigResourceType.Topic, topic.Name),
                        cancellation: session.Cancellation
                    )
                ).Where(static entry => entry.Source == ConfigSource.DynamicTopic),
            ];
            if (session.Json)
                descriptions.Add((JsonNode)ToJson(topic, partitions, configs));
            else
                Write(topic, partitions, configs);
        }

        if (session.Json)
            JsonText.Write(descriptions);
        return code;
    }

    private static void Write(TopicMetadata topic, Listing partitions, List<ConfigEntry> configs)
    {
        Console.Out.WriteLine($"Topic {topic.Name}  id {topic.Id}{(topic.IsInternal ? "  internal" : "")}");
        foreach (ConfigEntry entry in configs)
            Console.Out.WriteLine($"  {entry.Name}={entry.Value}");
        partitions.WriteText();
    }

    private static JsonObject ToJson(TopicMetadata topic, Listing partitions, List<ConfigEntry> configs)
    {
        var values = new JsonObject();
        foreach (ConfigEntry entry in configs)
            values.Add(entry.Name, entry.Value);
        return new JsonObject
        {
            ["name"] = topic.Name,
            ["id"] = topic.Id.ToString(),
            ["internal"] = topic.IsInternal,
            ["configs"] = values,
            ["partitions"] = partitions.ToJson(),
        };
    }
}
