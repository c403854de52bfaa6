using System.Collections.Immutable;
using Moldau.Client.Clusters;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.Producing;

/// <summary>
/// Holds the calls of a producer that wait for the metadata of their topic, or of a partition that is not known yet, and lets them go on in
/// their order. One look-up serves all calls for a topic or partition. Thread-safe.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="mayCreate">Whether the broker may create a topic that is missing.</param>
/// <param name="closing">Ends the look-ups.</param>
internal sealed class MetadataWaitQueue(Cluster cluster, bool mayCreate, CancellationToken closing)
{
    private readonly Lock gate = new();
    private volatile ImmutableDictionary<NeededMetadata, LinkedList<WaitingCall>> waiting = ImmutableDictionary<
        NeededMetadata,
        LinkedList<WaitingCall>
    >.Empty;

    /// <summary>
    /// Returns whether the topic or partition of a record is looked up, so that further calls have to queue. Takes no lock, because
    /// producers ask for every record.
    /// </summary>
    public bool Has(string topic, int? partition) =>
        waiting is { IsEmpty: false } now
        && (now.ContainsKey(new NeededMetadata(topic)) || (partition is { } given && now.ContainsKey(new NeededMetadata(topic, given))));

    /// <summary>
    /// Calls <paramref name="next"/> as soon as metadata is known, and before that of any later call that needs the same.
    /// </summary>
    /// <param name="needed">The topic or partition.</param>
    /// <param name="deadline">When the call fails, which is not before the deadline of any earlier call.</param>
    /// <param name="next">Appends the record, or queues it for memory. Must not block.</param>
    /// <param name="cancellation">Stops waiting for the metadata.</param>
    /// <exception cref="KafkaException">There is no metadata, or <see cref="Limits.WaitingCalls"/> calls wait already.</exception>
    public async Task<Delivery> ContinueAsync(
        NeededMetadata needed,
        Deadline deadline,
        Func<TopicMetadata, Task<Delivery>> next,
        CancellationToken cancellation
    )
    {
        if (Add(needed, new WaitingCall(deadline, next), out TopicMetadata? known) is not { } call)
            return await next(known!);
        using CancellationTokenRegistration registration = cancellation.UnsafeRegister(_ => Cancel(call, cancellation), null);
        return await await call.Value.Turn.Task;
    }

    private LinkedListNode<WaitingCall>? Add(NeededMetadata needed, WaitingCall call, out TopicMetadata? known)
    {
        LinkedListNode<WaitingCall> node;
        bool isFirst;
        lock (gate)
        {
            known = needed.In(cluster.Snapshot);
            isFirst = !waiting.TryGetValue(needed, out LinkedList<WaitingCall>? calls);
            // Other threads would queue behind this call, and others behind them, although nothing is missing any more.
            if (isFirst && known is not null)
                return null;
            if (calls is null)
                waiting = waiting.Add(needed, calls = []);
            if (calls.Count >= Limits.WaitingCalls)
                throw new KafkaException(
                    ErrorCode.ThrottlingQuotaExceeded,
                    $"{calls.Count} records are already waiting for the metadata of topic '{needed.Topic}'"
                );
            node = calls.AddLast(call);
        }

        if (known is not null)
            Continue(needed, known);
        else if (isFirst)
            _ = cluster.Scheduler.Start("topic look-up", () => LookUpAsync(needed));
        return node;
    }

    private async Task LookUpAsync(NeededMetadata needed)
    {
        while (Oldest(needed) is { } oldest)
        {
            try
            {
                TopicMetadata found = needed.Partition is { } partition
                    ? await cluster.PartitionAsync(needed.Topic, partition, oldest.Deadline.AtMost(Limits.MissingPartitionTime), closing)
                    : await cluster.TopicAsync(needed.Topic, mayCreate, oldest.Deadline.Remaining, closing);
                Continue(needed, found);
            }
            catch (KafkaException e) when (needed.Partition is not null && IsOutage(e) && HasTime(oldest))
            {
                // No broker has said that the partition is missing.
            }
            catch (Exception e)
            {
                Fail(needed, oldest, e);
            }
        }
    }

    private static bool IsOutage(KafkaException failure) => failure is { IsRetriable: true, Code: not ErrorCode.UnknownTopicOrPartition };

    // Whether another look-up can pause between its attempts.
    private bool HasTime(WaitingCall call) => call.Deadline.AtMost(cluster.Options.RetryBackoffMax) == cluster.Options.RetryBackoffMax;

    private WaitingCall? Oldest(NeededMetadata needed)
    {
        lock (gate)
        {
            if (waiting.TryGetValue(needed, out LinkedList<WaitingCall>? calls) && calls.First is { } first)
                return first.Value;
            waiting = waiting.Remove(needed);
            return null;
        }
    }

    private void Continue(NeededMetadata needed, TopicMetadata topic)
    {
        lock (gate)
        {
            if (!waiting.TryGetValue(needed, out LinkedList<WaitingCall>? calls))
                return;
            while (calls.First is { Value: var call })
            {
                calls.RemoveFirst();
                call.Turn.SetResult(call.Next(topic));
            }

            // Only now: until then, further calls must not overtake these.
            waiting = waiting.Remove(needed);
        }
    }

    // Fails the oldest call, whose time is over, and those behind it that have no time for another attempt. A permanent error fails all,
    // and so does a missing partition: it was looked up for longer than brokers take to learn of a new one.
    private void Fail(NeededMetadata needed, WaitingCall oldest, Exception failure)
    {
        bool isPermanent = failure is not KafkaException { IsRetriable: true } || needed.Partition is not null;
        TimeSpan pause = cluster.Options.RetryBackoff;
        lock (gate)
        {
            if (!waiting.TryGetValue(needed, out LinkedList<WaitingCall>? calls))
                return;
            while (calls.First is { Value: var call } && (isPermanent || call == oldest || call.Deadline.AtMost(pause) < pause))
            {
                calls.RemoveFirst();
                call.Turn.SetException(failure);
            }
        }
    }

    private void Cancel(LinkedListNode<WaitingCall> call, CancellationToken cancellation)
    {
        lock (gate)
        {
            if (call.List is not { } calls)
                return;
            calls.Remove(call);
        }

        call.Value.Turn.SetCanceled(cancellation);
    }

    private sealed class WaitingCall(Deadline deadline, Func<TopicMetadata, Task<Delivery>> next)
    {
        public Deadline Deadline => deadline;

        public Func<TopicMetadata, Task<Delivery>> Next => next;

        public TaskCompletionSource<Task<Delivery>> Turn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

/// <summary>Represents the metadata that a record needs: that of its topic or, after partitions were added, of a new partition.</summary>
internal readonly record struct NeededMetadata(string Topic, int? Partition = null)
{
    /// <summary>Returns the metadata of the topic if it contains what is needed; otherwise null.</summary>
    public TopicMetadata? In(ClusterSnapshot known) =>
        known.Topic(Topic) is { Error: ErrorCode.None } topic && (Partition is not { } given || topic.Partition(given) is not null)
            ? topic
            : null;
}
