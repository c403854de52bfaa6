using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Transactions;

/// <summary>The seeds of transactions, which every build plays. <c>MOLDAU_SEEDS</c> sets how many.</summary>
public sealed class TransactionTests
{
    [Fact]
    public void Consumers_see_each_transaction_as_a_whole_or_not_at_all()
    {
        SortedDictionary<ulong, Exception> failures = Seeds.PlayAll(NodeTests.FirstSeed, NodeTests.SeedCount / 4, static seed =>
            TransactionScenario.Play(seed)
        );
        IEnumerable<string> lines = failures
            .Take(20)
            .Select(static failure => $"{failure.Value.Message}{Environment.NewLine}  {Replay.Command(failure.Key, "transactions")}");
        Assert.True(failures.Count == 0, string.Join(Environment.NewLine, lines));
    }

    [Fact]
    public void The_same_seed_gives_transactions_the_same_trace() => Assert.Equal(TransactionScenario.Play(1), TransactionScenario.Play(1));
}
