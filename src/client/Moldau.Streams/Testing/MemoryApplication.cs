using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Testing;

/// <summary>Holds the topics, offsets and tasks of an application in memory. Its caller decides which task reads, commits or crashes next.</summary>
internal sealed class MemoryApplication
{
    private readonly Dictionary<string, int> globalPositions = [];

    public MemoryApplication(Topology topology, TopologyDriverOptions options)
    {
        Options = options;
        Now = options.Start ?? DateTimeOffset.UnixEpoch;
        Start(topology);
    }

    public TopologyDriverOptions Options { get; set; }

    public Topology Topology { get; private set; } = null!;

    public MemoryTopics Topics { get; } = new();

    public Dictionary<Protocol.TopicPartition, TaskOffset> Committed { get; } = [];

    public Dictionary<StoreDescription, MemoryStore> GlobalStores { get; private set; } = [];

    public List<MemoryTask> Tasks { get; } = [];

    public List<Incident> Incidents { get; } = [];

    /// <summary>Gets what the last start has warned of.</summary>
    public List<string> Warnings { get; private set; } = [];

    public DateTimeOffset Now { get; set; }

    public long NowMs => Now.ToUnixTimeMilliseconds();

    private TaskLayout Layout { get; set; } = null!;

    private UpstreamProgress Progress { get; set; } = null!;

    public int PartitionCount(string topic) => Layout.Partitions.TryGetValue(topic, out int count) ? count : Configured(topic);

    /// <summary>Drops all tasks, and creates those of a topology from the changelogs and the committed offsets.</summary>
    public void Start(Topology topology)
    {
        TaskLayout layout = topology.Layout(topology.ExternalSourceTopics.ToDictionary(static topic => topic, Configured));
        (Warnings, Layout) = (DeployCheck.Verify(topology, layout, Committed.Values, topic => Topics.Of(topic).Count > 0), layout);

        // The clock of a test stands still, so the default idle times would hold back all results.
        (Topology, Progress) = (topology, new UpstreamProgress(topology, Layout, topology.IdlePartitionMs ?? 0));
        GlobalStores = topology.GlobalStores.ToDictionary(static store => store, static _ => new MemoryStore());
        globalPositions.Clear();
        Tasks.Clear();
        foreach (SubTopology sub in topology.SubTopologies)
        {
            for (int partition = 0; partition < Layout.Tasks[sub.Id]; partition++)
                Tasks.Add(new MemoryTask(this, new TaskId(sub.Id, partition)));
        }
    }

    /// <summary>Returns the progress of all tasks as of their last commits.</summary>
    public UpstreamProgress LookUpProgress()
    {
        Progress.Update(
            Committed.Values,
            Progress.Partitions.ToDictionary(static each => each, each => (long)Topics.Of(each).Count),
            NowMs
        );
        return Progress;
    }

    public static MemoryStore Restore(StoreDescription description, IEnumerable<ConsumedRecord> changelog)
    {
        var store = new MemoryStore();
        foreach (ConsumedRecord record in changelog)
            description.Restore(store, record);
        return store;
    }

    public void Append(in ProducerRecord record) => Topics.Append(record, EpochTime.ToTime(NowMs));

    /// <summary>Applies the new records of the global tables.</summary>
    public async Task FollowGlobalTablesAsync(CancellationToken cancellation)
    {
        foreach ((StoreDescription description, MemoryStore store) in GlobalStores)
        {
            List<ConsumedRecord> log = Topics.Of(description.Topic);
            for (
                int next = globalPositions.GetValueOrDefault(description.Topic);
                next < log.Count;
                globalPositions[description.Topic] = ++next
            )
                description.Restore(store, await description.WithOwnKeyAsync(log[next], cancellation));
        }
    }

    private int Configured(string topic) => Options.TopicPartitions.GetValueOrDefault(topic, Options.Partitions);
}
