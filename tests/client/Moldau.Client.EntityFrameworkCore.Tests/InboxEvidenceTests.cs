using Dapper;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Client.Consuming;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Client.Hosting;
using Npgsql;

namespace Moldau.Client.EntityFrameworkCore.Tests;

/// <summary>An inbox whose database goes back in time or fails, and handlers that work around its transaction.</summary>
public sealed class InboxEvidenceTests(Databases databases) : ShopTest(databases)
{
    private const int Paused = 310,
        WentBack = 524,
        CheckpointFailed = 526;

    private Func<IServiceProvider, string, Task> handle = static (services, value) =>
        NoteAsync(services.GetRequiredService<ShopDb>(), value);

    [Theory, InlineData("stopped"), InlineData("idle"), InlineData("busy")]
    public async Task A_database_that_goes_back_gets_the_missing_records_in_order(string worker)
    {
        TestDatabase database = await Databases.NewAsync(Engine.Postgres),
            backup;
        await using (TestApp first = await StartAsync(database))
        {
            await HandleAsync(first, 0, 5);
            backup = await Databases.CopyAsync(database);
            await HandleAsync(first, 5, 10);
        }

        if (worker == "stopped")
            await Databases.RestoreAsync(backup, database);
        // A busy worker meets the loss with its next record, long before its next commit.
        await using TestApp app = await StartAsync(database, options =>
            worker == "busy" ? options with { AutoCommitInterval = TestApp.Patience + TimeSpan.FromMinutes(1) } : options
        );
        if (worker != "stopped")
        {
            await HandleAsync(app, 10, 12);
            await Databases.RestoreAsync(backup, database);
        }

        if (worker != "busy")
            await app.UntilLoggedAsync(WentBack);
        await HandleAsync(app, worker == "stopped" ? 10 : 12, 15);
        Assert.Equal(Enumerable.Range(0, 15).Select(static n => $"{n}"), await app.NotesAsync());
        Assert.Empty(await ValuesAsync("failed"));
    }

    [Fact]
    public async Task An_empty_database_gets_the_records_since_the_first_checkpoint()
    {
        await Kafka.ProduceAsync("orders", "k", "before the group");
        await ResetAsync(1);
        foreach (bool isFirst in (bool[])[true, false])
        {
            await using TestApp app = await StartAsync(await Databases.NewAsync(Engine.Sqlite));
            await HandleAsync(app, isFirst ? 0 : 2, 2);
            Assert.Equal(["0", "1"], await app.NotesAsync());
        }

        Assert.Equal("moldau.inbox=3,1", await MetadataAsync());
    }

    [Fact]
    public async Task A_group_that_began_at_the_end_rewinds_for_a_backup_and_pauses_for_an_empty_database()
    {
        await Kafka.ProduceAsync("orders", "k", "before the group");
        TestDatabase database = await Databases.NewAsync(Engine.Sqlite),
            empty = await Databases.NewAsync(Engine.Sqlite),
            backup;
        await using (TestApp app = await StartAsync(database, AtEnd))
        {
            await Kafka.WaitUntilIdleAsync("billing");
            await HandleAsync(app, 0, 1);
            backup = await Databases.CopyAsync(database);
            await HandleAsync(app, 1, 2);
        }

        Assert.Equal("moldau.partitions=00001", await MetadataAsync());
        await ExpectAsync(backup, "0", "1");
        await using (TestApp app = await StartAsync(empty, AtEnd))
        {
            await app.UntilLoggedAsync(CheckpointFailed);
            await Kafka.ProduceAsync("orders", "k", "2");
            await UntilPausedAsync(app, "reset the group's offsets");
            Assert.Empty(await app.NotesAsync());
        }

        await ResetAsync(1);
        await ExpectAsync(empty, "0", "1", "2");

        static ConsumerOptions AtEnd(ConsumerOptions options) => options with { OffsetReset = OffsetReset.Latest };

        async Task ExpectAsync(TestDatabase restored, params string[] notes)
        {
            await using TestApp app = await StartAsync(restored, AtEnd);
            await HandleAsync(app, notes.Length, notes.Length);
            Assert.Equal(notes, await app.NotesAsync());
        }
    }

    [Theory, InlineData("unsaved"), InlineData("saved"), InlineData("deleted")]
    public async Task Changes_in_a_second_context_pause_the_worker_before_they_are_made(string how)
    {
        handle = async (services, value) =>
        {
            DbContext second = services.GetRequiredService<DbContext>();
            await (how == "deleted" ? second.Set<Note>().ExecuteDeleteAsync(Cancellation) : NoteAsync(second, value));
            if (how == "saved")
                await second.SaveChangesAsync(Cancellation);
        };
        await using TestApp app = await StartAsync(await Databases.NewAsync(Engine.Sqlite));
        await Kafka.ProduceAsync("orders", "k", "0");
        await app.UntilLoggedAsync(Paused);
        Assert.Contains("second context", (await app.HealthAsync("kafka")).Description);
        Assert.Empty(await app.RowsAsync<KafkaInboxRecord>());

        handle = static async (services, _) =>
            await NoteAsync(
                services.GetRequiredService<ShopDb>(),
                $"{await services.GetRequiredService<DbContext>().Set<Note>().CountAsync(Cancellation)} before"
            );
        await Kafka.WaitUntilIdleAsync("billing");
        Assert.Equal(["0 before"], await app.NotesAsync());
    }

    // The contexts for PostgreSQL are pooled.
    [Theory]
    [InlineData(Engine.Sqlite, EntityState.Added, true)]
    [InlineData(Engine.Postgres, EntityState.Added, true)]
    [InlineData(Engine.Sqlite, EntityState.Modified, false)]
    [InlineData(Engine.Postgres, EntityState.Modified, false)]
    public async Task A_second_context_that_is_disposed_with_unsaved_changes_pauses_the_worker(
        Engine engine,
        EntityState change,
        bool alsoChangesOwn
    )
    {
        Func<IServiceProvider, string, Task> correct = handle;
        handle = async (services, value) =>
        {
            await using AsyncServiceScope scope = services.CreateAsyncScope();
            ShopDb second = scope.ServiceProvider.GetRequiredService<ShopDb>();
            if (change == EntityState.Added)
                await NoteAsync(second, value);
            second.Attach(new Note { Id = 7, Text = "before" }).Entity.Text = change == EntityState.Modified ? value : "before";
            await (alsoChangesOwn ? correct(services, value) : Task.CompletedTask);
        };
        await using TestApp app = await StartAsync(await Databases.NewAsync(engine));
        await Kafka.ProduceAsync("orders", "k", "0");
        await app.UntilLoggedAsync(Paused);
        Assert.Contains("changes that nobody saves", (await app.HealthAsync("kafka")).Description);

        handle = correct;
        await Kafka.WaitUntilIdleAsync("billing");
        Assert.Equal(["0"], await app.NotesAsync());
    }

    [Theory, InlineData(Engine.Sqlite, true), InlineData(Engine.Postgres, false)]
    public async Task An_entity_that_is_loaded_in_a_second_context_can_be_saved_in_that_of_the_inbox(Engine engine, bool staysOpen)
    {
        handle = async (services, value) =>
        {
            await using AsyncServiceScope scope = services.CreateAsyncScope();
            DbContext second = staysOpen ? services.GetRequiredService<DbContext>() : scope.ServiceProvider.GetRequiredService<ShopDb>();
            Note note = await second.Set<Note>().SingleAsync(Cancellation);
            note.Text = value;
            services.GetRequiredService<ShopDb>().Update(note);
        };
        await using TestApp app = await StartAsync(await Databases.NewAsync(engine));
        await app.InScopeAsync(static (db, _) => db.Add(new Note { Text = "before" }).Context.SaveChangesAsync(Cancellation));
        await Kafka.ProduceAsync("orders", "k", "0");
        await TestApp.UntilAsync(async () => app.Events.Contains(Paused) || await app.NotesAsync() is ["0"]);
        Assert.DoesNotContain(app.Events, static id => id is Paused or 511);
    }

    [Theory, InlineData("Command Timeout=3"), InlineData("Options=-c lock_timeout=100")]
    public async Task A_query_that_waits_for_a_lock_inside_a_function_makes_no_dead_letter(string limit)
    {
        handle = async (services, value) =>
        {
            ShopDb db = services.GetRequiredService<ShopDb>();
            await db.Database.ExecuteSqlAsync($"SELECT pg_advisory_xact_lock(length({value}))", Cancellation);
            await NoteAsync(db, value);
        };
        TestDatabase database = await Databases.NewAsync(Engine.Postgres);
        await (await TestApp.StartAsync(database, Kafka.BootstrapServers, static _ => { })).DisposeAsync();
        await using TestApp app = await StartAsync(database with { Connection = $"{database.Connection};{limit}" });
        await using var owner = new NpgsqlConnection(database.Connection);
        await owner.OpenAsync(Cancellation);
        await owner.ExecuteAsync("BEGIN; SELECT pg_advisory_xact_lock(1)");
        await SurviveAsync(app, async () =>
        {
            await UntilPausedAsync(app, "waits for the lock");
            await owner.ExecuteAsync("ROLLBACK");
        });
    }

    [Fact]
    public async Task The_wait_of_a_save_is_seen_although_the_outbox_checks_the_session_first()
    {
        handle = static (services, value) =>
        {
            PlainDb db = services.GetRequiredService<PlainDb>();
            db.Database.SetCommandTimeout(3);
            db.GetOutbox().Add("invoices", "k", value);
            return NoteAsync(db, value);
        };
        TestDatabase database = await Databases.NewAsync(Engine.Postgres);
        await using TestApp app = await TestApp.StartAsync<PlainDb>(Kafka.BootstrapServers, kafka =>
            kafka
                .AddOutbox<PlainDb>(Quick with { RunsRelay = false })
                .AddWorker<string, string, Handler>("orders", "billing", static worker => worker.WithInbox<PlainDb>())
                .Services.AddSingleton(this)
                .AddDbContext<PlainDb>(db => db.UseNpgsql(database.Connection))
        );
        await using var owner = new NpgsqlConnection(database.Connection);
        await owner.OpenAsync(Cancellation);
        await owner.ExecuteAsync("""BEGIN; INSERT INTO "Note" SELECT generate_series(1, 1000), 'locked'""");
        await Kafka.ProduceAsync("orders", "k", "0");
        await UntilPausedAsync(app, "waits for the lock");
        await owner.ExecuteAsync("ROLLBACK");
        await Kafka.WaitUntilIdleAsync("billing");
        Assert.Equal(["0"], await owner.QueryAsync<string>("""SELECT "Text" FROM "Note";"""));
    }

    [Fact]
    public async Task A_write_that_times_out_behind_a_locked_row_makes_no_dead_letters()
    {
        handle = static (services, value) =>
        {
            ShopDb db = services.GetRequiredService<ShopDb>();
            db.Database.SetCommandTimeout(1);
            return NoteAsync(db, value);
        };
        TestDatabase database = await Databases.NewAsync(Engine.Postgres);
        await using TestApp app = await StartAsync(database);
        await using var owner = new NpgsqlConnection(database.Connection);
        await owner.OpenAsync(Cancellation);
        await owner.ExecuteAsync("BEGIN; INSERT INTO notes (id, text) SELECT generate_series(1, 1000), 'locked'");
        await SurviveAsync(app, () => owner.ExecuteAsync("ROLLBACK"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_second_context_that_saves_or_serves_as_a_scratch_copy_is_reported_and_the_worker_goes_on(bool saves)
    {
        handle = async (services, value) =>
        {
            await using AsyncServiceScope scope = services.CreateAsyncScope();
            ShopDb second = scope.ServiceProvider.GetRequiredService<ShopDb>();
            if (saves)
            {
                await NoteAsync(second, value);
                await second.SaveChangesAsync(Cancellation);
            }
            else
                await NoteAsync(services.GetRequiredService<ShopDb>(), second.Attach(new Note { Id = 7, Text = "" }).Entity.Text = value);
        };
        await using TestApp app = await StartAsync(await Databases.NewAsync(Engine.Postgres));
        await Kafka.ProduceAsync("orders", "k", "0");
        await Kafka.WaitUntilIdleAsync("billing");
        Assert.Contains(511, app.Events);
        Assert.Equal(["0"], await app.NotesAsync());
    }

    [Fact]
    public async Task A_record_whose_query_always_times_out_fails_alone()
    {
        handle = static (services, value) =>
        {
            ShopDb db = services.GetRequiredService<ShopDb>();
            if (value != "slow")
                return NoteAsync(db, value);
            db.Database.SetCommandTimeout(1);
            return db.Database.ExecuteSqlRawAsync("SELECT pg_sleep(600)", Cancellation);
        };
        await using TestApp app = await StartAsync(await Databases.NewAsync(Engine.Postgres));
        await Kafka.ProduceAsync("orders", "other", "slow");
        Assert.Equal("slow", (await Kafka.NextAsync("failed")).Value);
        await HandleAsync(app, 0, 2);
    }

    [Theory]
    [InlineData("REVOKE INSERT ON notes FROM PUBLIC", "GRANT INSERT ON notes TO PUBLIC")]
    [InlineData("REVOKE INSERT ON messaging.kafka_inbox_record FROM PUBLIC", "GRANT INSERT ON messaging.kafka_inbox_record TO PUBLIC")]
    [InlineData("BEGIN; LOCK TABLE notes IN SHARE MODE", "ROLLBACK")]
    [InlineData("BEGIN; INSERT INTO notes (id, text) SELECT generate_series(1, 1000), 'locked'", "ROLLBACK")]
    public async Task A_missing_grant_or_a_lock_makes_no_dead_letters(string fault, string remedy)
    {
        TestDatabase database = await Databases.NewAsync(Engine.Postgres);
        await (await TestApp.StartAsync(database, Kafka.BootstrapServers, static _ => { })).DisposeAsync();
        await using var owner = new NpgsqlConnection(database.Connection);
        await owner.OpenAsync(Cancellation);
        await owner.ExecuteAsync(
            $"CREATE USER {owner.Database}; GRANT USAGE ON SCHEMA messaging TO PUBLIC; GRANT ALL ON ALL TABLES IN SCHEMA public, messaging TO PUBLIC"
        );
        await owner.ExecuteAsync(fault);
        await using TestApp app = await StartAsync(
            database with
            {
                Connection = $"{database.Connection};Username={owner.Database};Options=-c lock_timeout=200",
            }
        );
        await SurviveAsync(app, () => owner.ExecuteAsync(remedy));
    }

    [Fact]
    public async Task A_full_SQLite_makes_no_dead_letters()
    {
        string limit = "PRAGMA max_page_count = 1";
        handle = async (services, value) =>
        {
            ShopDb db = services.GetRequiredService<ShopDb>();
            await db.Database.ExecuteSqlRawAsync(limit, Cancellation);
            await NoteAsync(db, value.PadRight(20_000));
        };
        await using TestApp app = await StartAsync(await Databases.NewAsync(Engine.Sqlite));
        await SurviveAsync(app, () => Task.FromResult(limit = "PRAGMA max_page_count = 1000"));
    }

    [Fact]
    public async Task The_database_of_a_tenant_is_reported_and_not_taken_for_a_restore()
    {
        TestDatabase home = await Databases.NewAsync(Engine.Sqlite),
            tenant = await Databases.NewAsync(Engine.Sqlite);
        await using TestApp reader = await TestApp.StartAsync(tenant, Kafka.BootstrapServers, static _ => { });
        var current = new AsyncLocal<string>();
        await using TestApp app = await TestApp.StartAsync<ShopDb>(Kafka.BootstrapServers, kafka => kafka
                .AddWorker<string, string, Handler>("orders", "billing", worker => worker
                        .WithInbox<ShopDb>()
                        .Use(
                            async (_, next) =>
                            {
                                current.Value = tenant.Connection;
                                await next();
                            }
                        ))
                .Services.AddSingleton(this)
                .AddDbContext<ShopDb>(db => db.UseSqlite(current.Value ?? home.Connection)));
        await HandleAsync(reader, 0, 3);
        await Kafka.WaitUntilIdleAsync("billing");
        Assert.Equal([511], app.Events.Where(static id => id is 511 or WentBack));
    }

    private static Task NoteAsync(DbContext db, string value) => db.AddRangeAsync(new Note { Text = value });

    private static Task UntilPausedAsync(TestApp app, string reason) =>
        TestApp.UntilAsync(async () => (await app.HealthAsync("kafka")).Description?.Contains(reason, StringComparison.Ordinal) == true);

    private async Task<string?> MetadataAsync() =>
        (await Kafka.Client.Admin.Groups.OffsetsAsync("billing", [new("orders", 0)], Cancellation))[0].Metadata;

    private async Task ResetAsync(long offset) =>
        (await Kafka.Client.Admin.Groups.AlterOffsetsAsync("billing", [new(new("orders", 0), offset)], Cancellation))[0].ThrowIfFailed();

    private async Task SurviveAsync(TestApp app, Func<Task> remedy)
    {
        Task handling = HandleAsync(app, 0, 10);
        await app.UntilLoggedAsync(Paused);
        await remedy();
        await handling;
        Assert.Empty(await ValuesAsync("failed"));
    }

    private async Task HandleAsync(TestApp app, int first, int end)
    {
        for (int n = first; n < end; n++)
            await Kafka.ProduceAsync("orders", "k", $"{n}");
        await TestApp.UntilAsync(async () => (await app.NotesAsync()).Length >= end);
    }

    private async Task<TestApp> StartAsync(TestDatabase database, Func<ConsumerOptions, ConsumerOptions>? consumer = null)
    {
        await Kafka.Client.Admin.Topics.CreateAsync([new("failed", 1)], cancellation: Cancellation);
        return await TestApp.StartAsync(database, Kafka.BootstrapServers, kafka =>
            kafka
                .AddWorker<string, string, Handler>("orders", "billing", worker =>
                    worker
                        .Retry(0, TimeSpan.Zero)
                        .DeadLetters("failed")
                        .Consumer(consumer ?? (static options => options))
                        .WithInbox<ShopDb>(new InboxOptions { PruneInterval = TimeSpan.FromMilliseconds(500) })
                )
                .Services.AddSingleton(this)
                .AddScoped<DbContext, ShopDb>()
        );
    }

    /// <summary>A model without a schema, whose tables the session selects.</summary>
    private sealed class PlainDb(DbContextOptions<PlainDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddOutboxTables().AddInboxTables().Entity<Note>();
    }

    private sealed class Handler(IServiceProvider services, InboxEvidenceTests test) : IRecordHandler<string, string>
    {
        public Task HandleAsync(ConsumedRecord<string, string> record, CancellationToken cancellation) =>
            test.handle(services, record.Value);
    }
}
