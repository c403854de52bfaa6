using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Coordination.Runtime;

/// <summary>Represents a coordinator with three partitions, in simulated time.</summary>
internal class CoordinatorWorld<TShard>
    where TShard : class, ICoordinatorShard
{
    private readonly SimulatedProcess process;

    protected CoordinatorWorld(SimulatedWorld world, Func<IShardContext, TShard> newShard, IShardQuestions? questions = null)
    {
        process = world.Driver;
        Logs = [.. Enumerable.Range(0, 3).Select(_ => new MemoryCoordinatorLog(process.Scheduler))];
        var options = new CoordinatorOptions
        {
            Kind = CoordinatorKind.Transaction,
            Topic = new InternalTopic("counters", Logs.Length, 1) { Config = [] },
            WriteTimeout = TimeSpan.FromSeconds(5),
            LoadBufferBytes = 1_000,
        };
        Runtime = new CoordinatorRuntime<TShard>(
            new CoordinatorServices<TShard>(
                options,
                newShard,
                questions ?? NoQuestions.Instance,
                process.Scheduler,
                new Purgatory(process.Scheduler.Time),
                NullLogger.Instance
            )
        );
    }

    public MemoryCoordinatorLog[] Logs { get; }

    public CoordinatorRuntime<TShard> Runtime { get; }

    public MemoryCoordinatorLog LogOf(string key) => Logs[Runtime.PartitionOf(key)];

    /// <summary>
    /// Becomes leader of all partitions, and waits until they are loaded. They are loaded again if another node may have led in an epoch
    /// before.
    /// </summary>
    public async Task LeadAsync(int leaderEpoch)
    {
        for (int partition = 0; partition < Logs.Length; partition++)
            Runtime.BecomeLeader(partition, leaderEpoch, Logs[partition]);
        await Delay(100);
    }

    public Task Delay(long ms) => process.Scheduler.Delay(TimeSpan.FromMilliseconds(ms));

    public static long Failure(ErrorCode error) => -(long)error;
}

/// <summary>Represents a coordinator of counters.</summary>
internal sealed class CounterWorld : CoordinatorWorld<CounterShard>
{
    private CounterWorld(SimulatedWorld world)
        : base(world, static _ => new CounterShard()) { }

    public static void Run(Func<CounterWorld, Task> scenario)
    {
        using var world = new SimulatedWorld(1);
        world.Run(() => scenario(new CounterWorld(world)));
    }

    public Task<long> AddAsync(string key, long amount) =>
        Runtime.ExecuteAsync(key, (shard, now, token) => shard.Add(now, key, amount, token), static error => -(long)error);

    /// <summary>Appends a record as another producer.</summary>
    public void Produce(string key, long count)
    {
        CoordinatorRecord record = CounterShard.Record(key, count);
        LogOf(key).AppendRaw(CoordinatorRecordCodec.EncodeKey(record.Key), CoordinatorRecordCodec.EncodeValue(record));
    }
}
