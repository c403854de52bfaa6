using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Operations.DeadLetters;

/// <summary>Finds what keeps the dead letters of a topic from their origins. It asks each origin once. Not thread-safe.</summary>
internal sealed class RedriveObstacles(IClusterAccess cluster, string topic)
{
    private readonly Dictionary<string, TopicMetadata> origins = new(StringComparer.Ordinal);

    // For each topic of schedules, the offset of the last record with each id that a dead letter has.
    private readonly Dictionary<string, Dictionary<(int? Partition, string Id), long>> lastOffsets = new(StringComparer.Ordinal);

    /// <summary>Returns why a dead letter cannot be sent back, as sentences; null if it can.</summary>
    /// <exception cref="KafkaException">It is a schedule with an id, and its origin cannot be read.</exception>
    public async ValueTask<string?> FindAsync(DeadLetter letter) =>
        letter.Refusal ?? await FindAbsenceAsync(letter) ?? await FindSuccessorAsync(letter);

    private static string? ScheduleIdOf(IEnumerable<RecordHeader> headers) =>
        headers
            .Where(static header => header.KeyText == Schedule.IdHeader)
            .Select(static header => Convert.ToBase64String(header.Value.Span))
            .LastOrDefault();

    // A producer would create a missing topic, and wait for a missing partition.
    private async ValueTask<string?> FindAbsenceAsync(DeadLetter letter)
    {
        if (!origins.TryGetValue(letter.Origin!, out TopicMetadata? origin))
            origins[letter.Origin!] = origin = (await cluster.Admin.Topics.DescribeAsync([letter.Origin!], cluster.Cancellation))[0];
        if (origin.Error != ErrorCode.None)
            return $"Its origin cannot be written: {KafkaException.Of(origin.Error, $"topic '{letter.Origin}'", ApiKey.Metadata).Message}";
        return letter.Partition >= origin.Partitions.Count ? $"The topic {letter.Origin} has no partition {letter.Partition}." : null;
    }

    // A schedule that returns is the latest with its id, and would replace the one that has replaced it.
    private async ValueTask<string?> FindSuccessorAsync(DeadLetter letter)
    {
        if (ScheduleIdOf(letter.OwnHeaders) is not { } id)
            return null;
        if (!lastOffsets.TryGetValue(letter.Origin!, out Dictionary<(int?, string), long>? offsets))
            lastOffsets[letter.Origin!] = offsets = await ReadLastOffsetsAsync(letter.Origin!);
        return offsets.TryGetValue((letter.Partition, id), out long last) && last > letter.Offset
            ? $"Record {last} of {letter.Origin}-{letter.Partition} has replaced or cancelled this schedule."
            : null;
    }

    private async Task<Dictionary<(int?, string), long>> ReadLastOffsetsAsync(string origin)
    {
        Dictionary<(int?, string), long> offsets = [];
        await foreach (DeadLetter letter in (await ReadAsync(topic)).Select(static record => new DeadLetter(record)))
        {
            if (letter.Origin == origin && ScheduleIdOf(letter.OwnHeaders) is { } id)
                offsets[(letter.Partition, id)] = -1;
        }

        await foreach (ConsumedRecord record in await ReadAsync(origin))
        {
            if (ScheduleIdOf(record.Headers.ToArray()) is { } id && offsets.ContainsKey((record.Partition.Partition, id)))
                offsets[(record.Partition.Partition, id)] = record.Offset;
        }

        return offsets;
    }

    private async Task<IAsyncEnumerable<ConsumedRecord>> ReadAsync(string name) =>
        (await TopicExtent.FindAsync(cluster, name))?.ReadAsync() ?? AsyncEnumerable.Empty<ConsumedRecord>();
}
