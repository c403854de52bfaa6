using Moldau.Broker;
using Moldau.Metadata.Configuration;
using Moldau.Operations;
using Moldau.Starting;

namespace Moldau.Cli.Tests;

/// <summary>Tests <c>moldau start --node N --cluster …</c>.</summary>
public sealed class ClusterSettingsTests
{
    private const string Three = "127.0.0.1:9092, 127.0.0.1:9093,127.0.0.1:9094";

    [Fact]
    public void The_nodes_of_a_list_agree_on_their_quorum()
    {
        string[] quorums =
        [
            .. Enumerable.Range(1, 3).Select(node => string.Join(' ', Load(node, Three).Values.Get(QuorumKeys.ControllerQuorumVoters)!)),
        ];
        Assert.All(quorums, quorum => Assert.Equal("1@127.0.0.1:19092 2@127.0.0.1:19093 3@127.0.0.1:19094", quorum));
    }

    [Fact]
    public void A_node_has_its_own_address_and_three_replicas_of_each_topic()
    {
        NodeOptions options = Load(2, Three);
        Assert.Equal((2, true), (options.NodeId, options.FormatsOnStart));
        Assert.Equal([("PLAINTEXT", 9093), ("CONTROLLER", 19093)], options.Listeners.Select(listener => (listener.Name, listener.Port)));
        Assert.Equal(
            (3, 2, 3, 3, 3),
            (
                options.Values.Get(TopicDefaultKeys.DefaultReplicationFactor),
                options.Values.Get(TopicDefaultKeys.MinInsyncReplicas),
                options.Values.Get(OffsetKeys.OffsetsTopicReplicationFactor),
                options.Values.Get(TransactionKeys.TransactionStateLogReplicationFactor),
                options.Values.Get(ShareGroupKeys.ShareCoordinatorStateTopicReplicationFactor)
            )
        );
        Assert.EndsWith("node2", Assert.Single(options.LogDirs), StringComparison.Ordinal);
    }

    [Fact]
    public void Nodes_after_the_third_are_only_brokers_of_the_same_cluster()
    {
        NodeOptions third = Load(3, Three),
            fourth = Load(4, $"{Three},127.0.0.1:9095");
        Assert.Equal(third.Values.Get(QuorumKeys.ControllerQuorumVoters), fourth.Values.Get(QuorumKeys.ControllerQuorumVoters));
        Assert.Equal(["broker"], fourth.Values.Get(NodeKeys.ProcessRoles));
        Assert.Equal([("PLAINTEXT", 9095)], fourth.Listeners.Select(listener => (listener.Name, listener.Port)));
    }

    [Fact]
    public void A_setting_overrides_the_value_from_the_list() =>
        Assert.Equal(
            1,
            new StartSettings(null, null, null, ["min.insync.replicas=1"]) { Node = 1, Cluster = Three }
                .Load()
                .Options.Values.Get(TopicDefaultKeys.MinInsyncReplicas)
        );

    [Theory]
    [InlineData(4, Three, "--node 4: expected the number of this node in --cluster, from 1 to 3")]
    [InlineData(null, Three, "--node : expected the number of this node in --cluster, from 1 to 3")]
    [InlineData(
        1,
        "127.0.0.1",
        "--cluster 127.0.0.1: expected HOST:PORT for each node, for example 127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094"
    )]
    [InlineData(1, "a:1,a:1", "--cluster a:1,a:1: each node needs its own address")]
    [InlineData(
        1,
        "a:9092,a:19092,a:29092",
        "--cluster: nodes 1 and 2 both need a:19092, because a node also listens 10000 above its own port. Choose other ports"
    )]
    [InlineData(1, null, "--node needs --cluster with the addresses of all nodes")]
    public void A_wrong_list_or_number_is_refused(int? node, string? cluster, string message) =>
        Assert.Equal(
            message,
            Assert.Throws<UsageException>(() => new StartSettings(null, null, null, []) { Node = node, Cluster = cluster }.Load()).Message
        );

    [Fact]
    public void Nodes_of_a_secured_cluster_also_need_a_port_for_the_other_brokers()
    {
        const string Addresses = "a:9092,a:14092";
        Assert.Equal(2, ClusterAddresses.Parse(Addresses).Length);
        Assert.Contains(
            "nodes 1 and 2 both need a:14092",
            Assert.Throws<UsageException>(() => ClusterAddresses.Parse(Addresses, isSecured: true)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_address_besides_the_list_is_refused() =>
        Assert.Equal(
            "--listen cannot be used with --cluster, which has the address of this node",
            Assert
                .Throws<UsageException>(() => new StartSettings(null, null, "127.0.0.1:9092", []) { Node = 1, Cluster = Three }.Load())
                .Message
        );

    private static NodeOptions Load(int node, string cluster) =>
        new StartSettings(null, null, null, []) { Node = node, Cluster = cluster }
            .Load()
            .Options;
}
