using Moldau.Protocol;

namespace Moldau.Replication.Tests;

/// <summary>Represents a partition that node 1 leads in epoch 0, with replicas on nodes 1 to 3. Time is what the test sets.</summary>
internal sealed class Leader
{
    public const long LagMs = 1000;
    public static readonly BrokerId Me = new(1),
        Two = new(2),
        Three = new(3);

    private int partitionEpoch;

    public Leader(bool fsync, params int[] isr)
    {
        State = new PartitionState(Me, fsync, Brokers, LagMs);
        Control(0, isr);
    }

    public Brokers Brokers { get; } = new();

    public PartitionState State { get; }

    public long NowMs { get; set; } = 10_000;

    public long HighWatermark => State.HighWatermark;

    /// <summary>Applies a change by the controller.</summary>
    public void Control(int epoch, params int[] isr) =>
        State.Apply(Me, new LeaderEpoch(epoch), ++partitionEpoch, [Me, Two, Three], [.. isr.Select(id => new BrokerId(id))], NowMs);

    public void Append(long end, bool flush = true)
    {
        State.Appended(new Offset(end), NowMs);
        if (flush)
            State.FlushedTo(new Offset(end), NowMs);
    }

    /// <summary>Lets a follower fetch from an offset, and returns the change of the ISR that follows from it.</summary>
    public IsrChange? Fetch(BrokerId follower, long offset, long brokerEpoch = Brokers.Epoch, long logStart = 0) =>
        FetchResult(follower, offset, brokerEpoch, logStart).Change;

    public FollowerFetchResult FetchResult(BrokerId follower, long offset, long brokerEpoch = Brokers.Epoch, long logStart = 0) =>
        State.FollowerFetched(
            new FollowerFetch(follower, new Offset(offset), new Offset(logStart), State.LogEnd, brokerEpoch),
            State.LeaderEpoch,
            NowMs
        );

    /// <summary>Lets the controller accept a change.</summary>
    public void Accept(IsrChange change) =>
        State.IsrAccepted(change, change.LeaderEpoch, ++partitionEpoch, [.. change.Isr.Select(member => member.Broker)], NowMs);
}
