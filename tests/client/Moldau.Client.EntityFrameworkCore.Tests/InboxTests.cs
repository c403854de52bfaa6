using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Client.Hosting;
using Moldau.Client.Hosting.Workers;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Testing;

namespace Moldau.Client.EntityFrameworkCore.Tests;

public sealed class InboxTests(Databases databases) : ShopTest(databases)
{
    private const int Paused = 310,
        Duplicate = 520;

    private static readonly InboxOptions Pruning = new() { PruneInterval = TimeSpan.FromMilliseconds(200) };
    private static readonly InboxOptions NoPruning = new() { PruneInterval = TimeSpan.FromDays(1) };

    private Func<string, Task> onRecord = static _ => Task.CompletedTask;

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task Changes_and_outbox_records_of_a_handler_commit_once_despite_failures_and_lost_responses(Engine engine)
    {
        await Kafka.CreateTopicAsync("invoices");
        ConcurrentDictionary<string, bool> failed = [];
        onRecord = value => failed.TryAdd(value, true) ? throw new InvalidDataException() : Task.CompletedTask;
        var faults = new CommitFaults
        {
            After = static db =>
                db.ChangeTracker.Entries<KafkaInboxRecord>().Any() ? throw CommitFaults.LostResponse() : Task.CompletedTask,
        };
        await using TestApp app = await StartAsync(
            await Databases.NewAsync(engine),
            static kafka =>
                kafka
                    .AddOutbox<ShopDb>(Quick)
                    .AddWorker<string, string, Billing>("orders", "billing", static worker =>
                        worker.InParallel(3).Retry(1, TimeSpan.Zero).WithInbox<ShopDb>(Pruning)
                    ),
            faults
        );
        string[] values = ["a1", "a2", "b1", "b2", "c1", "c2"];
        await app.OrderAsync(values);

        await UntilPrunedAsync(app, floor: 6);
        await app.UntilSentAsync();
        Assert.Equal(values, (await app.NotesAsync()).OrderBy(static value => value[0]));
        Assert.Equal(values, (await ValuesAsync("invoices")).OrderBy(static value => value[0]));
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task A_batch_gets_only_the_records_that_were_not_handled_before_a_crash(Engine engine)
    {
        TestDatabase database = await Databases.NewAsync(engine);
        await ProduceAsync("a1", "a2");
        await using TestApp crashed = await StartAsync(database, NoPruning);
        await DeliverAsync(crashed, "a1", "a2");
        await ProduceAsync("a3");

        await using TestApp app = await StartAsync(database, static kafka =>
            kafka.AddBatchWorker<string, string, Noting>("orders", "billing", 10, static worker => worker.WithInbox<ShopDb>())
        );
        await Kafka.WaitUntilIdleAsync("billing");
        Assert.Equal(["a1", "a2", "a3"], await app.NotesAsync());
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_zombie_cannot_commit_what_its_successor_has_handled(bool isPruned)
    {
        TestDatabase database = await Databases.NewAsync(Engine.Postgres);
        TaskCompletionSource frozen = new(),
            thawed = new();
        onRecord = _ => frozen.TrySetResult() ? thawed.Task : Task.CompletedTask;
        await ProduceAsync("a1");
        await using TestApp zombie = await StartAsync(database, NoPruning);
        Task handling = DeliverAsync(zombie, "a1");
        await frozen.Task.WaitAsync(Cancellation);

        await using TestApp successor = await StartWorkerAsync(database, isPruned ? Pruning : NoPruning);
        await (isPruned ? UntilPrunedAsync(successor, floor: 1) : Kafka.WaitUntilIdleAsync("billing"));
        thawed.SetResult();
        await (isPruned ? Assert.ThrowsAsync<InboxException>(() => handling) : handling);
        Assert.Equal(["a1"], await successor.NotesAsync());
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task Copies_in_a_retry_topic_hold_the_floor_and_count_as_their_original(Engine engine)
    {
        await Kafka.CreateTopicAsync("later");
        TestDatabase database = await Databases.NewAsync(engine);
        onRecord = static value => value == "b" ? throw new InvalidDataException() : Task.CompletedTask;
        await ProduceAsync("a", "b", "c");
        await using (
            TestApp first = await StartWorkerAsync(database, Pruning, static worker =>
                worker.Retry(0, TimeSpan.Zero).RetryTopic("later", TimeSpan.FromDays(1))
            )
        )
            await TestApp.UntilAsync(async () =>
                (await first.RowsAsync<KafkaInboxPartition>()).Exists(static row => row is { Committed: 3, Floor: 1 })
            );
        // As after a crash between the copy and the commit of its original.
        TestRecord copy = await Kafka.NextAsync("later");
        var again = new ProducerRecord("later", copy.KeyBytes, copy.ValueBytes)
        {
            Headers = copy.Headers.Select(static header => new RecordHeader(header.Key, header.Value)).ToArray(),
        };
        await Kafka.ProduceAsync(again);

        onRecord = static _ => Task.CompletedTask;
        await using TestApp app = await StartWorkerAsync(database, Pruning, static worker => worker.FormerRetryTopic("later"));
        await UntilPrunedAsync(app, floor: 3);
        await Kafka.ProduceAsync(again);
        await app.UntilLoggedAsync(Duplicate, times: 2);
        Assert.Equal(["a", "c", "b"], await app.NotesAsync());
    }

    [Fact]
    public async Task An_instance_from_before_a_new_retry_topic_keeps_the_floor_below_its_copies()
    {
        await Kafka.CreateTopicAsync("later");
        TestDatabase database = await Databases.NewAsync(Engine.Sqlite);
        onRecord = static value => value == "b" ? throw new InvalidDataException() : Task.CompletedTask;
        await ProduceAsync("a", "b", "c");
        await using (
            await StartWorkerAsync(database, NoPruning, static worker =>
                worker.Retry(0, TimeSpan.Zero).RetryTopic("later", TimeSpan.FromDays(1))
            )
        )
        {
            await TestApp.UntilAsync(async () =>
                (await Kafka.Client.Admin.Groups.OffsetsAsync("billing", [new("orders", 0)], Cancellation)) is [{ Offset: 3 }]
            );
            await using TestApp old = await StartWorkerAsync(database, Pruning);
            await TestApp.UntilAsync(async () =>
                (await old.RowsAsync<KafkaInboxPartition>()).Exists(static row => row is { Partition: 0, Committed: 3 })
            );
        }

        onRecord = static _ => Task.CompletedTask;
        await using TestApp app = await StartWorkerAsync(database, NoPruning, static worker => worker.FormerRetryTopic("later"));
        await TestApp.UntilAsync(async () => app.Events.Contains(Duplicate) || (await app.NotesAsync()).Length == 3);
        Assert.Equal(["a", "c", "b"], await app.NotesAsync());
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task A_message_id_is_handled_once_until_it_expires(Engine engine)
    {
        var clock = new ShiftedClock();
        InboxOptions options = InboxOptions.ByMessageId with { PruneInterval = Pruning.PruneInterval };
        await using TestApp app = await StartAsync(await Databases.NewAsync(engine), kafka =>
            kafka
                .AddBatchWorker<string, string, Noting>("orders", "billing", 10, worker => worker.WithInbox<ShopDb>(options))
                .Services.AddSingleton<TimeProvider>(clock)
        );
        await SendAsync(("1", "first"), ("1", "repeated"), (null, "no id"), (null, "no id"));
        await SendAsync(("1", "repeated later"));
        clock.Shift = TimeSpan.FromDays(8);
        await TestApp.UntilAsync(async () => (await app.RowsAsync<KafkaInboxMessage>()).Count == 0);
        await SendAsync(("1", "expired"));
        Assert.Equal(["first", "no id", "no id", "expired"], await app.NotesAsync());

        async Task SendAsync(params (string? Id, string Value)[] messages)
        {
            foreach ((string? id, string value) in messages)
                await Kafka.ProduceAsync(
                    new ProducerRecord("orders", "k"u8.ToArray(), System.Text.Encoding.UTF8.GetBytes(value))
                    {
                        Headers = (RecordHeader[])[RecordHeader.FromText(Outbox.MessageIdHeader, id)],
                    }
                );
            await Kafka.WaitUntilIdleAsync("billing");
        }
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task A_reset_of_the_offsets_pauses_the_worker_until_the_replay_is_allowed(Engine engine)
    {
        TestDatabase database = await Databases.NewAsync(engine);
        await ProduceAsync("a1", "a2");
        await using (await StartWorkerAsync(database, NoPruning))
            await Kafka.WaitUntilIdleAsync("billing");
        (await Kafka.Client.Admin.Groups.AlterOffsetsAsync("billing", [new CommittedOffset(new("orders", 0), 1)], Cancellation))[0]
            .ThrowIfFailed();

        await using TestApp app = await StartWorkerAsync(database, NoPruning);
        await app.UntilLoggedAsync(Paused);
        Assert.Contains("InboxAdmin.ReplayAsync(\"billing\", \"orders\")", (await app.HealthAsync("kafka")).Description);
        Assert.Equal(["a1", "a2"], await app.NotesAsync());
        await app.Services.GetRequiredService<InboxAdmin>().ReplayAsync("billing", "orders", cancellation: Cancellation);
        await Kafka.WaitUntilIdleAsync("billing");
        Assert.Equal(["a1", "a2", "a2"], await app.NotesAsync());
    }

    [Fact]
    public async Task A_restored_database_gets_the_missing_records_from_the_offset_that_it_has_recorded()
    {
        TestDatabase database = await Databases.NewAsync(Engine.Sqlite),
            backup;
        await ProduceAsync("a1");
        await using (await StartWorkerAsync(database, NoPruning))
            await Kafka.WaitUntilIdleAsync("billing");
        await using (await StartWorkerAsync(database, NoPruning))
        {
            await ProduceAsync("a2");
            await Kafka.WaitUntilIdleAsync("billing");
            backup = await Databases.CopyAsync(database);
            await ProduceAsync("a3");
            await Kafka.WaitUntilIdleAsync("billing");
        }

        await using (TestApp reader = await StartAsync(backup, NoPruning))
        {
            long recorded = Assert.Single(await reader.RowsAsync<KafkaInboxPartition>(), static row => row.Partition == 0).Committed;
            await Kafka.Client.Admin.Groups.AlterOffsetsAsync("billing", [new CommittedOffset(new("orders", 0), recorded)], Cancellation);
        }

        await using TestApp restored = await StartWorkerAsync(backup, NoPruning);
        await Kafka.WaitUntilIdleAsync("billing");
        Assert.Equal(["a1", "a2", "a3"], await restored.NotesAsync());
    }

    [Fact]
    public async Task The_records_of_a_recreated_topic_are_new()
    {
        TestDatabase database = await Databases.NewAsync(Engine.Sqlite);
        foreach (int notes in (int[])[1, 2])
        {
            await Kafka.ProduceAsync(new ProducerRecord("orders", "a"u8.ToArray()));
            await using (TestApp app = await StartWorkerAsync(database, NoPruning))
                await TestApp.UntilAsync(async () => (await app.NotesAsync()).Length == notes);
            await Kafka.Client.Admin.Topics.DeleteAsync(["orders"], Cancellation);
            await Kafka.CreateTopicAsync("orders");
        }
    }

    [Fact]
    public async Task Another_record_at_a_handled_offset_is_new_as_after_the_restore_of_a_cluster()
    {
        await using TestApp app = await StartAsync(await Databases.NewAsync(Engine.Sqlite), NoPruning);
        foreach (string value in (string[])["lost in the restore", "written after it", "written after it"])
            await HandleAsync(
                app,
                [
                    new ConsumedRecord<string, string>(
                        new ConsumedRecord(new("orders", 0), 0, null, System.Text.Encoding.UTF8.GetBytes(value)),
                        null,
                        value
                    ),
                ]
            );
        Assert.Equal(["lost in the restore", "written after it"], await app.NotesAsync());
    }

    [Fact]
    public async Task A_database_that_fails_pauses_the_worker_instead_of_making_dead_letters()
    {
        await Kafka.CreateTopicAsync("failed");
        await using TestApp app = await StartWorkerAsync(await Databases.NewAsync(Engine.Sqlite), NoPruning, static worker =>
            worker.Retry(0, TimeSpan.Zero).DeadLetters("failed")
        );
        await app.InScopeAsync(
            static (db, _) => db.Database.ExecuteSqlRawAsync("ALTER TABLE KafkaInboxRecord RENAME TO Away", Cancellation)
        );
        await ProduceAsync("a");
        await app.UntilLoggedAsync(Paused);
        await app.InScopeAsync(
            static (db, _) => db.Database.ExecuteSqlRawAsync("ALTER TABLE Away RENAME TO KafkaInboxRecord", Cancellation)
        );
        await Kafka.WaitUntilIdleAsync("billing");
        Assert.Equal(["a"], await app.NotesAsync());
        Assert.Empty(await ValuesAsync("failed"));
    }

    [Fact]
    public async Task A_database_that_is_read_only_pauses_the_worker_instead_of_making_dead_letters()
    {
        await Kafka.CreateTopicAsync("failed");
        TestDatabase database = await Databases.NewAsync(Engine.Postgres);
        await using TestApp creator = await StartAsync(database, NoPruning);
        await ProduceAsync("a");
        await using TestApp app = await StartWorkerAsync(
            database with
            {
                Connection = $"{database.Connection};Options=-c default_transaction_read_only=on",
            },
            NoPruning,
            static worker => worker.Retry(0, TimeSpan.Zero).DeadLetters("failed")
        );
        await TestApp.UntilAsync(async () => app.Events.Contains(Paused) || (await ValuesAsync("failed")).Length > 0);
        Assert.Empty(await ValuesAsync("failed"));
    }

    [Theory, InlineData(ServiceLifetime.Transient), InlineData(ServiceLifetime.Singleton)]
    public async Task An_inbox_refuses_a_context_that_is_not_scoped(ServiceLifetime lifetime)
    {
        TestDatabase database = await Databases.NewAsync(Engine.Sqlite);
        DbContextOptions<ShopDb> options = new DbContextOptionsBuilder<ShopDb>().UseSqlite(database.Connection).Options;
        InvalidOperationException refusal = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            StartAsync(database, kafka =>
                kafka
                    .AddWorker<string, string, Noting>("orders", "billing", static worker => worker.WithInbox<ShopDb>())
                    .Services.Add(new ServiceDescriptor(typeof(ShopDb), _ => new ShopDb(options), lifetime))
            )
        );
        Assert.Contains("register it as scoped", refusal.Message);
    }

    [Fact]
    public async Task An_inbox_refuses_uncommitted_records_and_share_groups()
    {
        TestDatabase database = await Databases.NewAsync(Engine.Sqlite);
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            StartWorkerAsync(database, NoPruning, static worker =>
                worker.Consumer(static options => options with { IsolationLevel = IsolationLevel.ReadUncommitted })
            )
        );
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            StartAsync(database, static kafka =>
                kafka.AddShareWorker<string, string, Noting>("orders", "billing", static worker => worker.WithInbox<ShopDb>())
            )
        );
    }

    private static Task UntilPrunedAsync(TestApp app, long floor) =>
        TestApp.UntilAsync(async () =>
            (await app.RowsAsync<KafkaInboxPartition>()).Exists(row => row.Topic == "orders" && row.Floor >= floor)
            && (await app.RowsAsync<KafkaInboxRecord>()).Count == 0
        );

    private static Task<bool> HandleAsync(TestApp app, IReadOnlyList<ConsumedRecord<string, string>> records) =>
        app.InScopeAsync(
            async (_, scope) =>
            {
                await scope
                    .GetRequiredService<Receiving.Inbox>()
                    .CallAsync(
                        static (services, fresh, token) => ActivatorUtilities.CreateInstance<Noting>(services).HandleAsync(fresh, token),
                        scope,
                        records,
                        Cancellation
                    );
                return true;
            }
        );

    private async Task ProduceAsync(params string[] values)
    {
        foreach (string value in values)
            await Kafka.ProduceAsync("orders", value[..1], value);
    }

    // Passes the first records to an inbox, as a worker does that never gets to commit their offsets.
    private async Task DeliverAsync(TestApp app, params string[] values)
    {
        await using var consumer = new Consumer<string, string>(Kafka.Client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
        consumer.Untyped.Assign([new TopicPartition("orders", 0)]);
        await HandleAsync(app, await consumer.ReadAsync(Cancellation).Take(values.Length).ToListAsync(Cancellation));
    }

    private Task<TestApp> StartAsync(TestDatabase database, Action<KafkaBuilder> add, params IInterceptor[] interceptors) =>
        TestApp.StartAsync(
            database,
            Kafka.BootstrapServers,
            kafka =>
            {
                kafka.Services.AddSingleton(this);
                add(kafka);
            },
            interceptors
        );

    // An inbox without a worker.
    private Task<TestApp> StartAsync(TestDatabase database, InboxOptions options) =>
        StartAsync(database, kafka =>
            kafka.Services.AddSingleton(services => new Receiving.Inbox(
                new SharedParts(
                    services.GetRequiredKeyedService<KafkaSource>("kafka"),
                    new Database(services.GetRequiredService<IServiceScopeFactory>(), typeof(ShopDb)),
                    Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance
                ),
                new WorkerSettings("orders", "billing")
                {
                    ChangeConsumer = static consumer => consumer with { IsolationLevel = IsolationLevel.ReadCommitted },
                },
                options
            ))
        );

    private Task<TestApp> StartWorkerAsync(TestDatabase database, InboxOptions options, Action<WorkerBuilder>? configure = null) =>
        StartAsync(database, kafka =>
            kafka.AddWorker<string, string, Noting>("orders", "billing", worker =>
                (configure ?? (static _ => { }))(worker.WithInbox<ShopDb>(options))
            )
        );

    private sealed class Noting(ShopDb db, InboxTests test) : IRecordHandler<string, string>, IBatchHandler<string, string>
    {
        public async Task HandleAsync(ConsumedRecord<string, string> record, CancellationToken cancellation)
        {
            db.Notes.Add(new Note { Text = record.Value });
            await db.SaveChangesAsync(cancellation);
            await test.onRecord(record.Value);
        }

        public async Task HandleAsync(IReadOnlyList<ConsumedRecord<string, string>> records, CancellationToken cancellation)
        {
            foreach (ConsumedRecord<string, string> record in records)
                await HandleAsync(record, cancellation);
        }
    }

    private sealed class Billing(ShopDb db, Outbox outbox, InboxTests test) : IRecordHandler<string, string>
    {
        public async Task HandleAsync(ConsumedRecord<string, string> record, CancellationToken cancellation)
        {
            outbox.Add("invoices", record.Key, record.Value);
            await db.SaveChangesAsync(cancellation);
            db.Notes.Add(new Note { Text = record.Value });
            await test.onRecord(record.Value);
        }
    }
}
