using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.DataFiles;
using Moldau.Protocol;

namespace Moldau.Tables.Definitions;

/// <summary>
/// Proves that a principal with Read on a topic has asked for a table. Brokers accept a committed offset only from such a principal, so the
/// proof is an offset in the table's group whose metadata is a hash of the topic's id and the destination. The worker commits the table's
/// offsets with the same metadata, which keeps the proof from expiring and shows the lag to tools for groups.
/// </summary>
internal sealed class ReadGrant(KafkaClient client, StoredTable table, Uuid topicId)
{
    private readonly string proof = Convert.ToHexStringLower(
        SHA256.HashData(new JsonArray(table.Id, table.Definition.Topic, topicId.ToString(), table.Definition.Destination).ToUtf8())
    );

    public static string GroupOf(StoredTable table) => $"{TableAdmin.TableGroupPrefix}{table.Name}-{table.Id}";

    /// <exception cref="KafkaException">The offset has an error.</exception>
    public static CommittedOffset Check(StoredTable table, CommittedOffset result) =>
        result.Error == ErrorCode.None
            ? result
            : throw new KafkaException(
                result.Error,
                $"the table '{table.Name}' needs Read on the topic '{table.Definition.Topic}' and on the groups "
                    + $"'{TableAdmin.TableGroupPrefix}*': {result.Error.KafkaName()}"
            );

    /// <exception cref="KafkaException">The caller may not read the topic or the group.</exception>
    public async Task GiveAsync(CancellationToken cancellation) =>
        await RenewAsync([(0, Math.Max(0, (await FindAsync(cancellation))?.Offset ?? 0))], cancellation);

    public async Task<bool> IsGivenAsync(CancellationToken cancellation) => (await FindAsync(cancellation))?.Metadata == proof;

    public async Task RenewAsync(IEnumerable<(int Partition, long Offset)> offsets, CancellationToken cancellation)
    {
        CommittedOffset[] committed =
        [
            .. offsets.Select(each => new CommittedOffset(
                new TopicPartition(table.Definition.Topic, each.Partition),
                each.Offset,
                Metadata: each.Partition == 0 ? proof : null
            )),
        ];
        foreach (CommittedOffset result in await client.Admin.Groups.AlterOffsetsAsync(GroupOf(table), committed, cancellation))
            Check(table, result);
    }

    private async Task<CommittedOffset?> FindAsync(CancellationToken cancellation) =>
        await client.Admin.Groups.OffsetsAsync(GroupOf(table), [new TopicPartition(table.Definition.Topic, 0)], cancellation) is [var found]
            ? Check(table, found)
            : null;
}
