using Moldau.Broker.Controllers;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol.Messages;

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
    private volatile bool isNobodyStarting;
    private bool isExtended;

    /// <summary>Gets the time since the comparison began.</summary>
    public TimeSpan Elapsed => node.Scheduler.Time.GetElapsedTime(began);

    /// <summary>Gets how much longer a broker is waited for that gives no answer, or an error, unless one is starting.</summary>
    public TimeSpan WaitLeft => TimeSpan.FromTicks(Volatile.Read(ref waitTicks)) - Elapsed;

    /// <summary>Gets whether such a broker is left out.</summary>
    public bool IsWaitOver => isNobodyStarting || Elapsed >= LongWait;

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

    /// <summary>Ends the wait when its time is up, if no node of a silent broker fetches the metadata log. One call at a time.</summary>
    /// <param name="silent">The brokers that have not answered.</param>
    public async Task CheckAsync(int[] silent)
    {
        if (WaitLeft > TimeSpan.Zero || IsWaitOver)
            return;
        (int Node, long FetchedMs)[] fetches = silent.Length == 0 ? [] : await node.Controller.FindFetchesAsync();
        int[] starting = fetches.Length == 0 ? silent : [.. silent.Intersect(Running(fetches))];
        isNobodyStarting = starting.Length == 0;
        if (isNobodyStarting)
            return;
        string reason = fetches.Length > 0 ? "they are starting" : "the quorum has no leader, or this node lacks Describe on the cluster";
        if (!isExtended)
            node.Logger.BrokersAwaitedLonger(string.Join(", ", starting.Order()), (long)(LongWait - Elapsed).TotalMilliseconds, reason);
        isExtended = true;
        await KeepSessionAsync();
    }

    /// <summary>Counts bytes that are to be copied. Returns false if no more may be.</summary>
    public bool TryCopy(int bytes)
    {
        if (CopiedBytes >= CopiedBytesMax || IsTimeOver)
            return false;
        Interlocked.Add(ref copiedBytes, bytes);
        return true;
    }

    // The latest fetch is the leader's own, which stands for the present.
    private IEnumerable<int> Running((int Node, long FetchedMs)[] fetches)
    {
        long sinceMs = fetches.Max(static each => each.FetchedMs) - node.Options.Values.Get(QuorumKeys.ControllerQuorumFetchTimeoutMs);
        return from each in fetches where each.FetchedMs >= sinceMs select each.Node;
    }

    // Other controllers would take the last run for alive. The offset cannot unfence the broker, should one of them have taken over.
    private async Task KeepSessionAsync()
    {
        ClusterImage cluster = node.Metadata.Image.Cluster;
        if (cluster.Broker(node.Options.NodeId) is not { Fenced: false } last || !cluster.AwaitsStartingBrokers(node.Metadata.ControllerId))
            return;
        await node.Controller.SendOwnAsync(
            new BrokerHeartbeatRequest
            {
                BrokerId = last.Id,
                BrokerEpoch = last.Epoch,
                CurrentMetadataOffset = -1,
                UnknownTags = [OwnTags.BrokerHeartbeat.IsStarting.With([])],
            }
        );
    }
}
