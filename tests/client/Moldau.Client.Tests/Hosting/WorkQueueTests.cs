using CsCheck;
using Moldau.Client.Hosting.Workers;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Tests.Hosting;

public sealed class WorkQueueTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public void Records_of_a_partition_that_is_not_assigned_are_ignored()
    {
        var queue = new WorkQueue<int>();
        queue.Add(Orders, "a"u8.ToArray(), 0, -1, 0);
        Assert.False(queue.TryStart(0, 1, []));
    }

    [Fact]
    public void Records_with_the_same_key_start_one_after_the_other_and_others_do_not_wait()
    {
        WorkQueue<int> queue = Queue("a", "a", "b", null, null);
        List<WorkItem<int>> first = Start(queue, 1),
            others = Start(queue, 10);
        Assert.Equal([0], first.Select(static item => item.Offset));
        Assert.Equal([2, 3, 4], others.Select(static item => item.Offset));
        queue.Finish(first[0]);
        Assert.Equal([1], Start(queue, 10).Select(static item => item.Offset));
    }

    [Theory, InlineData(1), InlineData(2), InlineData(10)]
    public void A_single_handler_gets_the_records_in_their_order(int batchMax)
    {
        WorkQueue<int> queue = Queue("a", "b", "a", "a", "b", null, "a");
        List<long> handled = [];
        while (Start(queue, batchMax) is { Count: > 0 } batch)
        {
            foreach (WorkItem<int> item in batch)
            {
                handled.Add(item.Offset);
                queue.Finish(item);
            }
        }

        Assert.Equal([0, 1, 2, 3, 4, 5, 6], handled);
    }

    [Fact]
    public void After_a_truncation_of_the_log_only_its_new_records_are_committed()
    {
        WorkQueue<int> queue = Queue("a", "b", "c", "d");
        Assert.True(queue.TryGet(Orders, out WorkPartition<int>? partition));
        List<WorkItem<int>> old = Start(queue, 10);
        foreach (WorkItem<int> item in old[..3])
            queue.Finish(item);
        Assert.Equal((3, 7), partition.Finished);
        queue.Add(Orders, "e"u8.ToArray(), 1, 8, 10);
        queue.Add(Orders, "f"u8.ToArray(), 2, 8, 11);
        Assert.Equal((1, -1), partition.Finished);
        queue.Finish(old[3]);
        Assert.Equal((1, -1), partition.Finished);
        foreach (WorkItem<int> item in Start(queue, 10))
            queue.Finish(item);
        Assert.Equal((0, (3, 8)), (partition.OpenCount, partition.Finished));
    }

    [Fact]
    public void Only_records_before_the_first_open_one_are_committed()
    {
        WorkQueue<int> queue = Queue("a", "b", "c");
        Assert.True(queue.TryGet(Orders, out WorkPartition<int>? partition));
        List<WorkItem<int>> items = Start(queue, 10);
        queue.Finish(items[1]);
        Assert.Null(partition.Finished);
        queue.Finish(items[0]);
        Assert.Equal((2, 7), partition.Finished);
        queue.Return(items[2], 0);
        Assert.Equal((2, 7), partition.Finished);
    }

    [Fact]
    public void A_record_that_waits_holds_up_its_key_only()
    {
        WorkQueue<int> queue = Queue("a", "a", "b");
        queue.Return(Start(queue, 1)[0], 500);
        Assert.Equal([2], Start(queue, 10).Select(static item => item.Offset));
        Assert.Equal(500, queue.NextDueMs());
        Assert.Empty(Start(queue, 10, nowMs: 499));
        Assert.Equal([0, 1], Start(queue, 10, nowMs: 500).Select(static item => item.Offset));
    }

    [Fact]
    public void Records_of_a_revoked_partition_do_not_start_and_have_no_effect_on_its_next_assignment()
    {
        WorkQueue<int> queue = Queue("a", "a");
        WorkItem<int> running = Start(queue, 1)[0];
        queue.Remove(Orders);
        queue.Assign(Orders);
        queue.Finish(running);
        Assert.Empty(Start(queue, 10));
        Assert.True(queue.TryGet(Orders, out WorkPartition<int>? partition));
        Assert.Null(partition.Finished);
    }

    [Fact]
    public void A_partition_ends_with_the_records_before_the_last_one_that_has_started()
    {
        WorkQueue<int> queue = Queue("a", "a", "b", "c");
        Assert.True(queue.TryGet(Orders, out WorkPartition<int>? partition));
        WorkItem<int> first = Start(queue, 1)[0],
            third = Start(queue, 1)[0];
        Assert.Equal(2, third.Offset);
        queue.Remove(Orders, finishesStarted: true);
        queue.Finish(third);
        queue.Return(first, 0);
        Assert.False(partition.IsEnded);
        foreach (WorkItem<int> item in Start(queue, 10))
            queue.Finish(item);
        Assert.Equal((true, (3, 7)), (partition.IsEnded, partition.Finished));
        Assert.True(queue.IsIdle);
    }

    /// <summary>Any order of polls, starts, successes, failures and rebalances.</summary>
    [Fact]
    public void No_record_is_lost_committed_early_or_handled_beside_another_one_of_its_key() =>
        Gen.Select(Gen.Int[0, 9], Gen.Int[0, 1000]).Array[1, 300].Sample(static steps => new Model().Run(steps), iter: 2000);

    private static WorkQueue<int> Queue(params string?[] keys)
    {
        var queue = new WorkQueue<int>();
        queue.Assign(Orders);
        for (int i = 0; i < keys.Length; i++)
            queue.Add(Orders, keys[i] is { } key ? System.Text.Encoding.UTF8.GetBytes(key) : NullableBytes.Null, i, 7, i);
        return queue;
    }

    private static List<WorkItem<int>> Start(WorkQueue<int> queue, int max, long nowMs = 0)
    {
        List<WorkItem<int>> started = [];
        queue.TryStart(nowMs, max, started);
        return started;
    }

    /// <summary>Checks the queue against what a reader of its documentation expects.</summary>
    private sealed class Model
    {
        private const int Partitions = 2;
        private readonly WorkQueue<(int Assignment, int Key)> queue = new();
        private readonly List<List<WorkItem<(int Assignment, int Key)>>> running = [];
        private readonly long[] position = new long[Partitions];
        private readonly int[] assignment = new int[Partitions];
        private readonly HashSet<(int Assignment, long Offset)> done = [];
        private readonly Dictionary<(int Assignment, int Key), SortedSet<long>> open = [];
        private readonly long[] begin = new long[Partitions];
        private long nowMs = 1;
        private int assignments;

        public void Run((int Kind, int Choice)[] steps)
        {
            for (int i = 0; i < Partitions; i++)
                Assign(i);
            foreach ((int kind, int choice) in steps)
            {
                Step(kind, choice);
                Check();
            }

            // Afterwards everything succeeds.
            nowMs += 1_000_000;
            do
            {
                while (running.Count > 0)
                    End(0, succeeds: true);
                Start(max: 3);
            } while (running.Count > 0);
            for (int i = 0; i < Partitions; i++)
            {
                Assert.True(queue.TryGet(Name(i), out var partition));
                Assert.Equal((0, position[i]), (partition.OpenCount, partition.Finished?.Offset ?? Begin(i)));
            }
        }

        private static TopicPartition Name(int partition) => new("orders", partition);

        private long Begin(int partition) => begin[partition];

        private void Step(int kind, int choice)
        {
            switch (kind)
            {
                case 0:
                    // The next owner begins at the committed offset; here it is this worker again.
                    int moved = choice % Partitions;
                    bool isLost = choice % 3 == 0;
                    Assert.True(queue.TryGet(Name(moved), out var old));
                    queue.Remove(Name(moved), finishesStarted: !isLost);
                    if (!isLost)
                        End(old, moved);
                    position[moved] = old.Finished?.Offset ?? Begin(moved);
                    Assign(moved);
                    break;
                case < 4:
                    int to = choice % Partitions,
                        key = choice % 5;
                    if (!open.TryGetValue((assignment[to], key), out SortedSet<long>? offsets))
                        open[(assignment[to], key)] = offsets = [];
                    offsets.Add(position[to]);
                    queue.Add(
                        Name(to),
                        key == 0 ? NullableBytes.Null : new byte[] { (byte)key },
                        position[to]++,
                        0,
                        (assignment[to], key),
                        choice % 7 == 0 ? nowMs + 50 : 0
                    );
                    break;
                case < 7:
                    Start(1 + (choice % 3));
                    break;
                case < 9:
                    if (running.Count > 0)
                        End(choice % running.Count, succeeds: choice % 3 > 0);
                    break;
                default:
                    nowMs += choice % 60;
                    break;
            }
        }

        // Nothing that is done is repeated if the worker can end its work.
        private void End(WorkPartition<(int Assignment, int Key)> old, int partition)
        {
            nowMs += 1000;
            while (!old.IsEnded)
            {
                Start(max: 3);
                while (running.Count > 0)
                    End(0, succeeds: true);
            }

            Assert.DoesNotContain(done, each =>
                each.Assignment == assignment[partition] && each.Offset >= (old.Finished?.Offset ?? Begin(partition))
            );
        }

        private void Assign(int partition)
        {
            assignment[partition] = ++assignments;
            begin[partition] = position[partition];
            queue.Assign(Name(partition));
        }

        private void Start(int max)
        {
            List<WorkItem<(int Assignment, int Key)>> started = [];
            if (!queue.TryStart(nowMs, max, started))
                return;
            Assert.InRange(started.Count, 1, max);
            Assert.Equal(started.Select(static item => item.Number).Order(), started.Select(static item => item.Number));
            foreach (WorkItem<(int Assignment, int Key)> item in started)
            {
                Assert.True(item.DueMs <= nowMs);
                Assert.True(item.Number <= item.Partition.Limit);
                Assert.DoesNotContain((item.Record.Assignment, item.Offset), done);
            }

            // Those with a key are the next ones of their key.
            foreach (var key in started.Where(static item => item.Record.Key > 0).GroupBy(static item => item.Record))
                Assert.Equal(open[key.Key].Take(key.Count()), key.Select(static item => item.Offset));
            running.Add(started);
        }

        private void End(int index, bool succeeds)
        {
            List<WorkItem<(int Assignment, int Key)>> batch = running[index];
            running.RemoveAt(index);
            foreach (WorkItem<(int Assignment, int Key)> item in batch)
            {
                if (succeeds)
                {
                    done.Add((item.Record.Assignment, item.Offset));
                    open[item.Record].Remove(item.Offset);
                    queue.Finish(item);
                }
                else
                {
                    item.IsAlone = batch.Count > 1;
                    queue.Return(item, nowMs + 20);
                }
            }

            if (succeeds)
                queue.Reuse(batch);
        }

        private void Check()
        {
            Assert.Equal(queue.Running, running.Sum(static batch => batch.Count));
            // At most one batch has records of a key, and within it they are in order.
            foreach (
                var lane in running
                    .SelectMany(static batch => batch.Select(item => (batch, item)))
                    .Where(static each => each.item.Record.Key > 0)
                    .GroupBy(static each => each.item.Record)
            )
            {
                Assert.Single(lane.Select(static each => each.batch).Distinct());
                long[] offsets = [.. lane.Select(static each => each.item.Offset)];
                Assert.Equal(offsets.Order(), offsets);
            }

            for (int i = 0; i < Partitions; i++)
            {
                Assert.True(queue.TryGet(Name(i), out var partition));
                for (long offset = Begin(i); offset < (partition.Finished?.Offset ?? 0); offset++)
                    Assert.Contains((assignment[i], offset), done);
            }
        }
    }
}
