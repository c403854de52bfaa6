using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Compat.Adoption;
using Moldau.Processes;

namespace Moldau.Compat.Groups;

/// <summary>Tests that Apache Kafka takes over a share group that has finished far more records than it would let pass an open one.</summary>
[Trait("category", "long")]
public sealed class WideSpanTests
{
    private const string Name = "jobs";
    private const int Behind = 20_000;

    private static readonly long[] Open = [0, 7000];

    private readonly KafkaPeer _kafka = Client.RequirePeer();
    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());

    [Fact]
    public async Task Kafka_delivers_the_open_records_of_a_wide_span_and_none_of_the_finished_ones()
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(10));
        CancellationToken token = deadline.Token;
        await using var folder = new AdoptedFolder(("share.coordinator.state.topic.num.partitions", "2"));
        await folder.RunAsync(_kafka, kill: false, () => UseAsync(PrepareAsync), token);
        await folder.RunAsync(_moldau, kill: false, () => UseAsync(WidenAsync), token);
        await folder.RunAsync(_kafka, kill: false, () => UseAsync(FinishAsync), token);

        async Task UseAsync(Func<KafkaClient, CancellationToken, Task> use)
        {
            await using KafkaClient client = KafkaClient.Create(folder.Setup.Bootstrap);
            await use(client, token);
        }
    }

    private static async Task PrepareAsync(KafkaClient client, CancellationToken token)
    {
        await client.Admin.Topics.CreateAsync([new NewTopic(Name, 1)], cancellation: token);
        await WriteAsync(client, Behind, token);
    }

    private static async Task WidenAsync(KafkaClient client, CancellationToken token)
    {
        ConfigChange[] configs =
        [
            new("share.auto.offset.reset", ConfigOperation.Set, "earliest"),
            new("share.release.backoff.mode", ConfigOperation.Set, "fixed"),
            new("share.release.backoff.ms", ConfigOperation.Set, "600000"),
        ];
        await client.Admin.Configs.AlterAsync(new ConfigResource(ConfigResourceType.Group, Name), configs, cancellation: token);
        await ReadAsync(client, Behind, OutcomeOf, token);
        ShareGroupOffset position = Assert.Single(await client.Admin.ShareGroups.OffsetsAsync(Name, cancellation: token));
        Assert.Equal((0, Open.Length), (position.StartOffset, position.Lag));
    }

    private static async Task FinishAsync(KafkaClient client, CancellationToken token)
    {
        await WriteAsync(client, 1, token);
        Assert.Equal([.. Open, Behind], (await ReadAsync(client, Open.Length + 1, static _ => Acknowledgement.Accept, token)).Order());
        // Kafka writes an acknowledgement with the start that it had before, and moves the start afterwards.
        ShareGroupOffset position = Assert.Single(await client.Admin.ShareGroups.OffsetsAsync(Name, cancellation: token));
        Assert.Equal((Behind, 0), (position.StartOffset, position.Lag));
    }

    private static Acknowledgement OutcomeOf(long offset) =>
        offset switch
        {
            _ when Open.Contains(offset) => Acknowledgement.Release,
            _ when offset % 9 == 0 => Acknowledgement.Reject,
            _ => Acknowledgement.Accept,
        };

    private static async Task WriteAsync(KafkaClient client, int records, CancellationToken token)
    {
        await using var producer = new Producer(client, new ProducerOptions { BatchBytes = 2000 });
        for (int i = 0; i < records; i++)
            await producer.EnqueueAsync(new ProducerRecord(Name, "job"u8.ToArray()), token);
        await producer.FlushAsync(token);
    }

    private static async Task<List<long>> ReadAsync(
        KafkaClient client,
        int records,
        Func<long, Acknowledgement> outcome,
        CancellationToken token
    )
    {
        await using var consumer = new ShareConsumer(client, new() { GroupId = Name, AcknowledgementMode = AcknowledgementMode.Explicit });
        consumer.Subscribe([Name]);
        List<long> offsets = [];
        while (offsets.Count < records)
        {
            foreach (SharedRecord record in await consumer.PollAsync(TimeSpan.FromSeconds(1), token))
            {
                offsets.Add(record.Offset);
                consumer.Acknowledge(record, outcome(record.Offset));
            }
        }

        await consumer.CommitAsync(token);
        return offsets;
    }
}
