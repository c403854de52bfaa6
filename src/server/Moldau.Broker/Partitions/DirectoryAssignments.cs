using Microsoft.Extensions.Logging;
using Moldau.Broker.Controllers;
using Moldau.Broker.Peers;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Reports to the controller which log directory each replica of this node is in (AssignReplicasToDirs, KIP-858), so that it knows which
/// partitions are affected when a directory fails.
/// New assignments wait for the request in progress and are then sent together; failed requests are repeated. Thread-safe.
/// </summary>
/// <param name="controller">The channel to the controller.</param>
/// <param name="nodeId">The id of this node.</param>
/// <param name="brokerEpoch">Returns the broker epoch.</param>
/// <param name="isSupported">Returns whether the metadata version has directories. Before 3.7-IV2, assignments wait for an upgrade.</param>
/// <param name="scheduler">Runs the loop.</param>
internal sealed class DirectoryAssignments(
    IControllerChannel controller,
    int nodeId,
    Func<long> brokerEpoch,
    Func<bool> isSupported,
    IScheduler scheduler,
    ILogger logger
) : BackgroundLoop(scheduler, "directory-assignments")
{
    /// <summary>Maximum number of replicas in an AssignReplicasToDirs request, as in Kafka.</summary>
    private const int AssignmentsPerRequest = 2250;

    /// <summary>Interval at which a node whose metadata version has no log directories checks whether it was upgraded.</summary>
    private static readonly TimeSpan AssignmentUpgradeCheck = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();
    private readonly SortedDictionary<(Uuid TopicId, int Partition), Assignment> pending = [];

    /// <summary>Gets the number of assignments that the controller has not confirmed.</summary>
    public int Count
    {
        get
        {
            lock (gate)
                return pending.Count;
        }
    }

    /// <summary>Gets whether the metadata has log directories.</summary>
    public bool IsSupported => isSupported();

    /// <summary>Returns whether an assignment of a replica to a directory waits for the controller.</summary>
    public bool IsPending((Uuid TopicId, int Partition) partition, Uuid directory)
    {
        lock (gate)
            return pending.TryGetValue(partition, out Assignment assignment) && assignment.Directory == directory;
    }

    /// <summary>Reports the log directory of a replica. Replaces an unconfirmed assignment of the same partition.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="directory">The directory; <see cref="Uuid.LostDirectory"/> if this node cannot serve the replica.</param>
    /// <param name="isRescued">Whether the directory in the metadata is gone, but not the log. The controller would take the log for a new
    /// one: it is first told that the directory is unknown.</param>
    /// <param name="accepted">Called when the controller has stored the directory, unless another assignment has replaced this one.</param>
    public void Assign((Uuid TopicId, int Partition) partition, Uuid directory, bool isRescued = false, Action? accepted = null)
    {
        lock (gate)
        {
            // The metadata may change before the controller has answered.
            if (pending.TryGetValue(partition, out Assignment earlier) && earlier.Directory == directory)
            {
                pending[partition] = earlier with { Accepted = accepted ?? earlier.Accepted };
                return;
            }

            pending[partition] = new Assignment(directory, isRescued, accepted);
        }

        Wake();
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        KeyValuePair<(Uuid TopicId, int Partition), Assignment>[] batch;
        lock (gate)
            batch = [.. pending.Take(AssignmentsPerRequest)];
        if (batch.Length == 0)
            return NextTurn.WhenWoken;
        if (!isSupported())
            return NextTurn.After(AssignmentUpgradeCheck);
        return await SendAsync(batch) ? NextTurn.Now : NextTurn.Retry;
    }

    // Returns false if the request must be repeated after a pause.
    private async Task<bool> SendAsync(KeyValuePair<(Uuid TopicId, int Partition), Assignment>[] batch)
    {
        AssignReplicasToDirsResponse? response = await controller.SendOwnAsync(NewRequest(batch));
        if (response is not { ErrorCode: (short)ErrorCode.None })
        {
            if (response is not null)
                logger.AssignmentRefused(NodeRefusals.Explain((ErrorCode)response.ErrorCode));
            return false;
        }

        foreach (AssignReplicasToDirsResponse.DirectoryData directory in response.Directories)
        {
            foreach (AssignReplicasToDirsResponse.TopicData topic in directory.Topics)
            {
                // Errors of single partitions are final: the topic was deleted, or the replica was moved to another broker.
                foreach (AssignReplicasToDirsResponse.PartitionData partition in topic.Partitions)
                    Complete((topic.TopicId, partition.PartitionIndex), directory.Id, partition.ErrorCode == 0);
            }
        }

        return true;
    }

    private void Complete((Uuid TopicId, int Partition) partition, Uuid directory, bool isAccepted)
    {
        Assignment latest;
        lock (gate)
        {
            if (!pending.TryGetValue(partition, out latest) || latest.Next != directory)
                return;
            if (latest.IsRescued)
            {
                pending[partition] = latest with { IsRescued = false };
                return;
            }

            pending.Remove(partition);
        }

        if (isAccepted)
            latest.Accepted?.Invoke();
    }

    private AssignReplicasToDirsRequest NewRequest(KeyValuePair<(Uuid TopicId, int Partition), Assignment>[] batch)
    {
        var request = new AssignReplicasToDirsRequest { BrokerId = nodeId, BrokerEpoch = brokerEpoch() };
        foreach (var inDirectory in batch.GroupBy(static entry => entry.Value.Next, static entry => entry.Key))
        {
            AssignReplicasToDirsRequest.DirectoryData directory = request.Directories.Add();
            directory.Id = inDirectory.Key;
            foreach (IGrouping<Uuid, (Uuid TopicId, int Partition)> ofTopic in inDirectory.GroupBy(static partition => partition.TopicId))
            {
                AssignReplicasToDirsRequest.TopicData topic = directory.Topics.Add();
                topic.TopicId = ofTopic.Key;
                foreach ((Uuid _, int number) in ofTopic)
                    topic.Partitions.Add().PartitionIndex = number;
            }
        }

        return request;
    }

    private readonly record struct Assignment(Uuid Directory, bool IsRescued, Action? Accepted)
    {
        /// <summary>Gets the directory to report next.</summary>
        public Uuid Next => IsRescued ? Uuid.UnassignedDirectory : Directory;
    }
}
