using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Tests.Logs;

/// <summary>Tests producers that retry one of their last five batches after a restart, although a snapshot has only the last one.</summary>
public sealed class RetryAfterRestartTests
{
    private const long Producer = 4000;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Any_of_the_last_five_batches_is_recognised_after_a_clean_stop(bool rolled)
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore first = await TestStore.Open(disk, "/data"))
        {
            PartitionLog log = first.Create("t");
            for (int sequence = 0; sequence < 9; sequence++)
            {
                Append(log, sequence, epoch: 0);
                Append(log, TestBatch.Of(1_795_500_000_000, "another's"));
                if (rolled)
                    log.Roll();
            }

            await first.Close(clean: true);
        }

        await using TestStore second = await TestStore.Open(disk, "/data");
        PartitionLog reopened = second["t", 0];
        for (int sequence = 4; sequence < 9; sequence++)
        {
            AppendResult again = Append(reopened, sequence, epoch: 0);
            Assert.Equal(ErrorCode.None, again.Error);
            Assert.True(again.IsDuplicate);
            Assert.Equal(sequence * 2, again.BaseOffset.Value);
        }

        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Append(reopened, 3, epoch: 0).Error);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Append(reopened, 10, epoch: 0).Error);
        Assert.False(Append(reopened, 9, epoch: 0).IsDuplicate);
    }

    /// <summary>
    /// The client had sent these batches to a leader that was cut off, and repeats them when it has written more to the next one.
    /// </summary>
    [Fact]
    public async Task Older_batches_of_an_earlier_leader_are_recognised()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t");
        for (int sequence = 0; sequence < 20; sequence++)
            AppendIn(sequence < 4 ? 1 : 2, sequence);
        for (int sequence = 0; sequence < 4; sequence++)
            Assert.Equal((ErrorCode.None, true, (long)sequence), Outcome(AppendIn(2, sequence)));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, AppendIn(2, 4).Error);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, AppendIn(2, 21).Error);
        Assert.Equal((ErrorCode.None, false, 20L), Outcome(AppendIn(2, 20)));

        AppendResult AppendIn(int epoch, int sequence) =>
            log.AppendAsLeader(TestBatch.Idempotent(Producer, 0, sequence, 1), new AppendContext((LeaderEpoch)epoch));

        static (ErrorCode Error, bool IsDuplicate, long BaseOffset) Outcome(AppendResult result) =>
            (result.Error, result.IsDuplicate, result.BaseOffset.Value);
    }

    [Fact]
    public async Task A_retry_whose_batch_may_be_damaged_gets_a_retriable_error()
    {
        var disk = new SimulatedDisk(1);
        TestStore first = await TestStore.Open(disk, "/data");
        PartitionLog log = first.Create("t");
        for (int sequence = 0; sequence < 5; sequence++)
            Append(log, sequence, epoch: 0);
        int batchBytes = log.State.Active.Size / 5;
        await first.Close(clean: true);
        disk.Damage.FlipBit($"/data/t-0/{SegmentNames.File(0, SegmentNames.Log)}", (2 * batchBytes) + 45, 0);
        disk.PowerCut();

        await using TestStore second = await TestStore.Open(disk, "/data");

        Assert.Equal(ErrorCode.KafkaStorageError, Append(second["t", 0], 2, epoch: 0).Error);
    }

    [Fact]
    public async Task A_producer_retry_is_recognised_after_its_index_is_rebuilt_in_the_background()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore first = await TestStore.Open(disk, "/data"))
        {
            PartitionLog log = first.Create("t");
            for (int sequence = 0; sequence < 5; sequence++)
            {
                Append(log, sequence, epoch: 0);
                log.Roll();
            }

            await first.Close(clean: true);
        }

        foreach (
            string name in disk.ListFiles("/data/t-0")
                .Where(static name => name.EndsWith(SegmentNames.OffsetIndex, StringComparison.Ordinal))
                .ToArray()
        )
        {
            using IFile file = disk.Open($"/data/t-0/{name}", FileOpen.ReadWrite);
            file.Write(0, [1, 2, 3]);
        }

        await using TestStore second = await TestStore.Open(disk, "/data");
        PartitionLog reopened = second["t", 0];
        disk.BeforeOperation += operation =>
            Assert.False(operation.Kind == DiskOperationKind.Create && reopened.State.Gate.IsHeldByCurrentThread, $"{operation}");
        AppendResult result = Append(reopened, 1, epoch: 0);
        Assert.Equal(ErrorCode.KafkaStorageError, result.Error);
        for (int retries = 0; result.Error == ErrorCode.KafkaStorageError && retries < 5; retries++)
            result = Append(reopened, 1, epoch: 0);
        Assert.Equal((true, 1L), (result.IsDuplicate, result.BaseOffset.Value));
        Assert.Empty(second.Failures);
    }

    [Fact]
    public async Task Batches_of_an_older_epoch_are_no_duplicates()
    {
        var disk = new SimulatedDisk(1);
        await using (TestStore first = await TestStore.Open(disk, "/data"))
        {
            PartitionLog log = first.Create("t");
            for (int sequence = 0; sequence < 3; sequence++)
                Append(log, sequence, epoch: 0);
            Append(log, 0, epoch: 1);
            Append(log, 1, epoch: 1);
            await first.Close(clean: true);
        }

        await using TestStore second = await TestStore.Open(disk, "/data");
        PartitionLog reopened = second["t", 0];
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Append(reopened, 2 + 1, epoch: 1).Error);
        AppendResult again = Append(reopened, 0, epoch: 1);
        Assert.True(again.IsDuplicate);
        Assert.Equal(3, again.BaseOffset.Value);
    }

    private static AppendResult Append(PartitionLog log, int sequence, short epoch) =>
        Append(log, TestBatch.Idempotent(Producer, epoch, sequence, 1));

    private static AppendResult Append(PartitionLog log, byte[] batch) => log.AppendAsLeader(batch, new AppendContext((LeaderEpoch)0));
}
