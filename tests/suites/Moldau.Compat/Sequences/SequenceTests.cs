using System.Globalization;

namespace Moldau.Compat.Sequences;

/// <summary>
/// Moldau's coordinators answer random sequences of requests as Apache Kafka does, field by field. <c>MOLDAU_SEQUENCES</c> sets their number,
/// <c>MOLDAU_FIRST_SEQUENCE</c> the first seed.
/// </summary>
public sealed class SequenceTests(SequencePair pair) : IClassFixture<SequencePair>
{
    private const int DifferencesMax = 5,
        AtATime = 6,
        Attempts = 3;

    /// <summary>Gets the number of sequences of each kind.</summary>
    internal static int Count => Setting("MOLDAU_SEQUENCES", 40);

    [Fact]
    public Task Consumer_groups_are_answered_alike() =>
        AnswersAreAlikeAsync("group", static (random, name, _) => new ConsumerGroupSequence(random, name).Create());

    [Fact]
    public Task Streams_groups_are_answered_alike() =>
        AnswersAreAlikeAsync("streams", static (random, name, _) => new StreamsGroupSequence(random, name).Create());

    [Fact]
    public Task Transactions_are_answered_alike() =>
        AnswersAreAlikeAsync("transaction", static (random, name, _) => new TransactionSequence(random, name).Create());

    // More at a time, because they mostly wait: for records that do not come, and for those of closed sessions.
    [Fact]
    [Trait("category", "long")]
    public Task Share_groups_are_answered_alike() =>
        AnswersAreAlikeAsync(
            "share",
            static (random, name, attempt) => new ShareGroupSequence(random, name, attempt).Create(),
            atATime: 2 * AtATime
        );

    private async Task AnswersAreAlikeAsync(string kind, Func<Random, string, int, IEnumerable<SequenceStep>> create, int atATime = AtATime)
    {
        Client.RequirePeer();
        CancellationToken token = TestContext.Current.CancellationToken;
        var topics = await pair.CreateTopicsAsync([("seq-a", 3), ("seq-b", 5), ("seq-a-changelog", 3)], token);
        var tally = new SequenceTally(kind, TestContext.Current.TestOutputHelper);
        using var verifications = new SemaphoreSlim(1);
        await Parallel.ForEachAsync(
            Enumerable.Range(Setting("MOLDAU_FIRST_SEQUENCE", 1), Count),
            new ParallelOptions { MaxDegreeOfParallelism = atATime, CancellationToken = token },
            async (seed, ended) =>
            {
                // What a node has finished when it answers depends on the load too: only a difference that comes each time counts.
                for (int i = 0; tally.Differences().Length < DifferencesMax; i++)
                {
                    var random = new Random(seed);
                    using var run = new SequenceRun(pair, topics.Moldau, topics.Kafka, verifications);
                    string? difference = await run.FirstDifferenceAsync(create(random, $"{kind}-{seed}-{i}", i), random, ended);
                    if (difference is not null && i < Attempts - 1)
                        continue;
                    tally.Count(seed, run, difference, isRepeated: i > 0);
                    return;
                }
            }
        );

        tally.WriteSummary();
        if (tally.Differences() is { Length: > 0 } differences)
            Assert.Fail(string.Join("\n\n", differences));
    }

    private static int Setting(string name, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), NumberStyles.None, CultureInfo.InvariantCulture, out int value)
            ? value
            : otherwise;
}
