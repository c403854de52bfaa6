using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Connect.Hosting.Group;
using Moldau.Connect.Hosting.Storage;
using Moldau.Runtime;

namespace Moldau.Connect.Hosting.Running;

/// <summary>
/// Makes the status topic match the jobs of this worker. It compares and repairs, so a late record of a former owner or a lost one does no
/// lasting harm. Thread-safe.
/// </summary>
internal sealed class StatusPublisher(Herder herder)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1),
        GaugeInterval = TimeSpan.FromSeconds(10),
        LastRoundTime = TimeSpan.FromSeconds(2);

    private readonly Signal wake = new(herder.Worker.Time);
    private readonly ConcurrentDictionary<ActiveTopic, int> used = [];
    private long gaugesAt;

    private Worker Worker => herder.Worker;

    /// <summary>Starts the next round at once.</summary>
    public void Wake() => wake.Set();

    /// <summary>Records that a task uses a topic.</summary>
    public void Track(JobId task, string topic)
    {
        ActiveTopic active = new(task.Connector, topic);
        if (Worker.Config.TracksTopics && !Worker.Statuses.State.Topics.Contains(active) && used.TryAdd(active, task.Task))
            Wake();
    }

    /// <summary>Returns the status of a job. That of a worker which has left the group says nothing about the present.</summary>
    public JobStatus StatusOf(JobId job, StatusState stored)
    {
        if (herder.Runners.TryGetValue(job, out JobRunner? local))
            return StatusOf(local);
        if (!stored.Jobs.TryGetValue(job, out JobStatus? status))
            return new JobStatus(JobState.Unassigned, "");
        return IsOfOtherMember(job, status) ? status : new JobStatus(JobState.Unassigned, status.WorkerId, Version: status.Version);
    }

    /// <summary>Returns the tasks of a connector that a worker has not finished stopping, or still runs.</summary>
    public IEnumerable<JobId> LiveTasksOf(string connector, StatusState stored) =>
        stored
            .Jobs.Where(each => IsOfOtherMember(each.Key, each.Value))
            .Select(static each => each.Key)
            .Union(herder.Runners.Keys)
            .Where(job => job.IsTask && job.Connector == connector);

    /// <summary>Runs until the jobs have ended, and then reports that.</summary>
    public async Task RunAsync(CancellationToken ended)
    {
        await using (ended.Register(Wake))
        {
            for (bool hasFailed = false; !ended.IsCancellationRequested; await wake.WaitAsync(Interval))
                hasFailed = !await TryPublishAsync(isLast: false, isQuiet: hasFailed, ended);
        }

        using var over = new CancellationTokenSource(LastRoundTime, Worker.Time);
        await TryPublishAsync(isLast: true, isQuiet: false, over.Token);
        wake.Dispose();
    }

    private static JobStatus StatusOf(JobRunner runner) =>
        runner.Status with
        {
            Tables = runner.Context.Tables,
            Gauges = runner.Context.Gauges.IsEmpty
                ? null
                : new JsonObject(
                    runner
                        .Context.Gauges.ToArray()
                        .OrderBy(static each => each.Key, StringComparer.Ordinal)
                        .Select(static each => KeyValuePair.Create(each.Key, (JsonNode?)each.Value))
                ).ToJsonString(),
        };

    // Workers on several machines have the same id if they all advertise loopback.
    private bool IsOfOtherMember(JobId job, JobStatus status) =>
        status.WorkerId == Worker.Id
            ? herder.Assignment is { } now && now.OwnerOf(job) is { } owner && owner.Id == Worker.Id && !ReferenceEquals(owner, now.Own)
            : herder.Assignment?.Includes(status.WorkerId) != false;

    private async Task<bool> TryPublishAsync(bool isLast, bool isQuiet, CancellationToken cancellation)
    {
        try
        {
            KeyValuePair<ActiveTopic, int>[] topics = used.ToArray();
            if (herder.Assignment is not { } assignment || FindChanges(assignment, topics, isLast, isTrial: true).Count == 0)
                return true;
            // In this order: a status that is read belongs to a connector that is known.
            await Worker.Statuses.ReadAsync(cancellation);
            await Worker.Configs.ReadAsync(cancellation);
            await Worker.Producer.ProduceAllAsync(FindChanges(assignment, topics, isLast, isTrial: false), cancellation);
            await Worker.Statuses.ReadAsync(cancellation);
            // Otherwise the next round would undo a reset of the topics.
            Array.ForEach(topics, written => used.TryRemove(written));
            return true;
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            if (!isQuiet && e is KafkaException)
                Worker.Logger.StatusNotWritten(e.Message);
            return false;
        }
    }

    private List<ProducerRecord> FindChanges(Assignment assignment, KeyValuePair<ActiveTopic, int>[] topics, bool isLast, bool isTrial)
    {
        StatusState stored = Worker.Statuses.State;
        ConfigState config = Worker.Configs.State;
        StatusLog log = Worker.StatusRecords;
        IReadOnlyDictionary<JobId, JobRunner> runners = herder.Runners;
        bool areGaugesDue = Worker.Time.GetElapsedTime(gaugesAt) >= GaugeInterval;
        List<ProducerRecord> records = [];
        foreach (JobRunner runner in runners.Values)
        {
            JobStatus status = StatusOf(runner);
            JobStatus? was = stored.Jobs.GetValueOrDefault(runner.Id);
            bool isOwn = runner.Stopped is null || was?.WorkerId == Worker.Id;
            JobStatus compared = areGaugesDue || was?.Gauges is null ? status : status with { Gauges = was.Gauges };
            if (isOwn && was != compared)
                records.Add(log.Status(runner.Id, status, assignment.Generation));
        }

        foreach ((JobId job, JobStatus was) in stored.Jobs)
        {
            if (runners.ContainsKey(job) || IsOfOtherMember(job, was))
                continue;
            if (!config.Jobs.Contains(job))
                records.Add(log.Status(job, null, assignment.Generation));
            else if (IsToBeUnassigned(job, was, assignment, isLast))
                records.Add(log.Status(job, new JobStatus(JobState.Unassigned, Worker.Id, Version: was.Version), assignment.Generation));
        }

        AddTopicChanges(records, topics, stored, config);
        if (areGaugesDue && !isTrial)
            gaugesAt = Worker.Time.GetTimestamp();
        return records;
    }

    private bool IsToBeUnassigned(JobId job, JobStatus was, Assignment assignment, bool isLast) =>
        was.WorkerId == Worker.Id
        && was.State != JobState.Unassigned
        && (isLast || assignment.OwnerOf(job) is null || assignment.Own.Jobs.Contains(job));

    private void AddTopicChanges(
        List<ProducerRecord> records,
        KeyValuePair<ActiveTopic, int>[] topics,
        StatusState stored,
        ConfigState config
    )
    {
        StatusLog log = Worker.StatusRecords;
        records.AddRange(stored.Topics.Where(active => config.Find(active.Connector) is null).Select(log.Forget));
        foreach ((ActiveTopic active, int task) in topics)
        {
            if (stored.Topics.Contains(active) || config.Find(active.Connector) is null)
                used.TryRemove(active, out _);
            else
                records.Add(log.Use(active, task, Worker.Time.GetUtcNow()));
        }
    }
}
