using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Compat.Confluent;

namespace Moldau.Compat.Adoption;

/// <summary>A compacted and a trimmed topic, whose closed segments the running program merges and deletes in each round.</summary>
internal sealed class ShrinkingLogs(ConfluentClient client)
{
    private const string Compacted = "table",
        Trimmed = "trimmed",
        HotKey = "hot";
    private const int SegmentsPerRound = 4;

    private readonly SortedDictionary<string, string> _table = [];
    private readonly List<string> _lines = [];

    /// <summary>Gets the log start offset of the trimmed topic.</summary>
    public int Start { get; private set; }

    public async Task CreateAsync(short replicas)
    {
        using IAdminClient admin = client.Admin();
        await admin.CreateTopicsAsync(
            new[] { Compacted, Trimmed }.Select(topic => new TopicSpecification
            {
                Name = topic,
                NumPartitions = 1,
                ReplicationFactor = replicas,
                Configs = new()
                {
                    ["cleanup.policy"] = topic == Compacted ? "compact" : "delete",
                    ["internal.segment.bytes"] = "2048",
                    ["min.cleanable.dirty.ratio"] = "0",
                },
            })
        );
    }

    /// <summary>Writes some segments, trims into the middle of one, and waits until the leader has cleaned.</summary>
    public async Task ShrinkAsync(CancellationToken token)
    {
        using IProducer<byte[]?, byte[]?> producer = client.Producer(static config => config.EnableIdempotence = true);
        for (int i = 0; i < SegmentsPerRound; i++)
        {
            int first = _lines.Count;
            _lines.AddRange([$"{first}".PadRight(600), $"{first + 1}".PadRight(600)]);
            await ConfluentClient.ProduceAsync(producer, Trimmed, _lines[first..]);
            await PutAsync(producer, HotKey, $"{first}".PadRight(1200));
            await PutAsync(producer, $"key {first}", $"{first}");
            await PutAsync(producer, $"key {first / 4 * 2 - 2}", null);
        }

        Start = _lines.Count - 3;
        using IAdminClient admin = client.Admin();
        await admin.DeleteRecordsAsync([new TopicPartitionOffset(Trimmed, 0, Start)]);
        // One value is in the active segment, and one in the cleaned part.
        int values = await Client.EventuallyAsync(
            () => Task.FromResult(client.ReadAll(Compacted).Count(static record => Text(record.Message.Key) == HotKey)),
            static count => count <= 2,
            token,
            ConfluentClient.Patience
        );
        Assert.InRange(values, 1, 2);
        Check();
    }

    /// <summary>Checks that no record is missing, and that none that was deleted is back.</summary>
    public void Check()
    {
        Assert.Equal(_lines[Start..], ConfluentClient.Text(client.ReadAll(Trimmed)));
        Assert.Equal(
            _table,
            client
                .ReadAll(Compacted)
                .GroupBy(static record => Text(record.Message.Key), static record => record.Message.Value)
                .Where(static values => values.Last() is not null)
                .ToDictionary(static values => values.Key, static values => Text(values.Last()))
        );
    }

    private static string Text(byte[] bytes) => Encoding.UTF8.GetString(bytes);

    private async Task PutAsync(IProducer<byte[]?, byte[]?> producer, string key, string? value)
    {
        await producer.ProduceAsync(
            Compacted,
            new() { Key = Encoding.UTF8.GetBytes(key), Value = value is null ? null : Encoding.UTF8.GetBytes(value) }
        );
        if (value is null)
            _table.Remove(key);
        else
            _table[key] = value;
    }
}
