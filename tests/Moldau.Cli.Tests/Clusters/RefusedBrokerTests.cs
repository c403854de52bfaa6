using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.Clusters;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>A broker that runs but cannot be asked is a problem of the cluster, as long as others answer.</summary>
public sealed class RefusedBrokerTests
{
    private const string Reason = "host1:9092: the certificate CN=node1 was issued by an unknown authority";

    private static readonly ClusterDescription Cluster = new("id", 1, [new(1, "host1", 9092), new(2, "host2", 9092)]);

    [Fact]
    public async Task A_broker_with_a_wrong_certificate_is_a_problem_with_its_reason()
    {
        Dictionary<int, string> refusals = [];
        IReadOnlyDictionary<int, IReadOnlyList<LogDirDescription>> found = await ClusterView.ReadDirectoriesAsync(
            Cluster,
            static broker => broker == 2 ? Task.FromResult<IReadOnlyList<LogDirDescription>>([]) : Refuse(),
            refusals
        );
        Assert.Equal([2], found.Keys);
        var view = new ClusterView(Cluster, [], found, new Dictionary<TopicPartition, PartitionReassignment>()) { Refusals = refusals };
        Assert.Equal([$"broker 1 cannot be asked: {Reason}"], HealthProblems.Of(view, quorum: null, []));
    }

    [Fact]
    public async Task If_no_broker_can_be_asked_the_reason_ends_the_command() =>
        Assert.Equal(
            Reason,
            (
                await Assert.ThrowsAsync<KafkaException>(static () => ClusterView.ReadDirectoriesAsync(Cluster, static _ => Refuse(), []))
            ).Message
        );

    private static Task<IReadOnlyList<LogDirDescription>> Refuse() =>
        Task.FromException<IReadOnlyList<LogDirDescription>>(new KafkaException(ErrorCode.SaslAuthenticationFailed, Reason));
}
