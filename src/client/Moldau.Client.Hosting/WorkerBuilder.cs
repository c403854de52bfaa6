using Moldau.Client.Consuming;
using Moldau.Client.Failures;
using Moldau.Client.Hosting.Workers;
using Moldau.Client.Sharing;

namespace Moldau.Client.Hosting;

/// <summary>Configures a worker, see <see cref="KafkaBuilder.AddWorker"/>.</summary>
public sealed class WorkerBuilder
{
    internal WorkerBuilder(string topic, string group, bool isShared = false)
        : this(new WorkerSettings(topic, group) { IsShared = isShared }) { }

    internal WorkerBuilder(WorkerSettings defaults) => Settings = defaults;

    internal WorkerSettings Settings { get; private set; }

    /// <summary>
    /// Reads further topics with the same handler, retries and dead letters. <c>Partition.Topic</c> of a record tells them apart.
    /// </summary>
    public WorkerBuilder AlsoRead(params IEnumerable<string> topics)
    {
        foreach (string topic in topics)
        {
            RefuseIfUsed(topic);
            With(Settings with { Topics = [.. Settings.Topics, topic] });
        }

        return this;
    }

    /// <summary>Adds middleware around the handler. That of the first call is the outermost.</summary>
    public WorkerBuilder Use(HandlerMiddleware middleware)
    {
        ArgumentNullException.ThrowIfNull(middleware);
        return With(Settings with { Middleware = [.. Settings.Middleware, middleware] });
    }

    /// <summary>
    /// Handles up to this number of records, or batches, at the same time. Records of a partition with the same key are handled one after the
    /// other in their order, except in a share group. Default 1.
    /// </summary>
    public WorkerBuilder InParallel(int handlers)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(handlers, 1);
        return With(Settings with { Handlers = handlers });
    }

    /// <summary>
    /// Lets a batch wait for more records: it starts when it is full, or this long after its first record was polled. Default: it starts with
    /// the records that are there.
    /// </summary>
    /// <exception cref="InvalidOperationException">The worker was not added with <see cref="KafkaBuilder.AddBatchWorker"/>.</exception>
    public WorkerBuilder BatchWindow(TimeSpan time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        return Settings.HandsOutLists
            ? With(Settings with { BatchWindow = FailurePolicy.Bounded(time) })
            : throw new InvalidOperationException($"the worker of group '{Settings.Group}' has no batches: add it with AddBatchWorker");
    }

    /// <summary>
    /// Handles a record again after its handler has thrown. The following records with its key wait for it, all others do not. Default: 3
    /// times, after 1 s each.
    /// </summary>
    /// <param name="times">How often. 0 for no retries.</param>
    /// <param name="after">The time before each retry.</param>
    public WorkerBuilder Retry(int times, TimeSpan after) => With(Settings.WithRetry(times, after));

    /// <summary>
    /// Handles a record again as <see cref="Retry(int, TimeSpan)"/> does, after times that double with each retry. They vary by 20%, so that
    /// records which have failed together do not come again together. In a share group they go on doubling in the next delivery, and a
    /// record waits for its time before it is released.
    /// </summary>
    /// <param name="times">How often. 0 for no retries.</param>
    /// <param name="after">The time before the first retry.</param>
    /// <param name="upTo">The longest time before a retry.</param>
    public WorkerBuilder Retry(int times, TimeSpan after, TimeSpan upTo) => With(Settings.WithRetry(times, after, upTo));

    /// <summary>
    /// Names exceptions for which another attempt cannot help. Their record skips all retries and retry topics: it becomes a dead letter at
    /// once, or is rejected in a share group.
    /// </summary>
    /// <typeparam name="TException"><inheritdoc cref="PauseOn" path="/typeparam"/></typeparam>
    /// <param name="when">Selects among the exceptions of the type; null for all of them.</param>
    public WorkerBuilder SkipRetriesOn<TException>(Func<TException, bool>? when = null)
        where TException : Exception => With(Settings.WithRule(when, FailureKind.Permanent));

    /// <summary>
    /// Names exceptions that mean that a dependency has failed, and not the record. The worker pauses, and tries one record at intervals that
    /// grow from 1 s to 30 s until it succeeds. No record uses up its retries meanwhile. Without <paramref name="when"/>, a record that
    /// keeps failing while others succeed counts as the reason itself, and is retried and given up like any other. Retriable errors of the
    /// client and of a schema registry always pause the worker.
    /// </summary>
    /// <typeparam name="TException">
    /// The type of the exceptions, or a base type. Inner exceptions count too. If several named types match, the most derived one applies.
    /// </typeparam>
    /// <param name="when">Selects among the exceptions of the type; null for all of them.</param>
    public WorkerBuilder PauseOn<TException>(Func<TException, bool>? when = null)
        where TException : Exception => With(Settings.WithRule(when, FailureKind.Outage));

    /// <summary>
    /// Adds a circuit breaker: the worker pauses as with <see cref="PauseOn"/> when more than half of its last records have failed in their
    /// first attempt, with any exception. It tries one record after the other, and continues when one succeeds.
    /// </summary>
    /// <param name="records">How many of the last records count, at least 2.</param>
    public WorkerBuilder PauseWhenMostFail(int records = 20) => With(Settings.WithBreaker(records));

    /// <summary>
    /// Cancels the token of a handler after this time. The attempt then fails with a <see cref="TimeoutException"/>. The worker waits for a
    /// handler that ignores its token, to keep the order of the key, and is unhealthy meanwhile. Default: no limit
    /// (<see cref="Timeout.InfiniteTimeSpan"/>).
    /// </summary>
    public WorkerBuilder TimeLimit(TimeSpan time) => With(Settings.WithTimeLimit(time));

    /// <summary>
    /// Reports a handler that takes longer than this time in the log, the health check and the metrics. Default 30 s, or the
    /// <see cref="TimeLimit"/> if that is longer. <see cref="Timeout.InfiniteTimeSpan"/> for handlers that may take any time.
    /// </summary>
    public WorkerBuilder WarnAfter(TimeSpan time) => With(Settings.WithWarning(time));

    /// <summary>
    /// Writes a record that has failed in all retries to another topic, from which the worker handles it again later. The following records
    /// with its key do not wait for it. Several calls make several stages.
    /// </summary>
    /// <param name="topic">The topic, which no other worker of the group may use. Create it with the partitions of the original topic.</param>
    /// <param name="after">The time until the record is handled again. Each topic has one, so that records do not overtake each other.</param>
    /// <exception cref="InvalidOperationException">The group is a share group.</exception>
    public WorkerBuilder RetryTopic(string topic, TimeSpan after) => WithStage(new RetryStage(topic, after));

    /// <summary>
    /// Handles the records that still wait in a retry topic which was renamed or removed, at once, and writes none to it. Those that fail
    /// again begin with the first <see cref="RetryTopic"/>.
    /// </summary>
    /// <exception cref="InvalidOperationException">The group is a share group.</exception>
    public WorkerBuilder FormerRetryTopic(string topic) => WithStage(new RetryStage(topic, TimeSpan.Zero) { IsFormer = true });

    /// <summary>
    /// Handles the records in the retry topics that the worker has written under a former group or for a former topic. Otherwise it leaves
    /// those of other groups to them, and treats those of other topics as unreadable.
    /// </summary>
    /// <param name="group">The former group; null if it is the same.</param>
    /// <param name="topic">The former topic; null if it is the same.</param>
    /// <exception cref="InvalidOperationException">The group is a share group.</exception>
    public WorkerBuilder AdoptRetries(string? group = null, string? topic = null)
    {
        RefuseIfShared("has no retry topics");
        return With(
            Settings with
            {
                FormerGroups = group is null ? Settings.FormerGroups : [.. Settings.FormerGroups, group],
                FormerTopics = topic is null ? Settings.FormerTopics : [.. Settings.FormerTopics, topic],
            }
        );
    }

    /// <summary>
    /// Writes a record that has failed in all retries to another topic, with its key, value and headers, and further headers that name its
    /// origin and the reason. Without such a topic the worker stops at the record, and by default the host with it.
    /// </summary>
    /// <remarks>
    /// In a share group the brokers write the dead letters. Before it takes a record, the worker gives its group the topic, with
    /// <see cref="Admin.ShareGroupAdmin.SetDeadLetterTopicAsync"/>.
    /// </remarks>
    public WorkerBuilder DeadLetters(string topic)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        if (Reads(topic))
            throw new ArgumentException(
                $"the worker reads topic '{topic}', and would handle its dead letters again without end: use another topic for them",
                nameof(topic)
            );
        return With(Settings with { DeadLetterTopic = topic });
    }

    /// <summary>
    /// Waits this long for handlers at shutdown, and when another worker takes over a partition, before it cancels them. Default 20 s,
    /// because a host stops all its services within 30 s. <see cref="Timeout.InfiniteTimeSpan"/> for no limit.
    /// </summary>
    public WorkerBuilder DrainWithin(TimeSpan time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(FailurePolicy.Bounded(time), TimeSpan.Zero, nameof(time));
        return With(Settings with { DrainTime = FailurePolicy.Bounded(time) });
    }

    /// <summary>
    /// Changes the options of the consumer. A worker always commits by itself, every <see cref="ConsumerOptions.AutoCommitInterval"/>
    /// (default 1 s), and begins at the start of a topic that its group has not read before.
    /// <see cref="ConsumerOptions.OffsetReset"/> changes that for its topic, but not for its retry topics.
    /// </summary>
    /// <exception cref="InvalidOperationException">The group is a share group.</exception>
    public WorkerBuilder Consumer(Func<ConsumerOptions, ConsumerOptions> change)
    {
        RefuseIfShared("has no ConsumerOptions: call ShareConsumer instead of Consumer");
        Func<ConsumerOptions, ConsumerOptions> before = Settings.ChangeConsumer;
        return With(Settings with { ChangeConsumer = options => change(before(options)) });
    }

    /// <summary>Changes the options of the consumer in a share group, see <see cref="KafkaBuilder.AddShareWorker"/>.</summary>
    /// <exception cref="InvalidOperationException">The group is a consumer group.</exception>
    public WorkerBuilder ShareConsumer(Func<ShareConsumerOptions, ShareConsumerOptions> change)
    {
        if (!Settings.IsShared)
            throw new InvalidOperationException(
                $"group '{Settings.Group}' is a consumer group: call Consumer instead of ShareConsumer, or add the worker with AddShareWorker"
            );
        Func<ShareConsumerOptions, ShareConsumerOptions> before = Settings.ChangeShareConsumer;
        return With(Settings with { ChangeShareConsumer = options => change(before(options)) });
    }

    /// <summary>Sets the <see cref="WorkerSettings.AddGuard"/> of an inbox.</summary>
    internal WorkerBuilder Guard(Func<KafkaBuilder, WorkerSettings, Func<IServiceProvider, IHandlerGuard>> add)
    {
        RefuseIfShared("cannot have an inbox, which needs committed offsets");
        return Settings.AddGuard is null
            ? With(Settings with { AddGuard = add })
            : throw new InvalidOperationException($"the worker of group '{Settings.Group}' has an inbox already");
    }

    private void RefuseIfShared(string reason)
    {
        if (Settings.IsShared)
            throw new InvalidOperationException($"the worker of share group '{Settings.Group}' {reason}");
    }

    private WorkerBuilder WithStage(RetryStage stage)
    {
        RefuseIfShared("has no retry topics: the group delivers a released record again, up to its share.delivery.count.limit");
        RefuseIfUsed(stage.Topic);
        ArgumentOutOfRangeException.ThrowIfLessThan(stage.Delay, TimeSpan.Zero, "after");
        return With(Settings with { RetryTopics = [.. Settings.RetryTopics, stage] });
    }

    private void RefuseIfUsed(string topic)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        if (Reads(topic))
            throw new ArgumentException($"the worker reads topic '{topic}' already: each stage needs a topic of its own", nameof(topic));
        if (topic == Settings.DeadLetterTopic)
            throw new ArgumentException($"topic '{topic}' is that of the dead letters, which are not handled again", nameof(topic));
    }

    private bool Reads(string topic) => Settings.Subscription.Contains(topic);

    // The copies that a record makes of itself have its own type.
    private WorkerBuilder With(FailurePolicy settings)
    {
        Settings = (WorkerSettings)settings;
        return this;
    }
}
