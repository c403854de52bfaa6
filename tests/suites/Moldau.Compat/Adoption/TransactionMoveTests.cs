using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.Adoption;

/// <summary>Tests that Moldau ends the transactions that Apache Kafka has left, and the other way round.</summary>
[Trait("category", "long")]
public sealed class TransactionMoveTests
{
    private const string Topic = "held";
    private const int Committed = 0,
        Aborted = 1,
        Open = 2;
    private static readonly TimeSpan Patience = 3 * ConfluentClient.Patience;
    private static readonly string[] Records = ["a", "b", "c"];
    private readonly KafkaPeer _kafka = Client.RequirePeer();
    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());

    [Fact]
    public Task Moldau_ends_the_prepared_and_open_transactions_of_Kafka() => EndsAsync(_kafka, _moldau);

    [Fact]
    public Task Kafka_ends_the_prepared_and_open_transactions_of_Moldau() => EndsAsync(_moldau, _kafka);

    /// <summary>
    /// All partitions of the transactions are on a node that is down when they are decided, so that the decisions are in the log of the
    /// coordinator and no partition has its marker. Kafka must not notice that the node is down before the others are stopped too: it takes
    /// a partition without a leader for deleted, and completes the transaction without its marker.
    /// </summary>
    private async Task EndsAsync(NodeProgram before, NodeProgram after)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(10));
        await using var cluster = new MovingCluster(
            _moldau,
            ("broker.session.timeout.ms", "30000"),
            // The decisions are committed without the node that is down.
            ("transaction.state.log.replication.factor", "1"),
            ("transaction.state.log.min.isr", "1")
        );
        await cluster.StartAsync(before, deadline.Token);
        using IProducer<byte[]?, byte[]?> committed = Producer(cluster.Client, Committed),
            aborted = Producer(cluster.Client, Aborted),
            open = Producer(cluster.Client, Open);
        int away = await CreateTopicAsync(cluster.Client);
        await BeginAsync(committed, Committed);
        await BeginAsync(aborted, Aborted);
        await BeginAsync(open, Open);

        await cluster.KillAsync(away - 1);
        committed.CommitTransaction(Patience);
        aborted.AbortTransaction(Patience);
        for (int i = 0; i < MovingCluster.Size; i++)
            await cluster.KillAsync(i);
        // The coordinator comes last, for the same reason.
        int coordinator = (away + MovingCluster.Size - 2) % MovingCluster.Size;
        await cluster.StartAsync(after, coordinator, () => LedAsync(cluster.Client, deadline.Token), deadline.Token);

        // Readable as soon as the transactions before it have ended.
        using (IProducer<byte[]?, byte[]?> plain = cluster.Client.Producer())
        {
            foreach (int partition in new[] { Committed, Aborted })
                await ConfluentClient.ProduceAsync(plain, Topic, ["after"], partition);
        }

        await AssertReadAsync(cluster.Client, Committed, [.. Records, "after"], deadline.Token);
        await AssertReadAsync(cluster.Client, Aborted, ["after"], deadline.Token);
        Assert.Empty(ConfluentClient.Text(cluster.Client.ReadAll(Topic, Open)));
        await ConfluentClient.ProduceAsync(open, Topic, ["d"], Open);
        open.CommitTransaction(Patience);
        await AssertReadAsync(cluster.Client, Open, [.. Records, "d"], deadline.Token);
    }

    /// <summary>Creates the topic on a node that does not coordinate the transactions, and returns the id of the node.</summary>
    private static async Task<int> CreateTopicAsync(ConfluentClient client)
    {
        using IAdminClient admin = client.Admin();
        int coordinator = admin.GetMetadata("__transaction_state", ConfluentClient.Patience).Topics[0].Partitions[0].Leader;
        List<int> other = [coordinator % MovingCluster.Size + 1];
        await admin.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = Topic,
                NumPartitions = 3,
                ReplicasAssignments = new()
                {
                    [Committed] = other,
                    [Aborted] = other,
                    [Open] = other,
                },
            },
        ]);
        return other[0];
    }

    private static async Task LedAsync(ConfluentClient client, CancellationToken token)
    {
        using IAdminClient admin = client.Admin();
        Assert.True(
            await Client.EventuallyAsync(
                () => Task.FromResult(IsLed(admin)),
                static isLed => isLed,
                token,
                Patience,
                TimeSpan.FromMilliseconds(500)
            ),
            "the partitions have a leader"
        );
    }

    private static bool IsLed(IAdminClient admin)
    {
        try
        {
            return admin.GetMetadata(Topic, ConfluentClient.Patience).Topics[0].Partitions is { Count: 3 } partitions
                && partitions.TrueForAll(static partition => partition.Leader > 0);
        }
        catch (KafkaException)
        {
            // No broker is ready.
            return false;
        }
    }

    private static IProducer<byte[]?, byte[]?> Producer(ConfluentClient client, int partition)
    {
        IProducer<byte[]?, byte[]?> producer = client.Producer(config =>
        {
            (config.TransactionalId, config.ReconnectBackoffMaxMs) = ($"held-{partition}", 500);
            // It must outlast the restart of the cluster.
            (config.TransactionTimeoutMs, config.MessageTimeoutMs) = (15 * 60_000, 180_000);
        });
        producer.InitTransactions(Patience);
        return producer;
    }

    private static async Task BeginAsync(IProducer<byte[]?, byte[]?> producer, int partition)
    {
        producer.BeginTransaction();
        await ConfluentClient.ProduceAsync(producer, Topic, Records, partition);
    }

    private static async Task AssertReadAsync(ConfluentClient client, int partition, string[] expected, CancellationToken token)
    {
        string[] read = await Client.EventuallyAsync(
            () => Task.FromResult(ConfluentClient.Text(client.ReadAll(Topic, partition))),
            read => read.Length >= expected.Length,
            token
        );
        Assert.Equal(expected, read);
    }
}
