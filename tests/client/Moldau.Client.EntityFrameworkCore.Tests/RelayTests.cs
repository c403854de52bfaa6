using System.Data.Common;
using System.Diagnostics.Metrics;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Moldau.Client.Admin;
using Moldau.Client.EntityFrameworkCore.Sending;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol;

namespace Moldau.Client.EntityFrameworkCore.Tests;

public sealed class RelayTests(Databases databases) : ShopTest(databases)
{
    private const int Active = 500,
        LeaseLost = 501,
        Failed = 502,
        Blocked = 512;

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task A_commit_signals_the_relay_also_from_another_instance_with_PostgreSQL(Engine engine)
    {
        TestDatabase database = await Databases.NewAsync(engine);
        // Without a relay, which would take the signal, and whose poll would hide its absence.
        await using TestApp here = await StartOutboxAsync(database, Quick with { RunsRelay = false });
        await using TestApp other = await StartOutboxAsync(database, Quick with { RunsRelay = false });
        CommitSignal signal = here.Services.GetRequiredKeyedService<OutboxParts>(typeof(ShopDb)).Signal;
        signal.IsRelayHere = true;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        stop.CancelAfter(TimeSpan.FromSeconds(60));
        await here.OrderAsync("a");
        await signal.WaitAsync(Timeout.InfiniteTimeSpan, stop.Token);
        if (engine == Engine.Sqlite)
            return;

        Task listening = signal.ListenAsync(static () => { }, stop.Token);
        await signal.WaitAsync(Timeout.InfiniteTimeSpan, stop.Token);
        await other.OrderAsync("b");
        await signal.WaitAsync(Timeout.InfiniteTimeSpan, stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => listening);
    }

    [Theory]
    [InlineData(Engine.Sqlite, false)]
    [InlineData(Engine.Postgres, false)]
    [InlineData(Engine.Postgres, true)]
    public async Task A_frozen_relay_is_replaced_and_sends_nothing_when_it_wakes(Engine engine, bool holdsLocks)
    {
        TestDatabase database = await Databases.NewAsync(engine);
        TaskCompletionSource frozen = new(),
            thawed = new();
        var faults = new CommitFaults();
        await using TestApp first = await StartOutboxAsync(database, null, faults);
        await first.UntilLoggedAsync(Active);
        if (holdsLocks)
            faults.Before = FreezeAsync;
        else
            faults.After = FreezeAsync;
        await using TestApp writer = await StartOutboxAsync(database, Quick with { RunsRelay = false });
        await writer.OrderAsync("a1");
        await frozen.Task.WaitAsync(Cancellation);

        await using TestApp second = await StartOutboxAsync(database);
        await writer.OrderAsync("a2");
        await writer.UntilSentAsync();
        thawed.SetResult();
        await TestApp.UntilAsync(() => Task.FromResult(first.Events.Any(static id => id is Failed or LeaseLost)));
        await writer.OrderAsync("a3");
        await writer.UntilSentAsync();
        Assert.Equal(["a1", "a2", "a3"], await ValuesAsync());

        Task FreezeAsync(Microsoft.EntityFrameworkCore.DbContext db)
        {
            frozen.TrySetResult();
            return thawed.Task;
        }
    }

    [Fact]
    public async Task A_batch_whose_commit_only_Kafka_knows_of_is_sent_once_also_after_the_retention_of_offsets()
    {
        TestDatabase database = await Databases.NewAsync(Engine.Sqlite);
        await Kafka.CreateTopicAsync("kept", 1, new Dictionary<string, string> { ["retention.ms"] = "-1" });
        var cut = new DatabaseCut();
        await using (
            TestApp app = await TestApp.StartAsync(
                database,
                Kafka.BootstrapServers,
                kafka => kafka.ConfigureProducer(options => options with { Interceptors = [cut] }).AddOutbox<ShopDb>(),
                cut
            )
        )
        {
            await app.SaveAsync(static outbox => outbox.Add("kept", "a", "1"));
            await Kafka.NextAsync("kept");
            Assert.Equal(1, (await app.Admin.GetStatusAsync(Cancellation)).Backlog);
        }

        await Kafka.AdvanceAsync(TimeSpan.FromDays(8));
        await using TestApp next = await StartOutboxAsync(database);
        await next.SaveAsync(static outbox => outbox.Add("kept", "a", "2"));
        await next.UntilSentAsync();
        Assert.Equal(["1", "2"], await ValuesAsync("kept"));
    }

    [Fact]
    public async Task An_outage_of_Kafka_fails_no_write_is_reported_and_costs_no_record()
    {
        await using TestApp app = await StartOutboxAsync(
            Engine.Sqlite,
            new OutboxOptions { LeaseTime = TimeSpan.FromSeconds(1), WarnAfter = TimeSpan.Zero }
        );
        await app.UntilLoggedAsync(Active);
        Kafka.Kill(1);
        await app.OrderAsync("a1", "a2");
        await app.UntilLoggedAsync(Failed);
        HealthReportEntry health = await app.HealthAsync();
        Assert.Equal((HealthStatus.Degraded, 2L), (health.Status, health.Data["backlog"]));
        Assert.Contains("the relay has failed", health.Description);
        Assert.Contains(2, Measure("kafka.outbox.backlog"));
        Assert.Contains(Measure("kafka.outbox.backlog.age"), static seconds => seconds > 0);

        await Kafka.StartNodeAsync(1);
        await TestApp.UntilAsync(async () => (await app.HealthAsync()).Status == HealthStatus.Healthy);
        Assert.Equal(["a1", "a2"], await ValuesAsync());
    }

    [Fact]
    public async Task The_relay_is_healthy_again_after_a_crash_of_PostgreSQL()
    {
        await using PostgresServer postgres = await PostgresServer.StartedAsync("fsync = off");
        await using TestApp app = await StartOutboxAsync(new TestDatabase(Engine.Postgres, postgres.ConnectionTo("shop")));
        await app.OrderAsync("a1");
        await app.UntilSentAsync();
        await postgres.CrashAsync();
        await app.UntilLoggedAsync(Failed);
        Assert.Equal(HealthStatus.Degraded, (await app.HealthAsync()).Status);

        await postgres.StartAsync();
        await app.OrderAsync("a2");
        await TestApp.UntilAsync(async () =>
            await app.HealthAsync() is { Status: HealthStatus.Healthy } health && health.Data["backlog"] is 0L
        );
        Assert.Equal(["a1", "a2"], await ValuesAsync());
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task A_refused_record_holds_back_only_its_key_until_it_is_retried_or_dropped(Engine engine)
    {
        await LimitAsync(2000);
        TestDatabase database = await Databases.NewAsync(engine);
        string largeA = new('a', 3000),
            largeB = new('b', 3000);
        Guid[] ids;
        await using (TestApp first = await StartOutboxAsync(database))
        {
            ids = await first.OrderAsync("a1", largeA, "a2", largeB, "c1");
            await first.UntilStatusAsync(static status => status is { Backlog: 0, Parked: 2 });
            await first.OrderAsync("b1");
            await first.UntilSentAsync();
        }

        await using TestApp app = await StartOutboxAsync(database);
        await app.OrderAsync("a3", "c2");
        Assert.Equal(new OutboxStatus(0, TimeSpan.Zero, 2, 3, null), await app.UntilSentAsync());
        Assert.Equal(["a1", "c1", "c2"], await ValuesAsync());
        Assert.Equal(HealthStatus.Degraded, (await app.HealthAsync()).Status);
        Assert.Contains(2, Measure("kafka.outbox.parked"));
        IReadOnlyList<KafkaOutboxRecord> parked = await app.Admin.ListParkedAsync(cancellation: Cancellation);
        Assert.Equal([ids[1], ids[3]], parked.Select(static row => row.MessageId));
        Assert.Contains("MESSAGE_TOO_LARGE", parked[0].Error);

        Assert.False(await app.Admin.DropAsync(ids[2], Cancellation));
        Assert.True(await app.Admin.DropAsync(ids[3], Cancellation));
        await app.UntilSentAsync();
        await LimitAsync(100_000);
        Assert.True(await app.Admin.RetryAsync(ids[1], Cancellation));
        await app.UntilSentAsync();
        Assert.Equal(["a1", "c1", "c2", "b1", largeA, "a2", "a3"], await ValuesAsync());

        Task LimitAsync(int bytes) =>
            Kafka.Client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Topic, "orders"),
                [new("max.message.bytes", ConfigOperation.Set, $"{bytes}")],
                cancellation: Cancellation
            );
    }

    [Fact]
    public async Task Only_the_invalid_record_of_a_record_batch_is_parked()
    {
        await Kafka.CreateTopicAsync("stock", 1, new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
        await using TestApp app = await StartOutboxAsync(Engine.Sqlite);
        Guid[] ids = await app.SaveAsync(static outbox =>
            ((string?[])["a", null, "b"]).Select(key => outbox.Add("stock", key, key ?? "keyless")).ToArray()
        );
        await app.UntilSentAsync();
        Assert.Equal(["a", "b"], await ValuesAsync("stock"));
        Assert.Equal(ids[1], Assert.Single(await app.Admin.ListParkedAsync(cancellation: Cancellation)).MessageId);
    }

    [Fact]
    public async Task Records_for_a_missing_topic_or_partition_are_parked_until_it_exists()
    {
        await using TestApp app = await StartOutboxAsync(Engine.Sqlite);
        await app.SaveAsync(static outbox =>
            (
                outbox.Add("missing", "a", "1"),
                outbox.Add("missing", "a", "2"),
                outbox.Add(new ProducerRecord<string, string>("x", "x") { Topic = "orders", Partition = 1 })
            )
        );
        await app.OrderAsync("a");
        Assert.Equal(new OutboxStatus(0, TimeSpan.Zero, 2, 1, null), await app.UntilSentAsync());
        Assert.Equal(["a"], await ValuesAsync());

        Assert.Equal(3, await app.Admin.RetryAllAsync(Cancellation));
        await app.UntilStatusAsync(static status => status.Parked == 2);
        TimeoutException left = await Assert.ThrowsAsync<TimeoutException>(() =>
            app.Admin.WaitUntilDrainedAsync(TimeSpan.Zero, Cancellation)
        );
        Assert.Contains("topic 'missing'", left.Message);

        await Kafka.CreateTopicAsync("missing");
        await app.UntilStatusAsync(static status => status.Parked == 1);
        await app.UntilSentAsync();
        Assert.Equal(["1", "2"], await ValuesAsync("missing"));
    }

    [Fact]
    public async Task Records_for_a_topic_without_authorization_are_parked()
    {
        await using TestApp app = await StartOutboxAsync(Engine.Sqlite, new OutboxOptions { LeaseTime = TimeSpan.FromHours(1) });
        await app.OrderAsync("a");
        await app.UntilSentAsync();
        Kafka.FailNext(ApiKey.Produce, ErrorCode.TopicAuthorizationFailed, times: 1000);
        await app.OrderAsync("b", "c");
        await app.UntilStatusAsync(static status => status.Parked == 2);
        Assert.All(await app.Admin.ListParkedAsync(cancellation: Cancellation), static row =>
            Assert.Contains("TOPIC_AUTHORIZATION_FAILED", row.Error)
        );
    }

    [Fact, Trait("category", "long")]
    public async Task Three_relays_send_although_each_answer_takes_longer_than_a_quarter_of_the_lease()
    {
        TestDatabase database = await Databases.NewAsync(Engine.Sqlite);
        Kafka.DelayAnswers(TimeSpan.FromSeconds(1));
        var options = new OutboxOptions { LeaseTime = TimeSpan.FromSeconds(4) };
        await using TestApp first = await StartOutboxAsync(database, options),
            second = await StartOutboxAsync(database, options),
            third = await StartOutboxAsync(database, options);
        await first.OrderAsync("a1", "a2");
        await first.DrainAsync();
        Kafka.DelayAnswers(TimeSpan.Zero);
        Assert.Equal(["a1", "a2"], await ValuesAsync());
    }

    [Fact, Trait("category", "full")]
    public async Task An_offline_partition_holds_back_only_its_records()
    {
        await using Testing.TestKafka cluster = await StartKafkaAsync(new() { Nodes = 3 });
        await cluster.Client.Admin.Topics.CreateAsync(
            [
                new("stock")
                {
                    Assignment =
                    [
                        [1],
                        [3],
                    ],
                },
            ],
            cancellation: Cancellation
        );
        await using TestApp app = await TestApp.StartAsync(
            await Databases.NewAsync(Engine.Sqlite),
            cluster.BootstrapServers,
            static kafka =>
                kafka.ConfigureClient(static options => options with { MetadataMaxAge = TimeSpan.FromSeconds(1) }).AddOutbox<ShopDb>(Quick)
        );
        string[] keys = [.. Enumerable.Range(0, 8).Select(static n => $"{n}")];
        await AddAsync("before");
        await app.DrainAsync();
        int offline = (await cluster.ReadAllAsync("stock")).Count(static record => record.Partition.Partition == 1);
        Assert.InRange(offline, 1, keys.Length - 1);

        await cluster.StopNodeAsync(3);
        // A batch that includes the partition before the client knows of its state waits for it.
        KafkaClient client = app.Services.GetRequiredService<KafkaClient>();
        await TestApp.UntilAsync(async () =>
        {
            // An idle producer does not refresh its metadata.
            await app.SaveAsync(static outbox =>
                outbox.Add(new ProducerRecord<string, string>("other", "traffic") { Topic = "stock", Partition = 0 })
            );
            await app.DrainAsync();
            return client.Snapshot.Topic("stock")?.Partition(1) is { LeaderId: < 0 };
        });
        await AddAsync("during");
        await AddAsync("later");
        await app.UntilStatusAsync(status => status.Backlog == 0 && status.Parked == offline && status.HeldBack == offline);
        await cluster.StartNodeAsync(3);
        await app.DrainAsync();
        ILookup<string?, string> sent = (await cluster.ReadAllAsync("stock")).ToLookup(
            static record => record.Key,
            static record => record.Value!
        );
        Assert.All(keys, key => Assert.Equal(["before", "during", "later"], sent[key]));

        Task AddAsync(string value) => app.SaveAsync(outbox => keys.Select(key => outbox.Add("stock", key, value)).ToArray());
    }

    [Fact, Trait("category", "full")]
    public async Task A_partition_that_goes_offline_within_a_transaction_holds_back_only_its_records()
    {
        await using Testing.TestKafka cluster = await StartKafkaAsync(new() { Nodes = 3 });
        await cluster.Client.Admin.Topics.CreateAsync(
            [
                new("lost")
                {
                    Assignment =
                    [
                        [3],
                    ],
                },
                new("kept")
                {
                    Assignment =
                    [
                        [1],
                    ],
                },
            ],
            cancellation: Cancellation
        );
        var crash = new CrashBeforeCommit(() => cluster.Kill(3));
        await using TestApp app = await TestApp.StartAsync(await Databases.NewAsync(Engine.Sqlite), cluster.BootstrapServers, kafka =>
            kafka.ConfigureProducer(options => options with { Interceptors = [crash] }).AddOutbox<ShopDb>(Quick)
        );
        await AddAsync("1");
        await app.UntilLoggedAsync(Blocked);
        await AddAsync("2");
        await app.UntilStatusAsync(static status => status is { Backlog: 0, Parked: > 0 });
        Assert.Equal(["1", "2"], (await cluster.ReadAllAsync("kept")).Select(static record => record.Value));
        // A released relay would fence only the first id. It sends nothing, because the progress has neither token of the row.
        KafkaOutboxRelay row = Assert.Single(await app.RowsAsync<KafkaOutboxRelay>());
        Assert.Equal((8, 8), (row.Token.Version, row.PreviousToken.Version));
        Assert.Equal(7, Progress.Of(row).Token.Version);

        await cluster.StartNodeAsync(3);
        await TestApp.UntilAsync(async () => (await app.RowsAsync<KafkaOutboxRelay>()) is [{ Token.Version: 7, PreviousToken.Version: 7 }]);
        await AddAsync("3");
        await app.DrainAsync();
        foreach (string topic in (string[])["lost", "kept"])
            Assert.Equal(["1", "2", "3"], (await cluster.ReadAllAsync(topic)).Select(static record => record.Value));

        Task AddAsync(string value) => app.SaveAsync(outbox => (outbox.Add("lost", "k", value), outbox.Add("kept", "k", value)));
    }

    [Fact]
    public async Task Without_a_signal_the_relay_selects_only_at_its_polling_interval()
    {
        TestDatabase database = await Databases.NewAsync(Engine.Sqlite);
        await using TestApp relay = await StartOutboxAsync(database, new OutboxOptions { PollInterval = TimeSpan.FromHours(1) });
        await using TestApp writer = await StartOutboxAsync(database, Quick with { RunsRelay = false });
        await relay.UntilLoggedAsync(Active);
        await UntilTwoBatchesAsync();
        await writer.OrderAsync("a");
        await UntilTwoBatchesAsync();
        Assert.Empty(await ValuesAsync());
        await relay.DrainAsync();
        Assert.Equal(["a"], await ValuesAsync());

        Task UntilTwoBatchesAsync()
        {
            HashSet<long> seen = [];
            return TestApp.UntilAsync(async () => seen.Add((await relay.RowsAsync<KafkaOutboxRelay>())[0].Batch) && seen.Count > 2);
        }
    }

    // Of all applications in the process.
    private static List<double> Measure(string instrument)
    {
        List<double> values = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (each, self) =>
        {
            if (each.Name == instrument)
                self.EnableMeasurementEvents(each);
        };
        listener.SetMeasurementEventCallback<double>((_, value, _, _) => values.Add(value));
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }

    /// <summary>Acts once, between the delivery of a record for the topic "lost" and the commit of its transaction.</summary>
    private sealed class CrashBeforeCommit(Action crash) : IProducerInterceptor
    {
        private readonly TaskCompletionSource delivered = new();
        private int records;

        public ProducerRecord OnSending(ProducerRecord record)
        {
            // The third record is the progress, which ends the batch.
            if ((records > 0 || record.Topic == "lost") && ++records == 3 && delivered.Task.Wait(TestApp.Patience))
                crash();
            return record;
        }

        public void OnCompleted(TopicPartition partition, long firstOffset, int records, KafkaException? failure)
        {
            if (partition.Topic == "lost" && failure is null)
                delivered.TrySetResult();
        }
    }

    /// <summary>Fails all updates of the database from the moment at which a record is sent.</summary>
    private sealed class DatabaseCut : DbCommandInterceptor, IProducerInterceptor
    {
        private volatile bool isCut;

        public ProducerRecord OnSending(ProducerRecord record)
        {
            isCut |= record.Topic == "kept";
            return record;
        }

        public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
            DbCommand command,
            CommandEventData eventData,
            InterceptionResult<int> result,
            CancellationToken cancellationToken = default
        ) => isCut ? throw new IOException("the database is cut off") : new(result);
    }
}
