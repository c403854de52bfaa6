namespace Moldau.Broker.Tests.Coordination.Failover;

/// <summary>Represents a batch of a replica's log. Replicas share the instance, so that a reference identifies the batch.</summary>
internal sealed record ReplicaBatch(byte[] Bytes, long End);

/// <summary>Represents an election: the leader epoch, its leader, and the replicas that were in sync.</summary>
internal sealed record Election(int Epoch, int Leader, HashSet<int> Isr);

/// <summary>Represents the replica of a partition on one broker, which learns of elections later than they happen.</summary>
internal sealed class PartitionReplica(int id)
{
    private Dictionary<int, long> followerEnds = [];

    public int Id => id;

    public List<ReplicaBatch> Batches { get; } = [];

    public long EndOffset => Batches.Count == 0 ? 0 : Batches[^1].End;

    public long HighWatermark { get; private set; }

    /// <summary>Gets the last election that the broker knows of.</summary>
    public Election Known { get; private set; } = new(-1, -1, []);

    public bool IsLeader => Known.Leader == id;

    /// <summary>Gets the first epoch in which the broker leads, as far as it has learned of other leaders since.</summary>
    public int LeadingSince { get; private set; }

    /// <summary>Gets the replicas that the broker, as the leader, holds to be in sync.</summary>
    public HashSet<int> Isr { get; private set; } = [];

    public long EpochStart { get; private set; }

    public void Learn(Election election)
    {
        if (!IsLeader)
            LeadingSince = election.Epoch;
        Known = election;
        Isr = [.. election.Isr];
        followerEnds = [];
        EpochStart = EndOffset;
        if (IsLeader)
            Advance();
    }

    public void Append(ReplicaBatch batch)
    {
        Batches.Add(batch);
        if (IsLeader)
            Advance();
    }

    /// <summary>Removes everything that the leader does not have.</summary>
    public void TruncateTo(PartitionReplica leader)
    {
        int common = 0;
        while (common < Math.Min(Batches.Count, leader.Batches.Count) && ReferenceEquals(Batches[common], leader.Batches[common]))
            common++;
        Batches.RemoveRange(common, Batches.Count - common);
        HighWatermark = Math.Min(HighWatermark, EndOffset);
    }

    public void FollowerFetched(int follower, long end)
    {
        followerEnds[follower] = end;
        Advance();
    }

    public void LeaderReported(long highWatermark) => HighWatermark = Math.Max(HighWatermark, Math.Min(highWatermark, EndOffset));

    private void Advance()
    {
        long end = Isr.Min(replica => replica == id ? EndOffset : followerEnds.GetValueOrDefault(replica));
        HighWatermark = Math.Max(HighWatermark, end);
    }
}
