using Moldau.Client;
using Moldau.Connect.Configuration;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Storage;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Connect.Hosting.Running;

/// <summary>
/// Runs one connector or task with one configuration until it is stopped. After a failure that may pass it starts the job again, with
/// back-off; after any other it keeps the status. The herder starts and stops it; the other methods are for the job's own loop.
/// </summary>
internal sealed class JobRunner
{
    /// <summary>The longest time for which the loop of a job waits before it looks for a pause or a due commit.</summary>
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    // An attempt without records counts as a recovery after this time. A wait for Kafka shows in the status after it.
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10),
        FirstPause = TimeSpan.FromMilliseconds(250),
        AbandonTime = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource stopping = new(),
        abandoning = new();
    private readonly Herder herder;
    private Task running = Task.CompletedTask;
    private volatile JobStatus status;
    private volatile bool isPaused;
    private ConnectorSettings? settings;
    private TimeSpan longestPause = Settling;
    private int failures;
    private long attemptAt;

    /// <summary>Prepares a job.</summary>
    /// <param name="herder">The herder.</param>
    /// <param name="id">The job.</param>
    /// <param name="config">The state of the config topic.</param>
    /// <param name="isRestart">Whether the job has run here just before.</param>
    public JobRunner(Herder herder, JobId id, ConfigState config, bool isRestart)
    {
        this.herder = herder;
        Id = id;
        Entry = config.Find(id.Connector)!;
        Revision = config.Revision;
        Context = new JobContext(Worker, id);
        Skips = new(Context);
        isPaused = Entry.Target == TargetState.Paused;
        status = new JobStatus(isRestart ? JobState.Restarting : JobState.Unassigned, Worker.Id, Version: Worker.PluginOf(Entry)?.Version);
    }

    public Worker Worker => herder.Worker;

    public Herder Herder => herder;

    public JobId Id { get; }

    /// <summary>Gets the connector as it was at the start.</summary>
    public ConnectorEntry Entry { get; }

    /// <summary>Gets or sets the last record of the config topic in which the herder has looked for requests to restart.</summary>
    public long Revision { get; set; }

    public JobContext Context { get; }

    public TaskCounters Counters { get; } = new();

    /// <summary>Gets the requests for snapshots that wait for a source task.</summary>
    public SnapshotCalls Snapshots { get; } = new();

    /// <summary>Gets the records that are dead letters and not committed, which a later attempt reads again but must not repeat.</summary>
    public HashSet<(TopicPartition Partition, long Offset)> DeadLetters { get; } = [];

    /// <summary>Gets the topics of which a sink has skipped all recent records.</summary>
    public SkipStreaks Skips { get; }

    /// <summary>Gets the records that were deleted before a sink has read them.</summary>
    public MissedRecords Missed { get; } = new();

    /// <summary>Gets or sets the cause of the last retry. A sink clears it when a commit has advanced.</summary>
    public string? LastCause { get; set; }

    public JobStatus Status => status;

    /// <summary>Gets the configuration, which is resolved again for each attempt, so that a replaced password takes effect.</summary>
    public ConnectorSettings Settings => settings ??= Resolve();

    /// <summary>Gets or sets whether a task is to hand on no records.</summary>
    public bool IsPaused
    {
        get => isPaused;
        set => isPaused = value;
    }

    /// <summary>Gets a token that asks the job to finish its batch, to commit and to end.</summary>
    public CancellationToken Stopping => stopping.Token;

    /// <summary>Gets a token that is cancelled when the time for that is over.</summary>
    public CancellationToken Abandoning => abandoning.Token;

    /// <summary>Gets the task that completes when the job has ended or was abandoned; null before <see cref="Stop"/>.</summary>
    public Task? Stopped { get; private set; }

    /// <summary>Returns whether the same work may succeed later: also after a refused login, which an operator can correct.</summary>
    public static bool MayPass(Exception failure) =>
        failure switch
        {
            RetriableException => true,
            CorruptRecordsException or OffsetOutOfRangeException => false,
            TransactionFailedException { InnerException: { } cause } => MayPass(cause),
            KafkaException kafka => !IsFaultOfRecord(kafka)
                && kafka.Code
                    is not (
                        ErrorCode.InvalidConfig
                        or ErrorCode.InvalidPartitions
                        or ErrorCode.InvalidTransactionTimeout
                        or ErrorCode.PolicyViolation
                        or ErrorCode.UnsupportedVersion
                    ),
            _ => false,
        };

    /// <summary>Returns whether Kafka will never take a record.</summary>
    public static bool IsFaultOfRecord(KafkaException failure) =>
        failure.Code
            is ErrorCode.MessageTooLarge
                or ErrorCode.RecordListTooLarge
                or ErrorCode.InvalidRecord
                or ErrorCode.InvalidTimestamp
                or ErrorCode.InvalidTopicException;

    /// <summary>Starts the job.</summary>
    public void Start() => running = Worker.Scheduler.Start(Id.ToString(), RunAsync);

    /// <summary>Begins to stop the job. No code of a plug-in runs on the caller's thread.</summary>
    public void Stop(Action ended)
    {
        if (Stopped is not null)
            return;
        Stopped = Worker.Scheduler.Start($"end of {Id}", StopAsync);
        Stopped.GetAwaiter().OnCompleted(ended);
    }

    /// <summary>Sets the status.</summary>
    public void Report(JobState state, string? trace = null)
    {
        JobStatus last = status;
        if ((last.State, last.Trace) == (state, trace))
            return;
        status = last with { State = state, Trace = trace };
        if (state is JobState.Running && trace is not null && last.Trace is null)
            Context.Waiting(trace);
        else if (state != last.State && state is not (JobState.Failed or JobState.Restarting))
            Context.StateChanged(status.StateName);
        herder.Statuses.Wake();
    }

    /// <summary>Reports that the job works. After a failure, that needs evidence: records, or some time without another failure.</summary>
    /// <param name="hasProgress">Whether records have been handed on.</param>
    /// <param name="wait">What the job is waiting for, if it should not have to.</param>
    public void ReportAlive(bool hasProgress, string? wait = null)
    {
        if (failures > 0 && Worker.Time.GetElapsedTime(attemptAt) >= Settling)
            failures = 0;
        if (IsPaused && Id.IsTask)
            Report(JobState.Paused);
        else if (failures == 0 || hasProgress || status.State != JobState.Restarting)
            Report(JobState.Running, wait);
    }

    /// <summary>Reports a failure that may pass, and returns how long to wait before the next attempt.</summary>
    public TimeSpan ReportRetry(Exception failure)
    {
        TimeSpan pause = new Backoff(Worker.Scheduler, FirstPause, longestPause).After(failures++);
        attemptAt = Worker.Time.GetTimestamp() + (long)(pause.TotalSeconds * Worker.Time.TimestampFrequency);
        string cause = Context.Describe(failure);
        LastCause = cause;
        Counters.Retries++;
        Context.Retrying(pause.TotalSeconds, cause);
        Report(JobState.Restarting, $"Retrying: {cause}");
        return pause;
    }

    /// <summary>Waits for work that is normally quick, and says in the status what the job is waiting for if it is not.</summary>
    public async Task WatchAsync(Task work, string wait)
    {
        if (!await work.EndsWithinAsync(Settling, Worker.Scheduler))
            Report(JobState.Running, wait);
        await work;
    }

    /// <summary>Waits until the job is stopped.</summary>
    public Task IdleAsync() => Worker.Scheduler.PauseAsync(Timeout.InfiniteTimeSpan, Stopping);

    private ConnectorSettings Resolve()
    {
        ConnectorSettings resolved = Worker.Resolve(Id.IsTask ? Entry.Applied! : Entry.Config!);
        Context.Secrets = resolved.Secrets;
        // The worker that has accepted the configuration may have had another policy.
        foreach (ConfigProblem problem in resolved.FindProblems())
        {
            if (!problem.IsWarning)
                throw new ConfigException(problem.Key, problem.Message);
            if (!Id.IsTask && failures == 0)
                Context.ConfigWarning(problem.ToString());
        }

        longestPause = resolved.Common.RetryDelayMax;
        return resolved;
    }

    private async Task RunAsync()
    {
        while (!Stopping.IsCancellationRequested)
        {
            try
            {
                await AttemptAsync();
            }
            catch (Exception e) when (Stopping.IsCancellationRequested)
            {
                if (e is not OperationCanceledException)
                    Context.StopFailed(Context.Describe(e));
            }
            catch (Exception e) when (MayPass(e))
            {
                await Worker.Scheduler.PauseAsync(ReportRetry(e), Stopping);
            }
            catch (Exception e)
            {
                Context.JobFailed(Context.Describe(e));
                Report(JobState.Failed, Context.Describe(e));
                await IdleAsync();
            }
        }
    }

    private async Task AttemptAsync()
    {
        settings = null;
        while (Id.IsTask && IsPaused)
        {
            Report(JobState.Paused);
            await Worker.Scheduler.Delay(Tick, Stopping);
        }

        if (!Id.IsTask)
            await new ConnectorLoop(this).RunAsync();
        else if (Settings.IsSource)
            await SourceLoop.RunAsync(this);
        else
            await SinkLoop.RunAsync(this);
    }

    private async Task StopAsync()
    {
        // Callbacks of the tokens continue the plug-in's code, which may block.
        _ = Worker.Scheduler.Start($"stop of {Id}", () => CancelAsync(stopping));
        if (await running.EndsWithinAsync(Worker.Config.StopTime, Worker.Scheduler))
            return;
        Context.Abandoned(Worker.Config.StopTime.TotalSeconds);
        _ = Worker.Scheduler.Start($"abandonment of {Id}", () => CancelAsync(abandoning));
        await running.EndsWithinAsync(AbandonTime, Worker.Scheduler);
    }

    private Task CancelAsync(CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (AggregateException e)
        {
            Context.StopFailed(Context.Describe(e));
        }

        return Task.CompletedTask;
    }
}
