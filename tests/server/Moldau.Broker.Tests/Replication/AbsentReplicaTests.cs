using System.Text;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tests.Metrics;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Record = Moldau.Protocol.Batches.Record;

namespace Moldau.Broker.Tests.Replication;

/// <summary>
/// Tests a replica of a compacted topic that is away while a transaction is aborted and a key is deleted, with whole nodes.
/// </summary>
public sealed class AbsentReplicaTests
{
    private const long Producer = 44;
    private const string Kept = """moldau_log_directory_records_kept_for_replicas{logDirectory="/data"}""";
    private static readonly (string, string) WithoutCleaner = ("log.cleaner.enable", "false");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Markers_and_tombstones_are_kept_until_every_replica_is_in_sync(bool leaderChanges) =>
        Play(async table =>
        {
            ClusterWorld cluster = table.Cluster;
            await table.CreateAsync([1, 2, 3]);
            await table.BeginAsync();
            await cluster.StopAsync(3);
            await table.EndAsync();
            await table.ChurnAsync();
            if (leaderChanges)
            {
                await cluster.StopAsync(1);
                await cluster.StartAsync(1);
                await table.ChurnAsync();
                Assert.Equal(2, table.Leader);
            }

            foreach (int node in (int[])[1, 2])
            {
                var http = new HttpClientOfWorld(cluster.World.Driver.Transport, $"node{node}", 9404);
                Assert.Equal(2, new ScrapedMetrics((await http.GetAsync("/metrics")).Body)[Kept]);
            }

            await cluster.StartAsync(3);
            await table.AssertCompleteAsync(3);
            await table.ChurnAsync();
            foreach (int node in (int[])[1, 2, 3])
                Assert.DoesNotContain(await table.ReadAsync(node), static record => record.Key == "deleted");
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_copies_the_log_again_from_a_leader_that_has_not_kept_them(bool losesPower) =>
        Play(async table =>
        {
            ClusterWorld cluster = table.Cluster;
            await table.CreateAsync([1, 2, 3]);
            await table.BeginAsync();
            await table.ChurnAsync();
            await cluster.StopAsync(3);
            await cluster.UntilAsync(() => table.On(1).Log.HasReplicaOutOfSync);
            // Like a broker of Apache Kafka.
            table.On(1).Log.HasReplicaOutOfSync = false;
            await table.EndAsync();
            await table.ChurnAsync();
            Assert.DoesNotContain(await table.ReadAsync(1), static record => record.Key == "deleted");
            await cluster.StartAsync(3);
            if (losesPower)
            {
                await cluster.UntilAsync(() => table.On(3).Log.LogEndOffset != table.EndAtStop);
                cluster.Machines[2].PowerCut();
                await cluster.StartAsync(3);
            }

            await table.AssertCompleteAsync(3);
        });

    [Fact]
    public void A_new_replica_does_not_combine_a_log_that_is_not_cleaned_with_one_that_is() =>
        Play(async table =>
        {
            ClusterWorld cluster = table.Cluster;
            await cluster.StopAsync(1);
            await cluster.StartWithAsync(1, WithoutCleaner);
            await cluster.StopAsync(3);
            await cluster.StartWithAsync(3, ("replica.fetch.max.bytes", "1"));
            await table.CreateAsync([1, 2]);
            await table.BeginAsync();
            await table.ChurnAsync();
            await table.EndAsync();
            await table.ChurnAsync();
            Assert.DoesNotContain(await table.ReadAsync(2), static record => record.Key == "deleted");

            cluster.World.Network.Slow(cluster.Machines[0], cluster.Machines[2], TimeSpan.FromMilliseconds(500));
            var reassign = new AlterPartitionReassignmentsRequest
            {
                TimeoutMs = 30_000,
                Topics = [new() { Name = "t", Partitions = [new() { Replicas = [1, 2, 3] }] }],
            };
            Assert.Equal(0, (await cluster.AskAsync(1, reassign, 0)).Responses[0].Partitions[0].ErrorCode);
            await cluster.UntilAsync(() => cluster.Replica(3, "t")?.Log.LogEndOffset.Value >= 3);
            await cluster.StopAsync(1);
            await table.AssertCompleteAsync(3);
        });

    [Fact]
    public void A_replica_keeps_its_log_after_a_short_absence() =>
        Play(async table =>
        {
            ClusterWorld cluster = table.Cluster;
            await table.CreateAsync([1, 2, 3], deleteRetentionMs: 3_600_000);
            await table.BeginAsync();
            await cluster.StopAsync(3);
            await table.EndAsync();
            await table.ChurnAsync();
            await cluster.StartWithAsync(3, WithoutCleaner);
            await table.AssertCompleteAsync(3);
            Assert.Contains(("deleted", "value"), await table.ReadAsync(3));
            Assert.DoesNotContain(("deleted", "value"), await table.ReadAsync(1));
        });

    private static void Play(Func<Table, Task> scenario) =>
        ClusterWorld.RunSeparate(
            seed: 1,
            cluster =>
            {
                cluster.Calm();
                return scenario(new Table(cluster));
            },
            ("log.cleaner.backoff.ms", "200"),
            ("log.cleaner.dedupe.buffer.size", "4194304"),
            ("transaction.partition.verification.enable", "false"),
            ("moldau.metrics.listener", "node{id}:9404")
        );

    /// <summary>Writes and reads the compacted topic. Node 2 always runs.</summary>
    private sealed class Table(ClusterWorld cluster)
    {
        private short epoch;

        public ClusterWorld Cluster => cluster;

        public int Leader => On(2).Leadership.Leader;

        /// <summary>Gets the end of the log before <see cref="EndAsync"/>.</summary>
        public Offset EndAtStop { get; private set; }

        public HostedPartition On(int node) => cluster.Replica(node, "t")!;

        public Task<Uuid> CreateAsync(int[] replicas, int deleteRetentionMs = 1000) =>
            cluster.CreateTopicAsync(
                "t",
                [replicas],
                ("cleanup.policy", "compact"),
                ("segment.ms", "100"),
                ("min.cleanable.dirty.ratio", "0.01"),
                ("delete.retention.ms", $"{deleteRetentionMs}")
            );

        /// <summary>Writes a key that stays, one that is deleted later, and the record of a transaction that is aborted later.</summary>
        public async Task BeginAsync()
        {
            await WriteAsync("kept", "value");
            await WriteAsync("deleted", "value");
            await WriteAsync("aborted", "value", inTransaction: true);
        }

        public async Task EndAsync()
        {
            EndAtStop = On(2).Log.LogEndOffset;
            await MarkAsync(commit: false);
            await WriteAsync("deleted", null);
        }

        /// <summary>Writes for several times the retention of tombstones, so that the cleaners run again and again.</summary>
        public async Task ChurnAsync()
        {
            for (int i = 0; i < 12; i++)
            {
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(500));
                await WriteAsync("other", "value");
            }
        }

        /// <summary>Commits the producer's next transaction when a replica is in sync, and checks what a consumer finds there.</summary>
        public async Task AssertCompleteAsync(int node)
        {
            await cluster.UntilAsync(() => On(2).Replicas.IsInSync(node) && On(node).Log.LogEndOffset == On(2).Log.LogEndOffset);
            await WriteAsync("committed", "value", inTransaction: true);
            await MarkAsync(commit: true);
            await cluster.UntilAsync(() => On(node).HighWatermark == On(Leader).Log.LogEndOffset);
            IEnumerable<string> keys = (await ReadAsync(node))
                .GroupBy(static record => record.Key)
                .Where(static key => key.Last().Value is not null)
                .Select(static key => key.Key);
            Assert.Equal(["committed", "kept", "other"], keys.Order(StringComparer.Ordinal));
        }

        /// <summary>Returns what a <c>read_committed</c> consumer gets from a replica.</summary>
        public async Task<List<(string Key, string? Value)>> ReadAsync(int node)
        {
            List<(string, string?)> records = [];
            RawClient client = await cluster.ConnectAsync(node);
            for (long next = 0; next < On(node).LastStableOffset; )
            {
                FetchRequest fetch = Batches.Fetch("t", 0, next);
                fetch.IsolationLevel = 1;
                FetchResponse.PartitionData data = (await client.AskAsync(fetch, 11)).Responses[0].Partitions[0];
                Assert.Equal(ErrorCode.None, (ErrorCode)data.ErrorCode);
                next = Collect(data, records);
            }

            return records;
        }

        // Each transaction has one batch.
        private static long Collect(FetchResponse.PartitionData data, List<(string, string?)> records)
        {
            long next = 0;
            var batches = new RecordBatchEnumerator(data.Records.ToMemory().Span);
            while (batches.MoveNext())
            {
                long offset = batches.Current.BaseOffset;
                next = batches.Current.LastOffset + 1;
                if (batches.Current.IsControl || data.AbortedTransactions?.Any(aborted => aborted.FirstOffset == offset) == true)
                    continue;
                foreach (Record record in RecordReader.Open(batches.CurrentBytes.ToArray()))
                    records.Add(
                        (
                            Encoding.UTF8.GetString(record.Key.Span),
                            record.Value.HasValue ? Encoding.UTF8.GetString(record.Value.Span) : null
                        )
                    );
            }

            return next;
        }

        private async Task WriteAsync(string key, string? value, bool inTransaction = false)
        {
            RecordBatchOptions options = inTransaction
                ? new RecordBatchOptions
                {
                    ProducerId = new ProducerId(Producer),
                    ProducerEpoch = epoch,
                    BaseSequence = 0,
                    IsTransactional = true,
                }
                : new RecordBatchOptions();
            using var batch = new RecordBatchBuilder(options);
            long now = cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
            batch.Append(now, Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value));
            ProduceRequest request = Batches.Produce("t", 0, batch.BuildArray());
            request.TransactionalId = inTransaction ? "tx" : null;
            Assert.Equal(
                ErrorCode.None,
                (ErrorCode)(await cluster.AskAsync(Leader, request, 9)).Responses[0].PartitionResponses[0].ErrorCode
            );
        }

        // Each marker begins an epoch. Otherwise the cleaner would keep it with the last batch of the producer.
        private async Task MarkAsync(bool commit)
        {
            var request = new WriteTxnMarkersRequest
            {
                Markers =
                [
                    new()
                    {
                        ProducerId = Producer,
                        ProducerEpoch = ++epoch,
                        TransactionResult = commit,
                        Topics = [new() { Name = "t", PartitionIndexes = [0] }],
                    },
                ],
            };
            Assert.Equal(
                ErrorCode.None,
                (ErrorCode)(await cluster.AskAsync(Leader, request, 1)).Markers[0].Topics[0].Partitions[0].ErrorCode
            );
        }
    }
}
