using Moldau.Client.Producing;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.ObjectStores;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Testing;

namespace Moldau.Tables.Tests;

public sealed class CommitTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_commit_with_an_unknown_outcome_counts_once(bool tookEffect) =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            scene.StartWorker();
            await scene.ProduceAsync(0, 3);
            await scene.UntilRowsAsync(3);
            int failures = 0;
            Func<Simulation.StoreRequest, Task> fail = request =>
                request.Kind == StoreRequestKind.PutIfAbsent && failures++ == 0
                    ? throw new ObjectStoreException(ObjectStoreFailure.Unavailable, "no answer")
                    : Task.CompletedTask;
            (scene.Store.BeforeRequest, scene.Store.AfterRequest) = tookEffect
                ? (null, fail)
                : (fail, (Func<Simulation.StoreRequest, Task>?)null);
            await scene.ProduceAsync(3, 3);
            await scene.UntilRowsAsync(6);
            await scene.AssertNumbersAsync(Enumerable.Range(0, 6));
            Assert.Equal(tookEffect ? 1 : 2, failures);
            Assert.Equal(2, scene.Store.Memory.Keys.Count(static key => key.EndsWith(".parquet", StringComparison.Ordinal)));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public Task A_worker_that_wakes_in_its_commit_adds_nothing_even_if_its_version_was_deleted(int laterCommits) =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            SimulatedService first = scene.StartWorker();
            await scene.UntilAsync(static status => status.LastCommit is not null);
            await scene.EditAsync(static (json, _) => json["properties"]!["write.metadata.previous-versions-max"] = "1");
            await scene.PassAsync(5);
            string? held = null;
            var woken = new TaskCompletionSource();
            scene.Store.BeforeRequest = request =>
            {
                if (request.Kind != StoreRequestKind.PutIfAbsent || held is not null)
                    return Task.CompletedTask;
                held = request.Key;
                return woken.Task;
            };
            await scene.ProduceAsync(0, 2);
            await scene.UntilAsync(() => Task.FromResult(held is not null));
            first.Pause();
            SimulatedService second = scene.StartWorker();
            for (int n = 2; n < 2 + laterCommits; n++)
            {
                await scene.ProduceAsync(n, 1);
                await scene.UntilRowsAsync(n + 1);
            }
            Assert.Equal(laterCommits == 1, scene.Store.Memory.Find(held!) is not null);
            second.Kill();
            woken.SetResult();
            first.Resume();
            await scene.ProduceAsync(2 + laterCommits, 1);
            await scene.UntilRowsAsync(3 + laterCommits);
            await scene.AssertNumbersAsync(Enumerable.Range(0, 3 + laterCommits));
        });

    [Theory]
    [InlineData(Scene.Folder, TableMode.Append)]
    [InlineData(Scene.Folder, TableMode.Latest)]
    [InlineData("catalog://c/db/t", TableMode.Append)]
    public Task Each_record_counts_once_under_kills_pauses_and_a_failing_store(string destination, TableMode mode) =>
        Scene.RunAsync(
            async scene =>
            {
                Random random = scene.Kafka.Random;
                TimeSpan often = TimeSpan.FromSeconds(2);
                scene.Pacing = scene.Pacing with
                {
                    Merge = often,
                    Expiry = often * 2,
                    Orphans = often * 2,
                    OrphanAge = often,
                    ColdAge = often,
                };
                await scene.CreateAsync(Scene.Definition with { Destination = destination, Mode = mode }, partitions: 3);
                (scene.Store.FailurePermille, scene.Store.LostAnswerPermille, scene.Store.Jitter) = (30, 40, TimeSpan.FromMilliseconds(60));
                scene.Catalog.Intercept = (_, _, execute) => random.Next(12) == 0 ? Lose(execute) : execute();
                SimulatedService[] workers = [scene.StartWorker(), scene.StartWorker()];
                List<ProducerRecord> all = [];
                for (int round = 0; round < 12; round++)
                {
                    ProducerRecord[] some =
                    [
                        .. Enumerable.Range(all.Count, 10).Select(n => Scene.RecordOf($"k{n % 23}", n % 7 == 0 ? "bad" : $"{{'n':{n}}}")),
                    ];
                    all.AddRange(some);
                    await scene.ProduceAsync(some);
                    await scene.PassAsync(0.8 + (random.NextDouble() * 2));
                    await DisturbAsync(scene, workers, random.Next(2), random.Next(4));
                }
                (scene.Store.FailurePermille, scene.Store.LostAnswerPermille) = (0, 0);
                int[] good = [.. Enumerable.Range(0, all.Count).Where(static n => n % 7 != 0)];
                await scene.UntilRowsAsync(good.Length, all.Count - good.Length);
                await scene.AssertNumbersAsync(
                    mode == TableMode.Append ? good : good.GroupBy(static n => n % 23).Select(static same => same.Max())
                );
                List<System.Text.Json.Nodes.JsonObject> errors = await scene.RowsAsync(errors: true);
                Assert.Equal(all.Count - good.Length, errors.Count);
                Assert.Distinct(errors.Select(static row => $"{row["_kafka_partition"]}/{row["_kafka_offset"]}"));
            },
            seeds: int.TryParse(Environment.GetEnvironmentVariable("MOLDAU_SEEDS"), out int seeds) ? Math.Max(1, seeds / 10) : 2
        );

    [Fact]
    public Task A_rollback_takes_the_offsets_along_and_repeats_no_error() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            scene.StartWorker();
            await scene.ProduceAsync(0, 2);
            await scene.UntilRowsAsync(2);
            long early = (await scene.OpenAsync()).Metadata.Current!.Id;
            for (int n = 1; n <= 2; n++)
            {
                await scene.ProduceAsync(Scene.RecordOf("k", "bad"), Scene.RecordOf("k", $"{{'n':{n + 1}}}"));
                await scene.UntilRowsAsync(2 + n, n);
            }
            await scene.RollBackAsync(early);
            await scene.UntilAsync(async () => (await scene.OpenAsync()).Metadata.Current!.Id != early);
            await scene.AssertNumbersAsync(0, 1, 2, 3);
            Assert.Equal(2, (await scene.RowsAsync(errors: true)).Count);
        });

    [Fact]
    public Task The_offsets_outlast_the_expiry_of_all_snapshots_of_the_worker() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            scene.StartWorker();
            await scene.ProduceAsync(0, 2);
            await scene.UntilRowsAsync(2);
            await scene.CommitForeignAsync("replace", expiresOthers: true);
            await scene.ProduceAsync(2, 2);
            await scene.UntilRowsAsync(4);
            await scene.AssertNumbersAsync(0, 1, 2, 3);
        });

    [Fact]
    public Task A_rollback_to_a_snapshot_without_offsets_stops_the_table() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            scene.StartWorker();
            await scene.ProduceAsync(0, 1);
            await scene.UntilRowsAsync(1);
            await scene.CommitForeignAsync("replace", expiresOthers: true);
            Snapshot foreign = (await scene.OpenAsync()).Metadata.Current!;
            await scene.ProduceAsync(1, 1);
            await scene.UntilRowsAsync(2);
            await scene.RollBackAsync(foreign.Id);
            Assert.Equal(TableFailure.Table, (await scene.UntilFailingAsync()).Cause);
        });

    [Fact]
    public Task A_table_that_no_worker_made_is_not_touched() =>
        Scene.RunAsync(async scene =>
        {
            var schema = IcebergType.StructOf([new IcebergField(1, "a", new IcebergType(TypeKind.Int, []))]);
            byte[] foreign = Catalogs.MetadataFile.Create(Guid.Empty, Scene.Folder, schema, new Dictionary<string, string>(), 0).ToUtf8();
            await scene.Store.Inner.PutAsync("t/metadata/v1.metadata.json", foreign, default);
            await scene.CreateAsync();
            scene.StartWorker();
            Assert.Equal(TableFailure.Table, (await scene.UntilFailingAsync()).Cause);
            Assert.Single(scene.Store.Memory.Keys);
        });

    [Fact]
    public Task A_table_that_is_deleted_and_created_again_continues() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            scene.StartWorker();
            await scene.ProduceAsync(0, 2);
            await scene.UntilRowsAsync(2);
            await scene.Admin.DeleteAsync("t");
            await scene.PassAsync(3);
            await scene.ProduceAsync(2, 1);
            await scene.PassAsync(3);
            await scene.AssertNumbersAsync(0, 1);
            await scene.CreateAsync(partitions: 0);
            await scene.UntilRowsAsync(3);
            Assert.Equal(3, Checkpoint.Of((await scene.OpenAsync()).Metadata).Offsets.Single());
        });

    [Fact]
    public Task The_errors_of_an_earlier_topic_hide_no_record_of_a_new_table() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            scene.StartWorker();
            await scene.ProduceAsync(Scene.RecordOf("k", "bad"));
            await scene.UntilRowsAsync(0, 1);
            await scene.Admin.DeleteAsync("t");
            await scene.PassAsync(3);
            await scene.Kafka.Client.Admin.Topics.DeleteAsync(["t"]);
            await scene.Store.Inner.DeleteAsync(
                [.. scene.Store.Memory.Keys.Where(static key => key.StartsWith("t/", StringComparison.Ordinal))],
                default
            );
            await scene.CreateAsync();
            await scene.ProduceAsync(0, 1);
            await scene.UntilRowsAsync(1);
        });

    [Fact]
    public Task The_errors_of_a_dropped_table_hide_no_record_of_its_successor() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync(Scene.Definition with { ValueSchema = """{"properties":{"n":{"type":"string"}}}""" });
            scene.StartWorker();
            await scene.ProduceAsync(0, 3);
            await scene.UntilRowsAsync(0, 3);
            await scene.Admin.DeleteAsync("t");
            await scene.PassAsync(3);
            await scene.Store.Inner.DeleteAsync(
                [.. scene.Store.Memory.Keys.Where(static key => key.StartsWith("t/", StringComparison.Ordinal))],
                default
            );
            await scene.CreateAsync(partitions: 0);
            await scene.UntilRowsAsync(3);
            await scene.AssertNumbersAsync(0, 1, 2);
        });

    [Fact]
    public Task The_offsets_of_errors_are_not_repeated_in_each_snapshot() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            await scene.ProduceAsync(Enumerable.Range(0, 400).Select(static n => Scene.RecordOf("k", n % 2 == 0 ? "bad" : "{}")));
            scene.StartWorker();
            await scene.UntilRowsAsync(200, 200);
            TableMetadata errors = (await scene.OpenAsync(errors: true)).Metadata;
            Assert.Equal(200, Checkpoint.Of(errors).Ranges.Count);
            Assert.InRange(errors.Current!.Summary[Checkpoint.Key].Length, 1, 500);
        });

    private static HttpResponseMessage Lose(Func<HttpResponseMessage> execute)
    {
        execute().Dispose();
        return ScriptedCatalog.Answer(504);
    }

    private static async Task DisturbAsync(Scene scene, SimulatedService[] workers, int which, int how)
    {
        if (how == 0)
        {
            workers[which].Kill();
            workers[which] = scene.StartWorker();
        }
        else if (how == 1)
        {
            workers[which].Pause();
            await scene.PassAsync(12);
            workers[which].Resume();
        }
    }
}
