using System.Runtime.ExceptionServices;
using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Streams.Assignment;
using Moldau.Streams.Contract;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Instances;

/// <summary>Runs the loops of an instance until it stops, one of them fails, or its topics change. Thread-safe.</summary>
internal sealed class Session
{
    private static readonly TimeSpan TopicCheck = TimeSpan.FromMinutes(1),
        ThreadCheck = TimeSpan.FromSeconds(15);

    private readonly CancellationTokenSource ending = new();
    private volatile TaskLoop[] loops = [];
    private volatile IReadOnlyDictionary<TaskId, InstanceAddress>? placement;
    private volatile bool hasGlobals;
    private ExceptionDispatchInfo? failure;

    public Session(InstanceContext context, SessionTopics topics, StateDisk disk, Guid instance)
    {
        (Context, Topics, Disk) = (context, topics, disk);
        Address = new InstanceAddress(instance, context.Options.Endpoint ?? "");
        Plan = GroupPlan.Of(context.Topology, topics.Layout);
        TaskCacheBytes = context.Memory.TaskCache(Plan.Tasks.Count(Plan.IsStateful));
        State = new LocalState(context, topics, Plan, disk);
        Keeper = new StateKeeper(context, topics, Plan, State);
    }

    public InstanceContext Context { get; }

    public SessionTopics Topics { get; }

    public StateDisk Disk { get; }

    public InstanceAddress Address { get; }

    public GroupPlan Plan { get; }

    public long TaskCacheBytes { get; }

    public LocalState State { get; }

    public StateKeeper Keeper { get; }

    /// <summary>Gets or sets which instance has each task; null before the first assignment.</summary>
    public IReadOnlyDictionary<TaskId, InstanceAddress>? Placement
    {
        get => placement;
        set => placement = value;
    }

    public StreamsStatus Status
    {
        get
        {
            TaskId[]?[] assigned = [.. loops.Select(static loop => loop.Assigned)];
            List<TaskReport> tasks = State.Reports([.. assigned.SelectMany(static each => each ?? [])]);
            StreamsPhase phase =
                ReviewThreads() ? StreamsPhase.Blocked
                : !hasGlobals || assigned.Count(static each => each is not null) < Threads ? StreamsPhase.Starting
                : tasks.Exists(static task => task.Role == TaskRole.Restoring) ? StreamsPhase.Restoring
                : StreamsPhase.Running;
            return new StreamsStatus(phase, Context.Problems.All, tasks, State.RecordsToRestore)
            {
                Watermarks = [.. loops.SelectMany(static loop => loop.Watermarks).OrderBy(static each => each.Time)],
            };
        }
    }

    public (long Disk, long Memory) Usage =>
        (
            State.Stores.Sum(static store => store.Disk.DiskBytes),
            Disk.Cache.Bytes + State.Stores.Sum(static store => store.Disk.MemoryBytes)
        );

    // A topology of global tables alone has no tasks, and needs no group.
    private int Threads => Context.Topology.SubTopologies.Count == 0 ? 0 : Context.Options.Threads;

    /// <summary>Ends the session if a topic has more partitions than at its start. Returns whether one has.</summary>
    public bool RenewIfGrown(IEnumerable<TopicMetadata> current)
    {
        TopicMetadata? grown = current.FirstOrDefault(topic => topic.Partitions.Count > Topics.ByName[topic.Name].Partitions);
        if (grown is not null)
            Renew($"the topic '{grown.Name}' has more partitions");
        return grown is not null;
    }

    /// <summary>Ends the session in order, so that the next one begins with the topics as they are now.</summary>
    public void Renew(string reason)
    {
        if (!ending.IsCancellationRequested)
            Context.Logger.SessionEnds(Context.ApplicationId, reason);
        ending.Cancel();
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        using var abandon = new CancellationTokenSource(Timeout.InfiniteTimeSpan, Context.Time);
        using var stopKeeper = new CancellationTokenSource();
        using CancellationTokenRegistration timing = ending.Token.Register(() => abandon.CancelAfter(Context.Options.StopTimeout)),
            stop = stopping.Register(ending.Cancel);
        Task keeping = Start("streams state", () => Keeper.RunAsync(stopKeeper.Token)),
            watching = Start("streams topics", WatchTopicsAsync);
        // An instance takes tasks only when it can run them, and can tell the leader which state it has.
        hasGlobals = await Keeper.WaitUntilReadyAsync(ending.Token);
        if (hasGlobals)
            await RunLoopsAsync(abandon.Token);
        ending.Cancel();
        await watching;
        stopKeeper.Cancel();
        await keeping;
        // Not in the loop of the keeper, which may fail while the other loops use their stores.
        await Start("streams close", State.CloseAsync);
        failure?.Throw();
    }

    private async Task RunLoopsAsync(CancellationToken abandon)
    {
        List<Task> running = [Start("streams watch", WatchThreadsAsync)];
        for (int thread = 1; thread <= Threads; thread++)
        {
            int number = thread;
            running.Add(Start("streams tasks", () =>
                {
                    var loop = new TaskLoop(this, number, ending.Token, abandon);
                    lock (running)
                        loops = [.. loops, loop];
                    return loop.RunAsync();
                }));
        }

        foreach (Task loop in running)
            await loop;
    }

    // The scheduler would take an exception for a bug of the client, and close that.
    private Task Start(string name, Func<Task> loop) => Context.Scheduler.Start(name, async () =>
        {
            try
            {
                await loop();
            }
            catch (Exception e)
            {
                Interlocked.CompareExchange(ref failure, ExceptionDispatchInfo.Capture(e), null);
                ending.Cancel();
            }
        });

    // Each thread is reviewed, also after one that is blocked.
    private bool ReviewThreads() => Array.FindAll(loops, static loop => loop.Watch.Review()).Length > 0;

    // For the log. The status reviews the threads itself.
    private async Task WatchThreadsAsync()
    {
        while (await Context.Scheduler.PauseAsync(ThreadCheck, ending.Token))
            ReviewThreads();
    }

    private async Task WatchTopicsAsync()
    {
        while (await Context.Scheduler.PauseAsync(TopicCheck, ending.Token))
        {
            try
            {
                CheckTopics(await Context.Client.Admin.Topics.DescribeAsync([.. Topics.ByName.Keys], ending.Token));
            }
            catch (KafkaException e)
            {
                Context.Problems.Raise(this, $"the topics cannot be checked: {e.Message}");
            }
            catch (OperationCanceledException) when (ending.IsCancellationRequested)
            {
                break;
            }
        }

        Context.Problems.Clear(this, isSolved: false);
    }

    private void CheckTopics(IReadOnlyList<TopicMetadata> current)
    {
        Context.Problems.Clear(this);
        foreach (TopicMetadata topic in current)
        {
            KnownTopic known = Topics.ByName[topic.Name];
            if (topic.Error == ErrorCode.UnknownTopicOrPartition || (topic.Error == ErrorCode.None && topic.Id != known.Id))
                Renew($"the topic '{topic.Name}' was deleted");
        }

        RenewIfGrown(current);
    }
}
