using Moldau.Runtime;

namespace Moldau.Broker.Scheduling;

/// <summary>
/// Continuations that a request releases on the thread that handles it (Kafka's action queue): fetches that waited for the append, read
/// loops that may go on. They run on that thread once the request is answered, up to <see cref="ActionsPerRequest"/> of them. A switch to a
/// thread of the pool costs a consumer more time than its records do, and an idle thread of the pool spins for a while, which takes the
/// processor from others.
/// </summary>
internal sealed class ActionQueue
{
    /// <summary>
    /// Maximum number of waiting requests and read loops that resume on the network thread of the request that completed them. Further ones
    /// resume on their own threads, so that 100 consumers of a partition do not delay the producer's next request.
    /// </summary>
    internal const int ActionsPerRequest = 8;

    [ThreadStatic]
    private static ActionQueue? current;

    private readonly Queue<IQueuedAction> actions = new(ActionsPerRequest);
    private int room;
    private bool isOpen;

    /// <summary>Gets whether this thread works for a request.</summary>
    public static bool IsOpen => current is { isOpen: true };

    /// <summary>
    /// Adds an action to the queue of the calling thread. False if the thread handles no request or its queue is full: the caller then runs
    /// the action elsewhere.
    /// </summary>
    public static bool TryAdd(IQueuedAction action)
    {
        if (current is not { room: > 0 } queue)
            return false;
        queue.room--;
        queue.actions.Enqueue(action);
        return true;
    }

    /// <summary>
    /// Runs an action from the queue of the calling thread, or else on a socket thread. False if neither is possible: the caller then
    /// leaves it to the scheduler.
    /// </summary>
    /// <param name="action">The action.</param>
    /// <param name="home">The socket thread on which its wait began; null for another thread.</param>
    public static bool TryRun(IQueuedAction action, LoopContext? home)
    {
        if (TryAdd(action))
            return true;
        home?.Post(RunPosted, action);
        return home is not null;
    }

    /// <summary>
    /// Opens the queue of the calling thread for one request; disposing of the result runs the actions. A request that begins while actions
    /// run can add none: they would wait for a connection that may have many more requests.
    /// </summary>
    public static Scope Open()
    {
        ActionQueue queue = current ??= new ActionQueue();
        var scope = new Scope(queue, queue.isOpen, queue.room);
        queue.room = queue.isOpen ? 0 : ActionsPerRequest;
        queue.isOpen = true;
        return scope;
    }

    private static void RunPosted(object? action)
    {
        using (Open())
            ((IQueuedAction)action!).Run();
    }

    private void Run()
    {
        while (actions.TryDequeue(out IQueuedAction? action))
            action.Run();
        room = 0;
        isOpen = false;
    }

    /// <summary>Represents the time in which a thread handles one request.</summary>
    public readonly ref struct Scope(ActionQueue queue, bool isNested, int roomBefore)
    {
        /// <summary>Runs the actions, or restores the queue of the outer request.</summary>
        public void Dispose()
        {
            if (isNested)
                queue.room = roomBefore;
            else
                queue.Run();
        }
    }
}

/// <summary>A continuation that can run on the thread that released it.</summary>
internal interface IQueuedAction
{
    /// <summary>Runs the continuation on the caller's stack.</summary>
    void Run();
}
