using System.CommandLine;
using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Commands.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic top</c>.</summary>
internal static class TopicTopCommand
{
    private static readonly Argument<string[]> Names = new("NAME")
    {
        Description = $"Only these topics; also patterns such as {NamePatterns.Syntax}.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<bool> Partitions = new("--partitions")
    {
        Description = "Show each partition, with its share of the topic and the bytes that clients write and read.",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("top", "Measure how many records and bytes each topic or partition receives, the busiest first.")
                {
                    Names,
                    InsightReading.Interval,
                    Partitions,
                },
                RunAsync
            )
            .WithExamples("moldau topic top", "moldau topic top --interval 30", "moldau topic top orders --partitions");

    private static async Task<int> RunAsync(Session session)
    {
        TimeSpan interval = InsightReading.IntervalOf(session);
        string[] names = session.Parsed.GetValue(Names)!;
        TopicMetadata[] topics = [.. NamePatterns.Filter(await session.Admin.Topics.ListAsync(session.Cancellation), names)];
        if (topics.Length == 0 && names.Length > 0)
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"no topic matches '{string.Join("', '", names)}'");
        return session.Parsed.GetValue(Partitions)
            ? await PartitionTop.RunAsync(session, topics, showsIdle: names.Length > 0)
            : await RunAsync(session, topics, interval);
    }

    private static async Task<int> RunAsync(Session session, TopicMetadata[] topics, TimeSpan interval)
    {
        Dictionary<string, long> before = await EndsAsync(session, topics);
        Dictionary<string, (long Bytes, int Replicas)> sizesBefore = await TopicSizes.ReadAsync(session);
        long start = session.Time.GetTimestamp();
        await Task.Delay(interval, session.Time, session.Cancellation);
        Dictionary<string, long> after = await EndsAsync(session, topics);
        Dictionary<string, (long Bytes, int Replicas)> sizes = await TopicSizes.ReadAsync(session);
        double took = session.Time.GetElapsedTime(start).TotalSeconds;
        var listing = new Listing(
            new("Topic", "topic"),
            new("Records/s", "recordsPerSecond", true),
            new("Bytes/s", "bytesPerSecond", true),
            new("Bytes", "bytes", true)
        );
        foreach (
            (string topic, long records) in after
                .Select(each => (each.Key, each.Value - before.GetValueOrDefault(each.Key)))
                .OrderByDescending(static each => each.Item2)
                .ThenBy(static each => each.Key, StringComparer.Ordinal)
        )
        {
            // Retention may have deleted more than was written.
            long written = Math.Max(0, sizes.GetValueOrDefault(topic).Bytes - sizesBefore.GetValueOrDefault(topic).Bytes);
            listing.Add(
                topic,
                Math.Round(Math.Max(0, records) / took, 1),
                Math.Round(written / took),
                sizes.GetValueOrDefault(topic).Bytes
            );
        }

        listing.Write(session.Json);
        return ExitCode.Success;
    }

    private static async Task<Dictionary<string, long>> EndsAsync(Session session, TopicMetadata[] topics) =>
        (await PartitionTop.EndsAsync(session, topics))
            .GroupBy(static end => end.Key.Topic, StringComparer.Ordinal)
            .ToDictionary(static topic => topic.Key, static topic => topic.Sum(static end => end.Value), StringComparer.Ordinal);
}
