using System.Globalization;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Compat.Adoption;
using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>
/// Tests transactions of both protocols on three nodes that are killed again and again. <c>MOLDAU_KILL_ROUNDS</c> sets the number of rounds.
/// </summary>
[Trait("category", "long")]
public sealed class KillRoundsTests
{
    // Each node alone, then all of them.
    private const int RoundsPerCycle = MovingCluster.Size + 1;
    private const int CommitsPerStep = 10;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);
    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());
    private readonly WriterLedger[] _ledgers = [new("confluent-1"), new("confluent-2"), new("moldau-1"), new("moldau-2")];

    /// <summary>Gets the number of rounds of all tests that kill nodes in turn.</summary>
    internal static int Rounds =>
        Environment.GetEnvironmentVariable("MOLDAU_KILL_ROUNDS") is { } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : RoundsPerCycle;

    [Fact]
    public async Task Consumers_see_exactly_the_committed_records_while_nodes_are_killed()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using var cluster = new MovingCluster(_moldau, ("transaction.state.log.num.partitions", "6"));
        await cluster.StartAsync(_moldau, token);
        await CreateTopicAsync(cluster.Client);
        using var reader = new CommittedRecords(cluster.Client, WriterLedger.Topic, WriterLedger.Partitions);
        using var stop = new CancellationTokenSource();
        Task writing = Task.WhenAll(
            _ledgers.Select(ledger =>
                ledger.Name.StartsWith("confluent", StringComparison.Ordinal)
                    ? new ConfluentWriter(cluster.Client, ledger, stop.Token).RunAsync()
                    : new MoldauWriter(cluster.Bootstrap, ledger, stop.Token).RunAsync()
            )
        );
        try
        {
            await ProgressAsync(reader, "all nodes run", token);
            for (int round = 0; round < Rounds; round++)
                await PlayAsync(cluster, reader, round, token);
        }
        finally
        {
            await stop.CancelAsync();
        }

        await writing;
        await AssertExactAsync(cluster.Client, reader, token);
        TestContext.Current.TestOutputHelper?.WriteLine($"{Rounds} rounds; {string.Join("; ", _ledgers.Select(static each => $"{each}"))}");
    }

    private static async Task CreateTopicAsync(ConfluentClient client)
    {
        using IAdminClient admin = client.Admin();
        await admin.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = WriterLedger.Topic,
                NumPartitions = WriterLedger.Partitions,
                ReplicationFactor = MovingCluster.Size,
            },
        ]);
    }

    private async Task PlayAsync(MovingCluster cluster, CommittedRecords reader, int round, CancellationToken token)
    {
        int turn = round % RoundsPerCycle;
        int[] killed = turn < MovingCluster.Size ? [turn] : [.. Enumerable.Range(0, MovingCluster.Size)];
        await Task.WhenAll(killed.Select(cluster.KillAsync));
        // In two of three rounds a single node returns only when the others have taken over.
        if (killed.Length == 1 && round % 3 != 0)
            await ProgressAsync(reader, $"round {round + 1}, node {turn + 1} is down", token);
        await cluster.RestartAsync(killed, token);
        await ProgressAsync(reader, $"after round {round + 1}", token);
    }

    /// <summary>Waits until each producer has committed further transactions, and the consumer has got as many records.</summary>
    private async Task ProgressAsync(CommittedRecords reader, string state, CancellationToken token)
    {
        int[] goals = [.. _ledgers.Select(static ledger => ledger.Committed + CommitsPerStep)];
        string[] stalled = await Client.EventuallyAsync(
            () =>
                Task.FromResult(
                    _ledgers
                        .Where((ledger, i) => ledger.Committed < goals[i])
                        .Select(static ledger => $"{ledger.Name} commits nothing; last error: {ledger.LastError}")
                        .ToArray()
                ),
            static waiting => waiting.Length == 0,
            token,
            Patience
        );
        Assert.True(stalled.Length == 0, $"{state}: {string.Join('\n', stalled)}");
        int records = goals.Sum() * WriterLedger.Partitions;
        Assert.True(await reader.ReachAsync(records, Patience, token), $"{state}: {reader.Read.Count} of {records} records were read");
    }

    /// <summary>Checks the logs, and that the consumer that has run through all rounds has got the same records.</summary>
    private async Task AssertExactAsync(ConfluentClient client, CommittedRecords reader, CancellationToken token)
    {
        // The markers of the last transactions follow their commits.
        string[][] logs = await Client.EventuallyAsync(
            () => Task.FromResult(ReadLogs(client)),
            read => Comparisons(read).All(static pair => pair.Expected.SequenceEqual(pair.Actual)),
            token,
            Patience
        );
        foreach ((string[] expected, string[] actual) in Comparisons(logs))
            Assert.Equal(expected, actual);
        await reader.ReachAsync(logs.Sum(static log => log.Length), Patience, token);
        ILookup<int, ConsumeResult<byte[], byte[]>> seen = reader.Read.ToLookup(static record => record.Partition.Value);
        for (int partition = 0; partition < logs.Length; partition++)
            Assert.Equal(logs[partition], ConfluentClient.Text(seen[partition]));
    }

    private static string[][] ReadLogs(ConfluentClient client) =>
        [.. Enumerable.Range(0, WriterLedger.Partitions).Select(i => ConfluentClient.Text(client.ReadAll(WriterLedger.Topic, i)))];

    private IEnumerable<(string[] Expected, string[] Actual)> Comparisons(string[][] logs)
    {
        HashSet<string> visible = [.. logs.SelectMany(static log => log)];
        return _ledgers.SelectMany(ledger => logs.Select(log => (ledger.Expected(visible), log.Where(ledger.Owns).ToArray())));
    }
}
