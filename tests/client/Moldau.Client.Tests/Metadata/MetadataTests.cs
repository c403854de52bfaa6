using Microsoft.Extensions.Logging;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Tests.Scripted;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Metadata;

public sealed class MetadataTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromHours(1);
    private static readonly ConsumerOptions FromTheStart = new() { OffsetReset = OffsetReset.Earliest };

    [Fact]
    public void Metadata_is_refreshed_while_every_poll_returns_records()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        ScriptedPartition log = cluster.Add("t").Partitions[0];
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world);
                await using var consumer = new Consumer(client, FromTheStart with { PollRecordsMax = 1 });
                consumer.Assign([new("t", 0)]);
                log.Append(800);
                for (int i = 0; i < 700; i++)
                {
                    Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(5)));
                    await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
                }

                // In 700 s at an age of 5 minutes: for the new topic, and two more.
                Assert.InRange(Requests(cluster).Count(), 3, 5);
            },
            Limit
        );
    }

    [Fact]
    public void Metadata_comes_from_another_broker_when_the_first_does_not_respond()
    {
        using SimulatedWorld world = new(2);
        var cluster = new ScriptedCluster(world, brokers: 3);
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world);
                await client.Cluster.RefreshAsync(CancellationToken.None);
                cluster.Brokers[0].IsSilent = true;
                for (int i = 0; i < 10; i++)
                {
                    long start = world.NowTicks;
                    await client.Cluster.RefreshAsync(CancellationToken.None);
                    Assert.InRange(TimeSpan.FromTicks(world.NowTicks - start).TotalSeconds, 0, 3);
                }
            },
            Limit
        );
    }

    [Fact]
    public void Metadata_comes_from_another_broker_when_the_first_one_has_lost_power()
    {
        using SimulatedWorld world = new(11);
        var cluster = new ScriptedCluster(world, brokers: 3);
        cluster.Brokers[0].Host.PowerCut();
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world, static options =>
                    options with
                    {
                        BootstrapServers = [.. Enumerable.Range(1, 3).Select(static id => $"broker-{id}:{ScriptedCluster.Port}")],
                    }
                );
                long start = world.NowTicks;
                await client.Cluster.RefreshAsync(CancellationToken.None);
                Assert.InRange(TimeSpan.FromTicks(world.NowTicks - start).TotalSeconds, 0, 3);
            },
            Limit
        );
    }

    [Fact]
    public void A_topic_that_is_created_after_the_subscription_is_read_within_a_second_or_two()
    {
        using SimulatedWorld world = new(3);
        var cluster = new ScriptedCluster(world);
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world);
                await using var consumer = new Consumer(client, FromTheStart with { GroupId = "g" });
                consumer.Subscribe(["later"]);
                Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(90)));
                cluster.Add("later").Partitions[0].Append();
                Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(1.5)));
            },
            Limit
        );
    }

    [Fact]
    public void A_deleted_topic_is_not_created_again_and_leaves_the_metadata_requests()
    {
        using SimulatedWorld world = new(4);
        var cluster = new ScriptedCluster(world) { CreatesTopics = true };
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world);
                await using var producer = new Producer(client, new ProducerOptions { Idempotence = false });
                await producer.ProduceAsync(new ProducerRecord("gone", "v"u8.ToArray()));
                Assert.Contains("gone", cluster.Topics.Keys);
                cluster.Topics.Remove("gone");
                for (int i = 0; i < 15; i++)
                {
                    await producer.ProduceAsync(new ProducerRecord("stays", "v"u8.ToArray()));
                    await producer.ProduceAsync(new ProducerRecord($"new-{i}", "v"u8.ToArray()));
                    await world.Driver.Scheduler.Delay(TimeSpan.FromMinutes(1));
                }

                Assert.DoesNotContain("gone", cluster.Topics.Keys);
                Assert.DoesNotContain(Requests(cluster).Last().Topics!, static topic => topic.Name == "gone");
                Assert.Contains(Requests(cluster).Last(static request => !request.AllowAutoTopicCreation).Topics!, static topic =>
                    topic.Name == "stays"
                );
            },
            Limit
        );
    }

    [Fact]
    public void A_deleted_topic_of_a_subscription_is_not_created_again_but_read_when_others_create_it()
    {
        using SimulatedWorld world = new(5);
        var cluster = new ScriptedCluster(world) { CreatesTopics = true };
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world);
                await using var consumer = new Consumer(client, FromTheStart with { GroupId = "g" });
                consumer.Subscribe(["t"]);
                Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(3)));
                Assert.Contains("t", cluster.Topics.Keys);
                cluster.Topics.Remove("t");
                Assert.Empty(await consumer.PollAsync(TimeSpan.FromMinutes(10)));
                Assert.DoesNotContain("t", cluster.Topics.Keys);
                cluster.Add("t").Partitions[0].Append();
                Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(3)));
            },
            Limit
        );
    }

    [Fact]
    public void A_commit_is_repeated_until_the_coordinator_knows_every_topic_that_exists()
    {
        using SimulatedWorld world = new(14);
        var cluster = new ScriptedCluster(world);
        Uuid deleted = cluster.Add("deleted").Id;
        cluster.Add("recent");
        int commits = 0;
        cluster.Special = (_, request) => request is OffsetCommitRequest commit ? Refuse(commit) : null;
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await using var consumer = new Consumer(client, FromTheStart with { GroupId = "g", AutoCommit = false });
            consumer.Assign([new("deleted", 0), new("recent", 0)]);
            Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(1)));
            cluster.Topics.Remove("deleted");
            await consumer.CommitAsync();
            Assert.Equal(2, commits);
        });

        OffsetCommitResponse Refuse(OffsetCommitRequest request)
        {
            var response = new OffsetCommitResponse();
            foreach (OffsetCommitRequest.OffsetCommitRequestTopic topic in request.Topics)
            {
                OffsetCommitResponse.OffsetCommitResponseTopic entry = response.Topics.Add();
                entry.TopicId = topic.TopicId;
                entry.Partitions.Add(
                    new() { ErrorCode = (short)(topic.TopicId == deleted || commits == 0 ? ErrorCode.UnknownTopicId : ErrorCode.None) }
                );
            }

            commits++;
            return response;
        }
    }

    [Fact]
    public void A_missing_topic_is_logged_rarely()
    {
        using SimulatedWorld world = new(6);
        var cluster = new ScriptedCluster(world);
        using var log = new LogCollector();
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world, options => options with { LoggerFactory = log });
                await using var consumer = new Consumer(client, FromTheStart);
                consumer.Assign([new("no-such-topic", 0)]);
                Assert.Empty(await consumer.PollAsync(TimeSpan.FromMinutes(30)));
                Assert.All(log.Lines, static line =>
                    Assert.Contains("no-such-topic (UNKNOWN_TOPIC_OR_PARTITION)", line, StringComparison.Ordinal)
                );
                Assert.InRange(log.Lines.Count, 1, 10);
            },
            Limit
        );
    }

    [Fact]
    public void A_poll_throws_for_an_invalid_topic_name()
    {
        using SimulatedWorld world = new(7);
        var cluster = new ScriptedCluster(world);
        cluster.Add("bad name!").Error = ErrorCode.InvalidTopicException;
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world);
                await using var consumer = new Consumer(client, FromTheStart with { GroupId = "g" });
                consumer.Subscribe(["bad name!"]);
                KafkaException refused = await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(TimeSpan.FromMinutes(1)));
                Assert.Equal(ErrorCode.InvalidTopicException, refused.Code);
                Assert.Contains("bad name!", refused.Message, StringComparison.Ordinal);
            },
            Limit
        );
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_topic_that_is_no_longer_subscribed_is_neither_reported_nor_requested(bool isSubscribed)
    {
        using SimulatedWorld world = new(9);
        var cluster = new ScriptedCluster(world);
        cluster.Add("bad name!").Error = ErrorCode.InvalidTopicException;
        cluster.Add("t").Partitions[0].Append();
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world);
                await using var consumer = new Consumer(client, FromTheStart with { GroupId = isSubscribed ? "g" : null });
                Read("bad name!");
                await Assert.ThrowsAsync<KafkaException>(() => consumer.PollAsync(TimeSpan.FromMinutes(1)));
                Read("t");
                Assert.Single(await consumer.PollAsync(TimeSpan.FromSeconds(5)));
                Assert.Empty(await consumer.PollAsync(TimeSpan.FromMinutes(10)));
                Assert.DoesNotContain(Requests(cluster).Last().Topics!, static topic => topic.Name == "bad name!");

                void Read(string topic)
                {
                    if (isSubscribed)
                        consumer.Subscribe([topic]);
                    else
                        consumer.Assign([new(topic, 0)]);
                }
            },
            Limit
        );
    }

    [Fact]
    public void A_topic_in_use_by_a_producer_stays_in_the_metadata()
    {
        using SimulatedWorld world = new(10);
        var cluster = new ScriptedCluster(world);
        cluster.Add("t");
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world);
                await using var producer = new Producer(client, new ProducerOptions { Idempotence = false });
                await producer.ProduceAsync(new ProducerRecord("t", "v"u8.ToArray()));
                for (int i = 0; i < 20; i++)
                {
                    await world.Driver.Scheduler.Delay(TimeSpan.FromMinutes(1));
                    ValueTask<Delivery> taken = producer.EnqueueAsync(new ProducerRecord("t", "v"u8.ToArray()));
                    Assert.True(taken.IsCompletedSuccessfully);
                    await await taken;
                }
            },
            Limit
        );
    }

    [Theory, InlineData(null), InlineData("g")]
    public void An_address_without_a_broker_is_logged_and_thrown(string? group)
    {
        using SimulatedWorld world = new(8);
        world.AddHost("nobody").Start();
        using var log = new LogCollector();
        world.Run(
            async () =>
            {
                await using var client = new KafkaClient(
                    ClientOptions.For("nobody:9092") with
                    {
                        LoggerFactory = log,
                    },
                    world.Driver.Transport,
                    world.Driver.Scheduler
                );
                await using var consumer = new Consumer(client, FromTheStart with { GroupId = group });
                if (group is null)
                    consumer.Assign([new("t", 0)]);
                else
                    consumer.Subscribe(["t"]);
                Assert.Empty(await consumer.PollAsync(TimeSpan.FromSeconds(5)));
                Assert.Contains(
                    "nobody:9092",
                    Assert.Single(log.Lines, static line => line.StartsWith("No broker", StringComparison.Ordinal)),
                    StringComparison.Ordinal
                );
                KafkaConnectionException failure = await Assert.ThrowsAsync<KafkaConnectionException>(() =>
                    consumer.PollAsync(Timeout.InfiniteTimeSpan)
                );
                Assert.Contains("nobody:9092", failure.Message, StringComparison.Ordinal);
                Assert.InRange(log.Lines.Count, 1, group is null ? 5 : 12);
            },
            Limit
        );
    }

    private static IEnumerable<MetadataRequest> Requests(ScriptedCluster cluster) =>
        cluster.Asked.Select(static asked => asked.Request).OfType<MetadataRequest>();

    /// <summary>Collects the warnings and errors that a client logs.</summary>
    private sealed class LogCollector : ILoggerFactory, ILogger
    {
        public List<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) { }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
                Lines.Add(formatter(state, exception));
        }

        public void Dispose() { }
    }
}
