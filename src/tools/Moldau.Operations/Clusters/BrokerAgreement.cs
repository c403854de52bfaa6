using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>
/// Waits until all brokers show a change of partitions. They apply it some time after the controller has answered, and any of them can get
/// the next request.
/// </summary>
internal static class BrokerAgreement
{
    /// <summary>The longest wait. A broker may be down, or another client may have undone the change.</summary>
    internal static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Waits until each broker lists partitions in a state, or no longer lists them, for up to <see cref="LongestWait"/>.</summary>
    /// <param name="session">The session.</param>
    /// <param name="brokers">The ids of the brokers.</param>
    /// <param name="partitions">The partitions.</param>
    /// <param name="isChanged">Returns whether the state of a partition has the change.</param>
    public static Task WaitAsync(
        IClusterAccess session,
        IEnumerable<int> brokers,
        IReadOnlyCollection<TopicPartition> partitions,
        Func<TopicPartition, PartitionMetadata, bool> isChanged
    )
    {
        string[] names = [.. partitions.Select(static partition => partition.Topic).Distinct(StringComparer.Ordinal)];
        return names.Length == 0 ? Task.CompletedTask : WaitAsync(brokers, ShowsAsync, session.Time, session.Cancellation);

        async Task<bool> ShowsAsync(int broker, CancellationToken cancellation)
        {
            Dictionary<string, TopicMetadata> topics = (
                await session.Admin.Topics.DescribeAtAsync(broker, names, cancellation)
            ).ToDictionary(static topic => topic.Name, StringComparer.Ordinal);
            return partitions.All(id =>
                topics.GetValueOrDefault(id.Topic)?.Partition(id.Partition) is not { } state || isChanged(id, state)
            );
        }
    }

    /// <summary>Asks each broker until it shows the change or fails, for up to <see cref="LongestWait"/>.</summary>
    internal static async Task WaitAsync(
        IEnumerable<int> brokers,
        Func<int, CancellationToken, Task<bool>> shows,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        using var limit = new CancellationTokenSource(LongestWait, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        await Task.WhenAll(brokers.Select(AskAsync));
        cancellation.ThrowIfCancellationRequested();

        async Task AskAsync(int broker)
        {
            try
            {
                while (!await shows(broker, end.Token))
                    await Task.Delay(Pause, time, end.Token);
            }
            catch (Exception e) when (e is OperationCanceledException or KafkaException)
            {
                // The controller has made the change all the same.
            }
        }
    }
}
