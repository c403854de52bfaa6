using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Groups;
using Moldau.Client.Transactions;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Consuming;

/// <summary>
/// Commits the offsets of a consumer with the transactions of a producer, and sets its positions by their outcome. Its calls count as those
/// of the consumer.
/// </summary>
internal sealed class ConsumerTransactions(
    Cluster cluster,
    ConsumerOptions options,
    ConsumerAssignment assigned,
    ConsumerSubscription subscription,
    GroupSubscription? group,
    RecordLoop loop,
    CallGuard calls,
    Signal work
)
{
    /// <summary>Sends offsets for a member of a group.</summary>
    public delegate Task Sender(CommittingMember member, IReadOnlyCollection<CommittedOffset> offsets, CancellationToken cancellation);

    /// <summary>Gets whether the consumer belongs to a transaction that has not ended.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>Checks that a transaction can commit the offsets of the consumer.</summary>
    /// <exception cref="InvalidOperationException">It cannot.</exception>
    public void Check()
    {
        if (group is null)
            throw new InvalidOperationException("a transaction commits the offsets of a group: set ConsumerOptions.GroupId");
        if (options.AutoCommit)
            throw new InvalidOperationException(
                "a transaction commits the offsets itself: set ConsumerOptions.AutoCommit (enable.auto.commit) to false"
            );
        if (IsOpen)
            throw new InvalidOperationException("the consumer belongs to the transaction of another producer, which has not ended");
    }

    /// <summary>Checks that the consumer reads from the cluster of a producer, as far as both know their clusters yet.</summary>
    /// <exception cref="InvalidOperationException">It does not.</exception>
    public void CheckCluster(Cluster producers)
    {
        if (
            producers != cluster
            && cluster.Snapshot.ClusterId is { } source
            && producers.Snapshot.ClusterId is { } target
            && source != target
        )
            throw new InvalidOperationException(
                $"the consumer reads from cluster {source}, but the producer writes to cluster {target}, and a transaction commits offsets only in its own cluster. "
                    + "Begin the transaction without the consumer and commit the consumer after it, which may repeat records, or mirror the topic first"
            );
    }

    /// <summary>Leaves the commits to a transaction, until <see cref="End"/>.</summary>
    public void Begin() => IsOpen = true;

    /// <summary>Begins a call for a transaction.</summary>
    /// <exception cref="InvalidOperationException">Another call of the consumer is in progress.</exception>
    public CallGuard.Scope Enter() => calls.Enter();

    /// <summary>
    /// Commits all records that were returned since the last commit. Unlike other commits, this includes the current record of a loop in
    /// any case, because the transaction contains its results.
    /// </summary>
    /// <param name="isNested">Whether the call comes from a rebalance listener.</param>
    /// <param name="send">Sends the offsets.</param>
    /// <param name="cancellation">Stops the attempts.</param>
    /// <returns>The offsets.</returns>
    /// <exception cref="KafkaException">The consumer has lost a partition since it returned records of it, or the group refuses the
    /// offsets.</exception>
    public async Task<IReadOnlyCollection<CommittedOffset>> CommitAsync(bool isNested, Sender send, CancellationToken cancellation)
    {
        if (loop.Records is null)
            assigned.FinishAll();
        else if (!isNested)
            loop.Records.Finish();
        loop.FinishLast();
        if (assigned.Abandoned is { } lost)
            throw new KafkaException(
                ErrorCode.IllegalGeneration,
                $"{lost}: the consumer has lost the partition since it returned records of it; their next reader gets them again"
            );
        List<CommittedOffset> offsets = assigned.Unsettled;
        await SendAsync(offsets, send, cancellation);
        return offsets;
    }

    /// <summary>Commits offsets that the caller has chosen, which leaves the positions to the caller.</summary>
    /// <exception cref="InvalidOperationException">A transaction cannot commit the offsets of the consumer.</exception>
    /// <exception cref="KafkaException">The consumer does not have a partition, or the group refuses the offsets.</exception>
    public async Task AddAsync(IReadOnlyCollection<CommittedOffset> offsets, Sender send, CancellationToken cancellation)
    {
        using CallGuard.Scope call = calls.Enter();
        Check();
        // The coordinator checks the generation only, and not who owns a partition in it.
        if (subscription.IsActive && offsets.FirstOrDefault(each => !assigned.Has(each.Partition)) is { } foreign)
            throw new KafkaException(
                ErrorCode.IllegalGeneration,
                $"{foreign.Partition}: the group has not assigned the partition to this consumer, or has taken it away"
            );
        await SendAsync(offsets, send, cancellation);
    }

    /// <summary>Continues after the records of a committed transaction, and otherwise returns them again.</summary>
    /// <param name="outcome">The outcome.</param>
    /// <param name="offsets">The offsets of the transaction.</param>
    public void End(TransactionOutcome outcome, IReadOnlyCollection<CommittedOffset> offsets)
    {
        IsOpen = false;
        if (outcome == TransactionOutcome.Committed)
        {
            assigned.Settle(offsets);
            return;
        }

        loop.Forget();
        if (outcome == TransactionOutcome.Aborted)
            assigned.Restart();
        else
            assigned.LookUpUnsettled();
        work.Set();
    }

    private Task SendAsync(IReadOnlyCollection<CommittedOffset> offsets, Sender send, CancellationToken cancellation)
    {
        List<CommittedOffset> complete = group!.Commits.Complete(offsets);
        return group.Commits.CommitInTransactionAsync(
            complete,
            (generation, token) => send(new CommittingMember(options.GroupId!, generation, options.GroupInstanceId), complete, token),
            cancellation
        );
    }
}
