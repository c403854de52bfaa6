using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Operations.Permissions;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Transactions;

/// <summary><c>moldau transaction find-hanging</c>.</summary>
internal static class TransactionFindHangingCommand
{
    private static readonly Argument<string[]> Topics = new("TOPIC")
    {
        Description = $"The topics to search, as {PartitionArguments.Syntax}. Default: all.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<double> Idle = new("--idle")
    {
        Description =
            "How long ago the last record must have been written, in minutes. Use at least transaction.max.timeout.ms of the brokers.",
        HelpName = "MINUTES",
        DefaultValueFactory = static _ => 15,
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command(
                    "find-hanging",
                    "Find transactions that no coordinator will end. Consumers with read_committed stop at their first record."
                )
                {
                    Topics,
                    Idle,
                },
                RunAsync
            )
            .WithExamples("moldau transaction find-hanging", "moldau transaction find-hanging orders --idle 30");

    private static async Task<int> RunAsync(Session session)
    {
        TimeSpan idle = TimeArgument.Period(Idle.Name, session.Parsed.GetValue(Idle), TimeSpan.FromMinutes(1), "minutes");
        string[] topics = session.Parsed.GetValue(Topics)!;
        List<TopicPartition> searched =
            topics.Length > 0 ? await PartitionArguments.ResolveAsync(session, topics) : await AllAsync(session);
        var listing = new Listing(
            new("Topic", "topic"),
            new("Partition", "partition", true),
            new("Producer", "producerId", true),
            new("Epoch", "epoch", true),
            new("Coordinator epoch", "coordinatorEpoch", true),
            new("Start offset", "startOffset", true),
            new("Last timestamp", "lastTimestamp", true)
        );
        IReadOnlyList<OpenTransaction> hanging = await session.Admin.Transactions.FindHangingAsync(searched, idle, session.Cancellation);
        if (hanging.Count > 0)
            await Visibility.RequireTransactionsAsync(session, Terminal.Warning);
        foreach ((TopicPartition partition, ActiveProducer producer) in hanging)
        {
            listing.Add(
                partition.Topic,
                partition.Partition,
                producer.ProducerId,
                producer.Epoch,
                producer.CoordinatorEpoch,
                producer.TransactionStart,
                producer.LastTimestampMs
            );
        }

        listing.Write(session.Json, ifEmpty: "There are no hanging transactions.");
        return ExitCode.Success;
    }

    private static async Task<List<TopicPartition>> AllAsync(Session session)
    {
        await Visibility.RequireTopicsAsync(session, Terminal.Warning);
        return [.. DescribedTopic.PartitionsOf(await session.Admin.Topics.ListAsync(session.Cancellation)).Select(static each => each.Id)];
    }
}
