using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Insight;

/// <summary>Represents a connection that commits offsets without being a member.</summary>
/// <param name="Order">A number that is higher for connections whose first such commit was later.</param>
/// <param name="Identity">Its client.</param>
internal sealed record Committer(long Order, ClientIdentity Identity);

/// <summary>Records that consumers which assign their partitions themselves overwrite each other's offsets. Thread-safe.</summary>
/// <remarks>
/// After a restart or a reconnect, an earlier connection never commits again. It does so once after a reset, or if a framework moves the
/// partition to a worker that has been running for longer. Only connections that commit side by side keep taking a partition back.
/// </remarks>
internal sealed class CommitOverlaps(EventLog events, TimeProvider time)
{
    /// <summary>Maximum number of partitions that are watched. One takes about 200 bytes, and 1 KB with the longest names.</summary>
    private const int PartitionsMax = 4096;

    /// <summary>
    /// The time within which a partition must be taken back twice. After it, a partition without commits is forgotten, and a full table
    /// makes room for other ones.
    /// </summary>
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(10);

    private readonly Lock gate = new();
    private readonly Dictionary<(string Group, TopicPartition Partition), Commit> partitions = [];
    private long committers,
        clearedAt = time.GetTimestamp();

    /// <summary>Notes the offsets that a commit from outside the group has stored.</summary>
    public void Record(ConnectionUsage connection, string group, OffsetCommitResponse answer)
    {
        if (group.Length > Limits.ClientNameLength)
            return;
        Committer committer = connection.Committer ??= new Committer(Interlocked.Increment(ref committers), connection.Account.Identity);
        List<(TopicPartition Partition, ClientIdentity Other)>? overlaps = null;
        lock (gate)
        {
            long now = time.GetTimestamp();
            foreach (OffsetCommitResponse.OffsetCommitResponseTopic topic in answer.Topics)
            {
                foreach (OffsetCommitResponse.OffsetCommitResponsePartition each in topic.Partitions)
                {
                    var partition = new TopicPartition(topic.Name, each.PartitionIndex);
                    if (each.ErrorCode == (short)ErrorCode.None && Note((group, partition), committer, now) is { } other)
                        (overlaps ??= []).Add((partition, other.Identity));
                }
            }
        }

        if (overlaps is not null)
            Report(group, committer.Identity, overlaps);
    }

    /// <summary>Forgets the partitions in which nobody commits any more.</summary>
    public void Sweep()
    {
        lock (gate)
        {
            foreach (((string, TopicPartition) key, Commit last) in partitions)
            {
                if (time.GetElapsedTime(last.At) >= Window)
                    partitions.Remove(key);
            }
        }
    }

    // Returns the later connection from which the partition is taken back, if that has happened before within the window.
    private Committer? Note((string, TopicPartition) key, Committer committer, long now)
    {
        ref Commit last = ref CollectionsMarshal.GetValueRefOrNullRef(partitions, key);
        if (Unsafe.IsNullRef(ref last))
        {
            if (HasRoom())
                partitions[key] = new Commit(committer, now, TakenBackAt: null);
            return null;
        }

        Commit known = last;
        bool takesBack = committer.Order < known.By.Order;
        last = new Commit(committer, now, takesBack ? now : known.TakenBackAt);
        return takesBack && known.TakenBackAt is { } before && time.GetElapsedTime(before, now) < Window ? known.By : null;
    }

    private bool HasRoom()
    {
        if (partitions.Count == PartitionsMax && time.GetElapsedTime(clearedAt) >= Window)
        {
            partitions.Clear();
            clearedAt = time.GetTimestamp();
        }

        return partitions.Count < PartitionsMax;
    }

    private void Report(string group, ClientIdentity client, List<(TopicPartition Partition, ClientIdentity Other)> overlaps)
    {
        foreach (
            IGrouping<ClientIdentity, TopicPartition> other in overlaps.GroupBy(static each => each.Other, static each => each.Partition)
        )
        {
            events.Add(
                EventCatalog
                    .CommitsOverlap.Of(group)
                    .With(EventField.Client, client.ClientId)
                    .With(EventField.User, client.User)
                    .With(EventField.Address, client.Address)
                    .With(
                        EventField.Other,
                        other.Key == client
                            ? "another connection with the same client id and address"
                            : $"client {other.Key.ClientId} (user {other.Key.User}, {other.Key.Address})"
                    )
                    .With(EventField.Partitions, EventText.ListOf([.. other], static each => $"{each}"))
            );
        }
    }

    private readonly record struct Commit(Committer By, long At, long? TakenBackAt);
}
