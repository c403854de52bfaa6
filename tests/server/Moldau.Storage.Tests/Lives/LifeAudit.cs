using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Storage.Tests.Cleaning;
using Moldau.Storage.Tests.Crash;

namespace Moldau.Storage.Tests.Lives;

/// <summary>Opens a store after a crash and compares it with what was acknowledged.</summary>
internal static class LifeAudit
{
    public static async Task AssertRecoversAsync(SimulatedDisk disk, LifePromise[] promises, string where)
    {
        try
        {
            await using (TestStore store = await OpenAsync(disk, promises))
            {
                Assert.Empty(store.Failures);
                foreach (LifePromise promise in promises)
                    await CheckAsync(store, promise, goesOn: true);
                await store.Close();
            }

            await using TestStore again = await OpenAsync(disk, promises);
            foreach (PartitionLog log in again.Logs.Logs)
                AssertConsistent(log, Array.Find(promises, promise => promise.Name == log.Partition.Topic && promise.Id == log.TopicId));
        }
        catch (Exception failure)
        {
            Assert.Fail($"{where}: {failure}");
        }
    }

    /// <summary>Opens the store at the time of the promises.</summary>
    public static Task<TestStore> OpenAsync(SimulatedDisk disk, LifePromise[] promises)
    {
        DateTimeOffset now = promises is [var first, ..] ? DateTimeOffset.FromUnixTimeMilliseconds(first.NowMs) : TestStore.Epoch;
        return TestStore.Open(disk, StoreLife.Directories, now: now, configOf: StoreLife.ConfigOf);
    }

    private static async Task CheckAsync(TestStore store, LifePromise promise, bool goesOn)
    {
        PartitionLog? log = store.Logs.Find(new TopicPartition(promise.Name, 0));
        if (log is null || log.TopicId != promise.Id)
        {
            // A deleted log may reappear until an append to its successor is acknowledged. The broker, which knows the topic ids, removes
            // it.
            Assert.True(
                promise.Acknowledged == 0,
                $"{promise.Name}: {promise.Acknowledged} records were acknowledged, and the log is {(log is null ? "gone" : "another topic's")}"
            );
            return;
        }

        Check.True(log.LogStartOffset >= promise.DeletedTo, $"{log}: starts at {log.LogStartOffset}, deleted up to {promise.DeletedTo}");
        if (log.Config.Compact)
            await CheckTableAsync(store, log, promise);
        else
            CheckKept(log, promise, goesOn);
    }

    private static void CheckKept(PartitionLog log, LifePromise promise, bool goesOn)
    {
        string[] values = [.. promise.Written.Select(static record => record.Value ?? "")];
        LogAudit.AssertKeeps(log, new LogPromise(promise.Name, values, promise.Acknowledged, promise.Start));
        AssertConsistent(log, promise);
        // The log accepts appends over a roll.
        for (int i = 0; i < 3 && goesOn; i++)
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(TestBatch.Sized(600), new AppendContext((LeaderEpoch)1000)).Error);
        AssertConsistent(log, promise);
    }

    private static async Task CheckTableAsync(TestStore store, PartitionLog log, LifePromise promise)
    {
        var known = new CleaningPromise(promise.Written, promise.Acknowledged, promise.Start, promise.NowMs);
        CleaningAudit.AssertAll(log, known);
        log.Roll();
        log.RequestFlush();
        log.SetHighWatermark(log.LogEndOffset);
        await store.Clean();
        CleaningAudit.AssertAll(log, known);
    }

    private static void AssertConsistent(PartitionLog log, LifePromise? promise)
    {
        if (log.Config.Compact)
            CleaningAudit.AssertConsistent(log);
        else
            LogAudit.AssertConsistent(log, wholeFromStart: promise is { Start: 0 });
    }
}
