using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.Hosting;
using Moldau.Client.Consuming;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Client.Hosting;

namespace Moldau.Client.EntityFrameworkCore.Tests;

/// <summary>Tests records that an interceptor adds after a save, and the reset of a database between tests.</summary>
public sealed class SavedChangesTests(Databases databases) : ShopTest(databases)
{
    private const int Unsaved = 510,
        Discarded = 10210;

    private readonly AfterSave events = new();

    [Theory, InlineData("none", 5), InlineData("commit", 1), InlineData("rollback", 0), InlineData("saved again", 0)]
    public async Task Records_that_are_cleared_after_their_changes_were_saved_are_reported(string end, int reports)
    {
        await using TestApp app = await StartAsync();
        await app.InScopeAsync(
            async (db, _) =>
            {
                await using IDbContextTransaction? transaction = end is "commit" or "rollback"
                    ? await db.Database.BeginTransactionAsync(Cancellation)
                    : null;
                for (int i = 0; i < 5; i++)
                {
                    db.Add(new Note { Text = "order" });
                    events.Open = 1;
                    await db.SaveChangesAsync(Cancellation);
                    if (end == "saved again")
                        await db.SaveChangesAsync(Cancellation);
                    db.ChangeTracker.Clear();
                }

                await (end == "commit" ? transaction!.CommitAsync(Cancellation) : Task.CompletedTask);
                return true;
            }
        );
        Assert.Equal(reports, app.Events.Count(static id => id is Discarded or Unsaved));
        Assert.Equal(end == "saved again" ? 5 : 0, (await app.RowsAsync<KafkaOutboxRecord>()).Count);
    }

    [Fact]
    public async Task A_record_that_is_cancelled_after_the_save_is_not_reported()
    {
        await using TestApp app = await StartAsync();
        (events.Open, events.At) = (1, DateTimeOffset.UtcNow.AddDays(1));
        await app.InScopeAsync(
            async (db, _) =>
            {
                db.Add(new Note { Text = "order" });
                await db.SaveChangesAsync(Cancellation);
                Assert.True(await db.GetOutbox().CancelAsync(events.Last, Cancellation));
                return true;
            }
        );
        Assert.DoesNotContain(app.Events, static id => id is Discarded or Unsaved);
    }

    [Theory, InlineData(1, true), InlineData(9, true), InlineData(9, false), InlineData(10, true), InlineData(10, false)]
    public async Task A_commit_saves_what_its_own_saves_add_ten_times_at_most(int rounds, bool isAsync)
    {
        await using TestApp app = await StartAsync();
        (events.Open, events.AddsNotes) = (rounds, true);
        Exception? failure = await Record.ExceptionAsync(() =>
            app.InScopeAsync(
                async (db, _) =>
                {
                    await using IDbContextTransaction transaction = await db.Database.BeginTransactionAsync(Cancellation);
                    db.GetOutbox().Add("orders", "a", "first");
                    if (isAsync)
                        await transaction.CommitAsync(Cancellation);
                    else
                        transaction.Commit();
                    Assert.Equal(Enumerable.Range(1, rounds), db.Notes.Local.Select(static note => note.Id).Order());
                    return await db.SaveChangesAsync(Cancellation);
                }
            )
        );
        bool fails = rounds == 10;
        Assert.Matches(fails ? "after 10 saves" : "^$", failure?.ToString() ?? "");
        Assert.Equal(
            (fails ? 0 : rounds + 1, fails ? 0 : rounds),
            ((await app.RowsAsync<KafkaOutboxRecord>()).Count, (await app.NotesAsync()).Length)
        );
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_reset_that_spares_the_tables_of_the_package_gets_no_earlier_records_again(bool spares)
    {
        await using TestApp app = await TestApp.StartAsync(await Databases.NewAsync(Engine.Sqlite), Kafka.BootstrapServers, static kafka =>
            kafka.AddWorker<string, string, Noting>("orders", "billing", static worker => worker.WithInbox<ShopDb>())
        );
        await Kafka.ProduceAsync("orders", "a", "first test");
        await Kafka.WaitUntilIdleAsync("billing");
        await app.InScopeAsync(static async (db, _) => await db.Database.ExecuteSqlRawAsync("DELETE FROM Notes", Cancellation));
        await app.InScopeAsync(
            (db, _) =>
            {
                // As in the guide.
                string[] kept =
                [
                    .. db
                        .Model.GetEntityTypes()
                        .Where(type => type.ClrType.Assembly == typeof(Outbox).Assembly)
                        .Select(type => type.GetTableName()!),
                ];
                Assert.Equal(5, kept.Length);
                string sql = spares ? "SELECT 1" : string.Concat(kept.Select(static table => $"DELETE FROM {table};"));
                return db.Database.ExecuteSqlRawAsync(sql, Cancellation);
            }
        );
        await Kafka.ProduceAsync("orders", "a", "second test");
        await TestApp.UntilAsync(async () => (await app.NotesAsync()).Contains("second test"));
        Assert.Equal(spares ? ["second test"] : ["first test", "second test"], await app.NotesAsync());
    }

    private Task<TestApp> StartAsync() => StartOutboxAsync(Engine.Sqlite, new OutboxOptions { RunsRelay = false }, events);

    private sealed class Noting(ShopDb db) : IRecordHandler<string, string>
    {
        public Task HandleAsync(ConsumedRecord<string, string> record, CancellationToken cancellation)
        {
            db.Add(new Note { Text = record.Value });
            return Task.CompletedTask;
        }
    }

    private sealed class AfterSave : SaveChangesInterceptor
    {
        /// <summary>Gets or sets the number of saves after which a record is added.</summary>
        public int Open { get; set; }

        public bool AddsNotes { get; set; }

        public DateTimeOffset? At { get; set; }

        public Guid Last { get; private set; }

        public override int SavedChanges(SaveChangesCompletedEventData eventData, int result)
        {
            if (Open-- <= 0)
                return result;
            Last = eventData.Context!.GetOutbox().Add("orders", "a", "event", At);
            if (AddsNotes)
                eventData.Context!.Add(new Note { Text = "audit" });
            return result;
        }

        public override ValueTask<int> SavedChangesAsync(
            SaveChangesCompletedEventData eventData,
            int result,
            CancellationToken cancellationToken = default
        ) => new(SavedChanges(eventData, result));
    }
}
