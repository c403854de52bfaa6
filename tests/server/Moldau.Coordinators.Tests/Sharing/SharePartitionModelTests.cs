using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests.Sharing;

/// <summary>
/// Runs a share partition and its coordinator with members that work, fail and stop at random, lost and failed writes, and changes of the
/// leader at any point.
/// </summary>
public sealed class SharePartitionModelTests
{
    [Fact]
    public void Every_record_ends_once()
    {
        for (int seed = 1; seed <= 300; seed++)
            new Run(seed).Play();
    }

    private sealed class Run(int seed)
    {
        private const int Records = 120;

        private static readonly SharePartitionKey Key = new("g", new Uuid(1, 1), 0);

        private readonly Random random = new(seed);
        private readonly List<LogBatch> log = [];
        private readonly int[] deliveries = new int[Records];
        private readonly bool[] isEnded = new bool[Records];
        private readonly bool[] mayHaveEnded = new bool[Records];
        private readonly Dictionary<string, List<AcquiredRecords>> held = [];
        private readonly Queue<(ShareWrite Write, List<(long First, long Last)> Ended)> writes = new();
        private readonly List<(long First, long Last)> acknowledged = [];
        private StateDriver coordinator = new StateDriver(new ShareStateConfig { UpdatesPerSnapshot = seed % 7 }).With(Key.TopicId);
        private readonly ShareLimits limits = new()
        {
            RecordLocks = seed % 2 == 0 ? 100 : 20,
            DeliveryLimit = 5,
            CountsUnfinished = seed % 2 == 1,
            Backoff = seed % 3 == 0 ? new ReleaseBackoff(1000, Doubles: true, 60_000) : ReleaseBackoff.Off,
        };
        private SharePartition partition = null!;
        private int leaderEpoch;
        private long nowMs;

        public void Play()
        {
            for (long first = 0; first < Records; )
            {
                long last = Math.Min(Records - 1, first + random.Next(12));
                log.Add(new LogBatch(first, last, random.Next(8) > 0));
                first = last + 1;
            }

            coordinator.Ask(new InitializeShareState(Key, 0, 0));
            Load();
            for (int step = 0; partition.StartOffset < Records; step++)
            {
                Assert.True(step < 20_000, $"seed {seed} does not end");
                Step();
                Check();
            }

            foreach (LogBatch batch in log.Where(static batch => batch.IsDelivered))
            {
                for (long offset = batch.First; offset <= batch.Last; offset++)
                    Assert.True(
                        isEnded[offset] || mayHaveEnded[offset] || deliveries[offset] >= limits.DeliveryLimit,
                        $"seed {seed}: {offset} was lost"
                    );
            }
        }

        private void Step()
        {
            switch (random.Next(20))
            {
                case < 8:
                    Fetch($"m{random.Next(3)}");
                    break;
                case < 14:
                    Acknowledge($"m{random.Next(3)}");
                    break;
                case < 17:
                    Write();
                    break;
                case 17:
                    nowMs += random.Next(limits.LockDurationMs);
                    partition.ExpireLocks(nowMs, limits);
                    partition.EndWaits(nowMs);
                    break;
                case 18 when random.Next(4) == 0:
                    string member = $"m{random.Next(3)}";
                    partition.Release(member, limits);
                    held.Remove(member);
                    break;
                case 19 when random.Next(10) == 0:
                    Load();
                    break;
            }
        }

        // Another leader: locks, and acknowledgements that have not been written, are lost.
        private void Load()
        {
            writes.Clear();
            acknowledged.Clear();
            held.Clear();
            coordinator = coordinator.Reload().With(Key.TopicId);
            ShareState state = coordinator.Ask(new ReadShareState(Key, ++leaderEpoch)).State!;
            partition = new SharePartition(state.StartOffset, state.Batches);
        }

        private void Fetch(string member)
        {
            int wanted = random.Next(1, 30);
            if (partition.FindWork(wanted, limits) is not { } window)
                return;
            var demand = new ShareFetchDemand(member, wanted, random.Next(2) == 0, random.Next(1, 20));
            LogBatch[] read = [.. log.Where(batch => batch.Last >= window.First && batch.First <= window.Last)];
            foreach (AcquiredRecords records in partition.Acquire(nowMs, demand, window.First, read, limits))
            {
                for (long offset = records.First; offset <= records.Last; offset++)
                {
                    Assert.False(isEnded[offset], $"seed {seed}: {offset} is delivered again");
                    deliveries[offset] = records.Deliveries;
                }

                if (!held.TryGetValue(member, out List<AcquiredRecords>? list))
                    held.Add(member, list = []);
                list.Add(records);
            }
        }

        private void Acknowledge(string member)
        {
            if (!held.TryGetValue(member, out List<AcquiredRecords>? list) || list.Count == 0)
                return;
            AcquiredRecords records = list[0];
            list.RemoveAt(0);
            long first = records.First + random.Next((int)(records.Last - records.First + 1));
            if (first > records.First)
                list.Add(records with { Last = first - 1 });
            var type = (AcknowledgeType)random.Next(1, 3);
            ErrorCode error = partition.Acknowledge(nowMs, member, [new(first, records.Last, [type])], limits, out _);
            if (error == ErrorCode.None && type == AcknowledgeType.Accept)
                acknowledged.Add((first, records.Last));
        }

        private void Write()
        {
            if (partition.TakeWrite() is { } next)
            {
                writes.Enqueue((next, [.. acknowledged]));
                acknowledged.Clear();
            }

            if (!writes.TryDequeue(out var written))
                return;
            int fault = random.Next(10);
            if (fault == 0)
            {
                partition.WriteEnded(isSaved: false);
                return;
            }

            ShareWrite write = written.Write;
            ShareStateAnswer answer = coordinator.Ask(
                new WriteShareState(Key, 0, leaderEpoch, write.StartOffset, write.CompleteCount, write.Batches)
            );
            Assert.Equal(ErrorCode.None, answer.Error);
            // The answer may be lost: the member does not know, and the records may be delivered again or not.
            bool[] ended = fault == 1 ? mayHaveEnded : isEnded;
            partition.WriteEnded(isSaved: fault != 1);
            foreach ((long first, long last) in written.Ended)
            {
                for (long offset = first; offset <= last; offset++)
                    ended[offset] = true;
            }
        }

        private void Check()
        {
            long next = partition.StartOffset;
            foreach (RecordRange range in partition.Ranges)
            {
                Assert.Equal(next, range.First);
                Assert.InRange(range.Last, range.First, partition.EndOffset - 1);
                next = range.Last + 1;
            }

            Assert.Equal(next, partition.EndOffset);
            Assert.InRange(partition.RangeCount, 0, 2 * partition.InFlight(limits));
        }
    }
}
