using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Operations.Tests.Moving;

/// <summary>Represents a broker of a <see cref="ModelCluster"/>.</summary>
/// <param name="Id">The node id.</param>
/// <param name="Rack">The rack.</param>
/// <param name="Volumes">The size of the volume of each log directory.</param>
internal sealed record ModelBroker(int Id, string? Rack, params long[] Volumes)
{
    public bool IsDown { get; init; }

    /// <summary>Gets the bytes that other files take on each volume.</summary>
    public long OtherBytes { get; init; }
}

/// <summary>Represents a cluster whose replicas move as a controller moves them. It shares no code with the forecast of plans.</summary>
internal sealed class ModelCluster(params ModelBroker[] brokers)
{
    private readonly Dictionary<TopicPartition, (long Bytes, long BytesIn, IReadOnlyList<int> Replicas)> partitions = [];
    private readonly Dictionary<TopicPartition, IReadOnlyList<int>> targets = [];
    private readonly Dictionary<(int Broker, TopicPartition Id), int> directories = [];
    private readonly Dictionary<string, int> minIsr = [];

    public ModelBroker[] Brokers { get; } = brokers;

    /// <summary>Gets the partitions that are being moved.</summary>
    public IReadOnlyCollection<TopicPartition> Moving => targets.Keys;

    public IReadOnlyCollection<TopicPartition> Partitions => partitions.Keys;

    public IReadOnlyList<int> ReplicasOf(TopicPartition id) => partitions[id].Replicas;

    public int MinIsrOf(string topic) => minIsr[topic];

    /// <summary>Adds the next partition of a topic.</summary>
    public ModelCluster With(string topic, int[] replicas, long bytes = 0, int minInSync = 1, long bytesIn = 0)
    {
        var id = new TopicPartition(topic, partitions.Keys.Count(each => each.Topic == topic));
        (partitions[id], minIsr[topic]) = ((bytes, bytesIn, replicas), minInSync);
        Hold(id, replicas);
        return this;
    }

    public ModelCluster Clone()
    {
        var clone = new ModelCluster([.. Brokers]);
        Copy(partitions, clone.partitions);
        Copy(targets, clone.targets);
        Copy(directories, clone.directories);
        Copy(minIsr, clone.minIsr);
        return clone;
    }

    /// <summary>Starts a move, which replaces one in progress. Its new replicas have half of their records at once.</summary>
    public void Start(PlannedMove move)
    {
        targets[move.Partition] = move.To;
        Hold(move.Partition, [.. ReplicasOf(move.Partition).Union(move.To)]);
    }

    public void Finish(TopicPartition id)
    {
        partitions[id] = partitions[id] with { Replicas = targets[id] };
        Cancel(id);
    }

    public void Cancel(TopicPartition id)
    {
        targets.Remove(id);
        Hold(id, ReplicasOf(id));
    }

    /// <summary>Returns a copy in which the moves in progress, and then those of a plan, have ended.</summary>
    public ModelCluster After(BalancePlan? plan = null)
    {
        ModelCluster after = Clone();
        foreach (IReadOnlyList<PlannedMove> stage in (IEnumerable<IReadOnlyList<PlannedMove>>)[.. plan?.Stages ?? [], []])
        {
            foreach (PlannedMove move in stage)
                after.Start(move);
            foreach (TopicPartition id in after.Moving.ToArray())
                after.Finish(id);
        }

        return after;
    }

    /// <summary>Returns the free bytes of a volume when all copies in progress are complete, and no old replica has been deleted.</summary>
    public long FreeAtPeak(ModelBroker broker, int volume) =>
        broker.Volumes[volume] - broker.OtherBytes - On(broker, volume).Sum(id => partitions[id].Bytes);

    public ClusterView View()
    {
        static BrokerEndpoint Endpoint(ModelBroker broker) => new(broker.Id, $"host{broker.Id}", 9092, broker.Rack);
        ModelBroker[] up = Array.FindAll(Brokers, static broker => !broker.IsDown);
        return new ClusterView(
            new ClusterDescription("id", 1, [.. up.Select(Endpoint)]) { Fenced = [.. Brokers.Except(up).Select(Endpoint)] },
            [
                .. from id in partitions.Keys
                group id by id.Topic into topic
                select new TopicMetadata(topic.Key, default, ErrorCode.None, false, [.. topic.Select(StateOf)]),
            ],
            up.ToDictionary(static broker => broker.Id, DirectoriesOf),
            targets.ToDictionary(
                static move => move.Key,
                move => new PartitionReassignment(
                    move.Key,
                    StateOf(move.Key).Replicas,
                    [.. move.Value.Except(ReplicasOf(move.Key))],
                    [.. ReplicasOf(move.Key).Except(move.Value)]
                )
            )
        )
        {
            Traffic = partitions.ToDictionary(static each => each.Key, static each => new PartitionTraffic(each.Value.BytesIn, 0)),
        };
    }

    public PlanReview Review() =>
        new(
            View(),
            minIsr.ToDictionary(
                static topic => topic.Key,
                static topic =>
                    (IReadOnlyList<ConfigEntry>)
                        [new ConfigEntry(TopicKeys.MinIsr, $"{topic.Value}", ConfigSource.DynamicTopic, false, false, [], null)]
            )
        );

    /// <summary>Returns the findings of the whole doctor.</summary>
    public IReadOnlyList<Finding> Diagnose(BalancePlan? plan = null)
    {
        ClusterView view = View();
        var status = new ClusterStatus(view, null, PartitionStatus.Of(view, minIsr), new Dictionary<int, long>(), []);
        var evidence = new Evidence(status, new DoctorOptions())
        {
            Settings = minIsr.ToDictionary(static topic => (topic.Key, TopicKeys.MinIsr), static topic => $"{topic.Value}"),
            Plan = plan,
        };
        return Doctor.Diagnose(evidence).Findings;
    }

    private static void Copy<TKey, TValue>(Dictionary<TKey, TValue> from, Dictionary<TKey, TValue> to)
        where TKey : notnull
    {
        foreach ((TKey key, TValue value) in from)
            to[key] = value;
    }

    // As in Kafka, a new replica goes to the directory with the fewest replicas.
    private void Hold(TopicPartition id, IReadOnlyList<int> holders)
    {
        foreach (ModelBroker broker in Brokers)
        {
            if (!holders.Contains(broker.Id))
                directories.Remove((broker.Id, id));
            else if (!directories.ContainsKey((broker.Id, id)))
                directories[(broker.Id, id)] =
                    broker.Volumes.Length == 1 ? 0 : Enumerable.Range(0, broker.Volumes.Length).MinBy(volume => On(broker, volume).Count());
        }
    }

    private IEnumerable<TopicPartition> On(ModelBroker broker, int volume) =>
        partitions.Keys.Where(id => directories.GetValueOrDefault((broker.Id, id), -1) == volume);

    private PartitionMetadata StateOf(TopicPartition id)
    {
        int[] isr = [.. ReplicasOf(id).Where(broker => !Brokers[broker - 1].IsDown)];
        int[] all = [.. targets.GetValueOrDefault(id, []).Union(ReplicasOf(id))];
        return new PartitionMetadata(id.Partition, ErrorCode.None, isr.FirstOrDefault(-1), 0, all, isr, []);
    }

    private IReadOnlyList<LogDirDescription> DirectoriesOf(ModelBroker broker) =>
        [
            .. from volume in Enumerable.Range(0, broker.Volumes.Length)
            let replicas = On(broker, volume)
                .Select(id => new LogDirReplica(id, partitions[id].Bytes / (ReplicasOf(id).Contains(broker.Id) ? 1 : 2), 0, false))
                .ToArray()
            let free = broker.Volumes[volume] - broker.OtherBytes - replicas.Sum(static each => each.Bytes)
            select new LogDirDescription($"/data{volume}", ErrorCode.None, broker.Volumes[volume], Math.Max(0, free), replicas),
        ];
}
