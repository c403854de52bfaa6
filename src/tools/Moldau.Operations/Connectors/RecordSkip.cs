using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Protocol;

namespace Moldau.Operations.Connectors;

/// <summary>Moves the offset of a sink past the one record at which it waits.</summary>
internal sealed class RecordSkip(ConnectApi connect, string name, TopicPartition partition, long offset)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StopTimeMax = TimeSpan.FromMinutes(2);

    /// <summary>Stops the connector, changes the offset, and resumes it. After a failure it can be repeated.</summary>
    /// <exception cref="KafkaException">The sink does not stand at the record, or the worker fails.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        ConnectorStatus connector = await FindAsync(cancellation);
        if (connector.Type != "sink")
            throw new KafkaException(ErrorCode.InvalidRequest, $"{name} is no sink");
        long? committed = await CommittedAsync(cancellation);
        bool isHalfDone = connector.IsStopped && committed == offset + 1;
        if (committed != offset && !isHalfDone)
            throw NotAtRecord(committed);
        await StopAsync(cancellation);
        // The cause may have been removed meanwhile, and the offset must then not go back.
        committed = await CommittedAsync(cancellation);
        if (committed == offset)
            await connect.SendAsync(HttpMethod.Patch, ConnectApi.PathOf(name, "offsets"), OffsetsAfterRecord(), cancellation);
        await connect.SendAsync(HttpMethod.Put, ConnectApi.PathOf(name, "resume"), null, cancellation);
        if (committed != offset && !isHalfDone)
            throw NotAtRecord(committed);
    }

    private KafkaException NotAtRecord(long? committed) =>
        new(
            ErrorCode.InvalidRequest,
            $"{name} does not wait at offset {offset} of {partition}: "
                + $"{(committed is null ? "it has no offset there" : $"its offset is {committed}")}. "
                + "Nothing was skipped. The cause in 'moldau connector describe' names the record at which a task waits"
        );

    private JsonObject OffsetsAfterRecord()
    {
        JsonNode entry = new JsonObject
        {
            ["partition"] = new JsonObject { ["kafka_topic"] = partition.Topic, ["kafka_partition"] = partition.Partition },
            ["offset"] = new JsonObject { ["kafka_offset"] = offset + 1 },
        };
        return new() { ["offsets"] = new JsonArray(entry) };
    }

    private async Task<ConnectorStatus> FindAsync(CancellationToken cancellation) =>
        await connect.FindAsync(name, cancellation)
        ?? throw new KafkaException(ErrorCode.ResourceNotFound, $"{connect.Address} has no connector '{name}'");

    private async Task<long?> CommittedAsync(CancellationToken cancellation)
    {
        JsonNode? entry = (await connect.OffsetsAsync(name, cancellation)).FirstOrDefault(each =>
            (string?)each?["partition"]?["kafka_topic"] == partition.Topic
            && (int?)each?["partition"]?["kafka_partition"] == partition.Partition
        );
        return (long?)entry?["offset"]?["kafka_offset"];
    }

    private async Task StopAsync(CancellationToken cancellation)
    {
        await connect.SendAsync(HttpMethod.Put, ConnectApi.PathOf(name, "stop"), null, cancellation);
        long began = connect.Time.GetTimestamp();
        while (!(await FindAsync(cancellation)).IsStopped)
        {
            if (connect.Time.GetElapsedTime(began) > StopTimeMax)
                throw new KafkaException(
                    ErrorCode.RequestTimedOut,
                    $"{name} has not stopped yet, and nothing was skipped. Repeat the command"
                );
            await Task.Delay(Pause, connect.Time, cancellation);
        }
    }
}
