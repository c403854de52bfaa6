using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;
using Moldau.Storage.Scheduling;

namespace Moldau.Broker.Tests.Replication;

/// <summary>
/// Tests a new replica on a volume of 5 MB/s, which gets 2 MB/s from producers. Half of that goes to the moved partition, four times as
/// much as a reassignment keeps of such a volume. All times are simulated.
/// </summary>
public sealed class ReassignmentPaceTests : IDisposable
{
    private const int Moved = 0,
        Other = 1,
        Target = 3;

    // The journal would compress a repeated letter, and leave the volume idle.
    private static readonly string Value = new Random(1).GetString(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789",
        100_000
    );

    private readonly ReplicaCluster cluster = new(seed: 1);

    public ReassignmentPaceTests()
    {
        (cluster.Weather.LatencyMax, cluster.Weather.SpikePermille) = (TimeSpan.FromMilliseconds(1), 0);
        cluster.Weather.WindowBytes = 1 << 20;
        cluster.MachineOf(Target).Disk.Volume = new SimulatedVolume { BytesPerSecond = 5e6, Latency = TimeSpan.FromMilliseconds(10) };
        cluster.CreateTopic(2, 1, 2);
        Assign(Other, adding: null, isr: [1, 2, Target]);
        // The burst also shows the target the limit of its volume.
        cluster.Append(1, Other, [.. Enumerable.Repeat(Value, 150)]);
        cluster.Append(1, Moved, [.. Enumerable.Repeat(Value, 30)]);
        for (int i = 0; i < 50; i++)
            Produce();
    }

    private bool HasSaidWhy => cluster.Lines.Exists(static line => line.Contains("give the reassignment a throttle"));

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void A_new_replica_yields_to_producers_and_still_catches_up()
    {
        Assign(Moved, adding: [Target], isr: [1, 2]);
        Assert.InRange(SecondsToCatchUp(), 25, 70);
        Assert.True(HasSaidWhy);
    }

    [Fact]
    public void A_partition_that_lacks_a_replica_does_not_wait()
    {
        Assign(Moved, adding: [Target], isr: [1]);
        AssertIsNotPaced();
    }

    [Fact]
    public void A_new_replica_in_the_ISR_does_not_make_up_for_a_missing_one()
    {
        Assign(Moved, adding: [2, Target], isr: [1, 2], replicas: [1, 4, 2, Target]);
        AssertIsNotPaced();
    }

    [Fact]
    public void A_replica_stops_waiting_when_the_partition_loses_another()
    {
        Assign(Moved, adding: [Target], isr: [1, 2]);
        OweAMinute();
        Assign(Moved, adding: [Target], isr: [1]);
        Assert.InRange(SecondsToCatchUp(), 0, 12);
    }

    [Fact]
    public void A_partition_that_needs_the_new_replica_for_writes_does_not_wait()
    {
        Configure(ConfigResourceType.Topic, "t", "min.insync.replicas", "3");
        Assign(Moved, adding: [Target], isr: [1, 2]);
        AssertIsNotPaced();
    }

    [Fact]
    public void A_throttle_replaces_the_pace()
    {
        Configure(ConfigResourceType.Topic, "t", "follower.replication.throttled.replicas", $"{Moved}:{Target}");
        Configure(ConfigResourceType.Broker, $"{Target}", "follower.replication.throttled.rate", "50000000");
        Assign(Moved, adding: [Target], isr: [1, 2]);
        AssertIsNotPaced();
    }

    // As if the new replicas of many other partitions had just fetched.
    private void OweAMinute()
    {
        ReassignmentPace pace = cluster.PartitionOf(Target, Other).Log.Directory.Io.Reassignments;
        pace.Gained(20_000_000);
        for (int i = 0; i < 10; i++)
            Produce();
        Assert.InRange(pace.Delay.TotalSeconds, 30, 120);
        Assert.True(HasSaidWhy);
    }

    private void AssertIsNotPaced()
    {
        Assert.InRange(SecondsToCatchUp(), 0, 12);
        Assert.False(HasSaidWhy);
    }

    private double SecondsToCatchUp()
    {
        TimeSpan began = cluster.Now;
        for (
            int i = 0;
            i < 800 && cluster.PartitionOf(1, Moved).Log.LogEndOffset - cluster.PartitionOf(Target, Moved).Log.LogEndOffset > 3;
            i++
        )
            Produce();
        return (cluster.Now - began).TotalSeconds;
    }

    private void Produce()
    {
        cluster.Append(1, Moved, Value);
        cluster.Append(1, Other, Value);
        Task pause = cluster[1].RunAsync(() => cluster.MachineOf(1).Process!.Scheduler.Delay(TimeSpan.FromMilliseconds(100)));
        cluster.WaitFor(() => pause.IsCompleted);
    }

    private void Assign(int partition, int[]? adding, int[] isr, int[]? replicas = null)
    {
        replicas ??= [1, 2, Target];
        cluster.Publish(
            new PartitionChangeRecord
            {
                TopicId = ReplicaCluster.Topic,
                PartitionId = partition,
                Replicas = [.. replicas],
                Directories = [.. replicas.Select(static _ => Uuid.Zero)],
                AddingReplicas = adding is null ? null : [.. adding],
                Isr = [.. isr],
            }
        );
    }

    private void Configure(ConfigResourceType type, string name, string key, string value) =>
        cluster.Publish(
            new ConfigRecord
            {
                ResourceType = (sbyte)type,
                ResourceName = name,
                Name = key,
                Value = value,
            }
        );
}
