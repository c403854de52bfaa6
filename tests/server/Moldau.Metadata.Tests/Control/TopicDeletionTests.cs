using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Metadata.Tests.Control;

public sealed class TopicDeletionTests
{
    private readonly TestCluster cluster = new TestCluster().With(1);

    private (string? Name, Uuid Id, ErrorCode Error)[] Delete(
        DeleteTopicsRequest request,
        short version = 6,
        params AclOperation[] denied
    ) =>
        [
            .. cluster
                .Run(cluster.Controller.DeleteTopics(cluster.Context(version, (operation, _) => !denied.Contains(operation)), request))
                .Responses.Select(r => (r.Name, r.TopicId, (ErrorCode)r.ErrorCode)),
        ];

    private static DeleteTopicsRequest Names(params string[] names) =>
        new() { Topics = [.. names.Select(n => new DeleteTopicsRequest.DeleteTopicState { Name = n })] };

    private static DeleteTopicsRequest Ids(params Uuid[] ids) =>
        new() { Topics = [.. ids.Select(id => new DeleteTopicsRequest.DeleteTopicState { TopicId = id })] };

    [Fact]
    public void Missing_resources_are_refused()
    {
        Assert.Equal([("t", Uuid.Zero, ErrorCode.UnknownTopicOrPartition)], Delete(Names("t")));
        Assert.Equal([(null, CountingRandom.Id(9), ErrorCode.UnknownTopicId)], Delete(Ids(CountingRandom.Id(9))));
    }

    [Fact]
    public void Refuses_duplicates_by_name_and_id()
    {
        cluster.Create("t");
        cluster.Log.Clear();
        Uuid id = CountingRandom.Id(1);
        Assert.Equal([("t", Uuid.Zero, ErrorCode.InvalidRequest)], Delete(Names("t", "t", "t")));
        Assert.Equal([(null, id, ErrorCode.InvalidRequest)], Delete(Ids(id, id)));
        DeleteTopicsRequest both = Names("t");
        both.Topics.Add(new DeleteTopicsRequest.DeleteTopicState { TopicId = id });
        Assert.Equal([("t", id, ErrorCode.InvalidRequest)], Delete(both));
        Assert.Empty(cluster.Log);
    }

    [Fact]
    public void Refuses_a_topic_with_both_name_and_id_or_neither()
    {
        var request = new DeleteTopicsRequest { Topics = [new() { Name = "t", TopicId = CountingRandom.Id(1) }, new()] };
        Assert.Equal([("t", CountingRandom.Id(1), ErrorCode.InvalidRequest), (null, Uuid.Zero, ErrorCode.InvalidRequest)], Delete(request));
    }

    [Fact]
    public void Does_not_return_the_name_of_a_topic_that_the_client_may_not_describe()
    {
        cluster.Create("t");
        Uuid id = CountingRandom.Id(1);
        Assert.Equal([(null, id, ErrorCode.TopicAuthorizationFailed)], Delete(Ids(id), 6, AclOperation.Describe, AclOperation.Delete));
        Assert.Equal([("t", id, ErrorCode.TopicAuthorizationFailed)], Delete(Ids(id), 6, AclOperation.Delete));
        Assert.Equal([("none", Uuid.Zero, ErrorCode.TopicAuthorizationFailed)], Delete(Names("none"), 6, AclOperation.Describe));
    }

    [Fact]
    public void Permission_to_delete_on_the_cluster_covers_every_topic()
    {
        cluster.Create("t");
        var access = new Access(Principal.Anonymous, "", new ClusterAuthorizer());
        DeleteTopicsResponse response = cluster.Run(
            cluster.Controller.DeleteTopics(cluster.Context(6) with { Access = access }, Names("t", "none"))
        );
        Assert.Equal(
            [ErrorCode.UnknownTopicOrPartition, ErrorCode.None],
            response.Responses.Select(static topic => (ErrorCode)topic.ErrorCode)
        );
    }

    [Theory]
    [InlineData(2, ErrorCode.InvalidRequest)]
    [InlineData(3, ErrorCode.TopicDeletionDisabled)]
    public void Refuses_all_deletions_if_deletion_is_disabled(short version, ErrorCode error)
    {
        var disabled = new TestCluster(configure: o => o with { DeleteTopicEnable = false }).With(1);
        disabled.Create("t");
        var request = new DeleteTopicsRequest { TopicNames = ["t"] };
        DeleteTopicsResponse response = disabled.Run(disabled.Controller.DeleteTopics(disabled.Context(version), request));
        Assert.Equal((short)error, Assert.Single(response.Responses).ErrorCode);
        Assert.NotNull(disabled.Image.Topics.Find("t"));
    }

    [Fact]
    public void Removes_topic_and_configs_by_name_and_by_id()
    {
        cluster.Create("a", configs: ("retention.ms", "1"));
        cluster.Create("b");
        cluster.Log.Clear();
        DeleteTopicsRequest request = Names("a");
        request.Topics.Add(new DeleteTopicsRequest.DeleteTopicState { TopicId = CountingRandom.Id(2) });
        Assert.Equal([("b", CountingRandom.Id(2), ErrorCode.None), ("a", CountingRandom.Id(1), ErrorCode.None)], Delete(request));
        Assert.All(cluster.Lines(), line => Assert.StartsWith("RemoveTopic v0", line, StringComparison.Ordinal));
        Assert.Equal(0, cluster.Published.Topics.Count);
        Assert.Empty(cluster.Published.Configs.Of(ConfigResource.Topic("a")));
        Assert.Equal(0, cluster.Controller.State.Index.Led(1));
    }

    private sealed class ClusterAuthorizer : IAuthorizer
    {
        public bool IsAllowed(Access caller, AclOperation operation, ResourceType type, string name) => type == ResourceType.Cluster;
    }
}
