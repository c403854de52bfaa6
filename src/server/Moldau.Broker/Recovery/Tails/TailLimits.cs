using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>Bounds how long a start waits for other replicas, and how much it copies from them. Thread-safe.</summary>
/// <param name="node">What the node provides.</param>
/// <param name="isDamaged">Whether this node has found damage, and therefore waits longer for all replicas.</param>
internal sealed class TailLimits(TailServices node, bool isDamaged)
{
    /// <summary>How long the other replicas are waited for once a majority of each partition has answered.</summary>
    public static readonly TimeSpan ShortWait = TimeSpan.FromSeconds(1);

    /// <summary>How long replicas are waited for at most. Copying and flushing may each take as long again.</summary>
    public static readonly TimeSpan LongWait = TimeSpan.FromSeconds(15);

    // Far more than the frame or the batches that look like a torn tail.
    private const long CopiedBytesMax = 256 * 1024 * 1024;

    private readonly long began = node.Scheduler.Time.GetTimestamp();

    // The controller fences a broker that seems gone after a third of its session. It would then lose its place in the ISR to
    // replicas that may never return.
    private long waitTicks = isDamaged
        ? LongWait.Ticks
        : Math.Min(LongWait.Ticks, TimeSpan.TicksPerMillisecond * node.Options.Values.Get(NodeKeys.BrokerSessionTimeoutMs) / 6);
    private long copiedBytes;

    /// <summary>Gets the time since the comparison began.</summary>
    public TimeSpan Elapsed => node.Scheduler.Time.GetElapsedTime(began);

    /// <summary>Gets how much longer a broker is waited for that gives no answer, or an error, unless one is starting.</summary>
    public TimeSpan WaitLeft => TimeSpan.FromTicks(Volatile.Read(ref waitTicks)) - Elapsed;

    /// <summary>Gets or sets whether the wait has ended, because no awaited broker that has not answered is starting.</summary>
    public bool IsNobodyStarting
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets whether such a broker is left out.</summary>
    public bool IsWaitOver => IsNobodyStarting || Elapsed >= LongWait;

    /// <summary>Gets whether all brokers are left out.</summary>
    public bool IsTimeOver => Elapsed >= 2 * LongWait;

    /// <summary>Gets the bytes that were copied.</summary>
    public long CopiedBytes => Volatile.Read(ref copiedBytes);

    /// <summary>Shortens the wait, because a majority of each partition has answered. Called by one loop.</summary>
    public void MajorityHasAnswered()
    {
        if (!isDamaged)
            Volatile.Write(ref waitTicks, Math.Min(waitTicks, (Elapsed + ShortWait).Ticks));
    }

    /// <summary>Counts bytes that are to be copied. Returns false if no more may be.</summary>
    public bool TryCopy(int bytes)
    {
        if (CopiedBytes >= CopiedBytesMax || IsTimeOver)
            return false;
        Interlocked.Add(ref copiedBytes, bytes);
        return true;
    }
}
