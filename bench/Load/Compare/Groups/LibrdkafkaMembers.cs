using System.Collections.Concurrent;
using Confluent.Kafka;
using Moldau.Load.Compare.Brokers;

namespace Moldau.Load.Compare.Groups;

/// <summary>Runs consumers of librdkafka, by Confluent.Kafka, each on a thread of this process.</summary>
internal sealed class LibrdkafkaMembers(TestTopic topic, GroupWatch watch) : IStockMembers
{
    private readonly ConcurrentDictionary<int, bool> running = new();
    private readonly List<Task> threads = [];

    public void Start(int member)
    {
        running[member] = true;
        threads.Add(
            Task.Factory.StartNew(() => Run(member), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
        );
    }

    public void Stop(int member) => running.TryRemove(member, out _);

    public async ValueTask DisposeAsync()
    {
        running.Clear();
        await Task.WhenAll(threads);
    }

    private void Run(int member)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = topic.EndPoint.ToString(),
            GroupId = topic.Name,
            GroupProtocol = GroupProtocol.Consumer,
        };
        try
        {
            using IConsumer<Ignore, Ignore> consumer = new ConsumerBuilder<Ignore, Ignore>(config)
                .SetLogHandler((_, _) => { })
                .SetPartitionsAssignedHandler((_, assigned) => watch.Assigned(member, assigned.Select(static each => each.Partition.Value)))
                .SetPartitionsRevokedHandler((_, revoked) => watch.Revoked(member, revoked.Select(static each => each.Partition.Value)))
                .Build();
            consumer.Subscribe(topic.Name);
            while (running.ContainsKey(member))
                consumer.Consume(IStockMembers.PollMs);
            consumer.Close();
            watch.Stopped(member);
        }
        catch (KafkaException failure)
        {
            watch.Failed($"librdkafka: {failure.Error}");
        }
    }
}
