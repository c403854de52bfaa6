using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Sharing;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>Represents a topic that is filled with jobs, and a new share group that begins at its start.</summary>
internal sealed class JobBacklog : IAsyncDisposable
{
    public const int Members = 4,
        Partitions = 4,
        SmallJobBytes = 100;

    private const int BatchBytes = 8 * 1024;

    private readonly TestTopic topic;
    private readonly KafkaClient client;
    private readonly PartitionLedger ledger = new(Partitions);

    private JobBacklog(TestTopic topic, KafkaClient client)
    {
        this.topic = topic;
        this.client = client;
    }

    /// <summary>Gets the number of jobs.</summary>
    public long Jobs => ledger.Total;

    private string Group => topic.Name;

    /// <summary>Creates the topic and the group, and writes at least so many bytes of jobs.</summary>
    public static async Task<JobBacklog> CreateAsync(BrokerUnderTest broker, long bytes, int jobBytes = SmallJobBytes)
    {
        TestTopic topic = await TestTopic.CreateAsync(broker, TestTopic.Unique("jobs"), Partitions);
        var backlog = new JobBacklog(topic, KafkaClient.Create(broker.Bootstrap));
        try
        {
            await Filling.WriteAsync(topic, BatchTemplate.OfBytes(BatchBytes, jobBytes), backlog.ledger, bytes);
            await backlog.client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Group, backlog.Group),
                [new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest")]
            );
            return backlog;
        }
        catch
        {
            await backlog.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs the members of the group until all have returned.</summary>
    /// <param name="mode">How the members acknowledge.</param>
    /// <param name="work">Polls one member.</param>
    public async Task WorkAsync(AcknowledgementMode mode, Func<ShareConsumer, CancellationToken, Task> work)
    {
        var options = new ShareConsumerOptions
        {
            GroupId = Group,
            AcknowledgementMode = mode,
            RenewAcrossPolls = mode == AcknowledgementMode.Explicit,
        };
        using var ended = new CancellationTokenSource(Limits.StockRun);
        await Task.WhenAll(Enumerable.Range(0, Members).Select(_ => RunMemberAsync()));

        async Task RunMemberAsync()
        {
            await using var consumer = new ShareConsumer(client, options);
            consumer.Subscribe([topic.Name]);
            await work(consumer, ended.Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await topic.DisposeAsync();
    }
}
