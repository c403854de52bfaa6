using System.Globalization;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Storage;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Connect.Hosting.Running;

/// <summary>Writes the records that a sink task skips to a topic, with their original bytes. Not thread-safe.</summary>
internal sealed class DeadLetterTopic(JobRunner job) : IAsyncDisposable
{
    private const int RememberedMax = 100_000;

    private readonly SinkSettings settings = job.Settings.Sink;
    private readonly List<(TopicPartition Partition, long Offset, Task Delivery)> unflushed = [];
    private KafkaClient? client;
    private Producer? producer;

    private string Topic => settings.DeadLetters!.Name;

    /// <summary>Creates the topic, if the connector has one.</summary>
    public async Task StartAsync()
    {
        if (settings.DeadLetters is not { } topic)
            return;
        ClientSettings clients = job.Settings.Clients;
        await using (
            KafkaClient admin = job.Worker.Connect(clients.Client(ClientSettings.Admin, $"connector-dlq-adminclient-{job.Id.ToKey()}"))
        )
            await TopicSetup.CreateAsync(admin.Admin, topic, job.Stopping);
        client = job.Worker.Connect(clients.Client(ClientSettings.Producer, $"connector-dlq-producer-{job.Id.ToKey()}"));
        producer = new Producer(client, clients.ProducerOptions(new() { ThrowOnUnobservedFailures = false }));
    }

    /// <summary>Copies a record into the producer's buffer.</summary>
    public async ValueTask SendAsync(ConsumedRecord record, Stage stage, Exception fault)
    {
        if (producer is null)
        {
            Remember(record.Partition, record.Offset);
            return;
        }

        job.Counters.DeadLetters++;
        RecordHeader[] context = settings.ExplainsDeadLetters ? Context(record, stage, fault) : [];
        var letter = new ProducerRecord(Topic, record.Key, record.Value)
        {
            Timestamp = record.TimestampMs < 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(record.TimestampMs),
            Headers = (RecordHeader[])[.. record.Headers.ToArray(), .. context],
        };
        try
        {
            unflushed.Add((record.Partition, record.Offset, (await producer.EnqueueAsync(letter, job.Abandoning)).AsTask()));
        }
        catch (KafkaException e) when (JobRunner.IsFaultOfRecord(e))
        {
            throw Refused(record.Partition, record.Offset, e);
        }
    }

    /// <summary>Waits until Kafka has all records. After a failure it always throws, so that no later offset is committed.</summary>
    public async Task FlushAsync()
    {
        foreach ((TopicPartition partition, long offset, Task delivery) in unflushed)
        {
            try
            {
                await delivery.WaitAsync(job.Abandoning);
            }
            catch (KafkaException e) when (JobRunner.IsFaultOfRecord(e))
            {
                throw Refused(partition, offset, e);
            }

            Remember(partition, offset);
        }

        unflushed.Clear();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await (producer?.DropAsync() ?? Task.CompletedTask);
        await (client?.DisposeAsync() ?? default);
    }

    private static RecordHeader Header(string name, object? value) =>
        RecordHeader.FromText($"__connect.errors.{name}", Convert.ToString(value, CultureInfo.InvariantCulture));

    private void Remember(TopicPartition partition, long offset)
    {
        if (job.DeadLetters.Count < RememberedMax)
            job.DeadLetters.Add((partition, offset));
    }

    private ConnectException Refused(TopicPartition partition, long offset, KafkaException refusal) =>
        new(
            $"the record at offset {offset} of {partition} cannot be written to the dead letter topic '{Topic}': {refusal.Message}. "
                + "If it is too large, raise producer.override.max.request.size and that topic's max.message.bytes, and restart the task",
            refusal
        );

    private RecordHeader[] Context(ConsumedRecord record, Stage stage, Exception fault) =>
        [
            Header("topic", record.Partition.Topic),
            Header("partition", record.Partition.Partition),
            Header("offset", record.Offset),
            Header("connector.name", job.Id.Connector),
            Header("task.id", job.Id.Task),
            Header("stage", stage.Name),
            Header("class.name", stage.ClassName),
            Header("exception.class.name", fault.GetType().FullName),
            Header("exception.message", job.Context.Shorten(fault.Message)),
            Header("exception.stacktrace", job.Context.Shorten(fault.ToString())),
        ];
}
