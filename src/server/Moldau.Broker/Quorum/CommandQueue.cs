using Moldau.Runtime;

namespace Moldau.Broker.Quorum;

/// <summary>Holds the commands that other threads post to the raft loop. Bounded and thread-safe.</summary>
/// <param name="posted">Signalled after each post.</param>
internal sealed class CommandQueue(Signal posted)
{
    private readonly Lock gate = new();
    private readonly Queue<Action> commands = [];

    /// <summary>Adds a command.</summary>
    /// <exception cref="QuorumBusyException">The queue is full.</exception>
    public void Post(Action command)
    {
        if (!TryPost(command))
            throw new QuorumBusyException();
    }

    /// <summary>Adds a command. Returns false if the queue is full.</summary>
    public bool TryPost(Action command)
    {
        lock (gate)
        {
            if (commands.Count >= Raft.Limits.PendingCommands)
                return false;
            commands.Enqueue(command);
        }

        posted.Set();
        return true;
    }

    /// <summary>Adds a command even if the queue is full, for a caller that has one at a time.</summary>
    public void PostResult(Action command)
    {
        lock (gate)
            commands.Enqueue(command);
        posted.Set();
    }

    /// <summary>Adds a command, and completes with its result.</summary>
    /// <exception cref="QuorumBusyException">The queue is full.</exception>
    /// <exception cref="SnapshotRefusedException">The command has thrown this exception.</exception>
    public Task<T> RunAsync<T>(Func<T> command)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() =>
        {
            try
            {
                done.TrySetResult(command());
            }
            catch (SnapshotRefusedException refused)
            {
                done.TrySetException(refused);
            }
        });
        return done.Task;
    }

    /// <summary>Removes and returns the oldest command; null when the queue is empty.</summary>
    public Action? Take()
    {
        lock (gate)
            return commands.TryDequeue(out Action? command) ? command : null;
    }
}
