namespace Moldau.Runtime;

/// <summary>
/// Represents the part of a <see cref="MemoryBudget"/> for one kind of use. While it has room, taking and returning bytes needs no lock and
/// allocates nothing. Thread-safe.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item>One <see cref="MemoryHolder"/> gets at most half of the limit.</item>
/// <item>A lease of more than half is oversized. It counts as half, and only one exists at a time, so that every size is granted in the end
/// while others go on.</item>
/// <item>Small leases overtake large ones that wait, until as many bytes have been granted as the large one asks for.</item>
/// <item>The owner of a lease must not wait for another lease of the same share.</item>
/// </list>
/// </remarks>
/// <param name="name">The name in metrics and logs.</param>
/// <param name="limit">The size in bytes.</param>
/// <param name="exhausted">Called, without a lock, whenever a caller has to wait or is refused.</param>
public sealed class MemoryShare(string name, long limit, Action<MemoryShare>? exhausted = null)
{
    private readonly Lock gate = new();
    private readonly List<Claim> queue = [];
    private readonly long half = limit / 2;
    private long counted,
        shortages,
        grantedBytes;

    // The bytes of the oversized lease that are not counted; 0 without one.
    private long excess;
    private int waiting;

    /// <summary>Gets the name in metrics and logs.</summary>
    public string Name => name;

    /// <summary>Gets the size in bytes.</summary>
    public long Limit => limit;

    /// <summary>Gets the bytes in use. They exceed the limit with an oversized lease, and after <see cref="Take"/>.</summary>
    public long Used => Volatile.Read(ref counted) + Volatile.Read(ref excess) + (Measure?.Invoke() ?? 0);

    /// <summary>Gets or sets the function that returns the bytes of a user that takes no leases, and keeps to the limit itself.</summary>
    public Func<long>? Measure { get; set; }

    /// <summary>Gets the number of callers that wait.</summary>
    public int Waiting => Volatile.Read(ref waiting);

    /// <summary>Gets how often a caller had to wait, or was refused.</summary>
    public long Shortages => Volatile.Read(ref shortages);

    /// <summary>Takes bytes whether there is room or not, for work that must not wait.</summary>
    public MemoryLease Take(long bytes)
    {
        Interlocked.Add(ref counted, bytes);
        return new MemoryLease(this, null, bytes, bytes);
    }

    /// <summary>Takes up to half of the free bytes, between two bounds. Never waits.</summary>
    public MemoryLease TakeBetween(long least, long most) =>
        Take(Math.Min(most, Math.Max(least, (limit - Volatile.Read(ref counted)) / 2)));

    /// <summary>Takes bytes if there is room, and nobody waits.</summary>
    public bool TryTake(long bytes, MemoryHolder? holder, out MemoryLease lease)
    {
        lease = default;
        if (Waiting == 0 && TryCount(bytes, holder, out lease) == Verdict.Granted)
            return true;
        ReportShortage();
        return false;
    }

    /// <summary>Takes bytes as soon as there is room.</summary>
    public ValueTask<MemoryLease> TakeAsync(long bytes, MemoryHolder? holder = null, CancellationToken cancellation = default) =>
        Waiting == 0 && TryCount(bytes, holder, out MemoryLease lease) == Verdict.Granted
            ? new ValueTask<MemoryLease>(lease)
            : new ValueTask<MemoryLease>(WaitAsync(bytes, holder, cancellation));

    /// <summary>Counts and reports that the limit has made a user do with less.</summary>
    public void ReportShortage()
    {
        Interlocked.Increment(ref shortages);
        exhausted?.Invoke(this);
    }

    // The interlocked operations here and in WaitAsync ensure that either this call sees the waiter, or the waiter sees the room.
    internal void Return(MemoryHolder? holder, long bytes, long uncounted)
    {
        holder?.Add(-bytes);
        if (uncounted > 0)
            Volatile.Write(ref excess, 0);
        Interlocked.Add(ref counted, -bytes);
        if (Waiting == 0)
            return;
        lock (gate)
            Grant();
    }

    private async Task<MemoryLease> WaitAsync(long bytes, MemoryHolder? holder, CancellationToken cancellation)
    {
        Claim claim;
        lock (gate)
        {
            claim = new Claim(bytes, holder, grantedBytes + bytes);
            int place = queue.Count;
            while (place > 0 && queue[place - 1].Turn > claim.Turn)
                place--;
            queue.Insert(place, claim);
            Interlocked.Increment(ref waiting);
            Grant();
        }

        if (!claim.Task.IsCompleted)
            ReportShortage();
        using (cancellation.Register(() => Cancel(claim, cancellation)))
            return await claim.Task;
    }

    private void Cancel(Claim claim, CancellationToken cancellation)
    {
        lock (gate)
        {
            if (!queue.Remove(claim))
                return;
            Interlocked.Decrement(ref waiting);
            claim.SetCanceled(cancellation);
            Grant();
        }
    }

    // Called with the lock.
    private void Grant()
    {
        // Holders with a claim that waits for their own leases. Their later claims must not keep it waiting.
        List<MemoryHolder>? overdrawn = null;
        for (int i = 0; i < queue.Count; )
        {
            Claim claim = queue[i];
            MemoryLease lease = default;
            bool isBehind = claim.Holder is not null && overdrawn?.Contains(claim.Holder) == true;
            switch (isBehind ? Verdict.Passed : TryCount(claim.Bytes, claim.Holder, out lease))
            {
                case Verdict.Full:
                    return;
                case Verdict.Passed:
                    if (!isBehind && claim.Holder is { } holder && holder.Bytes + Math.Min(claim.Bytes, half) > half)
                        (overdrawn ??= []).Add(holder);
                    i++;
                    break;
                default:
                    queue.RemoveAt(i);
                    Interlocked.Decrement(ref waiting);
                    grantedBytes += claim.Bytes;
                    claim.SetResult(lease);
                    break;
            }
        }
    }

    private Verdict TryCount(long bytes, MemoryHolder? holder, out MemoryLease lease)
    {
        if (bytes <= half)
            return TryCount(bytes, bytes, holder, out lease);
        lease = default;
        lock (gate)
        {
            if (Volatile.Read(ref excess) > 0)
                return Verdict.Passed;
            Verdict verdict = TryCount(bytes, half, holder, out lease);
            if (verdict == Verdict.Granted)
                Volatile.Write(ref excess, bytes - half);
            return verdict;
        }
    }

    // Two connections of one holder can pass its check together. The limit of the share holds all the same.
    private Verdict TryCount(long bytes, long charge, MemoryHolder? holder, out MemoryLease lease)
    {
        lease = default;
        if (holder?.Bytes + charge > half)
            return Verdict.Passed;
        long before;
        do
        {
            before = Volatile.Read(ref counted);
            if (before + charge > limit)
                return Verdict.Full;
        } while (Interlocked.CompareExchange(ref counted, before + charge, before) != before);
        holder?.Add(charge);
        lease = new MemoryLease(this, holder, bytes, charge);
        return Verdict.Granted;
    }

    private enum Verdict
    {
        Granted,

        /// <summary>There is no room, and later claims wait too.</summary>
        Full,

        /// <summary>The claim waits for its holder or for the oversized lease, and later claims pass it.</summary>
        Passed,
    }

    private sealed class Claim(long bytes, MemoryHolder? holder, long turn)
        : TaskCompletionSource<MemoryLease>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public long Bytes => bytes;

        public MemoryHolder? Holder => holder;

        public long Turn => turn;
    }
}
