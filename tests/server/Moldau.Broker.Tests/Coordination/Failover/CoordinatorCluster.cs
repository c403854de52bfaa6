using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Groups;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Coordination.Failover;

/// <summary>
/// Represents three brokers with a group coordinator each, and a replicated partition whose leader changes again and again. Brokers learn
/// of an election at different times: the former leader goes on until then, and loses what only it has appended.
/// </summary>
internal sealed class CoordinatorCluster
{
    private const int Brokers = 3;

    private readonly SeededRandom random;
    private readonly IScheduler scheduler;
    private readonly PartitionReplica[] replicas = [.. Enumerable.Range(0, Brokers).Select(static id => new PartitionReplica(id))];
    private readonly GroupCoordinator[] coordinators;
    private Election latest = new(0, 0, [.. Enumerable.Range(0, Brokers)]);
    private bool isRunning = true;

    private CoordinatorCluster(SimulatedWorld world)
    {
        random = world.Random.Fork();
        scheduler = world.Driver.Scheduler;
        var purgatory = new Purgatory(scheduler.Time);
        var options = new GroupCoordinatorOptions();
        options = options with
        {
            Groups = new GroupConfig { InitialRebalanceDelayMs = 5 },
            Runtime = options.Runtime with
            {
                Topic = options.Runtime.Topic with { Partitions = 1 },
                LoadBufferBytes = 2_000,
                WriteTimeout = TimeSpan.FromMilliseconds(300),
            },
        };
        coordinators =
        [
            .. Enumerable.Range(0, Brokers).Select(_ => new GroupCoordinator(options, scheduler, purgatory, NullLogger.Instance)),
        ];
    }

    public SeededRandom Random => random;

    public IScheduler Scheduler => scheduler;

    /// <summary>Gets the number of elections.</summary>
    public int Elections => latest.Epoch;

    /// <summary>Runs a scenario while leaders change, and then until the last leader serves.</summary>
    public static void Run(ulong seed, Func<CoordinatorCluster, Task> scenario)
    {
        using var world = new SimulatedWorld(seed);
        world.Run(async () =>
        {
            var cluster = new CoordinatorCluster(world);
            Task[] loops =
            [
                cluster.ElectAsync(),
                .. cluster.replicas.SelectMany(replica => (Task[])[cluster.FollowAsync(replica), cluster.LearnAsync(replica)]),
            ];
            await scenario(cluster);
            cluster.isRunning = false;
            foreach (Task loop in loops)
                await loop;
            foreach (GroupCoordinator coordinator in cluster.coordinators)
                await coordinator.Shards.StopAsync();
        });
    }

    /// <summary>Returns a client that asks the latest leader, or now and then another broker, as one with old metadata does.</summary>
    public GroupClient Connect() => new(coordinators[random.Chance(200) ? random.Below(Brokers) : latest.Leader]);

    /// <summary>Returns whether a client is connected to the latest leader, and that broker knows it.</summary>
    public bool IsCurrent(GroupClient client) =>
        client.Coordinator == coordinators[latest.Leader] && replicas[latest.Leader].Known == latest;

    public Task Delay(int ms) => scheduler.Delay(TimeSpan.FromMilliseconds(ms));

    private async Task ElectAsync()
    {
        int longestTermMs = random.Pick([50, 250, 2_000]);
        while (isRunning)
        {
            await Delay((int)random.Between(5, longestTermMs));

            // The leader has failed or is cut off, or another one is preferred.
            bool hasFailed = random.Chance(700);
            HashSet<int> isr = [.. latest.Isr.Where(id => !hasFailed || id != latest.Leader)];
            if (isr.Count > 0)
                latest = new Election(latest.Epoch + 1, random.Pick([.. isr.Order()]), isr);
        }
    }

    private async Task LearnAsync(PartitionReplica replica)
    {
        while (isRunning)
        {
            if (replica.Known != latest)
            {
                replica.Learn(latest);
                await Delay(random.Below(3));
                if (replica.IsLeader)
                    coordinators[replica.Id].Shards.BecomeLeader(0, replica.Known.Epoch, new ReplicaLog(replica, scheduler));
                else
                    coordinators[replica.Id].Shards.Resign(0);
            }

            await Delay(random.Below(random.Chance(100) ? 200 : 10));
        }
    }

    private async Task FollowAsync(PartitionReplica replica)
    {
        while (isRunning)
        {
            await Delay(random.Below(random.Chance(50) ? 100 : 4));
            if (replica.IsLeader || replica.Known.Epoch < 0)
                continue;
            PartitionReplica leader = replicas[replica.Known.Leader];
            if (leader.Known.Epoch == replica.Known.Epoch)
                Fetch(replica, leader);
        }
    }

    private void Fetch(PartitionReplica follower, PartitionReplica leader)
    {
        follower.TruncateTo(leader);
        leader.FollowerFetched(follower.Id, follower.EndOffset);
        bool hasCaughtUp = follower.EndOffset >= leader.HighWatermark && follower.EndOffset >= leader.EpochStart;

        // The controller refuses a change of the ISR by a former leader.
        if (hasCaughtUp && leader.Known == latest && leader.Isr.Add(follower.Id))
            latest.Isr.Add(follower.Id);
        foreach (ReplicaBatch batch in leader.Batches.Skip(follower.Batches.Count).Take(random.Below(4)).ToArray())
            follower.Append(batch);
        follower.LeaderReported(leader.HighWatermark);
    }
}
