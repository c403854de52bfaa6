using CsCheck;

namespace Moldau.Metadata.Tests.Control;

/// <summary>Runs random failures of up to four brokers.</summary>
public sealed class CommittedRecordsTests
{
    private static readonly Gen<(int Kind, int Broker, int Amount)[]> Operations = Gen.Select(
        Gen.Int[0, 23],
        Gen.Int[1, 4],
        Gen.Int[0, 3]
    ).Array[20, 150];

    [Fact]
    public void No_clean_election_loses_a_committed_record() =>
        Gen.Select(Gen.UInt, Operations)
            .Sample(
                (seed, operations) =>
                {
                    var replicas = new SimulatedReplicas(seed);
                    foreach ((int kind, int broker, int amount) in operations)
                        replicas.Apply(kind, broker, amount);
                    replicas.Recover();
                },
                iter: 300
            );

    /// <summary>The feature can be enabled and disabled at any time.</summary>
    [Fact]
    public void With_durable_logs_no_record_is_lost_with_and_without_eligible_leader_replicas() =>
        Gen.Select(Gen.UInt, Operations)
            .Sample(
                (seed, operations) =>
                {
                    var replicas = new SimulatedReplicas(seed, isDurable: true);
                    foreach ((int kind, int broker, int amount) in operations)
                        replicas.Apply(kind, broker, amount);
                    replicas.Recover();
                },
                iter: 300
            );

    [Fact]
    public void The_simulation_commits_records_and_meets_unclean_elections()
    {
        int committed = 0,
            unclean = 0;
        Gen.Select(Gen.UInt, Operations)
            .Sample(
                (seed, operations) =>
                {
                    var replicas = new SimulatedReplicas(seed);
                    foreach ((int kind, int broker, int amount) in operations)
                        replicas.Apply(kind, broker, amount);
                    Interlocked.Add(ref committed, replicas.Committed);
                    Interlocked.Add(ref unclean, replicas.UncleanElections);
                },
                iter: 300,
                seed: "0000KOIPi5b3"
            );
        Assert.True(committed > 100, $"{committed} committed");
        Assert.True(unclean > 5, $"{unclean} unclean elections");
    }
}
