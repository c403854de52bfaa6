using System.CommandLine;
using System.Globalization;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Clusters;
using Moldau.Protocol;

namespace Moldau.Commands;

/// <summary>Parses arguments that select whole topics (<c>TOPIC</c>) or some of their partitions (<c>TOPIC:0,2</c>).</summary>
internal static class PartitionArguments
{
    public const string Syntax = "TOPIC[:N,N]";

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
            int colon = text.LastIndexOf(':');
            string topic = colon < 0 ? text : text[..colon];
            TopicMetadata found = await DescribedTopic.FindAsync(session, topic);
            IEnumerable<int> numbers =
                colon < 0
                    ? found.Partitions.Select(static partition => partition.Number)
                    : text[(colon + 1)..].Split(',').Select(number => Parse(text, number));
            partitions.AddRange(numbers.Select(number => new TopicPartition(topic, number)));
        }

        return partitions;
    }

    private static int Parse(string text, string number) =>
        int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            ? partition
            : throw new UsageException($"{text}: expected {Syntax}");
}
