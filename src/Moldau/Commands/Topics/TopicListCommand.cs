using System.CommandLine;
using Moldau.Client.Clusters;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic list</c>.</summary>
internal static class TopicListCommand
{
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
            .SetAction(new Command("list", "List topics.") { Names, Internal }, RunAsync)
            .WithExamples("moldau topic list", "moldau topic list 'orders-*'", "moldau topic list --json | jq -r '.[].name'");

    private static async Task<int> RunAsync(Session session)
    {
        var listing = new Listing(
            new("Topic", "name"),
            new("Partitions", "partitions", true),
            new("Replicas", "replicationFactor", true),
            new("Id", "id")
        );
        string[] names = session.Parsed.GetValue(Names)!;
        foreach (TopicMetadata topic in NamePatterns.Filter(await session.Admin.Topics.ListAsync(session.Cancellation), names))
        {
            if (topic.IsInternal && !session.Parsed.GetValue(Internal))
                continue;
            listing.Add(
                topic.Name,
                topic.Partitions.Count,
                topic.Partitions.Count == 0 ? 0 : topic.Partitions[0].Replicas.Count,
                topic.Id.ToString()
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
}
