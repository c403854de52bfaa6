using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.Client.Admin;

/// <summary>
/// Administers a cluster. Calls are retried after temporary errors, for up to <see cref="ClientOptions.OperationTimeout"/>. Thread-safe.
/// </summary>
public sealed class AdminClient
{
    internal AdminClient(Cluster cluster)
    {
        var requests = new AdminRequests(cluster);
        Topics = new TopicAdmin(requests);
        Configs = new ConfigAdmin(requests);
        Groups = new GroupAdmin(cluster, requests);
        ShareGroups = new ShareGroupAdmin(requests, new DeadLetterSetup(Topics, Configs));
        Partitions = new PartitionAdmin(cluster);
        Cluster = new ClusterAdmin(cluster, requests);
        Features = new FeatureAdmin(cluster, requests);
        Quorum = new QuorumAdmin(requests);
        Replicas = new ReplicaAdmin(requests, Topics, Cluster);
        Quotas = new QuotaAdmin(requests);
        Acls = new AclAdmin(requests);
        ScramUsers = new ScramAdmin(cluster, requests);
        AccessIds = new AccessIds(requests);
        DelegationTokens = new TokenAdmin(requests);
        Transactions = new TransactionAdmin(cluster, requests, Partitions, Configs);
    }

    /// <summary>Gets the calls for topics: create, delete, describe, add partitions.</summary>
    public TopicAdmin Topics { get; }

    /// <summary>Gets the calls for the configuration of topics, brokers, groups and client metrics.</summary>
    public ConfigAdmin Configs { get; }

    /// <summary>Gets the calls for groups, their members and committed offsets.</summary>
    public GroupAdmin Groups { get; }

    /// <summary>Gets the calls for the offsets and dead letter topics of share groups.</summary>
    public ShareGroupAdmin ShareGroups { get; }

    /// <summary>Gets the calls for partitions: offsets by time, producers, deletion of records.</summary>
    public PartitionAdmin Partitions { get; }

    /// <summary>Gets the calls for the cluster: brokers, their API versions and log directories.</summary>
    public ClusterAdmin Cluster { get; }

    /// <summary>Gets the calls for feature levels.</summary>
    public FeatureAdmin Features { get; }

    /// <summary>Gets the calls for the KRaft quorum and its voters.</summary>
    public QuorumAdmin Quorum { get; }

    /// <summary>Gets the calls for replicas: leader elections and reassignments.</summary>
    public ReplicaAdmin Replicas { get; }

    /// <summary>Gets the calls for the quotas of clients.</summary>
    public QuotaAdmin Quotas { get; }

    /// <summary>Gets the calls for access control entries.</summary>
    public AclAdmin Acls { get; }

    /// <summary>Gets the calls for users that log in with SCRAM.</summary>
    public ScramAdmin ScramUsers { get; }

    /// <summary>Gets the calls for delegation tokens.</summary>
    public TokenAdmin DelegationTokens { get; }

    /// <summary>Gets the calls for transactions.</summary>
    public TransactionAdmin Transactions { get; }

    internal AccessIds AccessIds { get; }
}

/// <summary>Represents the result of an admin call for one item.</summary>
/// <param name="Name">The name of the topic, group or resource.</param>
/// <param name="Error"><see cref="ErrorCode.None"/> for success, otherwise the error code.</param>
/// <param name="Message">The error message of the broker, if there is one.</param>
public sealed record ItemResult(string Name, ErrorCode Error, string? Message)
{
    /// <summary>Throws if the call has failed for the item.</summary>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public void ThrowIfFailed()
    {
        if (Error != ErrorCode.None)
            throw KafkaException.Of(Error, Name, Message);
    }
}
