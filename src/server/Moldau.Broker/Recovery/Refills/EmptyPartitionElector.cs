using Moldau.Broker.Backups;
using Moldau.Broker.Controllers;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>
/// Asks for an unclean election in partitions whose replicas have all returned empty, so that the winner is filled from the backup. The
/// controller cannot tell that state from one in which a replica has records: only the logs can. The first replica asks the others.
/// </summary>
/// <param name="services">The services of the backup.</param>
/// <param name="metadata">The published metadata.</param>
/// <param name="local">Reports the replicas of this broker.</param>
/// <param name="brokers">The connections to the others, which the elector closes.</param>
/// <param name="controller">The channel to the controller.</param>
internal sealed class EmptyPartitionElector(
    BackupServices services,
    MetadataCache metadata,
    RefillReporter local,
    BrokerChannel brokers,
    IControllerChannel controller
)
{
    // The others follow with the next check.
    private const int ElectionsMax = 1000,
        ElectionTimeoutMs = 10_000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private BackgroundLoop? loop;

    /// <summary>Begins the checks.</summary>
    public void Start() => loop = BackgroundLoop.Run(services.Scheduler, "empty partitions", RunAsync);

    /// <summary>Ends them.</summary>
    public async Task StopAsync()
    {
        Task ended = loop!.StopAsync();
        await brokers.CloseAsync();
        await ended;
    }

    // A backup that has never caught up may lack any number of records. Only an operator gives those up.
    private static HashSet<TopicPartition> EmptyIn(RefillReport? report) =>
        [
            .. from each in report?.Leaderless ?? []
            where each is { EndOffset: 0, SavedAtMs: > 0 }
            select new TopicPartition(each.Topic, each.Partition),
        ];

    // While a slow broker was asked, another may have restarted with its records, or the partition may have had a leader.
    private static bool IsUnchanged(Candidate candidate, MetadataImage before, MetadataImage now) =>
        ReferenceEquals(now.Topics.Find(candidate.Name.Topic)?.Partition(candidate.Name.Partition), candidate.State)
        && candidate.State.Replicas.All(id =>
            now.Cluster.IsActive(id) && now.Cluster.Broker(id)!.Epoch == before.Cluster.Broker(id)!.Epoch
        );

    private async Task RunAsync(CancellationToken stopped)
    {
        for (TopicsImage? settled = null; await services.Scheduler.PauseAsync(Interval, stopped); )
        {
            MetadataImage image = metadata.Image;
            if (ReferenceEquals(image.Topics, settled))
                continue;
            Candidate[] leaderless =
            [
                .. from topic in image.Topics.All
                from each in topic.Partitions
                where each.Value is { HasLeader: false, Replicas: [var first, _, ..] } && first == services.NodeId
                select new Candidate(new TopicPartition(topic.Name, each.Key), each.Value),
            ];
            settled = leaderless.Length == 0 ? image.Topics : null;
            List<Candidate> present = [.. leaderless.Where(each => each.State.Replicas.All(image.Cluster.IsActive))];
            await KeepEmptyAsync(present);
            present.RemoveAll(each => !IsUnchanged(each, image, metadata.Image));
            if (present.Count > 0)
                await ElectAsync(present.Take(ElectionsMax).Select(static each => each.Name));
        }
    }

    // Removes the partitions of which a replica has records, or does not tell.
    private async Task KeepEmptyAsync(List<Candidate> candidates)
    {
        // This broker is the first.
        foreach (int broker in candidates.SelectMany(static each => each.State.Replicas).Distinct().ToArray())
        {
            if (!candidates.Exists(each => each.State.Replicas.Contains(broker)))
                continue;
            HashSet<TopicPartition> empty = EmptyIn(broker == services.NodeId ? local.Report(Uuid.Zero) : await AskAsync(broker));
            candidates.RemoveAll(each => each.State.Replicas.Contains(broker) && !empty.Contains(each.Name));
        }
    }

    private async Task<RefillReport?> AskAsync(int broker)
    {
        try
        {
            DescribeClusterResponse response = await brokers.SendAsync(
                new BrokerId(broker),
                new DescribeClusterRequest { Refill = Uuid.Zero }
            );
            if (response.ErrorCode != 0)
                Refused($"Asking broker {broker} for its empty replicas", response.ErrorCode);
            return response.Refill;
        }
        catch (KafkaException)
        {
            // The next check asks again.
            return null;
        }
    }

    private async Task ElectAsync(IEnumerable<TopicPartition> partitions)
    {
        var request = new ElectLeadersRequest
        {
            ElectionType = (sbyte)ElectionType.Unclean,
            TimeoutMs = ElectionTimeoutMs,
            TopicPartitions =
            [
                .. from partition in partitions
                group partition.Partition by partition.Topic into topic
                select new ElectLeadersRequest.TopicPartitionsEntry { Topic = topic.Key, Partitions = [.. topic] },
            ],
        };
        if (await controller.SendOwnAsync(request) is not { } response)
            return;
        if (response.ErrorCode != 0)
            Refused("Electing leaders for partitions whose replicas are all empty", response.ErrorCode);
        foreach (ElectLeadersResponse.ReplicaElectionResult topic in response.ReplicaElectionResults)
        {
            foreach (ElectLeadersResponse.PartitionResultEntry elected in topic.PartitionResult.Where(static each => each.ErrorCode == 0))
                services.Logger.EmptyPartitionElected(topic.Topic, elected.PartitionId);
        }
    }

    private void Refused(string what, short error) => services.Failed(what, KafkaException.Of((ErrorCode)error, "the request"));

    private sealed record Candidate(TopicPartition Name, PartitionRegistration State);
}
