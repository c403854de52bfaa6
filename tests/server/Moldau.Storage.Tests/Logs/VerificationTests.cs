using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Simulation.Disk;
using Moldau.Storage.Directories;

namespace Moldau.Storage.Tests.Logs;

/// <summary>Tests which batch may begin a transaction in a partition (KIP-890).</summary>
public sealed class VerificationTests
{
    private const long Producer = 7;

    [Fact]
    public Task The_first_batch_of_a_transaction_needs_the_guard_of_its_verification() =>
        RunAsync(log =>
        {
            Assert.Equal(ErrorCode.InvalidTxnState, Append(log, 0, 0, VerificationGuard.None));
            VerificationGuard guard = Verify(log, 0, 0);
            Assert.Equal(ErrorCode.InvalidTxnState, Append(log, 0, 0, new VerificationGuard(guard.Number + 1)));
            Assert.Equal(ErrorCode.None, Append(log, 0, 0, guard));

            // From then on the transaction is open, and no guard is given out.
            Assert.Equal(VerificationGuard.None, Verify(log, 0, 1));
            Assert.Equal(ErrorCode.None, Append(log, 0, 1, VerificationGuard.None));
        });

    // KAFKA-14884.
    [Fact]
    public Task A_late_verification_does_not_admit_records_to_the_next_transaction() =>
        RunAsync(log =>
        {
            VerificationGuard late = Verify(log, 0, 0);
            End(log, epoch: 0, version: 0);
            Assert.Equal(ErrorCode.InvalidTxnState, Append(log, 0, 0, late));
            VerificationGuard next = Verify(log, 0, 0);
            Assert.NotEqual(late, next);
            Assert.Equal(ErrorCode.InvalidTxnState, Append(log, 0, 0, late));
            Assert.Equal(ErrorCode.None, Append(log, 0, 0, next));
        });

    // KAFKA-18575.
    [Fact]
    public Task A_verification_of_the_next_epoch_outlasts_the_marker_of_the_open_transaction() =>
        RunAsync(log =>
        {
            Assert.Equal(ErrorCode.None, Append(log, 0, 0, Verify(log, 0, 0, hasOwnEpoch: true)));
            VerificationGuard next = Verify(log, 1, 0, hasOwnEpoch: true);
            Assert.NotEqual(VerificationGuard.None, next);
            Assert.Equal(ErrorCode.None, End(log, epoch: 1, version: 2));
            Assert.Equal(ErrorCode.None, Append(log, 1, 0, next));
        });

    // KAFKA-19690.
    [Fact]
    public Task A_batch_whose_transaction_was_ended_during_its_verification_is_refused_for_its_epoch() =>
        RunAsync(log =>
        {
            VerificationGuard late = Verify(log, 0, 0, hasOwnEpoch: true);
            Assert.Equal(ErrorCode.None, End(log, epoch: 1, version: 2));
            Assert.Equal(ErrorCode.InvalidProducerEpoch, Append(log, 0, 0, late));
        });

    // KAFKA-14904.
    [Fact]
    public Task The_second_batch_is_not_written_before_the_first() =>
        RunAsync(log =>
        {
            VerificationGuard guard = Verify(log, 0, 0);
            Assert.Equal(guard, Verify(log, 0, 1));
            Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Append(log, 0, 1, guard));
            Assert.Equal(ErrorCode.None, Append(log, 0, 0, guard));
            Assert.Equal(ErrorCode.None, Append(log, 0, 1, guard));
        });

    // KAFKA-18202.
    [Fact]
    public Task A_transaction_with_its_own_epoch_begins_with_sequence_0() =>
        RunAsync(log =>
        {
            VerificationGuard guard = Verify(log, 1, 3, hasOwnEpoch: true);
            Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Append(log, 1, 3, guard));
            Assert.Equal(ErrorCode.None, Append(log, 1, 0, Verify(log, 1, 0, hasOwnEpoch: true)));
        });

    [Fact]
    public Task Retries_and_old_epochs_are_recognised_before_the_guard_is_checked() =>
        RunAsync(log =>
        {
            Assert.Equal(ErrorCode.None, Append(log, 1, 0, Verify(log, 1, 0)));
            End(log, epoch: 1, version: 0);
            AppendResult retry = log.AppendAsLeader(
                TestBatch.Idempotent(Producer, 1, 0, 1, transactional: true),
                Context(VerificationGuard.None)
            );
            Assert.Equal((ErrorCode.None, true), (retry.Error, retry.IsDuplicate));
            Assert.Equal(ErrorCode.InvalidProducerEpoch, Append(log, 0, 0, VerificationGuard.None));
            Assert.Equal(
                ErrorCode.InvalidProducerEpoch,
                log.BeginVerification((ProducerId)Producer, 0, 0, hasOwnEpoch: false, out VerificationGuard none)
            );
            Assert.Equal(VerificationGuard.None, none);
        });

    // KAFKA-19999.
    [Fact]
    public Task A_repeated_marker_is_accepted_and_a_late_one_is_refused() =>
        RunAsync(log =>
        {
            Assert.Equal(ErrorCode.None, Append(log, 0, 0, Verify(log, 0, 0, hasOwnEpoch: true)));
            Assert.Equal(ErrorCode.None, End(log, epoch: 1, version: 2));
            Assert.Equal(ErrorCode.None, End(log, epoch: 1, version: 2));

            // The marker of the last transaction must not end the next one, which has its epoch.
            VerificationGuard next = Verify(log, 1, 0, hasOwnEpoch: true);
            Assert.Equal(ErrorCode.None, End(log, epoch: 1, version: 2));
            Assert.Equal(ErrorCode.None, Append(log, 1, 0, next));
            Assert.Equal(ErrorCode.InvalidProducerEpoch, End(log, epoch: 1, version: 2));
            Assert.Equal(ErrorCode.None, End(log, epoch: 2, version: 2));
        });

    [Fact]
    public async Task A_verification_continues_while_the_log_moves_to_another_directory()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/one,/two");
        PartitionLog log = store.Create("t");
        VerificationGuard guard = Verify(log, 0, 0);
        string former = log.Directory.Path;
        LogMove move = store.Logs.Moves.Begin(log, store.Logs.Directories.First(directory => directory.Path != former));
        while (move.Outcome == MoveOutcome.Copied)
            move.Step(1000);
        Assert.NotEqual(former, log.Directory.Path);
        Assert.Equal(ErrorCode.None, Append(log, 0, 0, guard));
    }

    private static async Task RunAsync(Action<PartitionLog> scenario)
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        scenario(store.Create("t"));
    }

    private static VerificationGuard Verify(PartitionLog log, short epoch, int sequence, bool hasOwnEpoch = false)
    {
        Assert.Equal(
            ErrorCode.None,
            log.BeginVerification((ProducerId)Producer, epoch, sequence, hasOwnEpoch, out VerificationGuard guard)
        );
        return guard;
    }

    private static ErrorCode Append(PartitionLog log, short epoch, int sequence, VerificationGuard guard) =>
        log.AppendAsLeader(TestBatch.Idempotent(Producer, epoch, sequence, 1, transactional: true), Context(guard)).Error;

    private static ErrorCode End(PartitionLog log, short epoch, short version) =>
        log.AppendAsLeader(
            TestBatch.Marker(Producer, epoch, commit: true),
            new AppendContext((LeaderEpoch)0, AppendOrigin.Coordinator) { TransactionVersion = version }
        ).Error;

    private static AppendContext Context(VerificationGuard guard) => new((LeaderEpoch)0) { Guard = guard };
}
