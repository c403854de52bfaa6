using Moldau.Broker.Partitions;
using Moldau.Registry.Store;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Registries;

/// <summary>The seeds of schema registries, which every build plays. <c>MOLDAU_SEEDS</c> sets how many.</summary>
public sealed class RegistryTests
{
    [Fact]
    public void An_id_stands_for_one_schema_and_no_registration_is_lost()
    {
        SortedDictionary<ulong, Exception> failures = Seeds.PlayAll(NodeTests.FirstSeed, NodeTests.SeedCount / 4, static seed =>
            RegistryScenario.Play(seed)
        );
        IEnumerable<string> lines = failures
            .Take(20)
            .Select(static failure => $"{failure.Value.Message}{Environment.NewLine}  {Replay.Command(failure.Key, "registry")}");
        Assert.True(failures.Count == 0, string.Join(Environment.NewLine, lines));
    }

    [Fact]
    public void The_ledger_notices_a_registry_that_decides_before_a_late_marker()
    {
        Lie careless = Lie.None with { Name = "careless-registry", Finding = "stands for two schemas" };
        (_, Exception failure) = LieSearch.Find(careless, 208, (seed, lie) => RegistryScenario.Play(seed, isCareless: lie == careless));
        Assert.Contains(careless.Finding, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Brokers_protect_the_topic_and_the_id_that_registries_use() =>
        Assert.Equal((RegistryTopic.Name, RegistryTopic.TransactionalId), (SchemaLog.Topic, SchemaTopic.TransactionalId));

    [Fact]
    public void The_same_seed_gives_registries_the_same_trace() => Assert.Equal(RegistryScenario.Play(1), RegistryScenario.Play(1));
}
