using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Connect.Configuration;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Storage;
using Moldau.Runtime;

namespace Moldau.Connect.Hosting.Running;

/// <summary>Does what the owner of a connector does: it writes the configurations of the tasks, and fences the tasks before them.</summary>
internal sealed class ConnectorLoop(JobRunner job)
{
    private static readonly TimeSpan StatusInterval = TimeSpan.FromMilliseconds(100),
        // Other workers learn of a change within a second, and abandon a task a second after its time.
        StopMargin = TimeSpan.FromSeconds(3);

    private Worker Worker => job.Worker;

    private string Name => job.Id.Connector;

    /// <summary>Runs until the job is stopped.</summary>
    public async Task RunAsync()
    {
        if (job.Entry.Target == TargetState.Stopped)
        {
            await WriteTasksAsync([]);
            await AwaitEndOfTasksAsync();
        }

        await FenceAsync();
        if (job.Entry.Target == TargetState.Started)
        {
            await RunConnectorAsync();
            return;
        }

        job.Report(job.Entry.Target == TargetState.Stopped ? JobState.Stopped : JobState.Paused);
        await job.IdleAsync();
    }

    private async Task RunConnectorAsync()
    {
        await job.Herder.OffsetChangeOf(Name).WaitAsync(job.Stopping);
        ConnectorSettings settings = job.Settings;
        ConnectConfig config = settings.PluginValues;
        using var reconfigure = new Signal(Worker.Time);
        await using CancellationTokenRegistration stop = job.Stopping.Register(reconfigure.Set);
        await using Connector connector = settings.CreateConnector();
        await connector.StartAsync(config, job.Context, reconfigure.Set, job.Stopping);
        while (!job.Stopping.IsCancellationRequested)
        {
            int max = settings.Common.TasksMax;
            IReadOnlyList<Properties> tasks = connector.TaskConfigs(config, max);
            if (tasks.Count > (settings.Common.EnforcesTasksMax ? max : Limits.Tasks))
                throw new ConnectException($"the connector wants {tasks.Count} tasks, but tasks.max is {max}");
            await WriteTasksAsync([.. tasks.Select(settings.Unresolve)]);
            await FenceAsync();
            job.Report(JobState.Running);
            await reconfigure.WaitAsync();
        }
    }

    // A former owner writes nothing for a configuration or state that has changed since.
    private Task<ConfigState> WriteTasksAsync(IReadOnlyList<Properties> tasks) =>
        Worker.ChangeAsync(
            state =>
                state.Find(Name) is { } now && (now.Revision, now.Target) == (job.Entry.Revision, job.Entry.Target) && !Has(now, tasks)
                    ? Worker.ConfigRecords.Tasks(now, tasks)
                    : [],
            job.Stopping
        );

    // A commit has to follow the connector's last record: compaction removes the earlier ones, and a commit without a connector is void.
    private static bool Has(ConnectorEntry entry, IReadOnlyList<Properties> tasks) =>
        entry.Tasks.Count == tasks.Count
        && (tasks.Count == 0 || entry.TasksRevision > entry.Revision)
        && entry.Tasks.Zip(tasks, ConnectorEntry.AreEqual).All(static same => same);

    // So the state STOPPED means that the offsets are final, and can be copied to another cluster.
    private async Task AwaitEndOfTasksAsync()
    {
        long begun = Worker.Time.GetTimestamp();
        while (
            Worker.Time.GetElapsedTime(begun) < Worker.Config.StopTime + StopMargin
            && job.Herder.Statuses.LiveTasksOf(Name, await Worker.Statuses.ReadAsync(job.Stopping)).Any()
        )
            await Worker.Scheduler.Delay(StatusInterval, job.Stopping);
    }

    // A task fences its predecessor with the same number. But the work of task 2 may have gone to task 0 (KIP-618).
    private async Task FenceAsync()
    {
        if ((await Worker.Configs.ReadAsync(job.Stopping)).Find(Name) is not { } entry || !Worker.AwaitsFencing(entry))
            return;
        await using (KafkaClient admin = Worker.Connect(job.Settings.Clients.Client(ClientSettings.Admin, $"connector-adminclient-{Name}")))
        {
            await Task.WhenAll(
                Enumerable
                    .Range(0, entry.ProducerCount)
                    .Select(task => admin.Admin.Transactions.TerminateAsync(Worker.TransactionalIdOf(new JobId(Name, task)), job.Stopping))
            );
        }

        await Worker.ChangeAsync(
            IReadOnlyList<ProducerRecord> (state) =>
                state.Find(Name) is { IsFenced: false } now && now.TasksRevision == entry.TasksRevision
                    ? [Worker.ConfigRecords.Fencing(now)]
                    : [],
            job.Stopping
        );
    }
}
