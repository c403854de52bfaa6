using System.Collections.Concurrent;
using System.Collections.Immutable;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Connect.Hosting.Group;
using Moldau.Connect.Hosting.Storage;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Connect.Hosting.Running;

/// <summary>
/// Keeps the worker in its group, and makes the running jobs match the assignment and the config topic. One loop does that, and never waits
/// for a plug-in. The public members are thread-safe.
/// </summary>
internal sealed class Herder
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Consumer member;
    private readonly TaskCompletionSource joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<string, Task> offsetChanges = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<JobId> restarts = [];
    private volatile ImmutableDictionary<JobId, JobRunner> runners = ImmutableDictionary<JobId, JobRunner>.Empty;
    private volatile Assignment? assignment;
    private JobId[] reported = [];
    private HashSet<JobId> handedOver = [];
    private Uuid configTopic;
    private bool hasAskedForRebalance;

    public Herder(Worker worker)
    {
        Worker = worker;
        Statuses = new StatusPublisher(this);
        member = new Consumer(worker.Client, worker.Config.Group with { Assignors = [new JobAssignor(worker.Configs, Describe, Take)] });
        worker.Configs.Follower.Changed += member.Wake;
    }

    public Worker Worker { get; }

    public StatusPublisher Statuses { get; }

    /// <summary>Gets the last assignment; null while the worker cannot be sure that it is a member.</summary>
    public Assignment? Assignment => assignment;

    /// <summary>Gets the jobs that run here, or have not stopped yet.</summary>
    public IReadOnlyDictionary<JobId, JobRunner> Runners => runners;

    /// <summary>Gets a task that completes with the first assignment, or fails if the group refuses the worker.</summary>
    public Task Joined => joined.Task;

    /// <summary>Gets how many assignments the worker has got.</summary>
    public long Rebalances { get; private set; }

    /// <summary>Runs until it is stopped. Then it stops the jobs, and only after that leaves the group.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var ended = new CancellationTokenSource();
        Task publishing = Worker.Scheduler.Start("statuses", () => Statuses.RunAsync(ended.Token));
        await using (member)
        await using (stopping.Register(member.Wake))
        {
            configTopic = Worker.Configs.Follower.View!.TopicId;
            // A member has to subscribe to something.
            member.Subscribe([Worker.Configs.Name]);
            while (!stopping.IsCancellationRequested && await PollAsync(stopping))
                Reconcile();
            foreach (JobRunner runner in runners.Values)
                runner.Stop(static () => { });
            await Task.WhenAll(runners.Values.Select(static runner => runner.Stopped!));
            runners = runners.Clear();
            ended.Cancel();
            await publishing;
        }
    }

    /// <summary>Restarts a job that runs here.</summary>
    public void Restart(JobId job)
    {
        restarts.Enqueue(job);
        member.Wake();
    }

    /// <summary>Changes the offsets of a connector, which does not start meanwhile. Returns false if another change is in progress.</summary>
    public async Task<bool> TryChangeOffsetsAsync(string connector, Func<Task> change)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!offsetChanges.TryAdd(connector, done.Task))
            return false;
        try
        {
            await change();
            return true;
        }
        finally
        {
            offsetChanges.TryRemove(connector, out _);
            done.SetResult();
        }
    }

    /// <summary>Returns the task that completes when the offsets of a connector are not being changed.</summary>
    public Task OffsetChangeOf(string connector) => offsetChanges.GetValueOrDefault(connector) ?? Task.CompletedTask;

    private static bool IsOutdated(JobRunner runner, ConnectorEntry now)
    {
        ConnectorEntry was = runner.Entry;
        bool isChanged = runner.Id.IsTask
            ? now.TasksRevision != was.TasksRevision
            : (now.Revision, now.Target) != (was.Revision, was.Target);
        return isChanged
            || now.Restarts.Any(request => request.Value > runner.Revision && request.Key.Covers(runner.Id, runner.Status.State));
    }

    private Member Describe()
    {
        reported = [.. runners.Keys.Union(assignment?.Own.Jobs ?? [])];
        return new(Worker.Id, Worker.Url, reported)
        {
            Classes =
            [
                .. Worker.Plugins.All.Where(static each => PluginKind.Connector.HasFlag(each.Kind)).Select(static each => each.ClassName),
            ],
        };
    }

    private void Take(Assignment next)
    {
        handedOver = [.. next.Moving.Intersect(reported)];
        assignment = next;
        hasAskedForRebalance = false;
        Rebalances++;
        Worker.Logger.Assigned(next.Generation, next.Members.Count, next.Own.Jobs.Count);
        if (next.Members.Count(each => each.Id == Worker.Id) > 1)
            Worker.Logger.SameWorkerId(Worker.Id);
        joined.TrySetResult();
        Worker.Configs.Follower.Refresh();
        Statuses.Wake();
        member.Wake();
    }

    // Returns false if the group refuses the worker at its start.
    private async Task<bool> PollAsync(CancellationToken stopping)
    {
        try
        {
            await member.PollAsync(Interval, CancellationToken.None);
        }
        catch (KafkaException e)
        {
            KafkaException reason = e.Code == ErrorCode.InconsistentGroupProtocol ? GroupInUse(e) : e;
            if (!e.IsRetriable && joined.TrySetException(reason))
                return false;
            Worker.Logger.GroupFailed(reason.Message);
            await Worker.Scheduler.PauseAsync(Interval, stopping);
        }

        if (assignment is not null && member.Stall is { } stall)
        {
            Worker.Logger.MembershipLost(stall);
            assignment = null;
            member.RequestRebalance("the worker has stopped its jobs");
        }

        return true;
    }

    private KafkaException GroupInUse(KafkaException refusal) =>
        new(
            refusal.Code,
            $"the group '{Worker.Config.GroupId}' has other members, such as Java's workers. Stop them first, or give these workers their own group.id and topics",
            refusal
        );

    private void Reconcile()
    {
        ConfigState config = Worker.Configs.State;
        HashSet<JobId> wanted = [.. (assignment?.Own.Jobs ?? []).Where(config.Jobs.Contains)];
        while (restarts.TryDequeue(out JobId job))
            runners.GetValueOrDefault(job)?.Stop(member.Wake);
        foreach (JobRunner runner in runners.Values)
        {
            if (!wanted.Contains(runner.Id) || IsOutdated(runner, config.Find(runner.Id.Connector)!))
            {
                runner.Stop(member.Wake);
            }
            else
            {
                runner.IsPaused = config.Find(runner.Id.Connector)!.Target == TargetState.Paused;
                runner.Revision = config.Revision;
            }
        }

        ReplaceRunners(wanted, config);
        if (!hasAskedForRebalance && FindRebalanceReason(config) is { } reason)
        {
            hasAskedForRebalance = true;
            member.RequestRebalance(reason);
        }
    }

    private void ReplaceRunners(HashSet<JobId> wanted, ConfigState config)
    {
        JobId[] ended =
        [
            .. runners.Values.Where(static runner => runner.Stopped is { IsCompleted: true }).Select(static runner => runner.Id),
        ];
        ImmutableDictionary<JobId, JobRunner> kept = runners.RemoveRange(ended);
        JobRunner[] added =
        [
            .. from job in wanted
            where !kept.ContainsKey(job) && MayStart(job, config)
            select new JobRunner(this, job, config, isRestart: ended.Contains(job)),
        ];
        // In this order: once a job does anything, the status is no longer that of its predecessor.
        runners = kept.AddRange(added.Select(static runner => KeyValuePair.Create(runner.Id, runner)));
        Array.ForEach(added, static runner => runner.Start());
        if (ended.Length + added.Length > 0)
            Statuses.Wake();
    }

    private bool MayStart(JobId job, ConfigState config) =>
        config.Revision >= assignment!.Revision && !(job.IsTask && Worker.AwaitsFencing(config.Find(job.Connector)!));

    private string? FindRebalanceReason(ConfigState config)
    {
        if (assignment is not { } last)
            return null;
        Uuid before = configTopic;
        configTopic = Worker.Configs.Follower.View!.TopicId;
        if (configTopic != before)
            return "the config topic was replaced";
        if (handedOver.Count > 0 && !handedOver.Any(runners.ContainsKey))
            return "jobs have stopped, and can move";
        IEnumerable<JobId> assigned = last.Members.SelectMany(static each => each.Jobs).Concat(last.Moving);
        return config.Revision > last.Revision && !config.Jobs.SetEquals(assigned) ? "connectors or tasks have changed" : null;
    }
}
