using System.Buffers;
using Moldau.Client.Clusters;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using static Moldau.Client.Tests.Transactions.TransactionPlay;

namespace Moldau.Client.Tests.Transactions;

/// <summary>Tests that a transaction can only abort after one of its records has failed before it was in the buffer.</summary>
public sealed class FailedRecordTests
{
    private const string Missing = "no such topic";

    private static readonly ProducerOptions Options = new()
    {
        TransactionalId = "tests",
        BufferBytes = 100_000,
        BlockTimeout = TimeSpan.FromSeconds(5),
        Partitioner = new Saboteur(),
        Interceptors = [new Saboteur()],
    };

    private static readonly Dictionary<string, Func<Attempt, Task>> Failures = new()
    {
        ["too large"] = static at => at.Transaction.ProduceAsync(new ProducerRecord(Topic, new byte[2_000_000])),
        ["larger than the buffer"] = static at => at.EnqueueAsync(new ProducerRecord(Topic, new byte[200_000])),
        ["invalid topic"] = static at => at.EnqueueAsync(new ProducerRecord(Missing, "a"u8.ToArray())),
        ["no topic"] = static at => at.EnqueueAsync(default),
        ["missing partition"] = static at => at.EnqueueAsync(Record("a", partition: 7)),
        ["negative partition"] = static at => at.EnqueueAsync(Record("a", partition: -2)),
        ["no metadata"] = static at =>
            at.WhileSilentAsync(ApiKey.Metadata, () => at.EnqueueAsync(new ProducerRecord("other", "a"u8.ToArray()))),
        ["full buffer"] = static at => at.WhileSilentAsync(ApiKey.Produce, async () =>
            {
                await at.EnqueueAsync(new ProducerRecord(Topic, new byte[60_000]));
                await at.EnqueueAsync(new ProducerRecord(Topic, new byte[60_000]));
            }),
        ["cancelled before the buffer"] = static at => at.Transaction.EnqueueAsync(Record("a", partition: 7), new(canceled: true)).AsTask(),
        ["cancelled in the buffer"] = static at => at.Transaction.ProduceAsync(Record("a"), new(canceled: true)),
        ["interceptor"] = static at => at.EnqueueAsync(Record("interceptor")),
        ["partitioner"] = static at => at.EnqueueAsync(Record("partitioner") with { Partition = null }),
        ["serializer"] = static at => at.EnqueueTypedAsync("serializer"),
        ["preparation"] = static at => at.EnqueueTypedAsync("preparation"),
        ["slow preparation"] = static at => at.EnqueueTypedAsync("slow, then fails"),
        ["typed and too large"] = static at => at.EnqueueTypedAsync(new string('a', 2_000_000)),
    };

    public static MatrixTheoryData<string, bool> Ways => new(Failures.Keys, [true, false]);

    [Theory, MemberData(nameof(Ways))]
    public void A_failed_record_aborts_the_transaction_and_is_named_as_the_cause(string way, bool isAwaited) =>
        Play(
            async (at, client) =>
            {
                await at.Transaction.ProduceAsync(Record("debit"));
                Task<Exception> failing = Assert.ThrowsAnyAsync<Exception>(() => Failures[way](at));
                if (isAwaited)
                {
                    await failing;
                    await Assert.ThrowsAsync<TransactionFailedException>(() => at.Transaction.ProduceAsync(Record("credit")));
                }

                TransactionFailedException failed = await Assert.ThrowsAsync<TransactionFailedException>(() =>
                    at.Transaction.CommitAsync()
                );
                Exception cause = await failing;
                Assert.Same(cause, failed.InnerException);
                Assert.Contains(cause.Message, failed.Message, StringComparison.Ordinal);
                await CommitNextAsync(at.Producer);
                Assert.Equal(["next"], await ReadCommittedAsync(client));
            }
        );

    [Fact]
    public void A_commit_waits_for_a_record_whose_schema_is_being_fetched() =>
        Play(
            async (at, client) =>
            {
                Task enqueuing = at.EnqueueTypedAsync("slow");
                await at.Transaction.CommitAsync();
                await enqueuing;
                Assert.Equal(["slow"], await ReadCommittedAsync(client));
            }
        );

    [Theory, InlineData("slow"), InlineData("slow, then fails")]
    public void A_record_whose_schema_arrives_after_the_abort_does_not_concern_the_next_transaction(string value) =>
        Play(
            async (at, client) =>
            {
                Task enqueuing = at.EnqueueTypedAsync(value);
                await at.Transaction.AbortAsync();
                await Assert.ThrowsAsync<TransactionFailedException>(() => enqueuing);
                await using Transaction next = await at.Producer.BeginTransactionAsync();
                await next.EnqueueAsync(Record("next"));
                await at.Cluster.Delay(2 * SlowSerializer.Delay);
                await next.CommitAsync();
                Assert.Equal(["next"], await ReadCommittedAsync(client));
            }
        );

    [Fact]
    public void The_sender_leaves_the_records_of_a_transaction_that_begins_while_it_reads_the_failure_of_the_last() =>
        Play(
            async (at, client) =>
            {
                await at.Transaction.ProduceAsync(Record("first"));
                await at.Transaction.CommitAsync();
                Transaction failed = await at.Producer.BeginTransactionAsync();
                Transaction? next = null;
                bool wasAtOnce = false;
                var failure = new ObservedException(() => wasAtOnce = BeginNextAsync().IsCompletedSuccessfully);
                await Assert.ThrowsAsync<ObservedException>(() => failed.AddAsync(Topic, 0, (_, _, _) => throw failure, default).AsTask());
                await at.Cluster.Delay(TimeSpan.FromSeconds(1));
                Assert.True(wasAtOnce);
                await next!.CommitAsync();
                Assert.Equal(["first", "next"], await ReadCommittedAsync(client));

                async Task BeginNextAsync()
                {
                    await failed.AbortAsync();
                    next = await at.Producer.BeginTransactionAsync();
                    await next.EnqueueAsync(Record("next"));
                }
            }
        );

    private static void Play(Func<Attempt, KafkaClient, Task> scenario) => Run(ownEpochs: true, async (cluster, client) =>
        {
            await using var producer = new Producer(client, Options);
            await using Transaction transaction = await producer.BeginTransactionAsync();
            await scenario(new Attempt(cluster, producer, transaction), client);
        });

    private static async Task CommitNextAsync(Producer producer)
    {
        await using Transaction next = await producer.BeginTransactionAsync();
        await next.EnqueueAsync(Record("next"));
        await next.CommitAsync();
    }

    // The sender is the first to read the message. The action stands for another thread that runs at that moment.
    private sealed class ObservedException(Action reading) : Exception
    {
        private bool wasRead;

        public override string Message
        {
            get
            {
                if (!Interlocked.Exchange(ref wasRead, true))
                    reading();
                return "failed";
            }
        }
    }

    private sealed record Attempt(SimulatedCluster Cluster, Producer Producer, Transaction Transaction)
    {
        public async Task EnqueueAsync(ProducerRecord record) => await Transaction.EnqueueAsync(record);

        public async Task EnqueueTypedAsync(string value) =>
            await new Producer<string, string>(Producer, Topic, Serdes.String, new SlowSerializer(Cluster)).EnqueueAsync(
                Transaction,
                new ProducerRecord<string, string>("key", value)
            );

        public async Task WhileSilentAsync(ApiKey api, Func<Task> call)
        {
            Cluster.Relay.IsSilent = each => each == api;
            try
            {
                await call();
            }
            finally
            {
                Cluster.Relay.IsSilent = static _ => false;
            }
        }
    }

    private sealed class Saboteur : IPartitioner, IProducerInterceptor
    {
        public int? Choose(TopicMetadata topic, in ProducerRecord record) =>
            record.Value.Span.SequenceEqual("partitioner"u8) ? throw new ArithmeticException("no partition") : null;

        public ProducerRecord OnSending(ProducerRecord record) =>
            record.Value.Span.SequenceEqual("interceptor"u8) ? throw new FormatException("not allowed") : record;
    }

    private sealed class SlowSerializer(SimulatedCluster cluster) : ISerializer<string>
    {
        public static readonly TimeSpan Delay = TimeSpan.FromSeconds(20);

        public ValueTask PrepareAsync(string value, SerializationContext context, CancellationToken cancellation) =>
            value == "preparation" ? throw new FormatException("no schema")
            : value.StartsWith("slow", StringComparison.Ordinal) ? WaitAsync(value)
            : default;

        public void Serialize(string value, IBufferWriter<byte> target, SerializationContext context) =>
            Serdes.String.Serialize(value == "serializer" ? throw new FormatException("no format") : value, target, context);

        private async ValueTask WaitAsync(string value)
        {
            await cluster.Delay(Delay);
            if (value != "slow")
                throw new IOException("no registry");
        }
    }
}
