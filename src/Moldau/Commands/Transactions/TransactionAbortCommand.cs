using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.Permissions;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Transactions;

/// <summary><c>moldau transaction abort</c>.</summary>
internal static class TransactionAbortCommand
{
    private static readonly Argument<string> Topic = new("TOPIC") { Description = "The topic." };
    private static readonly Option<int> Partition = new("--partition", "-p") { Description = "The partition. Default: 0.", HelpName = "N" };
    private static readonly Option<long?> StartOffset = new("--start-offset")
    {
        Description = "The first offset of the transaction, as shown by 'moldau transaction find-hanging'.",
        HelpName = "OFFSET",
    };
    private static readonly Option<long?> Producer = new("--producer-id")
    {
        Description =
            "The producer, instead of --start-offset, for brokers before Kafka 3.0. Needs --producer-epoch and --coordinator-epoch.",
        HelpName = "N",
    };
    private static readonly Option<short?> ProducerEpoch = new("--producer-epoch")
    {
        Description = "The epoch of the producer.",
        HelpName = "N",
    };
    private static readonly Option<int?> CoordinatorEpoch = new("--coordinator-epoch")
    {
        Description = "The epoch of the transaction coordinator; -1 if unknown.",
        HelpName = "N",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("abort", "Abort a hanging transaction in a partition.")
                {
                    Topic,
                    Partition,
                    StartOffset,
                    Producer,
                    ProducerEpoch,
                    CoordinatorEpoch,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples("moldau transaction find-hanging orders", "moldau transaction abort orders --partition 0 --start-offset 1234");

    private static async Task<int> RunAsync(Session session)
    {
        var partition = new TopicPartition(session.Parsed.GetValue(Topic)!, session.Parsed.GetValue(Partition));
        OpenTransaction transaction = session.Parsed.GetValue(StartOffset) is { } start
            ? await FindAsync(session, partition, start)
            : new OpenTransaction(partition, GivenProducer(session.Parsed));
        if (!session.IsSpecified(StartOffset))
            await session.Check.RunAsync("whether the transaction is open", () =>
                WarnIfNotOpenAsync(session, partition, transaction.Producer.ProducerId)
            );
        if (!DryRun.IsRequested(session))
            await session.Admin.Transactions.AbortAsync(transaction, session.Cancellation);
        return ResultReport.Succeeded(
            session.Json,
            DryRun.Verb(session, "aborted", "abort"),
            $"transaction of producer {transaction.Producer.ProducerId} in {partition}"
        );
    }

    private static async Task<OpenTransaction> FindAsync(Session session, TopicPartition partition, long start)
    {
        if (session.IsSpecified(Producer) || session.IsSpecified(ProducerEpoch) || session.IsSpecified(CoordinatorEpoch))
            throw new UsageException("--start-offset cannot be combined with --producer-id, --producer-epoch and --coordinator-epoch");
        IReadOnlyList<ActiveProducer> producers = await session.Admin.Partitions.DescribeProducersAsync(partition, session.Cancellation);
        if (producers.FirstOrDefault(each => each.TransactionStart == start) is not { } found)
            throw new Client.KafkaException(ErrorCode.InvalidTxnState, $"no open transaction starts at offset {start} of {partition}");
        if (await session.Admin.Transactions.WithoutCopiedAsync([new(partition, found)], session.Cancellation) is [])
            throw new Client.KafkaException(
                ErrorCode.PolicyViolation,
                $"the transaction at offset {start} of {partition} {TransactionAdmin.CopiedAdvice}"
            );
        // The coordinator could still commit the transaction in other partitions.
        IReadOnlyList<OpenTransaction> hanging = await session.Admin.Transactions.FindHangingAsync(
            [partition],
            idle: null,
            session.Cancellation
        );
        if (hanging.Count > 0)
            await Visibility.RequireTransactionsAsync(session);
        return hanging.FirstOrDefault(each => each.Producer.ProducerId == found.ProducerId)
            ?? throw new Client.KafkaException(
                ErrorCode.InvalidTxnState,
                $"the transaction at offset {start} of {partition} does not hang: its coordinator will end it. "
                    + $"'moldau transaction list --producer-id {found.ProducerId}' shows its transactional id, and 'moldau transaction terminate ID' aborts it"
            );
    }

    // The leader writes the marker all the same.
    private static async Task WarnIfNotOpenAsync(Session session, TopicPartition partition, long producer)
    {
        IReadOnlyList<ActiveProducer> producers = await session.Admin.Partitions.DescribeProducersAsync(partition, session.Cancellation);
        if (!producers.Any(each => each.ProducerId == producer && each.TransactionStart >= 0))
            Terminal.Warning(
                $"producer {producer} has no open transaction in {partition}. 'moldau transaction find-hanging' lists those that hang"
            );
    }

    private static ActiveProducer GivenProducer(ParseResult parsed) =>
        (parsed.GetValue(Producer), parsed.GetValue(ProducerEpoch), parsed.GetValue(CoordinatorEpoch))
            is ({ } producer, { } epoch, { } coordinator)
            ? new ActiveProducer(producer, epoch, LastSequence: -1, LastTimestampMs: -1, coordinator, TransactionStart: -1)
            : throw new UsageException(
                "name the transaction: --start-offset, or --producer-id together with --producer-epoch and --coordinator-epoch"
            );
}
