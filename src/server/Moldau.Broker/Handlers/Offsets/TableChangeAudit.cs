using Moldau.Broker.Configuration;
using Moldau.Broker.Insight;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using CommittedPartition = Moldau.Protocol.Messages.OffsetCommitRequest.OffsetCommitRequestPartition;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Adds the caller to the committed offset that proves a change of an Iceberg table, and records the change as an event
/// (docs/design/mirrors-and-tables.md#proofs). Kafka's protocol has no other way for one client to learn who another one is.
/// </summary>
/// <remarks>
/// The metadata has seven lines: a marker, the topic, the table, the change, its new owner, the caller, and one that is unused. The broker
/// replaces the last two. Without a change, a client only asks for its own principal.
/// </remarks>
internal sealed class TableChangeAudit(EventLog events)
{
    private const string GroupPrefix = "moldau-table-",
        Marker = "table-change";

    /// <summary>Returns whether an offset is meant as such a proof.</summary>
    public static bool IsProof(string group, CommittedPartition partition) =>
        group.StartsWith(GroupPrefix, StringComparison.Ordinal)
        && partition.CommittedMetadata?.StartsWith(Marker + "\n", StringComparison.Ordinal) == true;

    /// <summary>Completes the metadata of a proof, or returns why the caller may not commit it.</summary>
    public ErrorCode Sign(Access access, CommittedPartition partition)
    {
        if (partition.CommittedMetadata!.Split('\n') is not [_, var topic, var table, var change, var owner, _, _])
            return ErrorCode.InvalidRequest;
        // The offset is one of another topic if that of the table was deleted.
        if (!access.Allows(AclOperation.Read, ResourceType.Topic, topic))
            return ErrorCode.TopicAuthorizationFailed;
        string caller = access.Principal.Text.Replace('\n', '?');
        // Otherwise a user could keep a table running in the name of another one.
        if (owner.Length > 0 && owner != caller && !access.AllowsOnCluster(AclOperation.Alter))
            return ErrorCode.ClusterAuthorizationFailed;
        partition.CommittedMetadata = string.Join('\n', Marker, topic, table, change, owner, caller, "");
        return ErrorCode.None;
    }

    /// <summary>Records the changes whose proofs the coordinator has stored.</summary>
    public void Record(Access access, string? clientId, OffsetCommitRequest request, OffsetCommitResponse response)
    {
        if (!request.GroupId.StartsWith(GroupPrefix, StringComparison.Ordinal))
            return;
        foreach (string[] lines in StoredProofs(request, response).Distinct().Select(static proof => proof.Split('\n')))
        {
            if (lines is [_, var topic, var table, { Length: > 0 } change, ..])
                events.Add(
                    EventCatalog.TableChanged.Of(topic).With(EventField.Table, table).With(EventField.Change, change).By(access, clientId)
                );
        }
    }

    private static IEnumerable<string> StoredProofs(OffsetCommitRequest request, OffsetCommitResponse response)
    {
        HashSet<(string, int)> stored =
        [
            .. from topic in response.Topics
            from partition in topic.Partitions
            where partition.ErrorCode == (short)ErrorCode.None
            select (topic.Name, partition.PartitionIndex),
        ];
        return from topic in request.Topics
            from partition in topic.Partitions
            where IsProof(request.GroupId, partition) && stored.Contains((topic.Name, partition.PartitionIndex))
            select partition.CommittedMetadata!;
    }
}
