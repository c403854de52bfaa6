using System.Runtime.CompilerServices;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Storage;
using Moldau.Connect.Sinks;
using Moldau.Protocol;

namespace Moldau.Connect.Hosting.Running;

/// <summary>Reads the records of a sink's partitions beside the task's consumer, and outside its group.</summary>
internal sealed class SinkHistory(ConnectorSettings settings, KafkaClient client, ConsumerOptions options)
{
    /// <inheritdoc cref="ISinkTaskContext.ReadAsync"/>
    public async IAsyncEnumerable<SinkRecord> ReadAsync(
        TopicPartition partition,
        long offset,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        string? policy = await TopicSetup.FindPolicyAsync(client.Admin, partition.Topic, cancellation);
        if (policy?.Contains("compact", StringComparison.Ordinal) == true)
            yield break;
        if (offset < await FindOffsetAsync(partition, OffsetSpec.Earliest, cancellation))
            yield break;
        long end = await FindOffsetAsync(partition, OffsetSpec.Latest, cancellation);

        using RecordCodec codec = new(settings);
        await using Consumer consumer = new(
            client,
            options with
            {
                GroupId = null,
                GroupInstanceId = null,
                OffsetReset = OffsetReset.None,
                AllowTopicCreation = false,
            }
        );
        consumer.Assign([partition]);
        consumer.Seek(partition, offset);
        while ((consumer.Position(partition) ?? offset) < end)
        {
            IReadOnlyList<ConsumedRecord> polled = await PollAsync(consumer, cancellation);
            // Code of the task must not run on the thread of a socket.
            await Task.Yield();
            foreach (ConsumedRecord read in polled)
            {
                if (await DecodeAsync(codec, read, cancellation) is { } record)
                    yield return record;
            }
        }
    }

    private static async Task<IReadOnlyList<ConsumedRecord>> PollAsync(Consumer consumer, CancellationToken cancellation)
    {
        try
        {
            return await consumer.PollAsync(JobRunner.Tick, cancellation);
        }
        catch (OffsetOutOfRangeException overtaken)
        {
            throw new RetriableException($"retention has deleted records while the sink was reading them: {overtaken.Message}", overtaken);
        }
    }

    private static async ValueTask<SinkRecord?> DecodeAsync(RecordCodec codec, ConsumedRecord read, CancellationToken cancellation)
    {
        try
        {
            return await codec.DecodeAsync(read, cancellation);
        }
        catch (Exception e) when (ErrorPolicy.BlamesRecord(e))
        {
            return null;
        }
    }

    private async Task<long> FindOffsetAsync(TopicPartition partition, OffsetSpec spec, CancellationToken cancellation)
    {
        ListedOffset found = (await client.Admin.Partitions.ListOffsetsAsync([partition], spec, options.IsolationLevel, cancellation))[0];
        found.ThrowIfFailed();
        return found.Offset;
    }
}
