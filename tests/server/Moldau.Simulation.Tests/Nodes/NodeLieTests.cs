using Moldau.Simulation.Tests.Lies;

namespace Moldau.Simulation.Tests.Nodes;

/// <summary>Proves that the checks of <see cref="NodeScenario"/> notice broken promises.</summary>
[Trait("category", "full")]
public sealed class NodeLieTests
{
    [Fact]
    public void Lost_records_are_found() => Find(NodeLies.LostRecords, 210);

    [Fact]
    public void A_log_that_ends_too_early_is_found() => Find(NodeLies.ShorterLog, 46);

    [Fact]
    public void A_damaged_log_is_found() => Find(NodeLies.DamagedLog, 1);

    [Fact]
    public void Forgotten_sequences_are_found() => Find(NodeLies.ForgottenSequences, 9);

    [Fact]
    public void Lost_commits_are_found() => FindLostCommits();

    internal static ulong FindLostCommits() => Find(NodeLies.LostCommits, 210);

    private static ulong Find(Lie lie, ulong kept) => LieSearch.Find(lie, kept, static (seed, lie) => NodeScenario.Play(seed, lie)).Seed;
}
