using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.Clusters;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>A broker that runs but cannot be asked is a problem of the cluster, as long as others answer.</summary>
public sealed class RefusedBrokerTests
{
    private const string Reason = "host1:9092: the certificate CN=node1 was issued by an unknown CA";

    private static readonly ClusterDescription Cluster = new("id", 1, [new(1, "host1", 9092), new(2, "host2", 9092)]);

    private static readonly BrokerFailure Refusal = new(new KafkaException(ErrorCode.SaslAuthenticationFailed, Reason), IsReached: false);

    [Fact]
    public void A_broker_with_a_wrong_certificate_is_a_problem_with_its_reason()
    {
        BrokerSurvey survey = new BrokerSurvey(
            new Dictionary<int, IReadOnlyList<LogDirDescription>> { [2] = [] },
            Refusing(1)
        ).UnlessRefused();
        var view = new ClusterView(Cluster, [], survey.Directories, new Dictionary<TopicPartition, PartitionReassignment>())
        {
            Refusals = survey.Refusals,
        };
        Assert.Equal(
            [$"broker 1 cannot be asked: {Reason}"],
            HealthProblems.Of(new ClusterStatus(view, null, [], new Dictionary<int, long>(), []))
        );
    }

    [Fact]
    public void If_no_broker_can_be_asked_the_reason_ends_the_command()
    {
        var survey = new BrokerSurvey(new Dictionary<int, IReadOnlyList<LogDirDescription>>(), Refusing(1, 2));
        Assert.Equal(Reason, Assert.Throws<KafkaException>(survey.UnlessRefused).Message);
    }

    private static Dictionary<int, BrokerFailure> Refusing(params int[] brokers) =>
        brokers.ToDictionary(static id => id, static _ => Refusal);
}
