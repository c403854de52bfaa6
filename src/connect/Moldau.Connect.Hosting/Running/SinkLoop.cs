using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Java;
using Moldau.Connect.Sinks;
using Moldau.Protocol;

namespace Moldau.Connect.Hosting.Running;

/// <summary>
/// Runs one instance of a sink task: it reads, converts and puts records, and commits the offsets that the task calls durable. It holds no
/// record across a poll, so that none is put after its partition has gone to another task.
/// </summary>
internal sealed class SinkLoop : ISinkTaskContext, IRebalanceListener
{
    private static readonly TimeSpan PatternInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BacklogCommitInterval = TimeSpan.FromMilliseconds(100);

    private readonly JobRunner job;
    private readonly RecordCodec codec;
    private readonly DeadLetterTopic deadLetters;
    private readonly SinkTask task;
    private readonly KafkaClient client;
    private readonly ErrorPolicy errors;
    private readonly Consumer consumer;
    private readonly SinkPartitions open;
    private readonly SinkHistory history;

    // The consumer's own patterns lack Java's syntax, such as the lookahead that leaves out a dead letter topic.
    private readonly JavaRegex? pattern;
    private readonly Dictionary<TopicPartition, long> positions = [];
    private readonly Dictionary<TopicPartition, long> firstOffsets = [];
    private readonly ConcurrentDictionary<TopicPartition, long> seeks = [];
    private readonly List<SinkRecord> batch = [];
    private readonly HashSet<(TopicPartition, long)> skipped = [];
    private IReadOnlyList<ConsumedRecord> polled = [];
    private Dictionary<(TopicPartition, long), ConsumedRecord>? originals;
    private HashSet<string> subscribed = [];
    private (long Since, TimeSpan Length) retry;
    private long? listedAt;
    private long committedAt;
    private volatile bool isCommitRequested;

    private SinkLoop(JobRunner job, RecordCodec codec, DeadLetterTopic deadLetters, SinkConnector connector, KafkaClient client)
    {
        this.job = job;
        this.codec = codec;
        this.deadLetters = deadLetters;
        this.client = client;
        errors = new(job);
        pattern = job.Settings.Sink.Pattern;
        task = connector.CreateTask();
        int? batchRecords = connector.BatchRecords(job.Settings.PluginValues);
        ConsumerOptions options = job.Settings.Clients.ConsumerOptions(job.Id.Connector, batchRecords);
        history = new(job.Settings, client, options);
        options = options with { OnRecordsLost = NoteMissed };
        // The consumer is subscribed to the names that match a pattern, and would create a deleted topic again.
        consumer = new(client, pattern is null ? options : options with { AllowTopicCreation = false });
        GroupId = options.GroupId!;
        open = new(client, consumer, GroupId);
    }

    public string ConnectorName => job.Context.ConnectorName;

    public string GroupId { get; }

    public int TaskId => job.Context.TaskId;

    public ILogger Logger => job.Context;

    public TimeProvider Time => job.Context.Time;

    private bool IsHeld => job.IsPaused || Time.GetElapsedTime(retry.Since) < retry.Length;

    private Stage PutStage => new("TASK_PUT", job.Settings.Plugin.ClassName);

    /// <summary>Runs an instance until the job is stopped.</summary>
    public static async Task RunAsync(JobRunner job)
    {
        ConnectorSettings settings = job.Settings;
        using var codec = new RecordCodec(settings);
        await using var deadLetters = new DeadLetterTopic(job);
        await deadLetters.StartAsync();
        await using KafkaClient client = job.Worker.Connect(
            settings.Clients.Client(ClientSettings.Consumer, $"connector-consumer-{job.Id.ToKey()}")
        );
        await using var connector = (SinkConnector)settings.CreateConnector();
        await new SinkLoop(job, codec, deadLetters, connector, client).RunTaskAsync();
    }

    public string AllowedPath(string path) => job.Context.AllowedPath(path);

    public void SetGauge(string name, long value) => job.Context.SetGauge(name, value);

    public void RequestCommit() => isCommitRequested = true;

    public void SetNote(TopicPartition partition, string? note) => open.SetNote(partition, note);

    public SinkAssignment AssignmentOf(TopicPartition partition) => open.AssignmentOf(partition);

    public async ValueTask<SinkTopic> DescribeTopicAsync(string topic, CancellationToken cancellation)
    {
        SinkTopic described = await open.DescribeAsync(topic, cancellation);
        // Code of the task must not run on the thread of a socket.
        await Task.Yield();
        return described;
    }

    public async ValueTask<long> FindEndOffsetAsync(TopicPartition partition, CancellationToken cancellation)
    {
        ListedOffset end = (await client.Admin.Partitions.ListOffsetsAsync([partition], OffsetSpec.Latest, cancellation: cancellation))[0];
        // Code of the task must not run on the thread of a socket.
        await Task.Yield();
        end.ThrowIfFailed();
        return end.Offset;
    }

    public IAsyncEnumerable<SinkRecord> ReadAsync(TopicPartition partition, long offset, CancellationToken cancellation) =>
        history.ReadAsync(partition, offset, cancellation);

    public void Seek(TopicPartition partition, long offset)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        seeks[partition] = offset;
    }

    public ValueTask ReportAsync(SinkRecord record, DataException fault, CancellationToken cancellation) =>
        SkipAsync(OriginalOf(record, fault), PutStage, fault, isAllowed: false);

    public ValueTask SkipAsync(SinkRecord record, DataException fault, CancellationToken cancellation) =>
        SkipAsync(OriginalOf(record, fault), PutStage, fault, isAllowed: true);

    public async ValueTask FlushDeadLettersAsync(CancellationToken cancellation)
    {
        Task flush = deadLetters.FlushAsync();
        if (flush.IsCompletedSuccessfully)
            return;
        await job.WatchAsync(flush, "Kafka has not acknowledged the dead letters for 10 s");
        await Task.Yield();
    }

    public async ValueTask CommitAsync(IReadOnlyDictionary<TopicPartition, long> offsets, CancellationToken cancellation)
    {
        await FlushDeadLettersAsync(cancellation);
        ThrowIfRecreated();
        try
        {
            await open.CommitAsync(offsets, cancellation);
        }
        catch (KafkaException e)
        {
            job.Counters.FailedCommits++;
            throw new RetriableException($"the group {GroupId} has not taken the commit that precedes a write: {e.Message}", e);
        }

        // Code of the task must not run on the thread of a socket.
        await Task.Yield();
    }

    public async ValueTask AssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        TopicPartition[] added = [.. partitions.Where(partition => !open.Contains(partition))];
        if (added.Length > 0)
        {
            await open.AddAsync(added, job.Abandoning);
            await Task.Yield();
            await task.OpenAsync(added, job.Abandoning);
        }

        job.Skips.Retain(open.All);
        Steer();
    }

    public async ValueTask RevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        if (partitions.Any(open.Contains))
            await CommitDurableAsync();
        await LostAsync(partitions, cancellation);
    }

    public async ValueTask LostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        TopicPartition[] closed = [.. partitions.Where(open.Remove)];
        foreach (TopicPartition partition in closed)
        {
            positions.Remove(partition);
            firstOffsets.Remove(partition);
            seeks.TryRemove(partition, out _);
        }

        if (closed.Length > 0)
            await task.CloseAsync(closed, job.Abandoning);
    }

    private static string Quoted(string word) =>
        word.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-')
            ? word
            : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    // The task goes on, because retention would delete more records while it waits.
    private void NoteMissed(LostRecords lost)
    {
        job.Missed.Add(lost);
        SetGauge("missed_records", job.Missed.Count);
    }

    // The task is disposed before the consumer leaves the group, so that its successor finds its locks and files released.
    private async Task RunTaskAsync()
    {
        await using (consumer)
        await using (task)
        {
            try
            {
                await task.StartAsync(job.Settings.ResolveTask(job.Entry.Tasks[job.Id.Task]), this, job.Stopping);
                await LoopAsync();
                await RevokedAsync([.. open.All], default);
            }
            catch (Exception e) when (JobRunner.MayPass(e) || e.InnerException is DataException)
            {
                await deadLetters.FlushAsync().Quietly();
                await CommitDurableAsync().Quietly();
                throw;
            }
            finally
            {
                open.Clear();
                job.Counters.Partitions = 0;
                job.Counters.Active = 0;
            }
        }
    }

    private async Task LoopAsync()
    {
        TimeSpan interval = job.Worker.Config.CommitInterval;
        await using CancellationTokenRegistration stop = job.Stopping.Register(consumer.Wake);
        committedAt = Time.GetTimestamp();
        job.ReportAlive(hasProgress: false);
        while (!job.Stopping.IsCancellationRequested)
        {
            await SubscribeAsync();
            Steer();
            polled = await consumer.PollAsync(interval < JobRunner.Tick ? interval : JobRunner.Tick, job.Abandoning);
            // Code of the task must not run on the thread of a socket.
            await Task.Yield();
            ThrowIfRecreated();
            await PutAsync();
            if (!IsCommitDue(interval))
                continue;
            // All polled records are put, so the consumer's position also covers markers and compacted records.
            foreach (TopicPartition partition in positions.Keys.ToArray())
                positions[partition] = consumer.Position(partition) ?? positions[partition];
            await CommitDurableAsync();
        }
    }

    // A commit after each poll would cost a task that is catching up a round trip for every 500 records.
    private bool IsCommitDue(TimeSpan interval)
    {
        TimeSpan age = Time.GetElapsedTime(committedAt);
        if (job.IsPaused || age >= interval)
            return true;
        return isCommitRequested
            && (age >= BacklogCommitInterval || !open.All.Any(partition => consumer.Position(partition) < consumer.EndOffset(partition)));
    }

    // Offsets, notes and open files belong to the deleted topic, so a new instance of the task has to begin.
    private void ThrowIfRecreated()
    {
        if (open.FindRecreated() is not { } topic)
            return;
        job.DeadLetters.RemoveWhere(sent => sent.Partition.Topic == topic);
        throw new RetriableException($"the topic {topic} was deleted and created again");
    }

    private async Task SubscribeAsync()
    {
        if (listedAt is { } last && (pattern is null || Time.GetElapsedTime(last) < PatternInterval))
            return;
        listedAt = Time.GetTimestamp();
        HashSet<string> topics = pattern is null
            ? [.. job.Settings.Sink.Topics]
            :
            [
                .. from topic in await client.Admin.Topics.ListAsync(job.Abandoning)
                where !topic.IsInternal && pattern.Matches(topic.Name)
                select topic.Name,
            ];
        if (topics.Count == 0 || topics.SetEquals(subscribed))
            return;
        subscribed = topics;
        consumer.Subscribe(topics, this);
    }

    // Applies the task's seeks, and pauses or resumes its partitions.
    private void Steer()
    {
        bool isHeld = IsHeld;
        long lag = 0;
        foreach (TopicPartition partition in open.All)
        {
            if (seeks.TryRemove(partition, out long offset))
            {
                positions[partition] = offset;
                consumer.Seek(partition, offset);
            }

            if (isHeld)
                consumer.Pause(partition);
            else
                consumer.Resume(partition);
            lag = Math.Max(lag, consumer.EndOffset(partition) - consumer.Position(partition) ?? 0);
        }

        job.Counters.Partitions = open.All.Count;
        job.Counters.LagMax = lag;
    }

    private async Task PutAsync()
    {
        originals = null;
        skipped.Clear();
        (int count, ConnectException? obstacle) = await DecodeAsync();
        try
        {
            if (!job.IsPaused || count > 0)
                await task.PutAsync(batch, job.Abandoning);
        }
        catch (MismatchException mismatch)
        {
            throw await WaitAtAsync(OriginalOf(mismatch.Record, mismatch), mismatch.Message);
        }
        catch (PostponedException postponed)
        {
            count = EndBatchAt(OriginalOf(postponed.Record, postponed));
            obstacle = postponed;
            // A dead letter among the records that are read again is recognized only after its flush.
            await FlushDeadLettersAsync(job.Abandoning);
        }

        if (obstacle is DataException fault)
            throw await WaitAtAsync(polled[count], $"{codec.Stage.ClassName} refuses its schema: {fault.Message}");
        Advance(count);
        job.ReportAlive(count > 0, FindWait());
        if (obstacle is not null)
        {
            // The rest is read again after the pause, during which the consumer keeps its place in the group.
            foreach (ConsumedRecord first in polled.Skip(count).DistinctBy(static record => record.Partition))
                seeks.TryAdd(first.Partition, first.Offset);
            retry = (Time.GetTimestamp(), job.ReportRetry(obstacle));
        }

        polled = [];
        batch.Clear();
        if (!seeks.IsEmpty)
            Steer();
    }

    // The commit then stands exactly at the record, which lets "moldau connector skip" pass that record and no other.
    private async Task<RetriableException> WaitAtAsync(ConsumedRecord stray, string cause)
    {
        await task.FlushAsync(stray.Partition, job.Abandoning);
        Advance(EndBatchAt(stray));
        positions[stray.Partition] = stray.Offset;
        string partition = stray.Partition.Partition.ToString(CultureInfo.InvariantCulture);
        string offset = stray.Offset.ToString(CultureInfo.InvariantCulture);
        return new(
            $"the record at offset {stray.Offset} of {stray.Partition} does not fit: {cause}. To skip only this record, run: "
                + $"moldau connector skip {Quoted(ConnectorName)} {stray.Partition.Topic} {partition} {offset} --connect {job.Worker.Url}"
        );
    }

    // Removes a record and all after it from the batch, and returns how many polled records precede it.
    private int EndBatchAt(ConsumedRecord end)
    {
        int index = batch.FindIndex(record => record.Origin == end.Partition && record.Offset == end.Offset);
        if (index >= 0)
            batch.RemoveRange(index, batch.Count - index);
        return polled.TakeWhile(record => record.Partition != end.Partition || record.Offset != end.Offset).Count();
    }

    // Notes that the batch is put, and with it the first polled records.
    private void Advance(int count)
    {
        for (int i = 0; i < count; i++)
        {
            if (job.LastCause is not null)
                firstOffsets.TryAdd(polled[i].Partition, polled[i].Offset);
            if (i + 1 < count && polled[i + 1].Partition == polled[i].Partition)
                continue;
            positions[polled[i].Partition] = polled[i].Offset + 1;
            job.Herder.Statuses.Track(job.Id, polled[i].Partition.Topic);
        }

        string? written = null;
        foreach (SinkRecord record in batch)
        {
            if (record.Origin.Topic == written || skipped.Contains((record.Origin, record.Offset)))
                continue;
            written = record.Origin.Topic;
            job.Skips.NoteWritten(written);
        }

        job.Counters.Read += count;
        job.Counters.Written += batch.Count;
        job.Counters.Active += batch.Count;
    }

    private string? FindWait()
    {
        if (job.Skips.Report() is { } skipping)
            return skipping;
        if (subscribed.Count == 0)
            return "no topic matches topics.regex";
        // A task that buffers records takes them also while its destination is down.
        return firstOffsets.Count > 0 ? $"no offset has been committed since the last failure: {job.LastCause}" : consumer.Stall;
    }

    // Returns how many of the polled records are in the batch, filtered out or skipped, and why the others are not.
    private async ValueTask<(int Count, ConnectException? Obstacle)> DecodeAsync()
    {
        for (int i = 0; i < polled.Count; i++)
        {
            try
            {
                if (await codec.DecodeAsync(polled[i], job.Abandoning) is { } record)
                    batch.Add(record);
            }
            catch (ConnectException e) when (e is RetriableException or DataException { BlamesSchema: true })
            {
                return (i, e);
            }
            catch (Exception e) when (ErrorPolicy.BlamesRecord(e))
            {
                await SkipAsync(polled[i], codec.Stage, e, isAllowed: false);
            }
        }

        return (polled.Count, null);
    }

    private ConsumedRecord OriginalOf(SinkRecord record, Exception fault)
    {
        originals ??= polled.ToDictionary(static each => (each.Partition, each.Offset));
        return originals.TryGetValue((record.Origin, record.Offset), out ConsumedRecord original)
            ? original
            : throw new ConnectException(
                $"the task has reported offset {record.Offset} of {record.Origin}, which is not in its batch",
                fault
            );
    }

    private ValueTask SkipAsync(ConsumedRecord record, Stage stage, Exception fault, bool isAllowed)
    {
        if (!skipped.Add((record.Partition, record.Offset)) || job.DeadLetters.Contains((record.Partition, record.Offset)))
            return default;
        string place = $"the record at offset {record.Offset} of {record.Partition}";
        if (isAllowed)
            errors.Skip(stage, place, fault);
        else
            errors.Tolerate(stage, place, fault);
        job.Skips.NoteSkipped(record.Partition.Topic, job.Context.Shorten(fault.Message));
        SetGauge("skipped_records", job.Counters.Skipped);
        return deadLetters.SendAsync(record, stage, fault);
    }

    private async Task CommitDurableAsync()
    {
        isCommitRequested = false;
        committedAt = Time.GetTimestamp();
        if (positions.Count == 0 || open.FindRecreated() is not null)
            return;
        IReadOnlyDictionary<TopicPartition, long> durable = await task.PreCommitAsync(positions.ToDictionary(), job.Abandoning);
        await FlushDeadLettersAsync(job.Abandoning);
        // An offset beyond the position would skip records that the task has never seen.
        Dictionary<TopicPartition, long> offsets = new(
            from each in durable
            where positions.ContainsKey(each.Key)
            let offset = Math.Min(each.Value, positions[each.Key])
            where offset >= 0 && open.IsNew(each.Key, offset)
            select KeyValuePair.Create(each.Key, offset)
        );
        try
        {
            await open.CommitAsync(offsets, job.Abandoning);
            NoteCommit();
        }
        catch (KafkaException e)
        {
            job.Counters.FailedCommits++;
            job.Context.CommitFailed(e.Message);
        }
    }

    private void NoteCommit()
    {
        job.DeadLetters.RemoveWhere(sent => sent.Offset < open.CommittedOffset(sent.Partition));
        if (firstOffsets.Any(first => open.CommittedOffset(first.Key) > first.Value))
        {
            firstOffsets.Clear();
            job.LastCause = null;
        }

        job.Counters.Commits++;
        job.Counters.Active = positions.Sum(each => each.Value - (open.CommittedOffset(each.Key) ?? each.Value));
    }
}
