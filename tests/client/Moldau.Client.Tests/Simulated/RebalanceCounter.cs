using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Client.Tests.Simulated;

/// <summary>Counts the calls of a rebalance listener, in which a test can run code of its own.</summary>
internal sealed class RebalanceCounter : IRebalanceListener
{
    public int Assignments { get; private set; }

    public int Revocations { get; private set; }

    public int Losses { get; private set; }

    /// <summary>Called at each assignment, with its number.</summary>
    public Func<int, CancellationToken, Task> Assigning { get; init; } = static (_, _) => Task.CompletedTask;

    /// <summary>Called at each revocation, with its number.</summary>
    public Func<int, CancellationToken, Task> Revoking { get; init; } = static (_, _) => Task.CompletedTask;

    public async ValueTask AssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) =>
        await Assigning(++Assignments, cancellation);

    public async ValueTask RevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) =>
        await Revoking(++Revocations, cancellation);

    public ValueTask LostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        Losses++;
        return default;
    }
}
