using System.Text;
using Microsoft.Extensions.Time.Testing;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Client.Tests.Serialization;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Testing;

#pragma warning disable CA2012, CA5394 // The calls are not awaited on purpose, and the values have to repeat with the seed.

namespace Moldau.Client.Tests.Sequences;

/// <summary>Tests that a record is taken, and counts, from its call on: whatever it waits for, and whether the call is awaited or not.</summary>
public sealed class AdmissionTests
{
    private static readonly SimulatedKafkaOptions OneNode = new() { Nodes = 1, LosesConnections = false };

    public static TheoryData<string, string> Cases =>
        new MatrixTheoryData<string, string>(["metadata", "memory", "schema"], ["flush", "close", "dispose", "commit"]);

    [Theory, MemberData(nameof(Cases))]
    public Task Calls_with_one_buffer_are_written_in_their_order(string wait, string end) =>
        RunAsync(async kafka =>
        {
            var options = new ProducerOptions
            {
                BufferBytes = wait == "memory" ? 200 : 1 << 20,
                TransactionalId = end == "commit" ? "a" : null,
            };
            await using var producer = new Producer(kafka.Client, options);
            Transaction? transaction = end == "commit" ? await producer.BeginTransactionAsync() : null;
            var slow = new SlowSerializer(() => kafka.AdvanceAsync(TimeSpan.FromMilliseconds(kafka.Random.Next(1, 900))));
            var typed = new Producer<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(producer, "orders", Serdes.Memory, slow);
            byte[] buffer = new byte[3];
            RecordHeader[] headers = new RecordHeader[1];
            for (int i = 0; i < 100; i++)
            {
                Encoding.ASCII.GetBytes($"{100 + i}", buffer);
                headers[0] = new RecordHeader(buffer, buffer);
                var plain = new ProducerRecord("orders", buffer, buffer) { Headers = headers };
                _ =
                    wait == "schema" && i % 3 < 2
                        ? typed.EnqueueAsync(transaction, new(buffer, buffer) { Headers = headers })
                        : transaction?.EnqueueAsync(plain) ?? producer.EnqueueAsync(plain);
            }

            Array.Clear(buffer);
            await (transaction?.CommitAsync() ?? EndAsync(producer, end));
            Assert.Equal(
                Enumerable.Range(100, 100).Select(static i => ((string?)$"{i}", (string?)$"{i}", (string?)$"{i}")),
                (await kafka.ReadAllAsync("orders")).Select(static record =>
                    (
                        record.Key,
                        record.Value,
                        (string?)Encoding.ASCII.GetString(record.Headers.Single(each => each.Key == record.Key).Value!)
                    )
                )
            );
        });

    [Theory, InlineData("flush"), InlineData("close"), InlineData("dispose")]
    public Task Calls_that_fail_before_the_buffer_are_reported_unless_they_are_awaited(string end) =>
        RunAsync(async kafka =>
        {
            await using var producer = new Producer(kafka.Client, new ProducerOptions { RequestBytesMax = 100 });
            var refusing = new SlowSerializer(async () =>
            {
                await kafka.AdvanceAsync(TimeSpan.FromSeconds(1));
                throw new InvalidDataException("the schema is incompatible");
            });
            var typed = new Producer<string, ReadOnlyMemory<byte>>(producer, "orders", Serdes.String, refusing);
            ValueTask<Delivery> large = producer.EnqueueAsync(new ProducerRecord("invoices", new byte[200]));
            Task awaited = typed.EnqueueAsync("a", new byte[1]).AsTask();
            _ = typed.EnqueueAsync("b", new byte[1]);
            _ = producer.EnqueueAsync(new ProducerRecord("no such name!", new byte[1]));
            _ = producer.EnqueueAsync(new ProducerRecord("orders", "kept"u8.ToArray()));
            Assert.Equal(ErrorCode.MessageTooLarge, (await Assert.ThrowsAsync<KafkaException>(async () => await large)).Code);
            KafkaException failure = await Assert.ThrowsAsync<KafkaException>(() => EndAsync(producer, end));
            Assert.StartsWith("2 enqueued records were not delivered", failure.Message, StringComparison.Ordinal);
            await Assert.ThrowsAsync<InvalidDataException>(() => awaited);
            Assert.Equal("kept", Assert.Single(await kafka.ReadAllAsync("orders")).Value);
        });

    [Fact]
    public Task The_disposal_gives_up_on_a_serializer_that_never_ends() =>
        RunAsync(async kafka =>
        {
            var producer = new Producer(kafka.Client);
            var endless = new SlowSerializer(static () => new TaskCompletionSource().Task);
            _ = new Producer<string, ReadOnlyMemory<byte>>(producer, "orders", Serdes.String, endless).EnqueueAsync("a", new byte[1]);
            KafkaException failure = await Assert.ThrowsAsync<KafkaException>(() => producer.DisposeAsync().AsTask());
            Assert.Contains("closed before the record was in the buffer", failure.Message, StringComparison.Ordinal);
        });

    [Theory, InlineData("flush"), InlineData("close")]
    public Task A_serializer_that_never_ends_fails_its_record_and_not_the_later_ones(string end) =>
        RunAsync(async kafka =>
        {
            await using var producer = new Producer(kafka.Client);
            var endless = new SlowSerializer(static () => new TaskCompletionSource().Task);
            _ = new Producer<string, ReadOnlyMemory<byte>>(producer, "orders", Serdes.String, endless).EnqueueAsync("a", new byte[1]);
            _ = producer.EnqueueAsync(new ProducerRecord("orders", "later"u8.ToArray()));
            KafkaException failure = await Assert.ThrowsAsync<KafkaTimeoutException>(() => EndAsync(producer, end));
            Assert.Contains("a serializer for topic 'orders' has not ended", failure.Message, StringComparison.Ordinal);
            Assert.Equal("later", Assert.Single(await kafka.ReadAllAsync("orders")).Value);
        });

    [Theory, InlineData(true), InlineData(false)]
    public Task The_disposal_ends_a_commit_that_waits_for_a_serializer(bool hangs) =>
        RunAsync(async kafka =>
        {
            await kafka.CreateTopicAsync("orders");
            var producer = new Producer(kafka.Client, new ProducerOptions { TransactionalId = "a" });
            Transaction transaction = await producer.BeginTransactionAsync();
            await transaction.ProduceAsync(new ProducerRecord("orders", "first"u8.ToArray()));
            var slow = new SlowSerializer(() => hangs ? new TaskCompletionSource().Task : kafka.AdvanceAsync(TimeSpan.FromSeconds(5)));
            var typed = new Producer<string, ReadOnlyMemory<byte>>(producer, "orders", Serdes.String, slow);
            _ = typed.EnqueueAsync(transaction, new("a", new byte[1]));
            Task commit = transaction.CommitAsync();
            await producer.DisposeAsync();
            Assert.True(commit.IsCompleted);
            Assert.Equal(hangs, await Xunit.Record.ExceptionAsync(() => commit) is TransactionFailedException);
            Assert.Equal(hangs ? 0 : 2, (await kafka.ReadAllAsync("orders")).Count);
        });

    [Fact, Trait("category", "full")]
    public async Task The_disposal_reports_a_record_whose_interceptor_blocks()
    {
        using var release = new ManualResetEventSlim();
        var time = new FakeTimeProvider();
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestKafka kafka = await TestKafka.StartAsync();
        await using KafkaClient client = KafkaClient.Create(ClientOptions.For(kafka.BootstrapServers), time);
        var producer = new Producer(client, new ProducerOptions { Interceptors = [new BlockingInterceptor(entered, release)] });
        var prepared = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var typed = new Producer<string, ReadOnlyMemory<byte>>(producer, "orders", Serdes.String, new SlowSerializer(() => prepared.Task));
        await Task.Run(
            () =>
            {
                _ = typed.EnqueueAsync("a", new byte[1]);
            },
            TestContext.Current.CancellationToken
        );
        prepared.SetResult();
        await entered.Task;
        try
        {
            Task disposal = producer.DisposeAsync().AsTask();
            for (int seconds = 0; seconds < 3600 && !disposal.IsCompleted; seconds += 5)
            {
                time.Advance(TimeSpan.FromSeconds(5));
                await Task.WhenAny(disposal, Task.Delay(10, TestContext.Current.CancellationToken));
            }

            KafkaException failure = await Assert.ThrowsAsync<KafkaException>(() =>
                disposal.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken)
            );
            Assert.Contains("interceptor", failure.Message, StringComparison.Ordinal);
        }
        finally
        {
            release.Set();
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public Task The_disposal_of_a_consumer_waits_for_a_commit_that_is_not_awaited(bool subscribes) =>
        RunAsync(async kafka =>
        {
            await kafka.ProduceAsync("orders", "a", "b");
            var options = new ConsumerOptions
            {
                GroupId = "billing",
                OffsetReset = OffsetReset.Earliest,
                AutoCommit = false,
            };
            await using (var consumer = new Consumer(kafka.Client, options))
            {
                if (subscribes)
                    consumer.Subscribe(["orders"]);
                else
                    consumer.Assign([new("orders", 0)]);
                Assert.Single(await consumer.PollAsync(TimeSpan.FromMinutes(1)));
                kafka.FailNext(ApiKey.OffsetCommit, ErrorCode.CoordinatorLoadInProgress);
                _ = consumer.CommitAsync();
            }

            Assert.Equal(1, Assert.Single(await kafka.Client.Admin.Groups.OffsetsAsync("billing")).Offset);
        });

    [Fact]
    public Task A_cancelled_call_lets_no_later_one_overtake_an_earlier_one() =>
        RunAsync(async kafka =>
        {
            await using var producer = new Producer(kafka.Client);
            var slow = new SlowSerializer(() => kafka.AdvanceAsync(TimeSpan.FromSeconds(5)));
            using var cancelled = new CancellationTokenSource(TimeSpan.FromSeconds(1), kafka.Time);
            _ = new Producer<string, ReadOnlyMemory<byte>>(producer, "orders", Serdes.String, slow).EnqueueAsync("a", "first"u8.ToArray());
            _ = producer.EnqueueAsync(new ProducerRecord("orders", "cancelled"u8.ToArray()), cancelled.Token);
            _ = producer.EnqueueAsync(new ProducerRecord("orders", "last"u8.ToArray()));
            await producer.FlushAsync();
            Assert.Equal(["first", "last"], (await kafka.ReadAllAsync("orders")).Select(static record => record.Value));
        });

    [Fact]
    public Task What_the_caller_has_left_out_is_not_written() =>
        RunAsync(async kafka =>
        {
            await using var producer = new Producer(kafka.Client);
            long before = kafka.Time.GetUtcNow().ToUnixTimeMilliseconds();
            var westOfUtc = new DateTimeOffset(0, TimeSpan.FromHours(-8));
            DeliveryReport plain = await producer.ProduceAsync(
                new ProducerRecord("orders", default) { Timestamp = default(DateTimeOffset) }
            );
            DeliveryReport typed = await new Producer<string, string>(producer, "orders").ProduceAsync(
                new("a", "b") { Timestamp = westOfUtc }
            );
            Assert.True(plain.TimestampMs >= before && typed.TimestampMs >= before);
            await Assert.ThrowsAsync<ArgumentException>(() => producer.ProduceAsync(default));
        });

    private static Task EndAsync(Producer producer, string end) =>
        end switch
        {
            "flush" => producer.FlushAsync(),
            "close" => producer.CloseAsync(),
            _ => producer.DisposeAsync().AsTask(),
        };

    private static Task RunAsync(Func<SimulatedKafka, Task> test) => SimulatedKafka.RunAsync(seed: 1, test, OneNode);

    private sealed class BlockingInterceptor(TaskCompletionSource entered, ManualResetEventSlim release) : IProducerInterceptor
    {
        public ProducerRecord OnSending(ProducerRecord record)
        {
            entered.SetResult();
            release.Wait();
            return record;
        }
    }
}
