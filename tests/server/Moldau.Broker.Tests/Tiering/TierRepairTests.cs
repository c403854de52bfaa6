using System.Buffers.Binary;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery;
using Moldau.Broker.Recovery.Sources;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tiering;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Simulation;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Tiering;

/// <summary>Damages the first remote segment, whose 40 batches are only in the tier. Each value begins with its offset.</summary>
public sealed class TierRepairTests
{
    private const int Written = 90,
        PerSegment = 40,
        InRecord = 100;

    private static readonly TopicPartition Topic = new("t", 0);
    private static readonly int BatchBytes = Batches.Of(0, ValueOf(0)).Length;

    private readonly List<DamageState> changes = [];
    private NodeWorld world = null!;
    private (string, string)[] settings = [];

    private HostedPartition Partition => world.Node.Services.Partitions.Of(Topic)!;

    private IEnumerable<(DamageState, long, long)> Open =>
        world.Node.Context.Damage.Open.Select(static each => (each.State, each.Range.From, each.Range.To));

    [Theory]
    [InlineData("flipped", 20, 21)]
    [InlineData("short", 30, PerSegment)]
    [InlineData("missing", 0, PerSegment)]
    [InlineData("all missing", 0, PerSegment)]
    [InlineData("compressed", 18, 27)]
    public void Lost_records_are_an_error_until_their_gap_is_accepted_and_the_others_are_served(string damage, int from, int to) =>
        Run(
            async () =>
            {
                await DamageAsync(damage);
                await MeetAsync(from);
                (from, to) = damage == "compressed" ? ((int)Open.Single().Item2, (int)Open.Single().Item3) : (from, to);

                Assert.Equal([(DamageState.Lost, from, to)], Open);
                Assert.InRange(to - from, 1, damage == "compressed" ? 10 : PerSegment);
                Assert.Equal(ErrorCode.CorruptMessage, (ErrorCode)(await FetchAsync(from)).ErrorCode);
                int[] rest = [.. Enumerable.Range(0, Written).Where(offset => offset < from || offset >= to)];
                Assert.Equal(rest, (await ReadAsync(0, from)).Concat(await ReadAsync(to, Written)));

                await AcceptAsync(from, to);
                Assert.Empty(Open);
                Assert.Equal([DamageState.Repairing, DamageState.Lost, DamageState.Accepted], changes);
                await world.StopNodeAsync();
                await world.StartNodeAsync(settings);
                await PassAsync();
                Assert.Equal(rest, await ReadAsync(0, Written));
                Assert.Equal(3, KeysOfFirst().Count());
                await AssertWritableAsync();
            },
            compresses: damage == "compressed"
        );

    [Theory]
    [InlineData("base offset")]
    [InlineData("magic")]
    [InlineData("header")]
    [InlineData("manifest")]
    public void A_segment_whose_records_are_intact_is_replaced_without_a_gap(string damage) =>
        Run(async () =>
        {
            byte[] intact = [.. Stored()];
            await DamageAsync(damage);
            await MeetAsync(20);

            Assert.Empty(Open);
            Assert.DoesNotContain(DamageState.Lost, changes);
            Assert.Equal(Enumerable.Range(0, Written), await ReadAsync(0, Written));
            Assert.Equal(intact, Stored());
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_compressed_log_without_its_manifest_waits_until_that_is_put_back_or_the_gap_is_forced(bool isForced) =>
        Run(
            async () =>
            {
                (string key, byte[] manifest) = (KeyOf("manifest"), world.Store!.Memory.Find(KeyOf("manifest"))!);
                await DamageAsync("manifest");
                await MeetAsync(0);
                await AcceptAsync(0, PerSegment);
                Assert.Equal([(DamageState.Waiting, 0, PerSegment)], Open);

                await (
                    isForced ? AcceptAsync(0, PerSegment, isForced) : world.Store.Memory.PutAsync(key, manifest, CancellationToken.None)
                );
                await RecheckAsync();
                Assert.Empty(Open);
                Assert.Equal(Enumerable.Range(0, Written).Skip(isForced ? PerSegment : 0), await ReadAsync(0, Written));
                await AssertWritableAsync();
            },
            compresses: true
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_abort_marker_without_its_index_waits_until_that_is_put_back_or_the_gap_is_forced(bool isForced) =>
        Run(
            async () =>
            {
                (string key, byte[] indexes) = (KeyOf(".indexes"), world.Store!.Memory.Find(KeyOf(".indexes"))!);
                await world.Store.Memory.DeleteAsync([key], CancellationToken.None);
                await MeetAsync(0, isCommitted: true);
                await AcceptAsync(0, PerSegment);
                Assert.Equal([(DamageState.Waiting, 0, PerSegment)], Open);

                await (isForced ? AcceptAsync(0, PerSegment, isForced) : world.Store.Memory.PutAsync(key, indexes, CancellationToken.None));
                await RecheckAsync();
                Assert.Empty(Open);
                Assert.Equal(Enumerable.Range(2, Written - 2), await ReadAsync(2, Written));
                await AssertWritableAsync();
            },
            abortOffset: 1
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_open_transaction_without_its_producer_snapshot_waits_until_that_is_put_back_or_the_gap_is_forced(bool isForced) =>
        Run(
            async () =>
            {
                // Only the manifest tells where the snapshot is in the object of the indexes.
                (string key, byte[] manifest) = (KeyOf("manifest"), world.Store!.Memory.Find(KeyOf("manifest"))!);
                await DamageAsync("manifest");
                await MeetAsync(0);
                Assert.Contains("which transactions are open", world.Node.Context.Damage.Open.Single().Reason, StringComparison.Ordinal);
                await AcceptAsync(0, PerSegment);
                Assert.Equal([(DamageState.Waiting, 0, PerSegment)], Open);

                await (
                    isForced ? AcceptAsync(0, PerSegment, isForced) : world.Store.Memory.PutAsync(key, manifest, CancellationToken.None)
                );
                await RecheckAsync();
                Assert.Empty(Open);
                Assert.Equal(Enumerable.Range(0, PerSegment), await ReadAsync(0, PerSegment));
                Assert.Equal(7, (await FetchAsync(0, isCommitted: true)).AbortedTransactions![0].ProducerId);
                await AssertWritableAsync();
            },
            abortOffset: PerSegment + 1
        );

    [Fact]
    public void After_a_restart_a_lost_range_is_read_again_and_then_accepted() =>
        Run(async () =>
        {
            await DamageAsync("flipped");
            await MeetAsync(20);
            await world.StopNodeAsync();
            await world.StartNodeAsync(settings);
            await PassAsync();
            Assert.Empty(Open);

            await MeetAsync(20);
            await AcceptAsync(20, 21);

            Assert.Empty(Open);
            Assert.Equal(Enumerable.Range(0, Written).Except([20]), await ReadAsync(0, Written));
            await AssertWritableAsync();
        });

    [Fact]
    public void The_batch_between_two_damaged_ones_is_kept_and_both_gaps_have_to_be_accepted() =>
        Run(async () =>
        {
            Array.ForEach([20, 22], offset => Stored()[(offset * BatchBytes) + InRecord] ^= 1);
            await MeetAsync(20);
            await AcceptAsync(20, 21);
            Assert.Equal([(DamageState.Lost, 20, 21), (DamageState.Lost, 22, 23)], Open);

            await AcceptAsync(22, 23);
            Assert.Equal(Enumerable.Range(0, Written).Except([20, 22]), await ReadAsync(0, Written));
            await AssertWritableAsync();
        });

    [Fact]
    public void A_range_waits_for_a_source_that_does_not_answer_and_is_repaired_from_it() =>
        Run(async () =>
        {
            var source = new OtherCopy([.. Stored()]);
            world.Node.Context.RepairSources.Add(source);
            await DamageAsync("missing");
            await MeetAsync(20);
            await AcceptAsync(0, PerSegment);
            Assert.Equal([(DamageState.Waiting, 0, PerSegment)], Open);
            Assert.Equal(ErrorCode.KafkaStorageError, (ErrorCode)(await FetchAsync(20)).ErrorCode);

            source.FirstOffset = 13;
            await world.Scheduler.Delay(TimeSpan.FromMinutes(1));
            Assert.Equal([(DamageState.Lost, 0, 13)], Open);

            source.FirstOffset = 0;
            await RecheckAsync();
            Assert.Equal(DamageState.Repaired, changes[^1]);
            Assert.Equal(Enumerable.Range(0, Written), await ReadAsync(0, Written));
            await AssertWritableAsync();
        });

    [Theory]
    [InlineData(new[] { 0, 7, 8, 20, 39 }, true)]
    [InlineData(new[] { 38, 39 }, false)]
    public void The_gaps_of_a_compacted_copy_are_believed_and_a_single_gap_is_not(int[] removed, bool isBelieved) =>
        Run(async () =>
        {
            byte[] following = Stored()[..BatchBytes];
            BinaryPrimitives.WriteInt64BigEndian(following, PerSegment);
            world.Node.Context.RepairSources.Add(new OtherCopy([.. Stored(), .. following]) { FirstOffset = 0, Removed = removed });
            await DamageAsync("missing");
            await MeetAsync(20);

            Assert.Equal(isBelieved ? [] : [(DamageState.Lost, 38, PerSegment)], Open);
            if (!isBelieved)
                await AcceptAsync(38, PerSegment);
            Assert.Equal(Enumerable.Range(0, Written).Except(removed), await ReadAsync(0, Written));
            await AssertWritableAsync();
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_store_that_is_down_or_empty_has_lost_nothing(bool isEmpty) =>
        Run(async () =>
        {
            if (isEmpty)
                await world.Store!.Memory.DeleteAsync([StoreClaim.Key, .. KeysOfFirst()], CancellationToken.None);
            world.Store!.IsDown = !isEmpty;
            await MeetAsync(20);

            Assert.Empty(changes);
            Assert.Equal(ErrorCode.KafkaStorageError, (ErrorCode)(await FetchAsync(20)).ErrorCode);
        });

    [Fact]
    public void An_object_that_is_put_back_ends_the_damage() =>
        Run(async () =>
        {
            string key = KeyOf(".log");
            await DamageAsync("flipped");
            await MeetAsync(20);
            await DamageAsync("flipped");
            await RecheckAsync();

            Assert.Equal([DamageState.Repairing, DamageState.Lost, DamageState.Repaired], changes);
            Assert.Equal(Enumerable.Range(0, Written), await ReadAsync(0, Written));
            Assert.Equal(key, KeyOf(".log"));
            await AssertWritableAsync();
        });

    [Fact]
    public void An_abort_marker_in_an_accepted_gap_is_written_again() =>
        Run(
            async () =>
            {
                Stored()[BatchBytes + RecordBatchLayout.HeaderBytes + 3] ^= 1;
                await MeetAsync(1);
                await AcceptAsync(1, 2);

                FetchResponse.PartitionData data = await FetchAsync(0, isCommitted: true);
                Assert.Equal(7, data.AbortedTransactions![0].ProducerId);
                using RecordReader marker = RecordReader.Open(data.Records.ToMemory()[BatchBytes..][..MarkerOf(0).Length]);
                Assert.True(marker.MoveNext());
                Assert.Equal(ControlRecordType.Abort, marker.Current.ControlType);
                await AssertWritableAsync();
            },
            abortOffset: 1
        );

    private static string ValueOf(int offset) => $"{offset:D3}".PadRight(400);

    private static byte[] MarkerOf(long nowMs) =>
        ControlBatch.EndTxnMarker((ProducerId)7, 0, committed: false, 0, nowMs, Offset.Zero, LeaderEpoch.None);

    private void Run(Func<Task> test, bool compresses = false, int? abortOffset = null) =>
        NodeWorld.Prepare(async prepared =>
        {
            (world = prepared).Store = new SimulatedObjectStore(world.Scheduler);
            settings =
            [
                ("remote.log.storage.system.enable", "true"),
                ("rlmm.config.remote.log.metadata.topic.num.partitions", "1"),
                ("rlmm.config.remote.log.metadata.topic.replication.factor", "1"),
                ("rsm.config.compression.enabled", compresses ? "true" : "false"),
                ("rsm.config.chunk.size", "4096"),
                ("remote.log.manager.task.interval.ms", "1000"),
                ("log.initial.task.delay.ms", "0"),
                ("log.retention.check.interval.ms", "1000"),
                ("moldau.backup.enable", "false"),
            ];
            await world.StartNodeAsync(settings);
            await FillAsync(abortOffset);
            world.Node.Context.Damage.Changed += status => changes.Add(status.State);
            await test();
        });

    // With the offset of an abort marker, the first batch belongs to its transaction.
    private async Task FillAsync(int? abortOffset)
    {
        await world.CreateTopicAsync(
            "t",
            1,
            ("remote.storage.enable", "true"),
            ("local.retention.bytes", "1"),
            ("internal.segment.bytes", $"{PerSegment * BatchBytes}")
        );
        var transactional = new RecordBatchOptions
        {
            ProducerId = (ProducerId)7,
            ProducerEpoch = 0,
            BaseSequence = 0,
            IsTransactional = true,
        };
        if (abortOffset is not null)
            await AppendAsync(Batches.Of(transactional, world.Now(), ValueOf(0)));
        RawClient client = await world.ConnectAsync();
        for (int offset = abortOffset is null ? 0 : 1; offset < Written; offset++)
        {
            if (offset == abortOffset)
                await AppendAsync(MarkerOf(world.Now()));
            else
                await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), ValueOf(offset))), 9);
        }

        await PassAsync();
        Assert.InRange(Partition.Log.LocalStartOffset.Value, 2 * PerSegment, Written);
    }

    private Task AppendAsync(byte[] batch) =>
        OnNodeAsync(() =>
        {
            Assert.Equal(ErrorCode.None, Partition.Writer.Append(batch, AppendOrigin.Coordinator, 13).Error);
            Partition.Appended();
            return Task.CompletedTask;
        });

    private async Task DamageAsync(string damage)
    {
        if (damage is "flipped" or "base offset" or "magic")
            Stored()[
                (20 * BatchBytes)
                    + (
                        damage == "flipped" ? InRecord
                        : damage == "magic" ? RecordBatchLayout.Magic
                        : 6
                    )
            ] ^= 4;
        else if (damage == "header")
            Array.Fill<byte>(Stored(), 0x55, 20 * BatchBytes, RecordBatchLayout.Crc);
        else if (damage == "compressed")
        {
            // The magic of the frame of the third chunk.
            byte[] log = Stored();
            log[Enumerable.Range(0, log.Length).Where(at => log.AsSpan(at).StartsWith(log.AsSpan(0, 4))).ElementAt(2)] ^= 1;
        }
        else if (damage == "short")
            await world.Store!.Memory.PutAsync(KeyOf(".log"), Stored().AsMemory(0, (30 * BatchBytes) + 70), CancellationToken.None);
        else
        {
            string[] keys = damage == "all missing" ? [.. KeysOfFirst()] : [KeyOf(damage == "missing" ? ".log" : "manifest")];
            await world.Store!.Memory.DeleteAsync(keys, CancellationToken.None);
        }
    }

    private IEnumerable<string> KeysOfFirst() =>
        world.Store!.Memory.Keys.Where(static key =>
            key.StartsWith("t-", StringComparison.Ordinal) && key.Contains($"/{0:D20}-", StringComparison.Ordinal)
        );

    private string KeyOf(string suffix) => KeysOfFirst().Single(key => key.EndsWith(suffix, StringComparison.Ordinal));

    private byte[] Stored() => world.Store!.Memory.Find(KeyOf(".log"))!;

    private Task PassAsync() => world.Scheduler.Delay(TimeSpan.FromSeconds(10));

    private Task OnNodeAsync(Func<Task> work) => world.Machine.Process!.Scheduler.Start("operator", work);

    private Task AcceptAsync(long from, long to, bool isForced = false) =>
        OnNodeAsync(() => world.Node.Part<RepairPart>().TierRepair!.AcceptAsync(Topic, new AcceptedGap(from, to, isForced)));

    private async Task RecheckAsync()
    {
        await OnNodeAsync(() =>
        {
            world.Node.Part<RepairPart>().TierRepair!.Recheck();
            return Task.CompletedTask;
        });
        await PassAsync();
    }

    private async Task AssertWritableAsync()
    {
        await (await world.ConnectAsync()).AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), ValueOf(Written))), 9);
        Assert.Equal([Written], await ReadAsync(Written, Written + 1));
    }

    // The first read that fails starts the examination, and its client tries again.
    private async Task MeetAsync(long offset, bool isCommitted = false)
    {
        Assert.Equal(ErrorCode.KafkaStorageError, (ErrorCode)(await FetchAsync(offset, isCommitted)).ErrorCode);
        await PassAsync();
    }

    private async Task<FetchResponse.PartitionData> FetchAsync(long offset, bool isCommitted = false)
    {
        FetchRequest request = Batches.Fetch("t", 0, offset, maxWaitMs: 500);
        request.IsolationLevel = (sbyte)(isCommitted ? 1 : 0);
        return (await (await world.ConnectAsync()).AskAsync(request, 12)).Responses[0].Partitions[0];
    }

    private async Task<List<int>> ReadAsync(long from, long to)
    {
        List<int> offsets = [];
        while (from < to)
        {
            FetchResponse.PartitionData data = await FetchAsync(from);
            Assert.Equal(ErrorCode.None, (ErrorCode)data.ErrorCode);
            Assert.NotEqual(0, data.Records.Length);
            offsets.AddRange(Batches.Values(data.Records).Select(static value => int.Parse(value, provider: null)));
            for (var walk = new RecordBatchEnumerator(data.Records.ToMemory().Span); walk.MoveNext(); )
                from = walk.Current.LastOffset + 1;
        }

        return offsets;
    }

    private sealed class OtherCopy(byte[] log) : IRepairSource
    {
        public string Name => "another copy";

        /// <summary>Gets or sets the first offset that it has; null while it does not answer.</summary>
        public long? FirstOffset { get; set; }

        /// <summary>Gets the offsets that compaction has removed.</summary>
        public int[] Removed { get; init; } = [];

        public Task<RepairRead> ReadAsync(HostedPartition partition, long offset, int maxBytes, CancellationToken cancellation) =>
            Task.FromResult(
                FirstOffset is null ? RepairRead.Unreachable("it is down")
                : offset < FirstOffset ? RepairRead.Absent("it begins later")
                : RepairRead.Of(
                    log.Chunk(BatchBytes)
                        .Where((_, at) => at >= offset && !Removed.Contains(at))
                        .SelectMany(static batch => batch)
                        .ToArray()
                )
            );
    }
}
