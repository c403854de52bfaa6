using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Clusters;

/// <summary><c>moldau cluster logs</c>.</summary>
internal static class ClusterLogsCommand
{
    private static readonly Option<int?> Broker = new("--broker") { Description = "Only this broker.", HelpName = "ID" };

    private static readonly Option<bool> ByTopic = new("--by-topic") { Description = "Show the total of each topic, the largest first." };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("logs", "Show the size of each partition in the brokers' log directories (JBOD).") { Broker, ByTopic },
                RunAsync
            )
            .WithExamples("moldau cluster logs", "moldau cluster logs --by-topic");

    private static async Task<int> RunAsync(Session session)
    {
        int code = ExitCode.Success;
        List<(int Broker, LogDirDescription Directory)> found = [];
        if (session.Parsed.GetValue(Broker) is { } one)
        {
            found.AddRange(
                (await session.Admin.Cluster.DescribeLogDirsAsync(one, session.Cancellation)).Select(directory => (one, directory))
            );
        }
        else
        {
            ClusterDescription cluster = await session.Admin.Cluster.DescribeAsync(session.Cancellation);
            BrokerSurvey survey = (await BrokerSurvey.ReadAsync(session, cluster)).UnlessRefused();
            foreach (int broker in cluster.Brokers.Concat(cluster.Fenced).Select(static broker => broker.Id).Order())
            {
                if (survey.Directories.TryGetValue(broker, out IReadOnlyList<LogDirDescription>? directories))
                {
                    found.AddRange(directories.Select(directory => (broker, directory)));
                    continue;
                }

                string state =
                    !survey.Failures.TryGetValue(broker, out BrokerFailure? failure) ? "is down"
                    : failure.IsRefusal ? $"cannot be asked: {failure.Error.Message}"
                    : "is down, or does not answer at its advertised address";
                Terminal.Error($"broker {broker} {state}: its logs are missing here");
                code = ExitCode.Failure;
            }
        }

        foreach ((int broker, LogDirDescription directory) in found.Where(static each => each.Directory.Error != ErrorCode.None))
        {
            Terminal.Error($"broker {broker}, {directory.Path}: {directory.Error.KafkaName()}");
            code = ExitCode.Failure;
        }

        (session.Parsed.GetValue(ByTopic) ? Totals(found) : Partitions(found)).Write(session.Json);
        return code;
    }

    private static Listing Totals(List<(int Broker, LogDirDescription Directory)> found)
    {
        var listing = new Listing(new("Topic", "topic"), new("Replicas", "replicas", true), new("Bytes", "bytes", true));
        foreach (
            (string topic, (long bytes, int replicas)) in TopicSizes
                .Of(found.Select(static each => each.Directory))
                .OrderByDescending(static each => each.Value.Bytes)
                .ThenBy(static each => each.Key, StringComparer.Ordinal)
        )
            listing.Add(topic, replicas, bytes);
        return listing;
    }

    private static Listing Partitions(List<(int Broker, LogDirDescription Directory)> found)
    {
        var listing = new Listing(
            new("Broker", "broker", true),
            new("Directory", "directory"),
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Bytes", "bytes", true),
            new("Lag", "lag", true)
        );
        foreach ((int broker, LogDirDescription directory) in found)
        {
            foreach (LogDirReplica replica in directory.Replicas.OrderBy(static each => each.Partition, TopicOrder.Partitions))
                listing.Add(broker, directory.Path, replica.Partition.Topic, replica.Partition.Partition, replica.Bytes, replica.OffsetLag);
        }

        return listing;
    }
}
