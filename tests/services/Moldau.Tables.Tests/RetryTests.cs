using Moldau.ObjectStores;
using Moldau.Testing;
using static Moldau.Tables.Tests.Scene;

namespace Moldau.Tables.Tests;

/// <summary>Tests the replay of error rows. They are errors because <c>g</c> is a number, until the table is defined again.</summary>
public sealed class RetryTests
{
    private static readonly TableDefinition Corrected = Definition with
    {
        ValueSchema = """{"properties":{"n":{"type":"integer"},"g":{}}}""",
    };

    [Theory]
    [InlineData(null)]
    [InlineData("t/metadata/v")]
    [InlineData("t_errors/metadata/v")]
    public Task An_error_row_is_replayed_once_even_if_the_worker_dies_after_a_commit(string? fatal) =>
        RunAsync(async scene =>
        {
            await scene.CreateAsync();
            SimulatedService worker = scene.StartWorker();
            await scene.WriteAsync("{'n':1}", "{'n':2,'g':2}", "no JSON", "{'n':3,'g':3}");
            await scene.RedefineAsync(Corrected);
            await scene.UntilAsync(static status => status.State == TableState.Running);
            bool isHeld = false;
            scene.Store.AfterRequest = request =>
                fatal is not null
                && !isHeld
                && (isHeld = request.Key.StartsWith(fatal, StringComparison.Ordinal) && request.Kind == StoreRequestKind.PutIfAbsent)
                    ? new TaskCompletionSource().Task
                    : Task.CompletedTask;
            DateTimeOffset asked = await scene.Admin.RetryAsync("t");
            if (fatal is not null)
            {
                await scene.UntilAsync(() => Task.FromResult(isHeld));
                worker.Kill();
                scene.StartWorker();
            }
            await scene.UntilAsync(status => status.LastRetry == asked);
            TableStatus again = await scene.RetryAsync();
            Assert.Equal((3, 1, 2), (again.Rows, again.ErrorRows, again.RetriedRows));
            await scene.AssertNumbersAsync(1, 2, 3);
            Assert.Equal(2, (long)Assert.Single(await scene.RowsAsync(errors: true))["_kafka_offset"]!);
        });

    [Fact]
    public Task An_error_row_is_not_replayed_over_a_later_update_or_delete() =>
        RunAsync(async scene =>
        {
            await scene.CreateAsync(Definition with { Mode = TableMode.Latest });
            scene.StartWorker();
            await scene.WriteAsync(RecordOf("stale", "{'n':1}"), RecordOf("deleted", "{'n':2}"));
            await scene.WriteAsync(
                ((string[])["stale", "deleted", "updated", "new"]).Select(static (key, i) => RecordOf(key, $"{{'n':{10 + i},'g':0}}"))
            );
            await scene.WriteAsync(RecordOf("updated", "{'n':3}"), RecordOf("deleted", null));
            await scene.RedefineAsync(Corrected with { Mode = TableMode.Latest });
            Assert.Equal(0, (await scene.RetryAsync()).ErrorRows);
            await scene.AssertNumbersAsync(3, 10, 13);
        });

    [Fact]
    public Task An_error_row_stays_if_the_topic_no_longer_shows_whether_its_key_was_deleted() =>
        RunAsync(async scene =>
        {
            await scene.CreateAsync(Definition with { Mode = TableMode.Latest });
            scene.StartWorker();
            await scene.WriteAsync(RecordOf("a", "{'n':1,'g':0}"), RecordOf("a", null), RecordOf("b", "{'n':2}"));
            await scene.Kafka.Client.Admin.Partitions.DeleteRecordsAsync(
                new Dictionary<Protocol.TopicPartition, long> { [new("t", 0)] = 2 }
            );
            await scene.RedefineAsync(Corrected with { Mode = TableMode.Latest });
            Assert.Equal(1, (await scene.RetryAsync()).ErrorRows);
            await scene.AssertNumbersAsync(2);
        });

    [Fact]
    public Task A_paused_table_refuses_a_retry() =>
        RunAsync(async scene =>
        {
            await scene.CreateAsync();
            await scene.Admin.PauseAsync("t");
            Assert.Equal(TableFailure.Table, (await Assert.ThrowsAsync<TableException>(() => scene.Admin.RetryAsync("t"))).Failure);
        });
}
