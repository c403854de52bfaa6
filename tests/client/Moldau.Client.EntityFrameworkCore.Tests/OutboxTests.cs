using System.Data.Common;
using System.Diagnostics;
using System.Text;
using Dapper;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Testing;
using Npgsql;

namespace Moldau.Client.EntityFrameworkCore.Tests;

public sealed class OutboxTests(Databases databases) : ShopTest(databases)
{
    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task Committed_records_are_sent_in_order_and_others_are_not(Engine engine)
    {
        await using TestApp app = await StartOutboxAsync(engine, Quick with { KeepSentFor = TimeSpan.Zero });
        await app.InScopeAsync(
            (db, services) =>
                db
                    .Database.CreateExecutionStrategy()
                    .ExecuteAsync(async () =>
                    {
                        await using IDbContextTransaction rolledBack = await db.Database.BeginTransactionAsync(Cancellation);
                        services.GetRequiredService<Outbox<ShopDb>>().Add("orders", "a", "rolled back");
                        return await db.SaveChangesAsync(Cancellation);
                    })
        );
        // More than one batch.
        string[] values = [.. Enumerable.Range(0, 2100).Select(static n => $"a{n}")];
        await app.OrderAsync(values);

        await TestApp.UntilAsync(async () => (await app.RowsAsync<KafkaOutboxRecord>()).Count == 0);
        Assert.Equal(values, await ValuesAsync());
    }

    [Fact]
    public async Task Headers_tombstones_the_trace_and_the_message_id_travel_along()
    {
        await Kafka.CreateTopicAsync("stock", partitions: 3);
        await using TestApp app = await StartOutboxAsync(Engine.Sqlite);
        using Activity request = new Activity("request").SetIdFormat(ActivityIdFormat.W3C).Start();
        DateTimeOffset time = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() - 60);
        RecordHeader[] headers =
        [
            RecordHeader.FromText("a", "1"),
            RecordHeader.FromText("a", null),
            RecordHeader.FromText(Outbox.MessageIdHeader, "old"),
        ];
        Guid id = await app.SaveAsync(outbox =>
        {
            outbox.AddTombstone("orders", "gone");
            return outbox.Add(
                new ProducerRecord<string, string>(null, "")
                {
                    Topic = "stock",
                    Partition = 2,
                    Timestamp = time,
                    Headers = headers,
                }
            );
        });

        TestRecord tombstone = await Kafka.NextAsync("orders"),
            record = await Kafka.NextAsync("stock");
        Assert.Equal(("gone", null), (tombstone.Key, tombstone.Value));
        Assert.Equal((null, "", 2, time), (record.Key, record.Value, record.Partition.Partition, record.Timestamp));
        Assert.Equal(["1", null], TextsOf("a"));
        Assert.Equal([id.ToString()], TextsOf(Outbox.MessageIdHeader));
        Assert.Contains(request.TraceId.ToString(), Assert.Single(TextsOf("traceparent")));

        string?[] TextsOf(string key) =>
            [
                .. record
                    .Headers.Where(header => header.Key == key)
                    .Select(static header => header.Value is { } bytes ? Encoding.UTF8.GetString(bytes) : null),
            ];
    }

    [Fact]
    public async Task A_record_that_is_too_large_is_refused_when_it_is_added()
    {
        await using TestApp app = await StartOutboxAsync(Engine.Sqlite, Quick with { RecordBytesMax = 1000 });
        KafkaException refusal = await Assert.ThrowsAsync<KafkaException>(() => app.OrderAsync(new string('a', 1000)));
        Assert.Equal(ErrorCode.MessageTooLarge, refusal.Code);
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task A_plain_transaction_adds_and_cancels_records(Engine engine)
    {
        await using TestApp app = await StartOutboxAsync(engine);
        await using AsyncServiceScope scope = app.Services.CreateAsyncScope();
        Outbox outbox = scope.ServiceProvider.GetRequiredService<Outbox>();
        string text = scope.ServiceProvider.GetRequiredService<ShopDb>().Database.GetConnectionString()!;
        await using DbConnection connection =
            engine == Engine.Sqlite ? new Microsoft.Data.Sqlite.SqliteConnection(text) : new NpgsqlConnection(text);
        await connection.OpenAsync(Cancellation);
        foreach (string outcome in (string[])["rolled back", "committed"])
        {
            await using DbTransaction transaction = await connection.BeginTransactionAsync(Cancellation);
            await connection.ExecuteAsync("INSERT INTO notes (text) VALUES (@outcome)", new { outcome }, transaction);
            await outbox.AddAsync(transaction, "orders", "a", outcome, cancellation: Cancellation);
            Guid later = await outbox.AddAsync(transaction, "orders", "a", "cancelled", DateTimeOffset.UtcNow, Cancellation);
            Assert.True(await outbox.CancelAsync(transaction, later, Cancellation));
            if (outcome == "committed")
                await transaction.CommitAsync(Cancellation);
        }

        await app.UntilSentAsync();
        Assert.Equal(["committed"], await ValuesAsync());
        Assert.Equal(["committed"], await app.NotesAsync());
    }

    [Fact]
    public async Task A_transaction_that_commits_late_is_sent()
    {
        await using TestApp app = await StartOutboxAsync(Engine.Postgres);
        await using ShopDb db = await app.Services.GetRequiredService<IDbContextFactory<ShopDb>>().CreateDbContextAsync(Cancellation);
        await db
            .Database.CreateExecutionStrategy()
            .ExecuteAsync(async () =>
            {
                await using IDbContextTransaction late = await db.Database.BeginTransactionAsync(Cancellation);
                db.GetOutbox().Add("orders", "a", "late");
                await db.SaveChangesAsync(Cancellation);
                await app.OrderAsync("early");
                Assert.Equal("early", (await Kafka.NextAsync("orders")).Value);
                await late.CommitAsync(Cancellation);
            });
        Assert.Equal("late", (await Kafka.NextAsync("orders")).Value);
    }

    [Fact]
    public async Task A_SaveChanges_that_is_repeated_after_a_lost_commit_response_sends_nothing_twice()
    {
        var faults = new CommitFaults();
        await using TestApp app = await StartOutboxAsync(Engine.Postgres, null, faults);
        faults.After = async db =>
        {
            if (!db.ChangeTracker.Entries<KafkaOutboxRecord>().Any())
                return;
            // The retry comes after the relay has sent the rows.
            await Kafka.NextAsync("orders");
            throw CommitFaults.LostResponse();
        };

        await Assert.ThrowsAsync<DbUpdateException>(() => app.OrderAsync("a1", "a2"));
        await app.UntilSentAsync();
        Assert.Equal(["a1", "a2"], await ValuesAsync());
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_delegate_that_is_repeated_replaces_its_unsaved_record_or_is_refused(bool hasMessageId)
    {
        await using TestApp app = await StartOutboxAsync(Engine.Postgres);
        Guid? id = hasMessageId ? Guid.CreateVersion7() : null;
        int attempts = 0;
        Task<bool> repeating = app.InScopeAsync(
            (db, services) =>
                db
                    .Database.CreateExecutionStrategy()
                    .ExecuteAsync(async () =>
                    {
                        await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(Cancellation);
                        var record = new ProducerRecord<string, string>("a", $"attempt {++attempts}") { Topic = "orders" };
                        services.GetRequiredService<Outbox>().Add(record, messageId: id);
                        if (attempts == 1)
                            throw CommitFaults.LostResponse();
                        await db.SaveChangesAsync(Cancellation);
                        await transaction.CommitAsync(Cancellation);
                        return true;
                    })
        );

        await (hasMessageId ? repeating : (Task)Assert.ThrowsAsync<InvalidOperationException>(() => repeating));
        await app.UntilSentAsync();
        Assert.Equal(hasMessageId ? ["attempt 2"] : [], await ValuesAsync());
    }

    [Fact]
    public async Task No_record_is_added_while_the_context_has_one_from_a_failed_SaveChanges()
    {
        await using TestApp app = await StartOutboxAsync(Engine.Sqlite);
        await using AsyncServiceScope scope = app.Services.CreateAsyncScope();
        ShopDb db = scope.ServiceProvider.GetRequiredService<ShopDb>();
        db.Update(new Note { Id = 1, Text = "deleted by another user" });
        db.GetOutbox().Add("orders", "a", "failed");
        await Assert.ThrowsAsync<DbUpdateConcurrencyException>(() => db.SaveChangesAsync(Cancellation));
        Assert.Throws<InvalidOperationException>(() => db.GetOutbox().Add("orders", "a", "refused"));
        Assert.Throws<InvalidOperationException>(() => db.GetOutbox().Add("orders", "a", "refused again"));

        db.ChangeTracker.Clear();
        db.GetOutbox().Add("orders", "a", "1");
        db.GetOutbox().Add("orders", "a", "2");
        await db.SaveChangesAsync(Cancellation);
        await app.UntilSentAsync();
        Assert.Equal(["1", "2"], await ValuesAsync());
    }

    [Fact]
    public async Task A_transient_context_has_an_outbox_only_of_its_own()
    {
        TestDatabase database = await Databases.NewAsync(Engine.Sqlite);
        await using TestApp app = await TestApp.StartAsync(database, Kafka.BootstrapServers, kafka =>
            kafka.AddOutbox<ShopDb>(Quick).Services.AddDbContext<ShopDb>(db => db.UseSqlite(database.Connection), ServiceLifetime.Transient)
        );
        await Assert.ThrowsAsync<InvalidOperationException>(() => app.OrderAsync("never saved"));
        await app.InScopeAsync(
            static (db, _) =>
            {
                db.GetOutbox().Add("orders", "a", "saved");
                return db.SaveChangesAsync(Cancellation);
            }
        );
        Assert.Equal("saved", (await Kafka.NextAsync("orders")).Value);
    }

    [Fact]
    public async Task With_two_contexts_only_the_services_that_name_one_are_available()
    {
        TestDatabase other = await Databases.NewAsync(Engine.Sqlite);
        await using TestApp app = await TestApp.StartAsync(await Databases.NewAsync(Engine.Sqlite), Kafka.BootstrapServers, kafka =>
            kafka.AddOutbox<ShopDb>(Quick).AddOutbox<StockDb>(Quick).Services.AddDbContext<StockDb>(db => db.UseSqlite(other.Connection))
        );
        await using AsyncServiceScope scope = app.Services.CreateAsyncScope();
        Assert.Throws<InvalidOperationException>(scope.ServiceProvider.GetRequiredService<Outbox>);
        Assert.Throws<InvalidOperationException>(scope.ServiceProvider.GetRequiredService<OutboxAdmin>);

        StockDb db = scope.ServiceProvider.GetRequiredService<StockDb>();
        await db.Database.EnsureCreatedAsync(Cancellation);
        scope.ServiceProvider.GetRequiredService<Outbox<StockDb>>().Add("orders", "a", "from the second");
        await db.SaveChangesAsync(Cancellation);
        Assert.Equal("from the second", (await Kafka.NextAsync("orders")).Value);
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task Scheduled_records_wait_for_their_time_and_can_be_cancelled(Engine engine)
    {
        var clock = new ShiftedClock();
        await using TestApp app = await TestApp.StartAsync(await Databases.NewAsync(engine), Kafka.BootstrapServers, kafka =>
            kafka.AddOutbox<ShopDb>(Quick).Services.AddSingleton<TimeProvider>(clock)
        );
        DateTimeOffset due = clock.GetUtcNow().AddDays(3);
        Guid kept = await app.SaveAsync(outbox => outbox.Add("orders", "a", "kept", at: due));
        Guid cancelled = await app.SaveAsync(outbox => outbox.Add("orders", "a", "cancelled", at: due));
        Assert.True(await await app.SaveAsync(outbox => outbox.CancelAsync(outbox.Add("orders", "a", "unsaved", at: due), Cancellation)));
        Guid[] immediate = await app.OrderAsync("at once");
        await app.UntilSentAsync();
        Assert.Equal(["at once"], await ValuesAsync());
        Assert.True(await CancelAsync(cancelled));

        clock.Shift = TimeSpan.FromDays(3);
        await app.UntilSentAsync();
        Assert.Equal(["at once", "kept"], await ValuesAsync());
        Assert.False(await CancelAsync(kept));
        Assert.False(await CancelAsync(immediate[0]));

        Task<bool> CancelAsync(Guid id) =>
            app.InScopeAsync((_, services) => services.GetRequiredService<Outbox>().CancelAsync(id, Cancellation));
    }

    [Fact]
    public async Task Migrations_create_the_tables_with_the_schema_and_the_naming_convention()
    {
        await using TestApp app = await StartOutboxAsync(Engine.Postgres);
        string script = await app.InScopeAsync(static (db, _) => Task.FromResult(db.Database.GenerateCreateScript()));
        Assert.Contains("CREATE TABLE messaging.kafka_outbox_record (", script);
        Assert.Contains("CREATE TABLE messaging.kafka_inbox_partition (", script);
    }

    private sealed class StockDb(DbContextOptions<StockDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddOutboxTables();
    }
}

/// <summary>Represents a clock that a test can set forward.</summary>
internal sealed class ShiftedClock : TimeProvider
{
    public TimeSpan Shift { get; set; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;
}
