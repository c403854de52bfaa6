using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Processes;
using Moldau.Protocol;

namespace Moldau.Cli.Tests;

/// <summary>Replaces the released program, built from the history of the repository, node by node while transactions are written.</summary>
public sealed class RollingUpgradeTests(MoldauCli cli)
{
    private const string Topic = "payments";
    private const int Partitions = 3;

    private readonly List<string> committed = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The second node is killed instead of stopped.</summary>
    [Fact]
    [Trait("category", "long")]
    public async Task A_cluster_of_the_previous_release_is_upgraded_under_load()
    {
        string? path = Environment.GetEnvironmentVariable("MOLDAU_EARLIER");
        Assert.SkipWhen(path is null, "an earlier release is not on this machine: set MOLDAU_EARLIER");
        await UpgradeAsync(new MoldauProgram(path));
    }

    private async Task UpgradeAsync(MoldauProgram released)
    {
        NodeProcess[] nodes =
        [
            .. NodeSetup.OfCluster(cli.PathOf(MoldauCli.NewName("upgrade")), 3).Select(setup => new NodeProcess(released, setup)),
        ];
        try
        {
            Array.ForEach(nodes, static node => node.Start());
            await cli.HealthyAsync(nodes);
            await using KafkaClient client = KafkaClient.Create(nodes[0].Setup.Seat!.Addresses);
            (await client.Admin.Topics.CreateAsync([new NewTopic(Topic, Partitions, 3)], cancellation: Token))[0].ThrowIfFailed();
            await using var producer = new Producer(client, new ProducerOptions { TransactionalId = "upgrade" });
            for (int i = 0; i < nodes.Length; i++)
            {
                Task replaced = ReplaceAsync(nodes, i);
                do await WriteAsync(producer);
                while (!replaced.IsCompleted);
                await replaced;
            }

            await WriteAsync(producer);
            foreach (int partition in Enumerable.Range(0, Partitions))
                Assert.Equal(committed, await ReadAsync(client, new TopicPartition(Topic, partition)));
        }
        finally
        {
            foreach (NodeProcess node in nodes)
                await node.DisposeAsync();
        }
    }

    private async Task ReplaceAsync(NodeProcess[] nodes, int index)
    {
        if (index == 1)
            await nodes[index].KillAsync();
        else
            Assert.Equal(0, await nodes[index].StopAsync());
        await nodes[index].DisposeAsync();
        nodes[index] = new NodeProcess(new MoldauProgram(MoldauCli.Executable), nodes[index].Setup);
        nodes[index].Start();
        await cli.HealthyAsync(nodes);
    }

    // An aborted transaction and a committed one, each with a record in every partition.
    private async Task WriteAsync(Producer producer)
    {
        foreach (string value in (string[])["aborted", $"{committed.Count}"])
        {
            await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: Token);
            for (int partition = 0; partition < Partitions; partition++)
                await transaction.ProduceAsync(new ProducerRecord(Topic, Encoding.UTF8.GetBytes(value)) { Partition = partition }, Token);
            if (value == "aborted")
                continue;
            await transaction.CommitAsync(Token);
            committed.Add(value);
        }
    }

    private async Task<List<string>> ReadAsync(KafkaClient client, TopicPartition partition)
    {
        await using var consumer = new Consumer(client, new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted });
        consumer.Assign([partition]);
        consumer.Seek(partition, OffsetSpec.Earliest);
        List<string> values = [];
        while (values.Count < committed.Count && await consumer.PollAsync(TimeSpan.FromSeconds(30), Token) is { Count: > 0 } records)
            values.AddRange(records.Select(static record => Encoding.UTF8.GetString(record.Value.Span)));
        return values;
    }
}
