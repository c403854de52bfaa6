using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.DataFiles;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Testing;

namespace Moldau.Tables.Tests;

public sealed class TopicTests
{
    private static readonly TopicPartition First = new("t", 0);

    [Fact]
    public Task A_row_has_the_place_time_key_and_headers_of_its_record() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            scene.StartWorker();
            RecordHeader[] headers = [new("h", new byte[] { 1 }), new("h", NullableBytes.Null)];
            await scene.ProduceAsync(Scene.RecordOf("k", null) with { Headers = headers, Timestamp = DateTimeOffset.UnixEpoch.AddDays(2) });
            await scene.UntilRowsAsync(1);
            Assert.Equal(
                "{'_kafka_partition':0,'_kafka_offset':0,'_kafka_timestamp':172800000000,'_kafka_key':'k','_kafka_headers':[{'key':'h','value':'01'},{'key':'h'}]}",
                ParquetRows.Show((await scene.RowsAsync()).Single())
            );
            Assert.Equal(new PartitionValue(2), (await scene.FilesAsync()).Single().Partition);
        });

    [Fact]
    public Task Markers_and_aborted_records_at_the_end_leave_no_lag() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            scene.StartWorker();
            await using var producer = new Producer(scene.Kafka.Client, new ProducerOptions { TransactionalId = "x" });
            for (int n = 0; n < 2; n++)
            {
                await using Transaction transaction = await producer.BeginTransactionAsync();
                await transaction.ProduceAsync(Scene.RecordOf("k", $"{{'n':{n}}}"));
                await scene.PassAsync(4);
                await (n == 0 ? transaction.CommitAsync() : transaction.AbortAsync());
            }
            await scene.UntilAsync(async () => Checkpoint.Of((await scene.OpenAsync()).Metadata).Offsets is [4]);
            await scene.UntilAsync(static status => status is { Rows: 1, LagRecords: 0, Lag.Ticks: 0 });
            await scene.AssertNumbersAsync(0);
        });

    [Fact]
    public Task Records_that_were_removed_before_they_were_read_are_a_gap() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            await scene.ProduceAsync(0, 3);
            await scene.Kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 1 });
            SimulatedService worker = scene.StartWorker();
            Assert.Empty((await scene.UntilRowsAsync(2)).Gaps);
            worker.Pause();
            await scene.PassAsync(2);
            await scene.ProduceAsync(3, 4);
            await scene.Kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 5 });
            worker.Resume();
            TableGap gap = Assert.Single((await scene.UntilRowsAsync(4)).Gaps);
            Assert.Equal((GapKind.Removed, 0, 3, 5), (gap.Kind, gap.Partition, gap.From, gap.To));
            await scene.AssertNumbersAsync(1, 2, 5, 6);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(40)]
    public Task A_truncated_log_is_a_gap_even_if_it_has_grown_past_the_table(int later) =>
        Scene.RunAsync(
            async scene =>
            {
                Dictionary<string, string> unclean = new() { ["unclean.leader.election.enable"] = "true", ["min.insync.replicas"] = "1" };
                await scene.Kafka.Client.Admin.Topics.CreateAsync([
                    new NewTopic("t")
                    {
                        Assignment =
                        [
                            [1, 2],
                        ],
                        Configs = unclean,
                    },
                ]);
                await scene.CreateAsync(partitions: 0);
                scene.StartWorker();
                await scene.ProduceAsync(0, 2);
                await scene.UntilRowsAsync(2);
                await scene.Kafka.StopNodeAsync(2);
                await scene.ProduceAsync(2, 30);
                await scene.UntilRowsAsync(32);
                await scene.Admin.PauseAsync("t");
                await scene.PassAsync(3);
                scene.Kafka.Kill(1);
                await scene.Kafka.StartNodeAsync(2);
                await scene.ProduceAsync(100, later);
                await scene.Kafka.StartNodeAsync(1);
                await scene.Admin.ResumeAsync("t");
                TableGap gap = Assert.Single((await scene.UntilRowsAsync(32 + later)).Gaps);
                Assert.Equal((GapKind.Truncated, 2, 32), (gap.Kind, gap.From, gap.To));
                await scene.AssertNumbersAsync([.. Enumerable.Range(0, 32), .. Enumerable.Range(100, later)]);
            },
            nodes: 3
        );

    [Fact]
    public Task A_topic_that_was_created_again_stops_the_table_until_it_is_resumed() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            scene.StartWorker();
            await scene.ProduceAsync(Scene.RecordOf("k", "bad"), Scene.RecordOf("k", "{'n':0}"));
            await scene.UntilRowsAsync(1, 1);
            await scene.Kafka.Client.Admin.Topics.DeleteAsync(["t"]);
            await scene.Kafka.CreateTopicAsync("t");
            await scene.ProduceAsync(10, 3);
            await scene.UntilAsync(static status => status is { State: TableState.Failing, Problem.Cause: TableFailure.NotAllowed });
            await scene.AssertNumbersAsync(0);
            await scene.Admin.ResumeAsync("t");
            Assert.Equal(GapKind.TopicRecreated, Assert.Single((await scene.UntilRowsAsync(4, 1)).Gaps).Kind);
            await scene.AssertNumbersAsync(0, 10, 11, 12);
        });

    [Fact]
    public Task New_partitions_are_read_and_an_offline_one_delays_only_itself() =>
        Scene.RunAsync(
            async scene =>
            {
                await scene.Kafka.Client.Admin.Topics.CreateAsync([
                    new NewTopic("t")
                    {
                        Assignment =
                        [
                            [1],
                            [2],
                        ],
                    },
                ]);
                await scene.CreateAsync(partitions: 0);
                await scene.ProduceAsync(0, 1, partition: 0);
                await scene.ProduceAsync(1, 1, partition: 1);
                await scene.Kafka.StopNodeAsync(2);
                scene.StartWorker();
                await scene.UntilAsync(static status =>
                    status is { Rows: 1, State: TableState.Running, Problem.Cause: TableFailure.Topic }
                );
                await scene.Kafka.StartNodeAsync(2);
                await scene.Kafka.Client.Admin.Topics.AddPartitionsAsync("t", 3);
                await scene.ProduceAsync(2, 1, partition: 2);
                Assert.Empty((await scene.UntilRowsAsync(3)).Gaps);
                await scene.AssertNumbersAsync(0, 1, 2);
            },
            nodes: 3
        );

    [Fact]
    public Task A_table_begins_with_the_oldest_record_in_the_tier() =>
        Scene.RunAsync(
            async scene =>
            {
                Dictionary<string, string> tiered = new()
                {
                    ["remote.storage.enable"] = "true",
                    ["segment.ms"] = "1000",
                    ["local.retention.ms"] = "1000",
                };
                await scene.Kafka.CreateTopicAsync("t", 1, tiered);
                int count = 0;
                await scene.UntilAsync(
                    async () =>
                    {
                        await scene.ProduceAsync(count++, 1);
                        await scene.PassAsync(10);
                        return (await scene.Kafka.Client.Admin.Partitions.ListOffsetsAsync([First], OffsetSpec.EarliestLocal))[0].Offset
                            > 0;
                    },
                    static () => "nothing has left the disk"
                );
                await scene.CreateAsync(partitions: 0);
                scene.StartWorker();
                await scene.UntilRowsAsync(count);
                await scene.AssertNumbersAsync(Enumerable.Range(0, count));
            },
            hasTier: true
        );

    [Fact]
    public Task A_record_in_each_of_thousands_of_hours_gets_its_file() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync(
                Scene.Definition with
                {
                    Partitioning = new(PartitionKind.Hour),
                    CommitInterval = TimeSpan.FromSeconds(20),
                }
            );
            scene.Store.Latency = TimeSpan.Zero;
            await scene.ProduceAsync(
                Enumerable
                    .Range(0, 4200)
                    .Select(static n =>
                        Scene.RecordOf(new string('k', 32), $"{{'n':{n},'g':'{n:d32}'}}") with
                        {
                            Timestamp = DateTimeOffset.UnixEpoch.AddHours(n * 9),
                        }
                    )
            );
            scene.StartWorker();
            await scene.UntilRowsAsync(4200);
            LakeTable lake = await scene.OpenAsync();
            List<ManifestFile> manifests = await lake.ReadManifestsAsync(lake.Metadata.Current, default);
            Assert.Equal(4200, manifests.Sum(static manifest => manifest.LiveFiles));
        });

    [Fact]
    public Task Rows_beyond_the_memory_go_to_several_files_of_their_own_hours() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync(
                Scene.Definition with
                {
                    Partitioning = new(PartitionKind.Hour),
                    CommitInterval = TimeSpan.FromSeconds(20),
                },
                partitions: 4
            );
            string filler = new('x', 10_000);
            await scene.ProduceAsync(
                Enumerable
                    .Range(0, 500)
                    .Select(n =>
                        Scene.RecordOf($"k{n}", $"{{'n':{n},'g':'{filler}'}}") with
                        {
                            Timestamp = DateTimeOffset.UnixEpoch.AddYears(n % 20),
                        }
                    )
            );
            scene.StartWorker();
            await scene.UntilRowsAsync(500);
            await scene.AssertNumbersAsync(Enumerable.Range(0, 500));
            (List<ManifestEntry> files, TableMetadata table) = (await scene.FilesAsync(), (await scene.OpenAsync()).Metadata);
            Assert.Single(table.Snapshots);
            Assert.InRange(files.Count, 40, 60);
            foreach (ManifestEntry file in files)
            {
                foreach (JsonObject row in ParquetRows.Read(scene.Store.Memory.Find(Scene.KeyOf(file.Path))!, table.Schema))
                    Assert.Equal(file.Partition.Number, (long)row["_kafka_timestamp"]! / 3_600_000_000);
            }
        });

    [Fact]
    public Task A_leader_that_is_older_than_the_table_does_not_move_it_back() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            SimulatedService worker = scene.StartWorker();
            await scene.ProduceAsync(0, 2);
            await scene.UntilRowsAsync(2);
            worker.Kill();
            // What a worker has committed that has read from a later leader.
            LakeTable lake = await scene.OpenAsync();
            await new SnapshotDraft(lake).CommitAsync("append", static table => Checkpoint.Of(table) with { Offsets = [5] }, default);
            scene.StartWorker();
            Assert.Equal(TableFailure.Topic, (await scene.UntilFailingAsync()).Cause);
            await scene.ProduceAsync(2, 4);
            Assert.Empty((await scene.UntilRowsAsync(3)).Gaps);
            await scene.AssertNumbersAsync(0, 1, 5);
        });
}
