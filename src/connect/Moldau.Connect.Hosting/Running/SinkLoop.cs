using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Storage;
using Moldau.Connect.Java;
using Moldau.Connect.Sinks;
using Moldau.Protocol;

namespace Moldau.Connect.Hosting.Running;

/// <summary>
/// Runs one instance of a sink task: it reads, converts and puts records, and commits the offsets that the task calls durable. It holds no
/// record across a poll, so that none is put after its partition has gone to another task.
/// </summary>
internal sealed class SinkLoop(JobRunner job, RecordCodec codec, DeadLetterTopic deadLetters, SinkTask task, KafkaClient client)
    : ISinkTaskContext,
        IRebalanceListener
{
    private static readonly TimeSpan PatternInterval = TimeSpan.FromSeconds(10);

    private readonly ErrorPolicy errors = new(job);
    private readonly Consumer consumer = new(client, OptionsOf(job));
    private readonly HashSet<TopicPartition> open = [];
    private readonly Dictionary<TopicPartition, long> positions = [],
        firstOffsets = [],
        committed = [];
    private readonly ConcurrentDictionary<TopicPartition, long> seeks = [];
    private readonly List<SinkRecord> batch = [];
    private IReadOnlyList<ConsumedRecord> polled = [];
    private Dictionary<(TopicPartition, long), ConsumedRecord>? originals;
    private HashSet<string> subscribed = [];
    private (long Since, TimeSpan Length) retry;
    private long? listedAt;
    private long committedAt;
    private volatile bool isCommitRequested;

    public string ConnectorName => job.Context.ConnectorName;

    public int TaskId => job.Context.TaskId;

    public ILogger Logger => job.Context;

    public TimeProvider Time => job.Context.Time;

    private bool IsHeld => job.IsPaused || Time.GetElapsedTime(retry.Since) < retry.Length;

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
        await new SinkLoop(job, codec, deadLetters, connector.CreateTask(), client).RunTaskAsync();
    }

    public string AllowedPath(string path) => job.Context.AllowedPath(path);

    public void SetGauge(string name, long value) => job.Context.SetGauge(name, value);

    public void RequestCommit() => isCommitRequested = true;

    public void Seek(TopicPartition partition, long offset)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        seeks[partition] = offset;
    }

    public ValueTask ReportAsync(SinkRecord record, DataException fault, CancellationToken cancellation)
    {
        originals ??= polled.ToDictionary(static each => (each.Partition, each.Offset));
        return originals.TryGetValue((record.Origin, record.Offset), out ConsumedRecord original)
            ? SkipAsync(original, new Stage("TASK_PUT", job.Settings.Plugin.ClassName), fault)
            : throw new ConnectException(
                $"the task has reported offset {record.Offset} of {record.Origin}, which is not in its batch",
                fault
            );
    }

    public async ValueTask AssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        if (partitions.Where(open.Add).ToArray() is [_, ..] added)
            await task.OpenAsync(added, job.Abandoning);
        Steer();
    }

    public async ValueTask RevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        if (partitions.Any(open.Contains))
            await CommitAsync();
        await LostAsync(partitions, cancellation);
    }

    public async ValueTask LostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        TopicPartition[] closed = [.. partitions.Where(open.Remove)];
        foreach (TopicPartition partition in closed)
        {
            positions.Remove(partition);
            committed.Remove(partition);
            firstOffsets.Remove(partition);
            seeks.TryRemove(partition, out _);
        }

        if (closed.Length > 0)
            await task.CloseAsync(closed, job.Abandoning);
    }

    // The consumer is subscribed to the names that match a pattern, and would create a deleted topic again.
    private static ConsumerOptions OptionsOf(JobRunner job)
    {
        ConsumerOptions options = job.Settings.Clients.ConsumerOptions(job.Id.Connector);
        return job.Settings.Values.GetString("topics.regex").Length > 0 ? options with { AllowTopicCreation = false } : options;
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
                await RevokedAsync([.. open], default);
            }
            catch (Exception e) when (JobRunner.MayPass(e) || e.InnerException is DataException)
            {
                await deadLetters.FlushAsync().Quietly();
                await CommitAsync().Quietly();
                throw;
            }
            finally
            {
                open.Clear();
                (job.Counters.Partitions, job.Counters.Active) = (0, 0);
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
            await PutAsync();
            if (!isCommitRequested && !job.IsPaused && Time.GetElapsedTime(committedAt) < interval)
                continue;
            // All polled records are put, so the consumer's position also covers markers and compacted records.
            foreach (TopicPartition partition in positions.Keys.ToArray())
                positions[partition] = consumer.Position(partition) ?? positions[partition];
            await CommitAsync();
        }
    }

    private async Task SubscribeAsync()
    {
        string pattern = job.Settings.Values.GetString("topics.regex");
        if (listedAt is { } last && (pattern.Length == 0 || Time.GetElapsedTime(last) < PatternInterval))
            return;
        listedAt = Time.GetTimestamp();
        // The consumer's own patterns lack Java's syntax, such as the lookahead that leaves out a dead letter topic.
        JavaRegex? regex = pattern.Length == 0 ? null : new JavaRegex(pattern);
        HashSet<string> topics = regex is null
            ? [.. job.Settings.Values.GetList("topics")]
            :
            [
                .. from topic in await client.Admin.Topics.ListAsync(job.Abandoning)
                where !topic.IsInternal && regex.Matches(topic.Name)
                select topic.Name,
            ];
        if (topics.Count > 0 && !topics.SetEquals(subscribed))
            consumer.Subscribe(subscribed = topics, this);
    }

    // Applies the task's seeks, and pauses or resumes its partitions.
    private void Steer()
    {
        bool isHeld = IsHeld;
        long lag = 0;
        foreach (TopicPartition partition in open)
        {
            if (seeks.TryRemove(partition, out long offset))
                consumer.Seek(partition, positions[partition] = offset);
            if (isHeld)
                consumer.Pause(partition);
            else
                consumer.Resume(partition);
            lag = Math.Max(lag, consumer.EndOffset(partition) - consumer.Position(partition) ?? 0);
        }

        (job.Counters.Partitions, job.Counters.LagMax) = (open.Count, lag);
    }

    private async Task PutAsync()
    {
        originals = null;
        (int count, RetriableException? outage) = await DecodeAsync();
        if (!job.IsPaused || count > 0)
            await task.PutAsync(batch, job.Abandoning);
        for (int i = 0; i < count; i++)
        {
            if (job.LastCause is not null)
                firstOffsets.TryAdd(polled[i].Partition, polled[i].Offset);
            if (i + 1 < count && polled[i + 1].Partition == polled[i].Partition)
                continue;
            positions[polled[i].Partition] = polled[i].Offset + 1;
            job.Herder.Statuses.Track(job.Id, polled[i].Partition.Topic);
        }

        job.Counters.Read += count;
        job.Counters.Written += batch.Count;
        job.Counters.Active += batch.Count;
        job.ReportAlive(count > 0, FindWait());
        if (outage is not null)
        {
            // The rest is read again after the pause, during which the consumer keeps its place in the group.
            foreach (ConsumedRecord first in polled.Skip(count).DistinctBy(static record => record.Partition))
                seeks.TryAdd(first.Partition, first.Offset);
            retry = (Time.GetTimestamp(), job.ReportRetry(outage));
        }

        polled = [];
        batch.Clear();
        if (!seeks.IsEmpty)
            Steer();
    }

    // A task that buffers records takes them also while its destination is down.
    private string? FindWait() =>
        subscribed.Count == 0 ? "no topic matches topics.regex"
        : firstOffsets.Count > 0 ? $"no offset has been committed since the last failure: {job.LastCause}"
        : consumer.Stall;

    // Returns how many of the polled records are in the batch, filtered out or skipped, and why the others are not.
    private async ValueTask<(int Count, RetriableException? Outage)> DecodeAsync()
    {
        for (int i = 0; i < polled.Count; i++)
        {
            try
            {
                if (await codec.DecodeAsync(polled[i], job.Abandoning) is { } record)
                    batch.Add(record);
            }
            catch (RetriableException e)
            {
                return (i, e);
            }
            catch (Exception e) when (ErrorPolicy.BlamesRecord(e))
            {
                await SkipAsync(polled[i], codec.Stage, e);
            }
        }

        return (polled.Count, null);
    }

    private ValueTask SkipAsync(ConsumedRecord record, Stage stage, Exception fault)
    {
        if (job.DeadLetters.Contains((record.Partition, record.Offset)))
            return default;
        errors.Tolerate(stage, $"the record at offset {record.Offset} of {record.Partition}", fault);
        return deadLetters.SendAsync(record, stage, fault);
    }

    private async Task CommitAsync()
    {
        (isCommitRequested, committedAt) = (false, Time.GetTimestamp());
        if (positions.Count == 0)
            return;
        IReadOnlyDictionary<TopicPartition, long> durable = await task.PreCommitAsync(positions.ToDictionary(), job.Abandoning);
        await job.WatchAsync(deadLetters.FlushAsync(), "Kafka has not acknowledged the dead letters for 10 s");
        // An offset beyond the position would skip records that the task has never seen.
        CommittedOffset[] offsets =
        [
            .. from each in durable
            where positions.ContainsKey(each.Key)
            let offset = Math.Min(each.Value, positions[each.Key])
            where offset >= 0 && offset != committed.GetValueOrDefault(each.Key, -1)
            select new CommittedOffset(each.Key, offset),
        ];
        try
        {
            await (offsets.Length > 0 ? consumer.CommitAsync(offsets, job.Abandoning) : Task.CompletedTask);
            Array.ForEach(offsets, each => committed[each.Partition] = each.Offset);
            job.DeadLetters.RemoveWhere(sent => sent.Offset < committed.GetValueOrDefault(sent.Partition));
            if (firstOffsets.Any(first => committed.GetValueOrDefault(first.Key) > first.Value))
            {
                firstOffsets.Clear();
                job.LastCause = null;
            }

            job.Counters.Commits++;
            job.Counters.Active = positions.Sum(each => each.Value - committed.GetValueOrDefault(each.Key, each.Value));
        }
        catch (KafkaException e)
        {
            job.Counters.FailedCommits++;
            job.Context.CommitFailed(e.Message);
        }
    }
}
