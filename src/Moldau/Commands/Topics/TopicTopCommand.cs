using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Topics;

/// <summary><c>moldau topic top</c>.</summary>
internal static class TopicTopCommand
{
    private static readonly Option<double> Interval = new("--interval", "-i")
    {
        Description = "The length of the measurement, in seconds.",
        HelpName = "SECONDS",
        DefaultValueFactory = static _ => 2,
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("top", "Measure how many records and bytes each topic receives, the busiest first.") { Interval },
                RunAsync
            )
            .WithExamples("moldau topic top", "moldau topic top --interval 30");

    private static async Task<int> RunAsync(Session session)
    {
        double seconds = session.Parsed.GetValue(Interval);
        if (seconds is not (> 0 and <= 3600))
            throw new UsageException("--interval: expected more than 0 and at most 3600 seconds");
        TopicPartition[] partitions =
        [
            .. (await session.Admin.Topics.ListAsync(session.Cancellation)).SelectMany(
                static (TopicMetadata topic) => topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Number))
            ),
        ];
        Dictionary<string, long> before = await EndsAsync(session, partitions);
        Dictionary<string, (long Bytes, int Replicas)> sizesBefore = await TopicSizes.ReadAsync(session);
        long start = session.Time.GetTimestamp();
        await Task.Delay(TimeSpan.FromSeconds(seconds), session.Time, session.Cancellation);
        Dictionary<string, long> after = await EndsAsync(session, partitions);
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

    private static async Task<Dictionary<string, long>> EndsAsync(Session session, IReadOnlyCollection<TopicPartition> partitions) =>
        (await LogOffsets.EndsAsync(session, partitions))
            .Where(static end => end.Error == ErrorCode.None)
            .GroupBy(static end => end.Partition.Topic, StringComparer.Ordinal)
            .ToDictionary(static topic => topic.Key, static topic => topic.Sum(static end => end.Offset), StringComparer.Ordinal);
}
