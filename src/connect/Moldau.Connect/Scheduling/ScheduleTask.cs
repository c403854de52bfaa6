using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Connect.Configuration;
using Moldau.Connect.Sources;
using Moldau.Protocol;

namespace Moldau.Connect.Scheduling;

/// <summary>
/// Runs the <see cref="SchedulePartition"/>s of a task: reads their records, looks up their ends, and has the records of the next schedules
/// loaded in the background. Whatever invalidates its state, such as a truncation or a new partition, starts another instance.
/// </summary>
internal sealed class ScheduleTask : SourceTask
{
    /// <summary>The memory for the records of the next schedules, which the partitions share.</summary>
    private const long HeldBytesMax = 32 * 1024 * 1024;

    // The longest wait bounds how late a change of the clock is noticed. The shortest is for a schedule that is due, but waits for a read.
    private const int LongestWaitMs = 100,
        ShortestWaitMs = 2;

    private static readonly TimeSpan RulesInterval = TimeSpan.FromSeconds(10),
        ReportInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<TopicPartition, SchedulePartition> partitions = [];
    private readonly CancellationTokenSource ending = new();
    private ISourceTaskContext context = null!;
    private ScheduleTopics topics = null!;
    private ScheduleOutput output = null!;
    private KafkaClient? client;
    private Consumer? consumer;
    private ScheduleLoader? loader;
    private (SchedulePartition Partition, Task<List<HeldSchedule>> Records)? load;
    private long describedAt,
        reportedAt,
        endangered;
    private bool hasPolled;

    private long NowMs => context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private ScheduleSettings Settings => output.Rules.Settings;

    public override async ValueTask StartAsync(ConnectConfig config, ISourceTaskContext context, CancellationToken cancellation)
    {
        var settings = ScheduleSettings.Of(config);
        if (settings.FindProblems().FirstOrDefault() is { } problem)
            throw new ConfigException(problem.Key, problem.Message);
        this.context = context;
        client = context.CreateClient();
        topics = new ScheduleTopics(client.Admin, settings);
        try
        {
            await topics.CreateAsync(cancellation);
            output = new ScheduleOutput(context.ConnectorName, await topics.DescribeAsync(cancellation), context.Logger);
            describedAt = context.Time.GetTimestamp();
            if (output.Rules.Source.RetentionBytes != long.MaxValue)
                context.Logger.SchedulesLimitedBySize(settings.Topic, output.Rules.Source.RetentionBytes);
            await OpenAsync(cancellation);
        }
        catch (KafkaException e)
        {
            throw new RetriableException(e.Message, e);
        }
    }

    public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellation)
    {
        // The first poll returns what the start has found.
        if (hasPolled)
            output.Clear();
        hasPolled = true;
        try
        {
            await RefreshAsync(cancellation);
            await ContinueLoadsAsync();
            await FindEndsAsync(cancellation);
            Deliver();
            await ReadAsync(cancellation);
            Deliver();
        }
        catch (KafkaException e)
        {
            throw new RetriableException(e.Message, e);
        }

        bool isReportDue = context.Time.GetElapsedTime(reportedAt) >= ReportInterval;
        if (isReportDue)
            Report();
        // Schedules that were only read need no transaction of their own each.
        if (!isReportDue && output.Records.Count == 0)
            return [];
        foreach (SchedulePartition partition in partitions.Values)
            partition.Commit();
        return output.Records;
    }

    /// <summary>Returns whether the polls so far have returned all that is due by a time, of the records before some offsets.</summary>
    public bool HasDelivered(IEnumerable<ListedOffset> ends, long atMs) =>
        ends.All(end =>
            partitions.TryGetValue(end.Partition, out SchedulePartition? each) && each.Position >= end.Offset && each.Queue.NextAtMs > atMs
        );

    public override async ValueTask DisposeAsync()
    {
        ending.Cancel();
        if (load is { } running)
            await ((Task)running.Records).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (loader?.DisposeAsync() ?? default);
        await (consumer?.DisposeAsync() ?? default);
        await (client?.DisposeAsync() ?? default);
        ending.Dispose();
        await base.DisposeAsync();
    }

    private async Task OpenAsync(CancellationToken cancellation)
    {
        TopicPartition[] own =
        [
            .. from number in Enumerable.Range(0, output.Rules.Source.Partitions)
            where number % Settings.Tasks == context.TaskId
            select new TopicPartition(Settings.Topic, number),
        ];
        if (own.Length == 0)
            return;
        var options = new ConsumerOptions
        {
            AutoCommit = false,
            AllowTopicCreation = false,
            OffsetReset = OffsetReset.None,
            IsolationLevel = IsolationLevel.ReadCommitted,
            // The list of a larger poll would be garbage in the large object heap.
            PollRecordsMax = 500,
            PartitionBytesMax = ScheduleLoader.FetchBytes,
        };
        consumer = new Consumer(client!, options);
        loader = new ScheduleLoader(client!);
        consumer.Assign(own);
        Dictionary<TopicPartition, long> starts = await ListAsync(own, OffsetSpec.Earliest, cancellation);
        Dictionary<TopicPartition, long> ends = await ListAsync(own, OffsetSpec.Latest, cancellation);
        foreach (TopicPartition name in own)
        {
            var partition = new SchedulePartition(
                name,
                await ResumeAsync(name, starts[name], ends[name], cancellation),
                output,
                HeldBytesMax / own.Length
            );
            partition.SkipDeleted(starts[name]);
            partitions.Add(name, partition);
            consumer.Seek(name, partition.Position);
        }
    }

    private async Task<ScheduleProgress> ResumeAsync(TopicPartition name, long start, long end, CancellationToken cancellation)
    {
        string topicId = output.Rules.Source.Id;
        if (await context.ReadOffsetAsync(ScheduleOutput.SourcePartitionOf(name), cancellation) is not { } offset)
            return new ScheduleProgress(topicId) { Start = start, Read = start };
        var progress = ScheduleProgress.Parse(offset);
        if (progress.TopicId != topicId)
            throw new ConnectException(
                $"the offsets of this connector belong to another topic named '{name.Topic}', with the id {progress.TopicId}. Stop the connector. "
                    + "If the topic was created again, delete the offsets, and all its schedules are delivered. If it is a mirror or a restore "
                    + $"with the same offsets, set their {ScheduleProgress.TopicIdKey} to {topicId}"
            );
        if (progress.Read > end)
        {
            context.Logger.SchedulesTruncated(name, end, progress.Read);
            progress.Truncate(end);
        }

        return progress;
    }

    private async Task RefreshAsync(CancellationToken cancellation)
    {
        if (context.Time.GetElapsedTime(describedAt) < RulesInterval)
            return;
        ScheduleRules rules = await topics.DescribeAsync(cancellation);
        if ((rules.Source.Id, rules.Source.Partitions) != (output.Rules.Source.Id, output.Rules.Source.Partitions))
            throw new RetriableException($"the topic '{Settings.Topic}' has got more partitions, or was created again");
        output.Rules = rules;
        describedAt = context.Time.GetTimestamp();
    }

    private async Task ContinueLoadsAsync()
    {
        if (load is { Records.IsCompleted: true } done)
        {
            done.Partition.Queue.EndLoad(await done.Records);
            load = null;
        }

        if (load is not null)
            return;
        foreach (SchedulePartition partition in partitions.Values.OrderBy(static each => each.Queue.NextAtMs))
        {
            if (partition.IsResuming || partition.Queue.BeginLoad(NowMs) is not [_, ..] turns)
                continue;
            load = (partition, loader!.LoadAsync(partition.Name, turns, ending.Token));
            return;
        }
    }

    // The high watermark, because a cancellation may lie behind a transaction that is still open.
    private async Task FindEndsAsync(CancellationToken cancellation)
    {
        long nowMs = NowMs;
        TopicPartition[] due = [.. partitions.Values.Where(each => each.NeedsEnd(nowMs)).Select(static each => each.Name)];
        if (due.Length == 0)
            return;
        foreach ((TopicPartition name, long end) in await ListAsync(due, OffsetSpec.Latest, cancellation))
            partitions[name].EndFound(nowMs, end);
    }

    private void Deliver()
    {
        long nowMs = NowMs;
        foreach (SchedulePartition partition in partitions.Values.OrderBy(static each => each.Queue.NextAtMs))
            partition.Deliver(nowMs);
    }

    private async Task ReadAsync(CancellationToken cancellation)
    {
        if (consumer is null)
        {
            await Task.Delay(ReportInterval, context.Time, cancellation);
            return;
        }

        long untilNextMs = partitions.Values.Min(static each => each.Queue.NextAtMs) - NowMs;
        long waitMs = output.Records.Count > 0 ? 0 : Math.Clamp(untilNextMs, ShortestWaitMs, LongestWaitMs);
        IReadOnlyList<ConsumedRecord> records = await consumer.PollAsync(TimeSpan.FromMilliseconds(waitMs), cancellation);
        long nowMs = NowMs;
        foreach (ConsumedRecord record in records)
            partitions[record.Partition].Read(ScheduleRecord.Of(record), nowMs);
        foreach (SchedulePartition partition in partitions.Values)
            partition.MoveTo(consumer.Position(partition.Name) ?? 0);
        if (partitions.Values.Sum(static each => (long)each.Pending) > Settings.PendingMax)
            throw new ConnectException(
                $"more than {Settings.PendingMax} schedules are pending. None is lost: give the worker more memory, and raise {ScheduleSettings.PendingKey}"
            );
    }

    private void Report()
    {
        reportedAt = context.Time.GetTimestamp();
        long before = endangered;
        endangered = partitions.Values.Sum(static each => (long)each.CountEndangered());
        if (before == 0 && endangered > 0)
            context.Logger.SchedulesEndangered(endangered, Settings.Topic);
        long nextMs = partitions.Values.Select(static each => each.Queue.NextAtMs).DefaultIfEmpty(long.MaxValue).Min();
        context.SetGauge("pending_schedules", partitions.Values.Sum(static each => (long)each.Pending));
        context.SetGauge("endangered_schedules", endangered);
        context.SetGauge("dead_schedules", output.DeadLetters);
        context.SetGauge("overdue_seconds", Math.Max(0, NowMs - nextMs) / 1000);
    }

    private async Task<Dictionary<TopicPartition, long>> ListAsync(TopicPartition[] names, OffsetSpec spec, CancellationToken cancellation)
    {
        IReadOnlyList<ListedOffset> listed = await client!.Admin.Partitions.ListOffsetsAsync(
            names,
            spec,
            IsolationLevel.ReadUncommitted,
            cancellation
        );
        return listed.FirstOrDefault(static each => each.Error != ErrorCode.None) is { } failed
            ? throw new RetriableException($"the offsets of {failed.Partition} cannot be listed: {failed.Error.KafkaName()}")
            : listed.ToDictionary(static each => each.Partition, static each => each.Offset);
    }
}
