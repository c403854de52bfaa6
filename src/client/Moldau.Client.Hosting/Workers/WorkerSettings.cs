using Moldau.Client.Consuming;
using Moldau.Client.Failures;
using Moldau.Client.Serialization;
using Moldau.Client.Sharing;
using Moldau.Runtime;

namespace Moldau.Client.Hosting.Workers;

/// <summary>Represents the settings of a worker. <see cref="WorkerBuilder"/> documents them.</summary>
internal sealed record WorkerSettings(string Topic, string Group) : FailurePolicy
{
    /// <summary>Gets whether the group is a share group.</summary>
    public bool IsShared { get; init; }

    /// <summary>Gets the topics without the retry topics. <see cref="Topic"/> is the first one, and names the worker.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [Topic];

    /// <summary>Gets the topics and the retry topics.</summary>
    public IEnumerable<string> Subscription => Topics.Concat(RetryTopics.Select(static stage => stage.Topic));

    public IReadOnlyList<string> FormerGroups { get; init; } = [];

    public IReadOnlyList<string> FormerTopics { get; init; } = [];

    public IReadOnlyList<HandlerMiddleware> Middleware { get; init; } = [];

    /// <summary>Gets what adds the services of a guard, and returns how the worker gets it; null for none.</summary>
    public Func<KafkaBuilder, WorkerSettings, Func<IServiceProvider, IHandlerGuard>>? AddGuard { get; init; }

    /// <summary>Gets the guard of <see cref="AddGuard"/>, once the services exist.</summary>
    public IHandlerGuard? Guard { get; init; }

    public int Handlers { get; init; } = 1;

    public int BatchMax { get; init; } = 1;

    /// <summary>Gets how long the first record of a batch waits for others.</summary>
    public TimeSpan BatchWindow { get; init; }

    /// <summary>Gets what pauses the worker for the application; null if nothing does.</summary>
    public WorkerSwitch? Switch { get; init; }

    public bool IsSwitchedOff => Switch is { IsPaused: true };

    public Func<SerdeSet, SerdeSet> ChangeSerdes { get; init; } = static serdes => serdes;

    /// <summary>Gets whether the handler gets lists of records, and not one record after the other.</summary>
    public bool HandsOutLists { get; init; }

    public IReadOnlyList<RetryStage> RetryTopics { get; init; } = [];

    public string? DeadLetterTopic { get; init; }

    public TimeSpan DrainTime { get; init; } = TimeSpan.FromSeconds(20);

    public Func<ConsumerOptions, ConsumerOptions> ChangeConsumer { get; init; } = static options => options;

    public Func<ShareConsumerOptions, ShareConsumerOptions> ChangeShareConsumer { get; init; } = static options => options;

    /// <summary>Gets how many records of a partition are in memory, from the first one that is not done, before no more are polled.</summary>
    public int OpenMax => Math.Max(1000, 2 * Handlers * BatchMax);

    /// <summary>
    /// Gets the size of the records in memory, which the partitions share equally, before no more are polled. Without it, slow handlers of
    /// large records would fill the memory.
    /// </summary>
    public long OpenBytesMax { get; init; } = 50 * 1024 * 1024;

    /// <summary>Returns the stage after that of a topic: the first one for any other topic, null after the last one.</summary>
    public RetryStage? NextStage(string topic)
    {
        List<RetryStage> stages = [.. RetryTopics.Where(static stage => !stage.IsFormer)];
        return stages.ElementAtOrDefault(stages.FindIndex(stage => stage.Topic == topic) + 1);
    }

    /// <summary>
    /// Returns the time before which a record of a topic must not start, in milliseconds of the monotonic clock; 0 for none. Only the wall
    /// clock tells how long the record has waited in its topic. A clock that is wrong cannot make it wait for longer than its stage says.
    /// </summary>
    public long DueMsOf(in ConsumedRecord record, TimeProvider clock)
    {
        if (RetryTopics.Count == 0)
            return 0;
        string topic = record.Partition.Topic;
        if (RetryTopics.FirstOrDefault(stage => stage.Topic == topic) is not { } stage)
            return 0;
        long waitedMs = Math.Max(0, clock.GetUtcNow().ToUnixTimeMilliseconds() - FailureHeaders.FailedAtMs(record));
        long leftMs = (long)stage.Delay.TotalMilliseconds - waitedMs;
        return leftMs > 0 ? clock.MonotonicMs + leftMs : 0;
    }
}

/// <summary>Represents a topic from which failed records are handled again.</summary>
internal sealed record RetryStage(string Topic, TimeSpan Delay)
{
    /// <summary>Gets whether the topic is only read.</summary>
    public bool IsFormer { get; init; }
}
