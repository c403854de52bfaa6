using Moldau.Broker.Partitions;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Simulation;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Replication;

/// <summary>
/// Runs three brokers that replicate topics, each on its own simulated machine. The test takes the part of the controller.
/// </summary>
internal sealed class ReplicaCluster : IDisposable
{
    public static readonly Uuid Topic = new(7, 7);

    private readonly SimulatedWorld world;
    private readonly SimulatedHost[] machines;
    private readonly ReplicaHost?[] brokers = new ReplicaHost?[3];
    private readonly Dictionary<string, string> settings;
    private readonly List<IMessage> metadata = [new FeatureLevelRecord { Name = "metadata.version", FeatureLevel = 29 }];

    public ReplicaCluster(ulong seed, params (string Key, string Value)[] settings)
    {
        world = new SimulatedWorld(seed);
        this.settings = settings.ToDictionary(static pair => pair.Key, static pair => pair.Value);
        machines = [.. Enumerable.Range(1, 3).Select(id => world.AddHost($"b{id}"))];
        for (int id = 1; id <= 3; id++)
            Start(id);
    }

    /// <summary>Gets what the brokers have logged.</summary>
    public List<string> Lines { get; } = [];

    public WorldWeather Weather => world.Weather;

    public ReplicaHost this[int id] => brokers[id - 1]!;

    public SimulatedHost MachineOf(int id) => machines[id - 1];

    public void Start(int id)
    {
        var broker = new ReplicaHost(id, machines[id - 1].Start(), settings, new BrokerLines(Lines, $"b{id}"));
        _ = broker.StartAsync();
        WaitFor(() => broker.IsRunning);
        brokers[id - 1] = broker;
        Publish(
            new RegisterBrokerRecord
            {
                BrokerId = id,
                IncarnationId = broker.Incarnation,
                BrokerEpoch = metadata.Count,
                EndPoints =
                [
                    new()
                    {
                        Name = "PLAINTEXT",
                        Host = $"b{id}",
                        Port = ReplicaHost.Port,
                    },
                ],
                Fenced = false,
            }
        );
    }

    /// <summary>Lets no message pass between a broker and the others until <see cref="Heal"/>.</summary>
    public void Isolate(int id)
    {
        foreach (SimulatedHost other in machines)
        {
            if (other == machines[id - 1])
                continue;
            world.Network.Block(machines[id - 1], other);
            world.Network.Block(other, machines[id - 1]);
        }
    }

    public void Heal() => world.Network.Heal();

    public void Kill(int id)
    {
        machines[id - 1].Kill();
        brokers[id - 1] = null;
    }

    public void PowerCut(int id)
    {
        machines[id - 1].PowerCut();
        brokers[id - 1] = null;
    }

    /// <summary>Deletes everything on the disk of a broker that does not run.</summary>
    public void EraseDisk(int id)
    {
        foreach (string folder in machines[id - 1].Disk.ListDirectories("/data"))
            machines[id - 1].Disk.DeleteDirectory(folder);
        foreach (string file in machines[id - 1].Disk.ListFiles("/data"))
            machines[id - 1].Disk.DeleteFile(file);
    }

    /// <summary>Commits metadata and lets all running brokers apply it.</summary>
    public void Publish(params IMessage[] records) => PublishExcept(0, records);

    /// <summary>Commits metadata and lets the brokers apply it, except one, which applies it with the next change.</summary>
    public void PublishExcept(int late, params IMessage[] records)
    {
        metadata.AddRange(records);
        Task[] published =
        [
            .. brokers.OfType<ReplicaHost>().Where(broker => broker.Id != late).Select(broker => broker.PublishAsync(metadata)),
        ];
        WaitFor(() => published.All(static task => task.IsCompleted));
        Assert.All(published, static task => Assert.True(task.IsCompletedSuccessfully));
    }

    /// <summary>Gets or sets the number of committed records. A lower one continues from an older state of the metadata.</summary>
    public int MetadataLength
    {
        get => metadata.Count;
        set => metadata.RemoveRange(value, metadata.Count - value);
    }

    /// <summary>Creates a topic with partitions that the first replica leads.</summary>
    public void CreateTopic(int partitions, params int[] replicas)
    {
        List<IMessage> records = [new TopicRecord { Name = "t", TopicId = Topic }];
        for (int partition = 0; partition < partitions; partition++)
        {
            records.Add(
                new PartitionRecord
                {
                    TopicId = Topic,
                    PartitionId = partition,
                    Replicas = [.. replicas],
                    Isr = [.. replicas],
                    Leader = replicas[0],
                    LeaderEpoch = 0,
                    PartitionEpoch = 0,
                    Directories = [.. replicas.Select(static _ => Uuid.Zero)],
                }
            );
        }

        Publish([.. records]);
    }

    /// <summary>Elects a leader with a new epoch.</summary>
    public void Elect(int leader, int partition = 0, params int[] isr) =>
        Publish(
            new PartitionChangeRecord
            {
                TopicId = Topic,
                PartitionId = partition,
                Leader = leader,
                Isr = isr.Length == 0 ? null : [.. isr],
            }
        );

    /// <summary>Appends records as the leader, one batch each, on its machine.</summary>
    public void Append(int leader, int partition, params string[] values) =>
        AppendBatches(leader, partition, [.. values.Select(static value => new[] { value })]);

    /// <summary>Appends batches as the leader, on its machine.</summary>
    public void AppendBatches(int leader, int partition, params string[][] batches)
    {
        Task done = this[leader]
            .RunAsync(() =>
            {
                foreach (string[] values in batches)
                {
                    byte[] batch = Batches.Of(machines[leader - 1].Process!.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), values);
                    Assert.Equal(ErrorCode.None, PartitionOf(leader, partition).Writer.Append(batch, AppendOrigin.Client, 9).Error);
                }

                return Task.CompletedTask;
            });
        WaitFor(() => done.IsCompleted);
        done.GetAwaiter().GetResult();
    }

    public HostedPartition PartitionOf(int broker, int partition = 0) =>
        this[broker].Partitions.TryGet(Topic, partition, out HostedPartition? found)
            ? found
            : throw new InvalidOperationException($"broker {broker} has no partition {partition}");

    /// <summary>Returns the values in the log of a broker.</summary>
    public IReadOnlyList<string> ValuesOf(int broker, int partition = 0)
    {
        PartitionLog log = PartitionOf(broker, partition).Log;
        LogReadResult read = log.Read(log.LogStartOffset, int.MaxValue, log.LogEndOffset, atLeastOneBatch: true);
        List<string> values = Batches.Values(read.Records);
        read.Records.Region?.File.Release();
        return values;
    }

    public void WaitFor(Func<bool> condition)
    {
        try
        {
            world.RunUntil(condition, TimeSpan.FromMinutes(1));
        }
        catch (SimulationException failure)
        {
            throw new SimulationException(
                world.Seed,
                $"{failure.Message}{Environment.NewLine}{string.Join(Environment.NewLine, Lines.TakeLast(20))}",
                failure
            );
        }
    }

    public void Pass(TimeSpan time)
    {
        long end = world.NowTicks + time.Ticks;
        WaitFor(() => world.NowTicks >= end);
    }

    public TimeSpan Now => TimeSpan.FromTicks(world.NowTicks);

    public void Dispose() => world.Dispose();
}
