using System.Text.RegularExpressions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Operations.Tests.Diagnosing;

/// <summary>Compares <c>cluster status</c> with the doctor, for each state of a broker together with each state of its voter.</summary>
public sealed class HealthAgreementTests
{
    private const long NowMs = 100_000;

    private static readonly Dictionary<string, QuorumReplica> Voters = new()
    {
        ["following"] = new(2, default, 100, NowMs - 500, NowMs - 500),
        ["late"] = new(2, default, 100, NowMs - 5000, NowMs - 5000),
        ["silent"] = new(2, default, 70, NowMs - 30_000, NowMs - 30_000),
        ["never seen"] = new(2, default, -1, -1, -1),
        ["without a log"] = new(2, default, -1, NowMs - 500, -1),
        ["without times"] = new(2, default, 100, -1, -1),
    };

    public static MatrixTheoryData<string, string> States =>
        new(["up", "fenced", "unregistered", "same address", "unreachable", "refusing", "stranger", "lost meanwhile"], Voters.Keys);

    [Theory]
    [MemberData(nameof(States))]
    public void The_status_and_the_doctor_blame_the_same_nodes(string broker, string voter)
    {
        ClusterStatus status = StatusOf(broker, Voters[voter]);
        string[] blamed = [.. HealthProblems.Of(status).Select(static each => Regex.Match(each, @"\d+").Value).Distinct()];
        Diagnosis diagnosis = Doctor.Diagnose(new Evidence(status, new DoctorOptions()));

        bool isHealthy = broker == "up" && voter is "following" or "late" or "without times";
        Assert.Equal((isHealthy, isHealthy), (blamed.Length == 0, diagnosis.IsHealthy));
        Assert.Equal(
            blamed.Order(),
            diagnosis
                .Findings.Where(static each => each.Subject.Kind == SubjectKind.Broker)
                .Select(static each => each.Subject.Name)
                .Order()
        );
    }

    private static ClusterStatus StatusOf(string state, QuorumReplica voter)
    {
        BrokerEndpoint first = new(1, "host1", 9092),
            second = new(2, state == "same address" ? "host1" : "host2", 9092);
        var cluster = new ClusterDescription("id", 1, state is "fenced" or "unregistered" ? [first] : [first, second])
        {
            Fenced = state == "fenced" ? [second] : [],
        };
        Dictionary<int, IReadOnlyList<LogDirDescription>> directories = new() { [1] = [] };
        if (state is "up" or "same address")
            directories[2] = [];
        Dictionary<int, BrokerFailure> failures = [];
        if (ErrorOf(state) is { } error)
            failures[2] = new BrokerFailure(new KafkaException(error, state), IsReached: false);
        TopicMetadata topic = new("orders", default, ErrorCode.None, false, [new(0, ErrorCode.None, 1, 1, [1, 2], [1, 2], [])]);
        var view = new ClusterView(cluster, [topic], directories, new Dictionary<TopicPartition, PartitionReassignment>())
        {
            Refusals = new BrokerSurvey(directories, failures).Refusals,
        };
        var quorum = new QuorumDescription(1, 5, 100, [new(1, default, 100, -1, NowMs), voter], []);
        return new ClusterStatus(view, quorum, [], new Dictionary<int, long>(), []) { Failures = failures };
    }

    private static ErrorCode? ErrorOf(string state) =>
        state switch
        {
            "unreachable" => ErrorCode.NetworkException,
            "refusing" => ErrorCode.SaslAuthenticationFailed,
            "stranger" => ErrorCode.InconsistentClusterId,
            _ => null,
        };
}
