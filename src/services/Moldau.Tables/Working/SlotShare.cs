using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Protocol;

namespace Moldau.Tables.Working;

/// <summary>Holds a worker's share of the slots: the partitions of the status topic that the group of workers assigns to it.</summary>
internal sealed class SlotShare : IRebalanceListener, IAsyncDisposable
{
    private readonly WorkerContext context;
    private readonly Consumer member;
    private HashSet<int> owned = [];

    public SlotShare(WorkerContext context)
    {
        this.context = context;
        member = new Consumer(
            context.Client,
            new ConsumerOptions
            {
                GroupId = TableAdmin.WorkerGroup,
                GroupProtocol = GroupProtocol.Classic,
                // Tables take the slots in order, so that this spreads even two tables over two workers.
                Assignors = [new RoundRobinAssignor()],
                AutoCommit = false,
                CommitStart = false,
                SessionTimeout = context.Options.SessionTimeout,
                HeartbeatInterval = context.Options.SessionTimeout / 10,
                PollIntervalMax = context.Options.SessionTimeout * 4,
                CloseTimeout = TimeSpan.FromSeconds(2),
            }
        );
        member.Subscribe([TableAdmin.StatusTopic], this);
    }

    public async Task<IReadOnlySet<int>> PollAsync(CancellationToken cancellation)
    {
        await member.PollAsync(context.Pacing.Poll / 2, cancellation);
        return owned;
    }

    public ValueTask AssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        owned = [.. partitions.Select(static partition => partition.Partition)];
        foreach (TopicPartition partition in partitions)
            member.Pause(partition);
        return default;
    }

    // Tables run on during a rebalance: most of them stay, and a second writer does no harm.
    public ValueTask RevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => default;

    public ValueTask LostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        owned = [];
        return default;
    }

    public ValueTask DisposeAsync() => member.DisposeAsync();
}
