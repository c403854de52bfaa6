using System.Runtime.ExceptionServices;
using Moldau.Streams.Assignment;
using Moldau.Streams.Contract;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Instances;

/// <summary>Holds the stores of a task in this instance. Changed by the <see cref="StateKeeper"/> only.</summary>
internal sealed class KeptTask(TaskId id, KeptStore[] stores)
{
    public TaskId Id => id;

    public KeptStore[] Stores => stores;

    /// <summary>Gets or sets the claim of the thread that runs the task, or will; null if there is none.</summary>
    public StateClaim? Claim { get; set; }

    public bool IsStandby { get; set; }

    /// <summary>Gets or sets when the task was last needed, as a timestamp of the clock.</summary>
    public long NeededAt { get; set; }

    public bool IsLent => Claim is { IsGranted: true };

    public long RecordsLeft => IsLent ? 0 : stores.Sum(static store => store.RecordsLeft);

    /// <summary>Gets whether the task could start here without a pause that matters.</summary>
    public bool IsCurrent => IsLent || (stores.All(static store => store.Ends is not null) && RecordsLeft <= TaskProgress.LagMax);
}

/// <summary>Lists the stores of all tasks of a session, open or not. The lists never change, and any thread may read the numbers.</summary>
internal sealed class LocalState
{
    private readonly InstanceContext context;
    private readonly StateDisk disk;

    public LocalState(InstanceContext context, SessionTopics topics, GroupPlan plan, StateDisk disk)
    {
        (this.context, this.disk) = (context, disk);
        Globals = [.. context.Topology.GlobalStores.Select(store => new KeptStore(store, -1, topics, disk))];
        Tasks = plan.Tasks.ToDictionary(
            static id => id,
            id => new KeptTask(
                id,
                [
                    .. context
                        .Topology.SubTopologies[id.SubTopology]
                        .Stores.Where(store => topics.ByName.ContainsKey(store.Topic))
                        .Select(store => new KeptStore(store, id.Partition, topics, disk)),
                ]
            )
        );
    }

    public KeptStore[] Globals { get; }

    public IReadOnlyDictionary<TaskId, KeptTask> Tasks { get; }

    public IEnumerable<KeptStore> Stores => Globals.Concat(Tasks.Values.SelectMany(static task => task.Stores));

    /// <summary>Gets the stores that tasks wait for.</summary>
    public IEnumerable<KeptStore> Restoring =>
        Tasks
            .Values.Where(static task => task.Claim is { IsGranted: false })
            .SelectMany(static task => task.Stores)
            .Concat(Globals.Where(static store => !store.IsServing));

    public long RecordsToRestore => Restoring.Sum(static store => store.RecordsLeft);

    public TaskProgress[] Progress() =>
        [
            .. from task in Tasks.Values
            where task.Stores.Any(static store => store.IsOpen)
            select new TaskProgress(task.Id, task.Stores.Sum(static store => store.Disk.Checkpoint.Progress), task.IsCurrent),
        ];

    public List<TaskReport> Reports(HashSet<TaskId> assigned) =>
        [
            .. from task in Tasks.Values
            where assigned.Contains(task.Id) || task.IsStandby
            let role = !assigned.Contains(task.Id) ? TaskRole.Standby
            : task.Claim is { IsInUse: true, IsReleased: false } ? TaskRole.Running
            : TaskRole.Restoring
            select new TaskReport($"{task.Id}", role, task.RecordsLeft),
        ];

    /// <summary>Returns the prefixes of the stores that have files.</summary>
    public async Task<HashSet<string>> FindPrefixesAsync()
    {
        HashSet<string> prefixes = [];
        await disk.RunAsync(() => prefixes.UnionWith(disk.Folder.List().Select(StoreFiles.PrefixOfFile).OfType<string>()));
        return prefixes;
    }

    /// <summary>Deletes the files of stores that the topology does not have any more.</summary>
    public async Task DeleteUnknownAsync()
    {
        foreach (string prefix in (await FindPrefixesAsync()).Except(Stores.Select(static store => store.FilePrefix)))
        {
            await disk.RunAsync(new StoreFiles(disk, prefix, "").Delete);
            context.Logger.StateDeleted(context.ApplicationId, $"{prefix}*");
        }
    }

    /// <summary>Writes all stores to the disk and closes them, after all loops have ended.</summary>
    /// <exception cref="IOException">A store cannot be written.</exception>
    public async Task CloseAsync()
    {
        ExceptionDispatchInfo? first = null;
        foreach (Task closing in Stores.Where(static store => store.IsOpen).Select(CloseAsync).ToList())
        {
            try
            {
                await closing;
            }
            catch (IOException e)
            {
                first ??= ExceptionDispatchInfo.Capture(e);
            }
        }

        first?.Throw();
    }

    private async Task CloseAsync(KeptStore store)
    {
        store.IsServing = false;
        store.Disk.Wake = static () => { };
        try
        {
            await (store.Failure is null ? store.Disk.CloseAsync() : store.Disk.ClearAsync());
        }
        catch (StoreDamagedException e)
        {
            context.Logger.StoreRebuilt(store.Description.Name, store.Description.Topic, e.Message);
            await store.Disk.ClearAsync();
        }
    }
}
