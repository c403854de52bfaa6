using System.Runtime.CompilerServices;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Operations;
using Moldau.Operations.Records;
using Moldau.Operations.Registries;
using Moldau.Protocol.Batches;

namespace Moldau.Web.Schemas;

/// <summary>
/// Provides the pages with the schemas in the topic <c>_schemas</c>, and decodes records with them. Each user has schemas of his own, since
/// not everybody may read the topic. Thread-safe.
/// </summary>
internal sealed class ConsoleSchemas
{
    /// <summary>How much a list decodes of each key or value. The page of a record decodes more.</summary>
    private const int ListedBytesMax = 1024 * 1024,
        ShownBytesMax = 8 * 1024 * 1024,
        JsonBytesMax = 2 * ShownBytesMax;

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(10);

    // An entry lives as long as the user's access to the cluster.
    private static readonly ConditionalWeakTable<IClusterAccess, ConsoleSchemas> Known = [];

    private readonly IClusterAccess cluster;
    private readonly SchemaTopicReader topic;
    private readonly RecordDecoder decoder;

    // Without it, each record on a page would wait for a topic that cannot be read.
    private Outage? outage;

    private ConsoleSchemas(IClusterAccess cluster)
    {
        this.cluster = cluster;
        topic = new SchemaTopicReader(cluster);
        decoder = new RecordDecoder(new SchemaRegistryClient(topic.Options), topic.Expire) { JsonBytesMax = JsonBytesMax };
    }

    /// <summary>Returns the schemas that a user may read.</summary>
    public static ConsoleSchemas Of(IClusterAccess cluster) => Known.GetValue(cluster, static user => new ConsoleSchemas(user));

    /// <summary>Returns the registry with what is in the topic now.</summary>
    public RegistryApi Open()
    {
        topic.Expire();
        return new RegistryApi(topic.Options);
    }

    /// <summary>To call when records have arrived.</summary>
    public void OnFetched() => decoder.OnFetched();

    /// <summary>Returns a record for a list. What cannot be decoded stays as it is.</summary>
    public async ValueTask<PrintedRecord> DecodeAsync(PrintedRecord record)
    {
        DecodedPart key = await DecodeAsync(record.Partition.Topic, record.Key, record.Headers, isKey: true, ListedBytesMax),
            value = await DecodeAsync(record.Partition.Topic, record.Value, record.Headers, isKey: false, ListedBytesMax);
        return record with { Key = key.Text, HasJsonKey = key.IsJson, Value = value.Text, HasJsonValue = value.IsJson };
    }

    /// <summary>Decodes a key or value for the page of its record.</summary>
    public ValueTask<DecodedPart> DecodeAsync(string topic, NullableBytes data, RecordHeaders headers, bool isKey) =>
        DecodeAsync(topic, data, headers, isKey, ShownBytesMax);

    /// <summary>Returns a name for a schema that was found: its id, and a version that has it.</summary>
    /// <param name="id">The id.</param>
    /// <param name="subject">The subject of the record, which is named if it is one of several, and tells the context of the id.</param>
    public async Task<string> DescribeAsync(int id, string subject)
    {
        using RegistryApi registry = new(topic.Options);
        try
        {
            (string found, int version) = (await registry.UsesAsync(id, subject))
                .OrderBy(use => use.Subject != subject)
                .FirstOrDefault(("", 0));
            return found.Length == 0 ? $"schema {id}" : $"schema {id}, version {version} of {found}";
        }
        catch (KafkaException)
        {
            // The schema itself was read before.
            return $"schema {id}";
        }
    }

    private async ValueTask<DecodedPart> DecodeAsync(string topic, NullableBytes data, RecordHeaders headers, bool isKey, int bytesMax)
    {
        if (!SchemaIdReader.TryRead(data, headers, isKey, out _, out _, out _))
            return new DecodedPart(data);
        if (data.Length > bytesMax)
            return new DecodedPart(data, Problem: "it is too large");
        if (outage is { } last && cluster.Time.GetElapsedTime(last.At) < PauseAfterFailure)
            return new DecodedPart(data, Problem: last.Reason);
        try
        {
            return await decoder.DecodeAsync(topic, data, headers, isKey, cluster.Cancellation);
        }
        catch (KafkaException e)
        {
            outage = new Outage(cluster.Time.GetTimestamp(), e.Message);
            return new DecodedPart(data, Problem: e.Message);
        }
    }

    private sealed record Outage(long At, string Reason);
}
