using System.Transactions;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Tests;

/// <summary>A record is committed once with the application's changes, is discarded with them, or is reported.</summary>
public sealed class PendingRecordTests(Databases databases) : ShopTest(databases)
{
    private const int Unsaved = 510,
        NotGuaranteed = 511;

    private static readonly OutboxOptions OnlyAdding = new() { RunsRelay = false };

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task A_commit_takes_the_records_that_are_left_unless_their_changes_are_missing(Engine engine)
    {
        await using TestApp app = await StartOutboxAsync(engine, OnlyAdding);
        await CommitAsync("taken", static (_, _) => { });
        await CommitAsync("saved", static (db, _) => db.SaveChanges(acceptAllChangesOnSuccess: false));
        await CommitAsync("cleared", static (db, _) => db.ChangeTracker.Clear());
        Assert.DoesNotContain(Unsaved, app.Events);
        await CommitAsync("without its change", static (db, _) => db.Add(new Note { Text = "unsaved" }));
        await CommitAsync("undone", static (_, transaction) => transaction.RollbackToSavepoint("start"));
        Assert.Equal(2, app.Events.Count(static id => id == Unsaved));
        Assert.Equal(["taken", "saved"], await TopicsAsync(app));

        Task CommitAsync(string topic, Action<ShopDb, IDbContextTransaction> then) =>
            app.InScopeAsync(
                (db, _) =>
                    db
                        .Database.CreateExecutionStrategy()
                        .ExecuteAsync(async () =>
                        {
                            await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(Cancellation);
                            await transaction.CreateSavepointAsync("start", Cancellation);
                            db.GetOutbox().Add(topic, "a", "1");
                            then(db, transaction);
                            await transaction.CommitAsync(Cancellation);
                            return true;
                        })
            );
    }

    [Fact]
    public async Task A_commit_does_not_take_the_records_of_a_transaction_that_was_rolled_back()
    {
        await using TestApp app = await StartOutboxAsync(Engine.Sqlite, OnlyAdding);
        await using AsyncServiceScope scope = app.Services.CreateAsyncScope();
        ShopDb db = scope.ServiceProvider.GetRequiredService<ShopDb>();
        await using (await db.Database.BeginTransactionAsync(Cancellation))
            db.GetOutbox().Add("orders", "a", "1");
        await db.Database.BeginTransactionAsync(Cancellation);
        await db.Database.CommitTransactionAsync(Cancellation);
        Assert.Empty(await TopicsAsync(app));
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task Unsaved_records_are_reported_unless_an_exception_ends_the_scope(Engine engine)
    {
        await using TestApp app = await StartOutboxAsync(engine, OnlyAdding);
        await Assert.ThrowsAsync<InvalidDataException>(() => AddAsync(fails: true));
        Assert.DoesNotContain(Unsaved, app.Events);
        await AddAsync(fails: false);
        Assert.Single(app.Events, Unsaved);

        Task AddAsync(bool fails) =>
            app.InScopeAsync(
                (db, services) =>
                {
                    db.Add(new Note { Text = "a" });
                    services.GetRequiredService<IOutbox>().Add("orders", "a", "1");
                    return fails ? throw new InvalidDataException() : Task.FromResult(true);
                }
            );
    }

    [Fact]
    public async Task A_registration_that_creates_a_second_context_is_reported_at_the_start_and_at_its_use()
    {
        await using TestApp app = await TestApp.StartAsync(await Databases.NewAsync(Engine.Sqlite), Kafka.BootstrapServers, static kafka =>
            kafka.AddOutbox<ShopDb>(OnlyAdding).Services.AddScoped<DbContext, ShopDb>()
        );
        Assert.Contains(NotGuaranteed, app.Events);
        await app.InScopeAsync(
            static (_, services) =>
            {
                services.GetRequiredService<Outbox>().Add("orders", "a", "1");
                return services.GetRequiredService<DbContext>().SaveChangesAsync(Cancellation);
            }
        );
        Assert.Contains(Unsaved, app.Events);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_record_of_a_cancelled_save_or_an_aborted_scope_can_be_saved_again_but_not_added_again(bool isCancelled)
    {
        await using TestApp app = await StartOutboxAsync(Engine.Sqlite, OnlyAdding);
        await using AsyncServiceScope scope = app.Services.CreateAsyncScope();
        ShopDb db = scope.ServiceProvider.GetRequiredService<ShopDb>();
        using (isCancelled ? null : new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
            db.GetOutbox().Add("orders", "a", "1");
        if (isCancelled)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => db.SaveChangesAsync(new CancellationToken(canceled: true)));
        Assert.Throws<InvalidOperationException>(() => db.GetOutbox().Add("orders", "a", "2"));
        await db.SaveChangesAsync(Cancellation);
        Assert.Equal(["orders"], await TopicsAsync(app));
    }

    [Fact]
    public async Task A_record_is_accepted_only_for_a_database_with_a_relay()
    {
        TestDatabase home = await Databases.NewAsync(Engine.Sqlite),
            tenant = await Databases.NewAsync(Engine.Sqlite);
        await (await StartOutboxAsync(tenant, OnlyAdding)).DisposeAsync();
        var current = new AsyncLocal<string>();
        await using TestApp app = await TestApp.StartAsync<ShopDb>(Kafka.BootstrapServers, kafka =>
            kafka.AddOutbox<ShopDb>(Quick).Services.AddDbContext<ShopDb>(db => db.UseSqlite(current.Value ?? home.Connection))
        );
        await app.UntilLoggedAsync(500);
        TestDatabase copy = await Databases.CopyAsync(home);
        await OrderAsync(home.Connection.Replace("moldau-outbox-", "./moldau-outbox-", StringComparison.Ordinal), "another address");
        await app.DrainAsync();
        foreach (TestDatabase unserved in (TestDatabase[])[tenant, copy])
            Assert.Contains(
                "no relay serves",
                (await Assert.ThrowsAsync<InvalidOperationException>(() => OrderAsync(unserved.Connection, "refused"))).Message
            );

        await using TestApp relay = await StartOutboxAsync(tenant);
        await relay.UntilLoggedAsync(500);
        await OrderAsync(tenant.Connection, "another relay");
        await relay.DrainAsync();
        Assert.Equal(["another address", "another relay"], await ValuesAsync());

        async Task OrderAsync(string connection, string value)
        {
            current.Value = connection;
            await app.OrderAsync(value);
        }
    }

    [Fact]
    public async Task An_interceptor_takes_the_outbox_in_its_constructor_and_adds_domain_events()
    {
        TestDatabase database = await Databases.NewAsync(Engine.Sqlite);
        await using TestApp app = await TestApp.StartAsync<ShopDb>(Kafka.BootstrapServers, kafka =>
            kafka
                .UseJson(System.Text.Json.JsonSerializerOptions.Web)
                .AddOutbox<ShopDb>(Quick.MapEvent("orders", static (Note note) => note.Text))
                .Services.AddScoped<Publishing>()
                .AddDbContext<ShopDb>(
                    (services, db) => db.UseSqlite(database.Connection).AddInterceptors(services.GetRequiredService<Publishing>())
                )
        );
        await app.InScopeAsync(static (db, _) => Task.FromResult(db.Add(new Note { Id = 7, Text = "tea" }).Context.SaveChanges()));
        Testing.TestRecord record = await Kafka.NextAsync("orders");
        Assert.Equal(("tea", """{"id":7,"text":"tea"}"""), (record.Key, record.Value));
        await Assert.ThrowsAsync<InvalidOperationException>(() => app.SaveAsync(static outbox => outbox.AddEvent("not mapped")));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Options_that_the_application_builds_work_with_a_warning_unless_they_use_the_outbox(bool usesOutbox)
    {
        DbContextOptionsBuilder<ShopDb> options = new DbContextOptionsBuilder<ShopDb>().UseSqlite(
            (await Databases.NewAsync(Engine.Sqlite)).Connection
        );
        await using TestApp app = await TestApp.StartAsync<ShopDb>(Kafka.BootstrapServers, kafka =>
            kafka
                .AddOutbox<ShopDb>(OnlyAdding)
                .Services.AddSingleton((usesOutbox ? options.UseOutbox() : options).Options)
                .AddScoped<ShopDb>()
        );
        Assert.Equal(!usesOutbox, app.Events.Contains(NotGuaranteed));
        await app.OrderAsync("a");
        await app.InScopeAsync(static (db, _) => Task.FromResult(db.GetOutbox().Add("unsaved", "a", "1")));
        Assert.Equal(["orders"], await TopicsAsync(app));
        Assert.Single(app.Events, Unsaved);
    }

    [Fact]
    public async Task A_relay_refuses_to_share_the_only_connection_of_SQLite_in_memory()
    {
        await using var connection = new SqliteConnection("DataSource=:memory:");
        await connection.OpenAsync(Cancellation);
        Assert.Contains("Cache=Shared", (await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(Quick))).Message);
        await using TestApp app = await StartAsync(OnlyAdding);
        await app.OrderAsync("a");
        Assert.Equal(["orders"], await TopicsAsync(app));

        Task<TestApp> StartAsync(OutboxOptions options) =>
            TestApp.StartAsync<ShopDb>(Kafka.BootstrapServers, kafka =>
                kafka.AddOutbox<ShopDb>(options).Services.AddDbContext<ShopDb>(db => db.UseSqlite(connection))
            );
    }

    private static async Task<string[]> TopicsAsync(TestApp app) =>
        [.. (await app.RowsAsync<KafkaOutboxRecord>()).OrderBy(static row => row.Id).Select(static row => row.Topic)];

    private sealed class Publishing(Outbox outbox) : SaveChangesInterceptor
    {
        public override InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
        {
            outbox.AddEvent(eventData.Context!.ChangeTracker.Entries<Note>().Single().Entity);
            return result;
        }
    }
}
