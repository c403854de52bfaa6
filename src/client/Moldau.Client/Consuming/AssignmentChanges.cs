using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.Consuming;

/// <summary>
/// Applies the changes of a rebalance, step by step, in the caller's polls. The next poll repeats a step that was cancelled. A step whose
/// listener has thrown is complete, and the caller gets the exception. In both cases the steps after it are not skipped.
/// </summary>
internal sealed class AssignmentChanges(ConsumerAssignment assigned, OffsetCommitter commits, CallGuard calls, Action<string> addInterest)
{
    private readonly Queue<Change> pending = new();

    private enum Kind
    {
        Assigned,
        Revoked,
        Lost,
    }

    public IRebalanceListener? Listener { get; set; }

    /// <summary>Gets whether <see cref="ApplyAsync"/> can continue, because the commit for which it waited has ended.</summary>
    public bool CanContinue => pending.TryPeek(out Change? change) && change.Commit is { IsRunning: false };

    public void Assign(List<TopicPartition> partitions) => pending.Enqueue(new Change(Kind.Assigned, partitions));

    public void Revoke(List<TopicPartition> partitions)
    {
        if (partitions.Count > 0)
            pending.Enqueue(new Change(Kind.Revoked, partitions));
    }

    /// <summary>Removes all partitions, after the group has removed the consumer.</summary>
    public void LoseAll()
    {
        List<TopicPartition> lost = assigned.Names;
        pending.Clear();
        commits.Abandon();
        assigned.Clear();
        if (lost.Count > 0)
            pending.Enqueue(new Change(Kind.Lost, lost));
    }

    /// <summary>Carries out the pending steps.</summary>
    /// <returns>False if a revocation waits for its commit or an <see cref="IDrainingListener"/>, whose end wakes the consumer.</returns>
    public async Task<bool> ApplyAsync(CancellationToken cancellation)
    {
        while (pending.TryPeek(out Change? change))
        {
            if (change.Kind == Kind.Revoked && !(IsCommitted(change) && IsDrained(change)))
                return false;
            bool isComplete = true;
            try
            {
                await RunAsync(change, cancellation);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                isComplete = false;
                throw;
            }
            finally
            {
                if (isComplete)
                    Complete(change);
            }
        }

        return true;
    }

    /// <summary>
    /// Commits the finished records and gives up all partitions, as the last step of a subscription. Calls the listener even if the commit
    /// has failed.
    /// </summary>
    /// <param name="isLost">Whether the partitions were lost already.</param>
    /// <param name="cancellation">Cancels the commit and is passed to the listener.</param>
    public async Task GiveUpAllAsync(bool isLost, CancellationToken cancellation)
    {
        calls.AllowListener();
        pending.Clear();
        List<TopicPartition> last = assigned.Names;
        try
        {
            if (!isLost)
                await commits.CommitLastAsync(cancellation);
            if (last.Count == 0 || Listener is null)
                return;
            if (isLost)
                await Listener.LostAsync(last, cancellation);
            else
                await Listener.RevokedAsync(last, cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // No later poll will repeat the call.
        }
        finally
        {
            assigned.Clear();
            Listener = null;
        }
    }

    private bool IsCommitted(Change change)
    {
        if (change.Commit is null)
        {
            assigned.Hold(change.Partitions);
            change.Commit = commits.CommitRevoked(change.Partitions);
        }

        return !change.Commit.IsRunning;
    }

    private bool IsDrained(Change change) => Listener is not IDrainingListener draining || draining.TryDrain(change.Partitions);

    private async Task RunAsync(Change change, CancellationToken cancellation)
    {
        calls.AllowListener();
        switch (change.Kind)
        {
            case Kind.Assigned:
                foreach (TopicPartition partition in change.Partitions)
                {
                    addInterest(partition.Topic);
                    assigned.Add(partition);
                }

                if (Listener is not null)
                    await Listener.AssignedAsync(change.Partitions, cancellation);
                break;
            case Kind.Revoked:
                if (Listener is not null)
                    await Listener.RevokedAsync(change.Partitions, cancellation);
                break;
            default:
                if (Listener is not null)
                    await Listener.LostAsync(change.Partitions, cancellation);
                break;
        }
    }

    private void Complete(Change change)
    {
        // The listener may have unsubscribed, which clears the queue.
        if (pending.TryPeek(out Change? first) && first == change)
            pending.Dequeue();
        if (change.Kind != Kind.Revoked)
            return;
        foreach (TopicPartition partition in change.Partitions)
            assigned.Remove(partition);
    }

    private sealed record Change(Kind Kind, List<TopicPartition> Partitions)
    {
        /// <summary>Gets or sets the commit that precedes a revocation; null before it has begun.</summary>
        public BackgroundTask? Commit { get; set; }
    }
}
