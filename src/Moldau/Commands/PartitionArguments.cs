using System.CommandLine;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Commands;

/// <summary>Parses arguments that select whole topics (<c>TOPIC</c>) or some of their partitions (<c>TOPIC:0,2</c>).</summary>
internal static class PartitionArguments
{
    public const string Syntax = PartitionText.Syntax;

    /// <summary>The option that selects partitions of the topics that a command names.</summary>
    public static readonly Option<int[]> Numbers = new("--partition", "-p")
    {
        Description = "Only this partition; repeatable.",
        HelpName = "N",
    };

    /// <summary>Returns the selected partitions. A topic without partition numbers selects all of its partitions.</summary>
    /// <exception cref="UsageException">An argument is malformed.</exception>
    /// <exception cref="Client.KafkaException">A topic does not exist.</exception>
    public static async Task<List<TopicPartition>> ResolveAsync(Session session, IEnumerable<string> texts)
    {
        List<TopicPartition> partitions = [];
        foreach (string text in texts)
        {
            (string topic, int[]? named) = PartitionText.Parse(text);
            TopicMetadata found = await DescribedTopic.FindAsync(session, topic);
            IEnumerable<int> numbers = named ?? found.Partitions.Select(static partition => partition.Number);
            partitions.AddRange(numbers.Select(number => new TopicPartition(topic, number)));
        }

        return partitions;
    }
}
