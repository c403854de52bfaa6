using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Usage;
using Moldau.Output;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic list</c>.</summary>
internal static class TopicListCommand
{
    // A broker that hangs costs the sizes of its topics, and not the list.
    private static readonly TimeSpan SizeWait = TimeSpan.FromSeconds(2);

    private static readonly Argument<string[]> Names = new("NAME")
    {
        Description = $"Only these topics; also patterns such as {NamePatterns.Syntax}.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<bool> Internal = new("--internal")
    {
        Description = "Include internal topics, such as __consumer_offsets.",
    };

    public static Command Create() =>
        Session
            .SetAction(new Command("list", "List topics, with the size of all their replicas.") { Names, Internal }, RunAsync)
            .WithExamples("moldau topic list", "moldau topic list 'orders-*'", "moldau topic list --json | jq -r '.[].name'");

    private static async Task<int> RunAsync(Session session)
    {
        var listing = new Listing(
            new("Topic", "name"),
            new("Partitions", "partitions", true),
            new("Replicas", "replicationFactor", true),
            new("Id", "id"),
            new("Size", "bytes", true)
        );
        string[] names = session.Parsed.GetValue(Names)!;
        TopicMetadata[] topics =
        [
            .. NamePatterns
                .Filter(await session.Admin.Topics.ListAsync(session.Cancellation), names)
                .Where(topic => !topic.IsInternal || session.Parsed.GetValue(Internal)),
        ];
        Dictionary<string, long> sizes = topics.Length == 0 ? [] : (await ClusterUsage.ReadAsync(session, topics, SizeWait)).Sizes();
        foreach (TopicMetadata topic in topics)
        {
            listing.Add(
                topic.Name,
                topic.Partitions.Count,
                topic.Partitions.Count == 0 ? 0 : topic.Partitions[0].Replicas.Count,
                topic.Id.ToString(),
                sizes.TryGetValue(topic.Name, out long bytes) ? SizeOf(bytes, session) : null
            );
        }

        listing.Write(
            session.Json,
            ifEmpty: names.Length > 0
                ? "There are no such topics that you may see."
                : "There are no topics that you may see. To create one: moldau topic create NAME"
        );
        return ExitCode.Success;
    }

    private static JsonNode SizeOf(long bytes, Session session) =>
        session.Json || Console.IsOutputRedirected ? (JsonNode)bytes : ByteSize.Text(bytes);
}
