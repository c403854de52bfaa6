using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Connections;
using Moldau.Insight;
using Moldau.Operations.Clusters;
using Moldau.Operations.Formats;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Operations.Permissions;

/// <summary>
/// Finds out whether a user sees everything of a kind. Brokers leave out of their lists what a user may not describe, so that a command may
/// conclude nothing from a list without asking here (docs/design/services.md#guards).
/// </summary>
internal static class Visibility
{
    // No ACL names it, so that it stands for all other names.
    private const string AnyName = "moldau-any-name";

    private const int TopicsPerRequest = 500;

    /// <summary>Throws unless the user may describe all topics.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="warn">Makes it a warning that the user may not list the ACLs, for a command that changes nothing.</param>
    /// <exception cref="KafkaException">It may not, or that cannot be found out.</exception>
    public static async Task RequireTopicsAsync(IClusterAccess cluster, Action<string>? warn = null)
    {
        DescribeClusterResponse response = await cluster.Client.Cluster.Retries.RunAsync(
            "the cluster",
            cluster.Timeout,
            async token =>
            {
                KafkaConnection connection = await cluster.Client.Cluster.AnyAsync(isRepeated: false, token);
                return await connection.SendAsync(InsightTag.Ask(InsightParts.Survey), cancellation: token);
            },
            cluster.Cancellation
        );
        if (await OfTopicsAsync(cluster, InsightTag.ReportOf(response)?.Survey?.HiddenTopics, warn) is { } refusal)
            throw refusal;
    }

    /// <summary>Returns why the user's list of topics may be incomplete; null if it is complete.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="hidden">The number of hidden topics; null if no broker has told it, as those of Apache Kafka do not.</param>
    /// <param name="warn">As for <see cref="RequireTopicsAsync"/>.</param>
    public static async Task<KafkaException?> OfTopicsAsync(IClusterAccess cluster, int? hidden, Action<string>? warn = null)
    {
        try
        {
            if (hidden is null)
            {
                string[] names = await SampleAsync(cluster, ResourceType.Topic, "topics", warn);
                if (
                    (await cluster.Admin.Topics.DescribeAsync(names, cluster.Cancellation)).All(static each =>
                        each.Error != ErrorCode.TopicAuthorizationFailed
                    )
                )
                    return null;
            }

            string topics = hidden is { } count ? Numbers.Of(count, "topic") : "all topics";
            return hidden == 0
                ? null
                : new KafkaException(
                    ErrorCode.TopicAuthorizationFailed,
                    $"this user may not describe {topics}: Describe on topic:* is needed"
                );
        }
        catch (KafkaException failure)
        {
            return failure;
        }
    }

    /// <summary>Throws unless the user may describe all transactional ids. Otherwise an open transaction can seem to have none.</summary>
    /// <inheritdoc cref="RequireTopicsAsync"/>
    public static async Task RequireTransactionsAsync(IClusterAccess cluster, Action<string>? warn = null)
    {
        foreach (string id in await SampleAsync(cluster, ResourceType.TransactionalId, "transactional ids", warn))
        {
            try
            {
                await cluster.Admin.Transactions.DescribeAsync(id, cluster.Cancellation);
            }
            catch (KafkaException e) when (e.Code == ErrorCode.TransactionalIdAuthorizationFailed)
            {
                throw new KafkaException(
                    e.Code,
                    "a transaction may have an id that this user may not describe: Describe on transactional-id:* is needed",
                    e
                );
            }
            catch (KafkaException e) when (e.Code == ErrorCode.TransactionalIdNotFound)
            {
                // The user may know that.
            }
        }
    }

    /// <summary>Returns some configs of topics, without those that were deleted.</summary>
    /// <exception cref="KafkaException">The user may not see those of a topic, or no broker answers.</exception>
    public static async Task<Dictionary<string, IReadOnlyList<ConfigEntry>>> RequireConfigsAsync(
        IClusterAccess cluster,
        IEnumerable<string> topics,
        string[] keys
    )
    {
        Dictionary<string, IReadOnlyList<ConfigEntry>> all = new(StringComparer.Ordinal);
        foreach (string[] names in topics.Chunk(TopicsPerRequest))
        {
            IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> found = await cluster.Admin.Configs.DescribeTopicsAsync(
                names,
                keys,
                cluster.Cancellation
            );
            foreach (string topic in names)
            {
                try
                {
                    // Alone, a topic that was left out gets its error.
                    all[topic] = found.GetValueOrDefault(topic)
                        ?? [.. (await DescribedTopic.ConfigsAsync(cluster, topic)).Where(entry => keys.Contains(entry.Name))];
                }
                catch (KafkaException e) when (e.Code == ErrorCode.UnknownTopicOrPartition)
                {
                    // It has no configs any more.
                }
            }
        }

        return all;
    }

    // One name for each set of ACLs that can apply to a resource; none without an authorizer. The brokers then decide about these names.
    private static async Task<string[]> SampleAsync(IClusterAccess cluster, ResourceType type, string what, Action<string>? warn)
    {
        try
        {
            return
            [
                .. (await cluster.Admin.Acls.DescribeAsync(new AclFilter { ResourceType = type }, cluster.Cancellation))
                    .Select(static acl =>
                        acl.Pattern == PatternType.Prefixed ? acl.ResourceName + AnyName
                        : acl.ResourceName == "*" ? AnyName
                        : acl.ResourceName
                    )
                    .Prepend(AnyName)
                    .Distinct(),
            ];
        }
        catch (KafkaException e) when (e.Code == ErrorCode.SecurityDisabled)
        {
            return [];
        }
        catch (UnsupportedApiException)
        {
            // A service with permissions of its own.
            return [AnyName];
        }
        catch (KafkaException e) when (e.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            string doubt = $"it is unknown whether ACLs hide some {what} from this user: Describe on the cluster is needed";
            (warn ?? throw new KafkaException(e.Code, doubt, e))(doubt);
            return [AnyName];
        }
    }
}
