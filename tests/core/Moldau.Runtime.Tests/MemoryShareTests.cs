namespace Moldau.Runtime.Tests;

public sealed class MemoryShareTests
{
    private readonly MemoryShare share = new("test", 1000);

    [Fact]
    public async Task A_lease_waits_until_there_is_room_and_is_counted_as_a_shortage()
    {
        MemoryLease first = await share.TakeAsync(500);
        using MemoryLease second = await share.TakeAsync(400);
        Task<MemoryLease> third = share.TakeAsync(200).AsTask();
        Assert.False(share.TryTake(1, null, out _));
        Assert.Equal((900L, 1, 2L), (share.Used, share.Waiting, share.Shortages));
        first.Dispose();
        (await third).Dispose();
        Assert.Equal((400L, 0), (share.Used, share.Waiting));
    }

    [Fact]
    public async Task A_holder_gets_half_and_others_pass_its_claims()
    {
        var greedy = new MemoryHolder();
        MemoryLease held = await share.TakeAsync(400, greedy);
        Task<MemoryLease> more = share.TakeAsync(200, greedy).AsTask();
        using MemoryLease other = await share.TakeAsync(500, new MemoryHolder());
        Assert.Equal((900L, 1), (share.Used, share.Waiting));
        held.Dispose();
        Assert.Equal(200, (await more).Bytes);
    }

    [Fact]
    public async Task A_claim_that_waits_for_its_own_holder_is_not_starved_by_later_ones_of_that_holder()
    {
        var holder = new MemoryHolder();
        MemoryLease held = await share.TakeAsync(100, holder);
        Task<MemoryLease> large = share.TakeAsync(450, holder).AsTask();
        for (int i = 0; i < 4; i++)
            (await share.TakeAsync(100, holder)).Dispose();
        Task<MemoryLease> later = share.TakeAsync(100, holder).AsTask();
        Assert.Equal(2, share.Waiting);
        held.Dispose();
        Assert.Equal((450L, 1), (share.Used, share.Waiting));
        (await large).Dispose();
        (await later).Dispose();
    }

    [Fact]
    public async Task Decompression_returns_its_memory_when_its_work_needs_it_no_longer()
    {
        var budget = new MemoryBudget();
        TaskCompletionSource hanging = new(),
            needed = new();
        Task work = budget.DecompressAsync(_ => hanging.Task, static () => { }, 2 << 20, needsMemory: _ => needed.Task);
        Assert.Equal(4 << 20, budget.Decompression.Used);
        ValueTask<MemoryLease> half = budget.Decompression.TakeAsync(budget.Decompression.Limit / 2),
            rest = budget.Decompression.TakeAsync(budget.Decompression.Limit / 2);
        Assert.Equal(1, budget.Decompression.Waiting);
        needed.SetResult();
        (await half).Dispose();
        (await rest).Dispose();
        Assert.False(work.IsCompleted);
        hanging.SetResult();
        await work;
    }

    [Fact]
    public async Task Leases_larger_than_the_share_are_granted_one_at_a_time_and_leave_half_to_others()
    {
        MemoryLease first = await share.TakeAsync(5000);
        Task<MemoryLease> second = share.TakeAsync(6000).AsTask();
        (await share.TakeAsync(500)).Dispose();
        Assert.Equal((5000L, 1), (share.Used, share.Waiting));
        first.Dispose();
        (await second).Dispose();
        Assert.Equal(0, share.Used);
    }

    [Fact]
    public async Task Small_leases_overtake_a_large_one_only_for_as_many_bytes_as_it_asks_for()
    {
        MemoryLease held = share.Take(600);
        Task<MemoryLease> large = share.TakeAsync(500).AsTask();
        for (int i = 0; i < 4; i++)
            (await share.TakeAsync(100)).Dispose();
        Task<MemoryLease> small = share.TakeAsync(100).AsTask();
        Assert.Equal(2, share.Waiting);
        held.Dispose();
        await Task.WhenAll(large, small);
    }

    [Fact]
    public async Task A_cancelled_claim_takes_nothing_and_holds_up_nobody()
    {
        using MemoryLease held = share.Take(600);
        using var gone = new CancellationTokenSource();
        Task<MemoryLease> cancelled = share.TakeAsync(500, null, gone.Token).AsTask();
        (await share.TakeAsync(400)).Dispose();
        Task<MemoryLease> behind = share.TakeAsync(400).AsTask();
        Assert.Equal(2, share.Waiting);
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await behind;
        Assert.Equal((1000L, 0), (share.Used, share.Waiting));
    }

    [Fact]
    public async Task Many_threads_all_get_their_turn_and_stay_within_the_limit()
    {
        MemoryHolder[] holders = [new(), new(), new()];
        long held = 0;
        await Task.WhenAll(Enumerable.Range(0, 12).Select(seed => Task.Run(() => UseAsync(new Random(seed)))));
        Assert.Equal((0L, 0), (share.Used, share.Waiting));

        async Task UseAsync(Random random)
        {
            for (int i = 0; i < 500; i++)
            {
                using MemoryLease lease = await share.TakeAsync(random.Next(1, 600), holders[random.Next(holders.Length)]);
                Assert.InRange(Interlocked.Add(ref held, lease.Bytes), 1, 500 + 599);
                await Task.Yield();
                Interlocked.Add(ref held, -lease.Bytes);
            }
        }
    }

    [Fact]
    public void A_lease_that_finds_room_allocates_nothing()
    {
        var holder = new MemoryHolder();
        long least = long.MaxValue;
        for (int i = 0; i < 5; i++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            bool isTaken = share.TryTake(100, holder, out MemoryLease lease);
            lease.Dispose();
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
            Assert.True(isTaken);
        }

        Assert.Equal(0, least);
    }

    [Theory]
    [InlineData(0, 4, 0, 40_000_000)]
    [InlineData(7, 0, 70_000_000, 0)]
    [InlineData(7, 4, 44_545_454, 25_454_545)]
    public void Services_get_what_they_ask_for_until_their_part_is_used_up(int one, int other, long forOne, long forOther)
    {
        var budget = new MemoryBudget(1_000_000_000, [("one", one), ("other", other)]);
        Assert.Equal((forOne, forOther), (budget.Named("one").Limit, budget.Named("other").Limit));
    }

    [Fact]
    public void The_shares_for_work_leave_a_quarter_of_the_heap_for_state()
    {
        var budget = new MemoryBudget(1_000_000_000, [("greedy", 50)]);
        ILookup<bool, MemoryShare> byState = budget.Shares.ToLookup(static each => each.Name == "state");
        Assert.Equal(750_000_000, byState[false].Sum(static each => each.Limit));
        Assert.Equal(250_000_000, byState[true].Single().Limit);
    }
}
