using System.Text;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Connect.Data;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Storage;
using Moldau.Connect.Sources;
using Moldau.Runtime;

namespace Moldau.Connect.Hosting.Running;

/// <summary>
/// Runs one instance of a source task: it polls, converts and sends records, and commits their offsets. One loop does all of that, so there
/// are no locks. A record for which nothing waits costs no allocation here.
/// </summary>
internal sealed class SourceLoop : ISourceTaskContext, IAsyncDisposable
{
    private const string KafkaWait = "Kafka has not acknowledged the task's records for 10 s";

    private readonly JobRunner job;
    private readonly SourceOffsets offsets;
    private readonly RecordCodec codec;
    private readonly ErrorPolicy errors;
    private readonly SourceTopics topics;
    private readonly SourceWriter writer;
    private readonly TransactionBoundary boundary;
    private readonly TimeSpan interval;
    private readonly Dictionary<object, Position> positions = new(ValueComparer.Instance);
    private Position? lastPosition;
    private SourceTask task = null!;
    private long committedAt;
    private volatile string? wait;

    private SourceLoop(JobRunner job, SourceOffsets offsets, RecordCodec codec)
    {
        this.job = job;
        this.offsets = offsets;
        this.codec = codec;
        errors = new ErrorPolicy(job);
        topics = new SourceTopics(job);
        boundary = job.Settings.Source.Boundary;
        interval = job.Settings.Source.CommitInterval;
        TimeSpan openTime = boundary == TransactionBoundary.Interval ? interval : TimeSpan.Zero;
        writer =
            boundary == TransactionBoundary.None
                ? new AtLeastOnceWriter(job, offsets, errors)
                : new ExactlyOnceWriter(job, offsets, openTime);
    }

    public string ConnectorName => job.Context.ConnectorName;

    public int TaskId => job.Context.TaskId;

    public ILogger Logger => job.Context;

    public TimeProvider Time => job.Context.Time;

    // Until the tasks have been written for a new configuration, they still run with the earlier one.
    public long? ConfigRevision => job.Entry.TasksRevision > job.Entry.Revision ? job.Entry.Revision : null;

    private bool CommitsByTime => boundary is TransactionBoundary.None or TransactionBoundary.Interval;

    /// <summary>Runs an instance until the job is stopped.</summary>
    public static async Task RunAsync(JobRunner job)
    {
        using var codec = new RecordCodec(job.Settings);
        await using var offsets = new SourceOffsets(job.Worker, job.Id.Connector, job.Settings);
        await offsets.StartAsync(job.Stopping);
        await using var loop = new SourceLoop(job, offsets, codec);
        await (await loop.writer.StartAsync() ? loop.RunTaskAsync() : job.IdleAsync());
    }

    public string AllowedPath(string path) => job.Context.AllowedPath(path);

    public IReadOnlyDictionary<string, object?>? PeekOffset(IReadOnlyDictionary<string, object?> partition) =>
        job.Context.PeekOffset(partition);

    public void SetGauge(string name, long value) => job.Context.SetGauge(name, value);

    public void ReportTables(IReadOnlyList<TableStatus> tables) => job.Context.SetTables(tables);

    public void ReportWait(string? cause) => wait = cause is null ? null : job.Context.Shorten(cause);

    public async ValueTask<RecordDestination> FindDestinationAsync(SourceRecord record, CancellationToken cancellation)
    {
        if (codec.Transformations.WhyLost(record, out ConnectRecord? sent) is { } loss)
            return new() { Obstacle = loss };
        if (sent!.Key is null && await topics.IsCompactedAsync(sent.Topic, cancellation))
            return new() { Obstacle = $"the topic '{sent.Topic}' is compacted, and so takes no record without a key" };
        return new() { Partitions = await topics.CountPartitionsAsync(sent.Topic, cancellation) };
    }

    public KafkaClient CreateClient() =>
        job.Worker.Connect(job.Settings.Clients.Client(ClientSettings.Consumer, $"connector-consumer-{job.Id.ToKey()}"));

    public async ValueTask<IReadOnlyDictionary<string, object?>?> ReadOffsetAsync(
        IReadOnlyDictionary<string, object?> partition,
        CancellationToken cancellation
    ) => (await offsets.ReadAsync(cancellation)).TryGetValue(offsets.KeyOf(partition), out var stored) ? OffsetJson.Read(stored) : null;

    public async ValueTask DisposeAsync()
    {
        job.Snapshots.Abandon();
        await writer.DisposeAsync();
        await topics.DisposeAsync();
    }

    private async Task RunTaskAsync()
    {
        await using var connector = (SourceConnector)job.Settings.CreateConnector();
        await using SourceTask created = connector.CreateTask();
        task = created;
        job.Counters.Active = 0;
        await StartTaskAsync();
        try
        {
            await LoopAsync();
        }
        catch (Exception) when (boundary == TransactionBoundary.None)
        {
            // Records before the failure need not be repeated. A transaction may lack a part of a poll, and is aborted.
            await CommitAsync().Quietly();
            throw;
        }

        if (CommitsByTime)
            await CommitAsync();
    }

    private async Task StartTaskAsync()
    {
        Task starting = task.StartAsync(job.Settings.ResolveTask(job.Entry.Tasks[job.Id.Task]), this, job.Stopping).AsTask();
        while (!await starting.EndsWithinAsync(JobRunner.Tick, job.Worker.Scheduler))
        {
            if (wait is { } cause)
                job.Report(JobState.Running, cause);
        }

        await starting;
    }

    private async Task LoopAsync()
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(job.Stopping);
        TimeSpan period = CommitsByTime && interval < JobRunner.Tick ? interval + TimeSpan.FromMilliseconds(1) : JobRunner.Tick;
        Task<IReadOnlyList<SourceRecord>>? polling = null;
        Task tick = Task.CompletedTask;
        committedAt = Time.GetTimestamp();
        try
        {
            while (!job.Stopping.IsCancellationRequested)
            {
                if (tick.IsCompleted)
                {
                    await TickAsync();
                    tick = job.Worker.Scheduler.Delay(period, ending.Token);
                }

                bool isPaused = job.IsPaused;
                if (!isPaused)
                    polling ??= BeginPoll(ending.Token);
                // The loop leaves the thread of the source's socket, and lets other tasks run.
                Task ready = isPaused ? tick : Task.WhenAny(polling!, tick);
                await ready.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
                if (job.Stopping.IsCancellationRequested || job.IsPaused || polling is not { IsCompleted: true })
                    continue;
                await SendAsync(await polling);
                polling = null;
            }
        }
        finally
        {
            ending.Cancel();
            await (polling ?? Task.CompletedTask).Quietly();
        }
    }

    private Task<IReadOnlyList<SourceRecord>> BeginPoll(CancellationToken cancellation)
    {
        job.Snapshots.BeginPoll();
        return task.PollAsync(cancellation).AsTask();
    }

    private async Task TickAsync()
    {
        topics.Forget();
        await job.Snapshots.DeliverAsync(task, job.Stopping);
        bool isDue = CommitsByTime && (job.IsPaused || Time.GetElapsedTime(committedAt) >= interval);
        await (isDue ? CommitAsync() : job.WatchAsync(writer.CheckAsync(), KafkaWait));
        job.ReportAlive(hasProgress: false, wait);
    }

    private async Task SendAsync(IReadOnlyList<SourceRecord> records)
    {
        job.Abandoning.ThrowIfCancellationRequested();
        codec.BeginBatch();
        lastPosition = null;
        long written = job.Counters.Written;
        bool hasSubstitutes = boundary != TransactionBoundary.Connector && records.Any(static record => record.Substitute is not null);
        if (hasSubstitutes)
            await SendWithSubstitutesAsync(records);
        for (int i = 0; i < records.Count; i++)
        {
            SourceRecord record = records[i];
            if (!record.IsOffsetOnly && !hasSubstitutes)
                await SendAsync(record);
            if (record.SourceOffset is { } offset)
                PositionOf(record.SourcePartition).Offset = offset;
            if (boundary == TransactionBoundary.Connector && record.TransactionEnd != TransactionEnd.None)
                await (record.TransactionEnd == TransactionEnd.Commit ? CommitAsync() : AbortAsync());
        }

        if (boundary == TransactionBoundary.Poll || (CommitsByTime && job.Snapshots.AwaitCommit))
            await CommitAsync();
        job.Snapshots.Confirm();
        if (job.Counters.Written > written)
            job.ReportAlive(hasProgress: true, wait);
    }

    private async Task SendWithSubstitutesAsync(IReadOnlyList<SourceRecord> records)
    {
        // The records of earlier polls must not be aborted, nor their failures be taken for refusals.
        await (boundary == TransactionBoundary.None ? job.WatchAsync(writer.CheckAsync(), KafkaWait) : CommitAsync());
        var substitution = new Substitution(writer, SendAsync, () => job.WatchAsync(writer.FlushAsync(), KafkaWait));
        await substitution.SendAsync([.. records.Where(static record => !record.IsOffsetOnly)]);
    }

    private async ValueTask SendAsync(SourceRecord record)
    {
        job.Counters.Read++;
        if (await EncodeAsync(record) is not { } encoded)
            return;
        if (!topics.IsPrepared(encoded.Topic))
            await job.WatchAsync(topics.PrepareAsync(encoded.Topic), $"the topic '{encoded.Topic}' has not been created for 10 s");
        ValueTask sending = writer.SendAsync(encoded);
        if (!sending.IsCompletedSuccessfully)
            await job.WatchAsync(
                sending.AsTask(),
                $"Kafka has taken no record for the topic '{encoded.Topic}' for 10 s. Does the topic exist?"
            );
        job.Counters.Written++;
        job.Counters.Active++;
    }

    private async ValueTask<ProducerRecord?> EncodeAsync(SourceRecord record)
    {
        while (true)
        {
            try
            {
                return await codec.EncodeAsync(record, job.Abandoning);
            }
            catch (RetriableException e)
            {
                await job.Worker.Scheduler.Delay(job.ReportRetry(e), job.Stopping);
            }
            catch (Exception e) when (ErrorPolicy.BlamesRecord(e))
            {
                string offset = record.SourceOffset is null
                    ? "none"
                    : Encoding.UTF8.GetString(JsonText.ToBytes(OffsetJson.Write(record.SourceOffset)));
                errors.Tolerate(codec.Stage, $"the record for the topic '{record.Topic}' with the source offset {offset}", e);
                return null;
            }
        }
    }

    private Position PositionOf(IReadOnlyDictionary<string, object?> partition)
    {
        if (lastPosition?.Partition == partition)
            return lastPosition;
        if (!positions.TryGetValue(partition, out lastPosition))
        {
            lastPosition = new Position();
            positions[partition] = lastPosition;
        }

        lastPosition.Partition = partition;
        return lastPosition;
    }

    private async Task CommitAsync()
    {
        committedAt = Time.GetTimestamp();
        if (positions.Count == 0 && job.Counters.Active == 0)
            return;
        SourcePosition[] moved = [.. positions.Values.Select(static each => new SourcePosition(each.Partition!, each.Offset))];
        try
        {
            await job.WatchAsync(writer.CommitAsync(offsets.ChangesOf(moved)), KafkaWait);
        }
        catch
        {
            job.Counters.FailedCommits++;
            throw;
        }

        job.Counters.Commits++;
        Reset();
        if (moved.Length > 0)
            await task.CommitAsync(moved, job.Abandoning);
    }

    private Task AbortAsync()
    {
        Reset();
        return writer.AbortAsync();
    }

    private void Reset()
    {
        positions.Clear();
        lastPosition = null;
        job.Counters.Active = 0;
    }

    private sealed class Position
    {
        public IReadOnlyDictionary<string, object?>? Partition { get; set; }

        public IReadOnlyDictionary<string, object?>? Offset { get; set; }
    }
}
