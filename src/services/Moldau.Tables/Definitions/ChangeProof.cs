using System.Security.Cryptography;
using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.Tables.Definitions;

/// <summary>Represents what a proof says about its author. A Moldau broker writes this; on Apache Kafka it is the author's own claim.</summary>
/// <param name="User">The principal; null if it is unknown.</param>
internal sealed record Signature(string? User);

/// <summary>
/// Proves that a principal with Read on a topic has made one change of its table (docs/design/mirrors-and-tables.md#proofs). The proof is a
/// committed offset of the topic, in a group that is named after a hash of the change. It expires with <c>offsets.retention.minutes</c>.
/// </summary>
internal sealed class ChangeProof
{
    // Tools for groups take this for no offset, and show no lag.
    private const long NoOffset = -1;

    // A topic takes its offsets along when it is deleted, so each proof has a copy here.
    private static readonly TopicPartition Spare = new(TableAdmin.DefinitionTopic, 0);

    private readonly KafkaClient client;
    private readonly StoredTable table;
    private readonly TopicPartition partition;
    private readonly string group;

    // The metadata before the lines that a broker replaces; see TableChangeAudit.
    private readonly string statement;

    private ChangeProof(KafkaClient client, StoredTable table, string group, string change, string? newOwner)
    {
        (this.client, this.table, this.group, partition) = (client, table, group, new TopicPartition(table.Definition.Topic, 0));
        statement = $"table-change\n{partition.Topic}\n{table.Name}\n{change}\n{newOwner}\n";
    }

    /// <summary>Returns the proof for a record of a revision.</summary>
    public static ChangeProof Of(KafkaClient client, StoredTable table, ReadOnlySpan<byte> value) =>
        new(
            client,
            table,
            GroupOf(table, table.Change, value),
            Describe(table, table.Change),
            table.Change is TableChangeKind.Create or TableChangeKind.Alter ? table.Definition.Owner : null
        );

    /// <summary>Returns the proof for the deletion of a table, which is the same for all its revisions.</summary>
    public static ChangeProof OfDeletion(KafkaClient client, StoredTable table) =>
        new(client, table, GroupOf(table, TableChangeKind.Delete, Encoding.UTF8.GetBytes(table.Id)), "delete it", null);

    /// <summary>Returns the principal of the client, for a table that is about to be created; what it claims if the broker does not tell.</summary>
    public static async Task<string?> FindCallerAsync(
        KafkaClient client,
        StoredTable table,
        string? claimed,
        CancellationToken cancellation
    )
    {
        var question = new ChangeProof(client, table, ReadGrant.GroupOf(table), "", null);
        await question.CommitAsync([question.partition], claimed, cancellation);
        return (await question.FindAsync(null, cancellation))?.User ?? claimed;
    }

    /// <summary>Returns a change in words, with the state that it leads to, so that a wrong kind of change hides nothing.</summary>
    public static string Describe(StoredTable table, TableChangeKind change) =>
        $"{WordOf(change)} it{(table.TakesOver ? " with take-over" : "")} ({(table.Definition.IsPaused ? "paused" : "active")}, "
        + $"owner {table.Definition.Owner ?? "none"}, destination {table.Definition.Destination})";

    /// <param name="claimed">The principal of the client as far as it knows, for brokers that do not tell.</param>
    /// <exception cref="KafkaException">The caller may not make the change.</exception>
    public async Task GiveAsync(string? claimed, CancellationToken cancellation)
    {
        bool exists = await new TableTopics(client).FindAsync(partition.Topic, cancellation) is not null;
        await CommitAsync(exists && partition != Spare ? [partition, Spare] : [Spare], claimed, cancellation);
    }

    /// <summary>Returns the signature; null if there is no proof.</summary>
    /// <param name="topicId">The id of the topic that the table has followed; null if it is unknown.</param>
    /// <exception cref="KafkaException">The offsets cannot be read.</exception>
    public async Task<Signature?> FindAsync(string? topicId, CancellationToken cancellation)
    {
        CommittedOffset? original = await FetchAsync(partition, cancellation);
        // A worker that may not describe the topic cannot write the table either, and reports that.
        if (original?.Error == ErrorCode.TopicAuthorizationFailed)
            return SignatureOf(await FetchAsync(Spare, cancellation));
        if (SignatureOf(original) is { } signature)
            return signature;
        if (SignatureOf(await FetchAsync(Spare, cancellation)) is not { } copy)
            return null;
        // On Apache Kafka the copy proves no access, so it counts only if the original cannot exist.
        TopicMetadata? topic = await new TableTopics(client).FindAsync(partition.Topic, cancellation);
        return topic is null || (topicId is not null && topicId != topic.Id.ToString()) ? copy : null;
    }

    private static string WordOf(TableChangeKind change) => change.ToString().ToLowerInvariant();

    private static string GroupOf(StoredTable table, TableChangeKind change, ReadOnlySpan<byte> content) =>
        $"{TableAdmin.TableGroupPrefix}{table.Name}-{WordOf(change)}-{Convert.ToHexStringLower(SHA256.HashData(content).AsSpan(0, 16))}";

    private async Task CommitAsync(TopicPartition[] partitions, string? claimed, CancellationToken cancellation)
    {
        string metadata = $"{statement}{claimed?.Replace('\n', '?')}\n";
        IReadOnlyList<CommittedOffset> results = await client.Admin.Groups.AlterOffsetsAsync(
            group,
            [.. partitions.Select(each => new CommittedOffset(each, NoOffset, Metadata: metadata))],
            cancellation
        );
        if (results[0].Error == ErrorCode.ClusterAuthorizationFailed)
            throw new TableException(
                TableFailure.NotAllowed,
                $"making {table.Definition.Owner} the owner of '{table.Name}' needs that user's own login, or Alter on the cluster"
            );
        ReadGrant.Check(table, results[0]);
    }

    private async Task<CommittedOffset?> FetchAsync(TopicPartition place, CancellationToken cancellation) =>
        await client.Admin.Groups.OffsetsAsync(group, [place], cancellation) is [var found] ? found : null;

    private Signature? SignatureOf(CommittedOffset? found)
    {
        if (found is null || found.Error == ErrorCode.UnknownTopicOrPartition)
            return null;
        string metadata = ReadGrant.Check(table, found).Metadata ?? "";
        return metadata.StartsWith(statement, StringComparison.Ordinal) && metadata[statement.Length..].Split('\n') is [var user, _]
            ? new Signature(user.Length == 0 ? null : user)
            : null;
    }
}
