namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Starts and stops the producers and consumers of the source together, as an operator does for a promotion.</summary>
internal sealed class SourceClients(SimulatedProcess process, IReadOnlyList<SiteWriter> writers, OffsetModel offsets)
{
    private readonly List<Task> running = [];
    private bool isRunning;

    /// <summary>Gets or sets the job that starts with the others.</summary>
    public JobModel? Job { get; set; }

    public void Start()
    {
        isRunning = true;
        foreach (SiteWriter writer in writers)
            Add(goesOn => writer.RunAsync(goesOn, 700));
        Add(offsets.CommitAsync);
        if (Job is not null)
            Add(Job.RunAsync);
    }

    /// <summary>Adds a client that runs until the next stop.</summary>
    public void Add(Func<Func<bool>, Task> client) => running.Add(process.Scheduler.Start("client", () => client(() => isRunning)));

    public async Task StopAsync()
    {
        isRunning = false;
        foreach (Task each in running)
            await each;
        running.Clear();
    }
}
