using Microsoft.Extensions.Logging;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Insight;
using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Groups;
using Moldau.Runtime;

namespace Moldau.Broker.Coordination.Groups;

/// <summary>Represents the group coordinator of a node. Thread-safe.</summary>
internal sealed class GroupCoordinator
{
    private readonly IScheduler scheduler;

    /// <summary>Initializes a coordinator without shards.</summary>
    /// <param name="options">The configuration.</param>
    /// <param name="scheduler">Runs the loops of the shards.</param>
    /// <param name="purgatory">Wakes the loops for their timers.</param>
    /// <param name="logger">The node's logger.</param>
    /// <param name="questions">Answers the questions of shards: those of share groups to the share coordinators.</param>
    /// <param name="events">Gets the events of groups; null: nothing does.</param>
    public GroupCoordinator(
        GroupCoordinatorOptions options,
        IScheduler scheduler,
        Purgatory purgatory,
        ILogger logger,
        IShardQuestions? questions = null,
        EventLog? events = null
    )
    {
        this.scheduler = scheduler;
        Config = options.Groups;
        CoordinatorOptions runtime = options.Runtime with
        {
            OnAppended = Counters.Count,
            OnUnloaded = partition => Counters.Forget(group => Shards!.PartitionOf(group) == partition),
            OnEvent = occurrence =>
            {
                Counters.Count(occurrence);
                events?.Add(occurrence);
            },
        };
        questions ??= NoQuestions.Instance;
        Shards = new(new(runtime, context => new GroupShard(options.Groups, context), questions, scheduler, purgatory, logger));
    }

    public GroupConfig Config { get; }

    public GroupCounters Counters { get; } = new();

    /// <summary>Gets the runtime, which routes the operations of a group to its shard.</summary>
    public CoordinatorRuntime<GroupShard> Shards { get; }

    /// <summary>Returns the id of a new member of a consumer group that has not chosen one.</summary>
    public string NewMemberId() => RandomIds.Next(scheduler).ToString();

    /// <summary>Returns a random UUID (version 4), which ends the id of a new member as in Kafka.</summary>
    public string NewMemberIdSuffix()
    {
        byte[] bytes = RandomIds.Bytes(scheduler, 16);
        bytes[6] = (byte)((bytes[6] & 0x0f) | 0x40);
        bytes[8] = (byte)((bytes[8] & 0x3f) | 0x80);
        return new Guid(bytes, bigEndian: true).ToString();
    }
}
